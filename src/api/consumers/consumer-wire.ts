/** Converts consumers to and from the API's JSON. Configurations are read and written, infos are only written. */
import { choice, flag, struct, text, type Decoded } from '../../base/api/api-decoder.ts';
import type { TimestampUs } from '../../base/brand.ts';
import { CONSUMER_FIELDS } from '../../base/config/consumer-fields.ts';
import { fieldsOf, finerTimes, readFields, writeFields } from '../../base/config/field.ts';
import { NS_PER_US } from '../../base/time/units.ts';
import type {
  ConsumerConfig,
  ConsumerConfigRequest,
  ConsumerInfo,
  PriorityGroupState,
  SequencePair,
} from '../../consumer/index.ts';
import { formatRfc3339 } from '../../base/time/rfc3339.ts';

const CONSUMER_CONFIG_FIELDS = fieldsOf(CONSUMER_FIELDS);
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
    generatedName: identity.generatedName || undefined,
    ...readFields(CONSUMER_FIELDS, json),
    name: identity.name,
    pauseUntilUs: pauseOf(json.pause_until?.timeUs),
  };
}

/** Returns the times in a configuration as the client wrote them, if that is more precise or names a time zone. */
export function sentTimesOf(json: ConsumerConfigJson): string[] {
  return finerTimes(json.opt_start_time, json.pause_until);
}

/** Returns when a pause ends. Undefined: no time, or the zero time, which means the same. */
export function pauseOf(time: TimestampUs | undefined): TimestampUs | undefined {
  return time === undefined || time <= 0 ? undefined : time;
}

export function consumerConfigJson(
  config: ConsumerConfig,
  metadata: Readonly<Record<string, string>>,
  sentTimes?: readonly string[],
): object {
  const { generatedName, singleFilter, filterSubjects } = config;
  const shown = {
    filterSubject: singleFilter ? (filterSubjects[0] ?? '') : '',
    ...config,
    name: generatedName === true ? '' : config.name,
    filterSubjects: singleFilter ? [] : filterSubjects,
    metadata,
  };
  return writeFields(CONSUMER_FIELDS, shown, sentTimes);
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
    millrace: ownJson(info),
  };
}

/** The facts that the reference server doesn't have. Undefined if there are none. */
function ownJson(info: ConsumerInfo): object | undefined {
  const { unavailableSeq, dropped } = info;
  if (unavailableSeq === undefined && dropped === undefined) return jobsJson(info);
  return {
    ...jobsJson(info),
    unreadable_seq: unavailableSeq,
    dropped: dropped && { count: dropped.count, cause: dropped.cause, last: formatRfc3339(dropped.lastUs) },
  };
}

/** The counts of the features that make a consumer a job queue. Undefined for other consumers. */
function jobsJson({ config, jobs, deadLetters }: ConsumerInfo): object | undefined {
  if (jobs === undefined) return undefined;
  return {
    num_delayed: jobs.numDelayed,
    num_timed_out_in_buffer: jobs.numTimedOutInBuffer || undefined,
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

/** Returns the fields that describe a pause. There are none if the consumer is not paused. */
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
