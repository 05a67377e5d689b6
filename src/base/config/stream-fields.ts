/**
 * The table of the fields in a stream's configuration. Checks and defaults that depend on limits are in stream/config/.
 */
import {
  choice,
  duration,
  finerTimes,
  flag,
  int,
  int32,
  int64,
  listOf,
  field,
  METADATA,
  optional,
  struct,
  subject,
  subjects,
  text,
  texts,
  time,
  uint64,
  type ConfigOf,
} from './field.ts';

const MAPPING = { src: subject('src', 'always'), dest: subject('dest', 'always') };
/** A subject mapping: a subject that matches `src` becomes `dest`. */
export type SubjectMapping = ConfigOf<typeof MAPPING>;

/** Updates compare mirrors as JSON, also with stored ones, so the order of these fields must stay. */
export const SOURCE = {
  name: text('name', 'always'),
  optStartSeq: uint64('opt_start_seq'),
  optStartTimeUs: time('opt_start_time'),
  filterSubject: subject('filter_subject'),
  subjectTransforms: listOf(struct('subject_transforms', 'SubjectTransformConfig', MAPPING)),
  /** API and delivery prefixes of another account or domain. */
  external: optional(
    struct('external', 'ExternalStream', { api: subject('api', 'always'), deliver: subject('deliver', 'always') }),
  ),
  /** A durable consumer that the user created for this source. */
  consumer: optional(
    struct('consumer', 'StreamConsumerSource', {
      name: text('name', 'always'),
      deliverSubject: subject('deliver_subject', 'always'),
    }),
  ),
};

/** Origin of a mirror's or source's messages. A field that the client left out has its zero value. */
export interface StreamSource extends ConfigOf<typeof SOURCE> {
  /** The start time as the client wrote it, but only if microseconds in UTC can't represent it. */
  readonly sentTimes?: readonly string[];
}

function source<Name extends string>(name: Name) {
  const row = struct(name, 'StreamSource', SOURCE);
  const read = (json: Parameters<typeof row.read>[0]): StreamSource => {
    const { name: origin, optStartSeq, optStartTimeUs, ...rest } = row.read(json);
    const sentTimes = finerTimes(json?.opt_start_time);
    return { name: origin, optStartSeq, optStartTimeUs, ...(sentTimes.length > 0 && { sentTimes }), ...rest };
  };
  return field(name, row.shape, read, (value) => row.write(value, value.sentTimes));
}

export const PLACEMENT = { cluster: text('cluster'), tags: texts('tags') };

export const STREAM_FIELDS = {
  name: text('name', 'always'),
  description: text('description'),
  subjects: subjects('subjects'),
  retention: choice('retention', ['limits', 'interest', 'workqueue'], 'limits'),
  maxConsumers: int('max_consumers', 'always'),
  maxMsgs: int64('max_msgs', 'always'),
  maxBytes: int64('max_bytes', 'always'),
  maxAgeMs: duration('max_age', 'always'),
  maxMsgsPerSubject: int64('max_msgs_per_subject', 'always'),
  maxMsgSize: int32('max_msg_size'),
  // The reference server ignores case in this enumeration, and in no other.
  discard: choice('discard', ['old', 'new'], 'old', { ignoreCase: true }),
  storage: choice('storage', ['file', 'memory'], 'file'),
  numReplicas: int('num_replicas', 'always'),
  noAck: flag('no_ack'),
  duplicateWindowMs: duration('duplicate_window'),
  placement: optional(struct('placement', 'Placement', PLACEMENT)),
  /** The stream is an exact copy of this one, with the same sequences and times. */
  mirror: optional(source('mirror')),
  sources: listOf(source('sources')),
  compression: choice('compression', ['none', 's2'], 'none', { refusal: () => 'unknown compression algorithm' }),
  firstSeq: uint64('first_seq'),
  /** Changes the subject of every new message before any other check. */
  subjectTransform: optional(struct('subject_transform', 'SubjectTransformConfig', MAPPING)),
  republish: optional(
    struct('republish', 'RePublish', { ...MAPPING, src: subject('src'), headersOnly: flag('headers_only') }),
  ),
  allowDirect: flag('allow_direct', 'always'),
  mirrorDirect: flag('mirror_direct', 'always'),
  discardNewPerSubject: flag('discard_new_per_subject'),
  sealed: flag('sealed', 'always'),
  denyDelete: flag('deny_delete', 'always'),
  denyPurge: flag('deny_purge', 'always'),
  allowRollupHdrs: flag('allow_rollup_hdrs', 'always'),
  consumerLimits: struct('consumer_limits', 'StreamConsumerLimits', {
    inactiveThresholdMs: duration('inactive_threshold'),
    maxAckPending: int('max_ack_pending'),
  }),
  allowMsgTtl: flag('allow_msg_ttl', 'always'),
  subjectDeleteMarkerTtlMs: duration('subject_delete_marker_ttl'),
  allowMsgCounter: flag('allow_msg_counter'),
  allowAtomic: flag('allow_atomic'),
  allowBatched: flag('allow_batched'),
  allowMsgSchedules: flag('allow_msg_schedules'),
  persistMode: choice('persist_mode', ['default', 'async'], 'default', {
    shown: 'unlessZero',
    aliases: { '': 'default' },
  }),
  metadata: METADATA,
};

/** A request may also name a preferred server, which the checks then refuse. */
export const STREAM_REQUEST_FIELDS = {
  ...STREAM_FIELDS,
  placement: optional(struct('placement', 'Placement', { ...PLACEMENT, preferred: text('preferred') })),
};
