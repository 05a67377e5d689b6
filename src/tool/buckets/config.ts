/** Declares the options that configure a bucket, and converts them to the configuration of its stream. */
import type { KvOptions } from '@nats-io/kv';
import type { StreamConfig } from '@nats-io/jetstream';
import { given } from '../config-file.ts';
import { UsageError } from '../failure.ts';
import {
  bytes,
  choice,
  count,
  duration,
  flag,
  list,
  nonEmpty,
  pairs,
  text,
  toggle,
  type Input,
} from '../parameters/index.ts';
import { PLACEMENT_OPTIONS, UNASKED } from '../streams/config-options.ts';
import { changedMetadata, READS } from '../streams/settings.ts';
import { placementOf } from '../streams/stream-config.ts';
import { toNanos } from '../units.ts';

/** Options that can be changed later. */
export const BUCKET_OPTIONS = {
  description: text('Description'),
  history: count('Number of values to keep for each key, up to 64 (default: 1)'),
  ttl: duration('How long to keep values (default: unlimited)'),
  markerTtl: duration('How long to keep a marker after a value has expired; also allows --ttl for single keys', {
    also: ['limit-marker-ttl'],
  }),
  maxBytes: bytes('Most bytes to keep, such as 1GiB', { also: ['max-bucket-size'] }),
  maxValueSize: bytes('Largest value to accept'),
  replicas: count('Number of servers with a copy (default: 1)', { short: 'r' }),
  compression: toggle('Compress files', { also: ['compress'] }),
  direct: toggle('Allow reads from every replica (default: on)'),
  reads: READS,
  ...PLACEMENT_OPTIONS,
  republishSource: nonEmpty(text('Republish new values of keys that match this', { placeholder: 'SUBJECT' })),
  republishDestination: text('... to this subject', { placeholder: 'SUBJECT' }),
  republishHeaders: flag('Republish without the values'),
  metadata: pairs('Metadata to store with it', '='),
} as const;

/** Options of new buckets only. */
export const NEW_BUCKET_OPTIONS = {
  ...BUCKET_OPTIONS,
  storage: choice('Storage of the values (default: file)', ['file', 'memory']),
  mirror: text('Mirror this bucket', { placeholder: 'BUCKET' }),
  source: list('Also copy the keys of this bucket', { placeholder: 'BUCKET' }),
  defaults: UNASKED,
} as const;

const MAX_HISTORY = 64;

type BucketInput = Input<typeof BUCKET_OPTIONS>;

function checkHistory({ history }: BucketInput): void {
  if (history !== undefined && history > MAX_HISTORY)
    throw new UsageError(`--history: a bucket keeps up to ${MAX_HISTORY} values of a key`);
}

/** Options of the client library for a new bucket. @throws {UsageError} */
export function bucketOptions(input: Input<typeof NEW_BUCKET_OPTIONS>): Partial<KvOptions> {
  checkHistory(input);
  return given<KvOptions>({
    description: input.description,
    history: input.history ?? 1,
    ttl: input.ttl,
    markerTTL: input.markerTtl,
    max_bytes: input.maxBytes,
    maxValueSize: input.maxValueSize,
    storage: input.storage,
    replicas: input.replicas,
    compression: input.compression,
    allow_direct: input.direct ?? true,
    mirror: input.mirror === undefined ? undefined : { name: input.mirror },
    sources: input.source?.map((name) => ({ name })),
    republish: republishOf(input),
    placement: placementOf(input, {}),
    metadata: changedMetadata(undefined, input.metadata, { reads: input.reads }),
  });
}

/** Changed fields of the stream's configuration, for an existing bucket. @throws {UsageError} */
export function changedFields(input: BucketInput, before: StreamConfig): Partial<StreamConfig> {
  checkHistory(input);
  return given<StreamConfig>({
    description: input.description,
    max_msgs_per_subject: input.history,
    max_age: input.ttl === undefined ? undefined : toNanos(input.ttl),
    allow_msg_ttl: input.markerTtl === undefined ? undefined : true,
    subject_delete_marker_ttl: input.markerTtl === undefined ? undefined : toNanos(input.markerTtl),
    max_bytes: input.maxBytes,
    max_msg_size: input.maxValueSize,
    num_replicas: input.replicas,
    compression: input.compression === undefined ? undefined : input.compression ? 's2' : 'none',
    allow_direct: input.direct,
    republish: republishOf(input),
    placement: placementOf(input, {}),
    metadata: changedMetadata(before.metadata, input.metadata, { reads: input.reads }, before.metadata),
  });
}

function republishOf({
  republishSource: src,
  republishDestination: dest,
  republishHeaders,
}: BucketInput): StreamConfig['republish'] {
  if (dest !== undefined) return { src: src ?? '>', dest, ...(republishHeaders && { headers_only: true }) };
  if (src !== undefined || republishHeaders) throw new UsageError('--republish-source needs --republish-destination');
  return undefined;
}
