/** Owns the form of a consumer in the API's JSON. Configurations are read and written, infos are only written. */
import type { TimestampUs } from '../../../base/brand.ts';
import type {
  ConsumerConfig,
  ConsumerConfigRequest,
  ConsumerInfo,
  PriorityGroupState,
  SequencePair,
} from '../../../consumer/index.ts';
import { choice, duration, flag, int, largeUint64, list, sentTime, struct, text, textMap, uint64 } from '../decoder.ts';
import type { Decoded, SentTime } from '../decoder.ts';
import { strings } from '../streams/stream-wire.ts';
import { formatAsSent } from '../../../base/time/go-time.ts';
import { formatRfc3339 } from '../../../base/time/rfc3339.ts';
import { withoutActive } from '../../../base/setting-keys.ts';
import { msToNanos, nanosToMs } from '../wire.ts';

const NS_PER_US = 1000;

const DELIVER_POLICIES = {
  all: 'all',
  undefined: 'all',
  last: 'last',
  new: 'new',
  by_start_sequence: 'by_start_sequence',
  by_start_time: 'by_start_time',
  last_per_subject: 'last_per_subject',
} as const;
const ACK_POLICIES = { none: 'none', all: 'all', explicit: 'explicit', flow_control: 'flow_control' } as const;
const PRIORITY_POLICIES = {
  none: 'none',
  overflow: 'overflow',
  pinned_client: 'pinned_client',
  prioritized: 'prioritized',
} as const;

const CONSUMER_CONFIG_FIELDS = {
  durable_name: text,
  name: text,
  description: text,
  deliver_policy: choice(DELIVER_POLICIES),
  opt_start_seq: uint64,
  opt_start_time: sentTime,
  ack_policy: choice(ACK_POLICIES),
  ack_wait: duration,
  max_deliver: int,
  backoff: list(duration),
  filter_subject: text,
  filter_subjects: list(text),
  replay_policy: choice({ instant: 'instant', original: 'original' } as const),
  rate_limit_bps: largeUint64,
  sample_freq: text,
  max_waiting: int,
  max_ack_pending: int,
  flow_control: flag,
  headers_only: flag,
  max_batch: int,
  max_expires: duration,
  max_bytes: int,
  deliver_subject: text,
  deliver_group: text,
  idle_heartbeat: duration,
  inactive_threshold: duration,
  num_replicas: int,
  mem_storage: flag,
  direct: flag,
  sourcing: flag,
  metadata: textMap,
  pause_until: sentTime,
  priority_groups: list(text),
  priority_policy: choice(PRIORITY_POLICIES, (raw) => `unknown priority policy: ${raw}`),
  priority_timeout: duration,
} as const;
export type ConsumerConfigJson = Decoded<typeof CONSUMER_CONFIG_FIELDS>;

export const CONSUMER_CREATE_REQUEST = {
  rootType: 'CreateConsumerRequest',
  fields: {
    stream_name: text,
    config: struct('ConsumerConfig', CONSUMER_CONFIG_FIELDS),
    action: choice({ '': '', create: 'create', update: 'update' } as const, (raw) => `unknown consumer action: ${raw}`),
    pedantic: flag,
  },
} as const;

/** Converts the JSON of a request to a configuration. `name`: the name that the consumer will have. */
export function toConsumerConfigRequest(
  json: ConsumerConfigJson,
  identity: { readonly name: string; readonly generatedName: boolean },
): ConsumerConfigRequest {
  return {
    name: identity.name,
    generatedName: identity.generatedName || undefined,
    durableName: json.durable_name ?? '',
    description: json.description ?? '',
    deliverPolicy: json.deliver_policy ?? 'all',
    optStartSeq: json.opt_start_seq ?? 0,
    optStartTimeUs: json.opt_start_time?.timeUs,
    filterSubject: json.filter_subject ?? '',
    filterSubjects: strings(json.filter_subjects),
    replayPolicy: json.replay_policy ?? 'instant',
    sampleFreq: json.sample_freq ?? '',
    headersOnly: json.headers_only ?? false,
    numReplicas: json.num_replicas ?? 0,
    memStorage: json.mem_storage ?? false,
    metadata: withoutActive(json.metadata ?? {}),
    ...ackingOf(json),
    ...deliveryOf(json),
    ...featuresOf(json),
  };
}

function ackingOf(json: ConsumerConfigJson) {
  return {
    ackPolicy: json.ack_policy ?? 'none',
    ackWaitMs: nanosToMs(json.ack_wait ?? 0),
    maxDeliver: json.max_deliver ?? 0,
    backoffMs: (json.backoff ?? []).map((nanos) => nanosToMs(nanos ?? 0)),
    maxAckPending: json.max_ack_pending ?? 0,
    inactiveThresholdMs: nanosToMs(json.inactive_threshold ?? 0),
  };
}

function deliveryOf(json: ConsumerConfigJson) {
  return {
    rateLimitBps: json.rate_limit_bps ?? 0,
    maxWaiting: json.max_waiting ?? 0,
    flowControl: json.flow_control ?? false,
    maxRequestBatch: json.max_batch ?? 0,
    maxRequestExpiresMs: nanosToMs(json.max_expires ?? 0),
    maxRequestMaxBytes: json.max_bytes ?? 0,
    deliverSubject: json.deliver_subject ?? '',
    deliverGroup: json.deliver_group ?? '',
    idleHeartbeatMs: nanosToMs(json.idle_heartbeat ?? 0),
  };
}

function featuresOf(json: ConsumerConfigJson) {
  return {
    direct: json.direct ?? false,
    sourcing: json.sourcing ?? false,
    pauseUntilUs: pauseOf(json.pause_until?.timeUs),
    priorityPolicy: json.priority_policy ?? 'none',
    priorityGroups: strings(json.priority_groups),
    priorityTimeoutMs: nanosToMs(json.priority_timeout ?? 0),
  };
}

/**
 * Returns the times in a configuration as the client wrote them, if they are not in UTC or finer than a microsecond.
 */
export function sentTimesOf({
  opt_start_time: start,
  pause_until: pause,
}: Pick<Partial<ConsumerConfigJson>, 'opt_start_time' | 'pause_until'>): string[] {
  const isFiner = (time: SentTime | undefined): time is SentTime =>
    time !== undefined && time.text !== formatRfc3339(time.timeUs);
  return [start, pause].filter(isFiner).map(({ text }) => text);
}

/** Returns when a pause ends. Undefined: no time, or the zero time, which means the same. */
export function pauseOf(time: TimestampUs | undefined): TimestampUs | undefined {
  return time === undefined || time <= 0 ? undefined : time;
}

/**
 * Returns the configuration as JSON, with members in the order of the reference server. Those that are `undefined` are
 * left out.
 */
export function consumerConfigJson(
  config: ConsumerConfig,
  metadata: Readonly<Record<string, string>>,
  sentTimes?: readonly string[],
): object {
  const filters = config.filterSubjects;
  return {
    durable_name: config.durableName || undefined,
    name: config.generatedName === true ? undefined : config.name,
    description: config.description || undefined,
    deliver_policy: config.deliverPolicy,
    opt_start_seq: config.optStartSeq || undefined,
    opt_start_time: config.optStartTimeUs === undefined ? undefined : formatAsSent(config.optStartTimeUs, sentTimes),
    ack_policy: config.ackPolicy,
    ack_wait: msToNanos(config.ackWaitMs) || undefined,
    max_deliver: config.maxDeliver || undefined,
    backoff: config.backoffMs.length > 0 ? config.backoffMs.map(msToNanos) : undefined,
    filter_subject: config.singleFilter ? filters[0] : undefined,
    filter_subjects: config.singleFilter || filters.length === 0 ? undefined : filters,
    replay_policy: config.replayPolicy,
    rate_limit_bps: config.rateLimitBps || undefined,
    sample_freq: config.sampleFreq || undefined,
    max_waiting: config.maxWaiting || undefined,
    max_ack_pending: config.maxAckPending || undefined,
    flow_control: config.flowControl || undefined,
    headers_only: config.headersOnly || undefined,
    max_batch: config.maxRequestBatch || undefined,
    max_expires: msToNanos(config.maxRequestExpiresMs) || undefined,
    max_bytes: config.maxRequestMaxBytes || undefined,
    deliver_subject: config.deliverSubject || undefined,
    deliver_group: config.deliverGroup || undefined,
    idle_heartbeat: msToNanos(config.idleHeartbeatMs) || undefined,
    inactive_threshold: msToNanos(config.inactiveThresholdMs) || undefined,
    num_replicas: config.numReplicas,
    mem_storage: config.memStorage || undefined,
    direct: config.direct || undefined,
    sourcing: config.sourcing || undefined,
    metadata,
    pause_until: config.pauseUntilUs === undefined ? undefined : formatAsSent(config.pauseUntilUs, sentTimes),
    priority_groups: config.priorityGroups.length > 0 ? config.priorityGroups : undefined,
    priority_policy: config.priorityPolicy === 'none' ? undefined : config.priorityPolicy,
    priority_timeout: msToNanos(config.priorityTimeoutMs) || undefined,
  };
}

/** Facts in a consumer's info that the consumer itself does not know. */
export interface ConsumerInfoFacts {
  readonly stream: string;
  readonly metadata: Readonly<Record<string, string>>;
  /** The consumer's group. Undefined on a standalone server. */
  readonly cluster: object | undefined;
  readonly nowUs: TimestampUs;
}

export function consumerInfoJson(info: ConsumerInfo, facts: ConsumerInfoFacts): object {
  return {
    stream_name: facts.stream,
    name: info.name,
    created: formatRfc3339(info.createdUs),
    config: consumerConfigJson(info.config, facts.metadata, info.sentTimes),
    delivered: sequencesJson(info.delivered),
    ack_floor: sequencesJson(info.ackFloor),
    num_ack_pending: info.numAckPending,
    num_redelivered: info.numRedelivered,
    num_waiting: info.numWaiting,
    num_pending: info.numPending,
    cluster: facts.cluster,
    push_bound: info.pushBound || undefined,
    ...pauseJson(info.config.pauseUntilUs, facts.nowUs),
    ts: formatRfc3339(facts.nowUs),
    priority_groups: info.priorityGroup && [priorityGroupJson(info.priorityGroup)],
    millrace: jobsJson(info),
  };
}

/** The counts of the features that make a consumer a job queue. Undefined for other consumers. */
function jobsJson({ config, jobs, deadLetters }: ConsumerInfo): object | undefined {
  if (jobs === undefined) return undefined;
  return {
    num_delayed: jobs.numDelayed,
    ...(config.jobs?.order && {
      num_passed_over: jobs.numPassedOver,
      num_blocked_keys: jobs.numBlockedKeys,
      fullest_key: jobs.fullestKey,
      window_full: jobs.windowFull,
    }),
    ...(config.jobs?.deadLetter && {
      num_dead: jobs.numDead,
      dead_letters_sent: deadLetters?.sent,
      dead_letters_failed: deadLetters?.failed,
      dead_letter_problem: deadLetters?.problem,
    }),
  };
}

function priorityGroupJson({ group, pinId, pinnedUs }: PriorityGroupState): object {
  return { group, pinned_client_id: pinId || undefined, pinned_ts: formatRfc3339(pinnedUs ?? 0) };
}

/** Returns the members that describe a pause. There are none if the consumer is not paused. */
export function pauseJson(untilUs: TimestampUs | undefined, nowUs: TimestampUs): object {
  if (untilUs === undefined || untilUs <= nowUs) return {};
  return { paused: true, pause_remaining: (untilUs - nowUs) * NS_PER_US };
}

function sequencesJson(pair: SequencePair & { readonly lastActiveUs: TimestampUs | undefined }): object {
  return {
    consumer_seq: pair.consumerSeq,
    stream_seq: pair.streamSeq,
    last_active: pair.lastActiveUs === undefined ? undefined : formatRfc3339(pair.lastActiveUs),
  };
}
