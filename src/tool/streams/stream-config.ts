/** Converts command-line options to a stream's configuration. */
import type { StreamConfig, StreamSource } from '@nats-io/jetstream';
import { given, readConfigFile } from '../config-file.ts';
import { UsageError } from '../failure.ts';
import type { Input } from '../parameters/index.ts';
import { toNanos } from '../units.ts';
import type { PLACEMENT_OPTIONS, StreamConfigInput } from './config-options.ts';
import { changedMetadata, OFF, type SettingChanges } from './settings.ts';

/** Configuration in the API's form. Fields that this program does not know are kept. */
export type StreamDocument = Partial<StreamConfig>;

/**
 * Returns `before` with the changes of --config, then of the other options. `present`: the metadata of the stream, if it
 * is being edited. @throws {ToolError | UsageError}
 */
export async function changedConfig(
  before: StreamDocument,
  input: StreamConfigInput,
  present?: StreamDocument['metadata'],
): Promise<StreamDocument> {
  const file = input.config === undefined ? {} : await readConfigFile<StreamDocument>(input.config);
  const config: StreamDocument = { ...before, ...file };
  const metadata = changedMetadata(config.metadata, input.metadata, settingsOf(input), present);
  if (metadata !== undefined) config.metadata = metadata;
  return { ...config, ...limits(input), ...behaviour(input), ...origins(input), ...parts(config, input) };
}

const nanos = (milliseconds: number | undefined): number | undefined =>
  milliseconds === undefined ? undefined : toNanos(milliseconds);

function limits(input: StreamConfigInput): StreamDocument {
  return given<StreamConfig>({
    num_replicas: input.replicas,
    max_msgs: input.maxMsgs,
    max_msgs_per_subject: input.maxMsgsPerSubject,
    max_bytes: input.maxBytes,
    max_age: nanos(input.maxAge),
    max_msg_size: input.maxMsgSize,
    max_consumers: input.maxConsumers,
    duplicate_window: nanos(input.dupeWindow),
    first_seq: input.firstSeq,
    subject_delete_marker_ttl: nanos(input.subjectDeleteMarkerTtl),
  });
}

function behaviour(input: StreamConfigInput): StreamDocument {
  return given<StreamConfig>({
    subjects: input.subjects === undefined ? undefined : [...input.subjects],
    description: input.description,
    storage: input.storage,
    retention: input.retention,
    discard: input.discard,
    discard_new_per_subject: input.discardPerSubject,
    compression: input.compression,
    no_ack: input.ack === undefined ? undefined : !input.ack,
    allow_direct: input.allowDirect,
    mirror_direct: input.mirrorDirect,
    allow_rollup_hdrs: input.allowRollup,
    deny_delete: input.denyDelete,
    deny_purge: input.denyPurge,
    allow_msg_ttl: input.allowMsgTtl,
    allow_msg_counter: input.allowCounter,
    allow_atomic: input.allowAtomic,
    allow_batched: input.allowBatched,
    allow_msg_schedules: input.allowSchedules,
    persist_mode: input.persistMode,
  });
}

function origins(input: StreamConfigInput): StreamDocument {
  const config: StreamDocument = {};
  if (input.mirror !== undefined) {
    config.mirror = {
      name: input.mirror,
      ...given<StreamSource>({
        filter_subject: input.mirrorFilter,
        opt_start_seq: input.mirrorStartSeq,
        opt_start_time: input.mirrorStartTime,
        external: input.mirrorDomain === undefined ? undefined : { api: `$JS.${input.mirrorDomain}.API` },
      }),
    };
  } else if ([input.mirrorFilter, input.mirrorStartSeq, input.mirrorStartTime, input.mirrorDomain].some(Boolean)) {
    throw new UsageError('options of a mirror need --mirror');
  }
  if (input.source !== undefined) config.sources = input.source.map(sourceOf);
  return config;
}

function sourceOf(text: string): StreamSource {
  const [name, filter] = text.split(':', 2);
  if (filter === '') throw new UsageError(`--source: the subject in "${text}" can not be empty`);
  return filter === undefined ? { name: name! } : { name: name!, filter_subject: filter };
}

/** Undefined: no placement option is given. For streams and buckets. */
export function placementOf(
  { placementCluster: cluster, placementTags: tags }: Input<typeof PLACEMENT_OPTIONS>,
  { placement: before }: StreamDocument,
): StreamConfig['placement'] {
  if (cluster === undefined && tags === undefined) return undefined;
  return { cluster: cluster ?? before?.cluster ?? '', tags: [...(tags ?? before?.tags ?? [])] };
}

/** Fields that are objects. Options change single parts of them. */
function parts(config: StreamDocument, input: StreamConfigInput): StreamDocument {
  const changed: StreamDocument = {};
  const placement = placementOf(input, config);
  if (placement !== undefined) changed.placement = placement;
  if (input.transformDestination !== undefined) {
    changed.subject_transform = { src: input.transformSource ?? '>', dest: input.transformDestination };
  } else if (input.transformSource !== undefined)
    throw new UsageError('--transform-source needs --transform-destination');
  if (input.republishDestination !== undefined) {
    changed.republish = {
      src: input.republishSource ?? '>',
      dest: input.republishDestination,
      headers_only: input.republishHeadersOnly ?? false,
    };
  } else if (input.republishSource !== undefined)
    throw new UsageError('--republish-source needs --republish-destination');
  if (input.limitConsumerInactive !== undefined || input.limitConsumerAckPending !== undefined) {
    changed.consumer_limits = {
      ...config.consumer_limits,
      ...(input.limitConsumerInactive !== undefined && { inactive_threshold: toNanos(input.limitConsumerInactive) }),
      ...(input.limitConsumerAckPending !== undefined && { max_ack_pending: input.limitConsumerAckPending }),
    };
  }
  return changed;
}

export function settingsOf({ reads, acceptDeadLetters, followNewOrigin }: StreamConfigInput): SettingChanges {
  const switched = (isOn: boolean | undefined): SettingChanges[string] => (isOn === false ? OFF : isOn?.toString());
  return {
    reads,
    accept_dead_letters: switched(acceptDeadLetters),
    follow_new_origin: switched(followNewOrigin),
  };
}
