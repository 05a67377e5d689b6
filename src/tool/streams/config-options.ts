/** The command-line options that configure a stream. */
import {
  bytes,
  choice,
  count,
  duration,
  flag,
  limit,
  list,
  nonEmpty,
  pairs,
  text,
  time,
  toggle,
  type Input,
} from '../parameters/index.ts';
import { READS } from './settings.ts';

const subject = { placeholder: 'SUBJECT' } as const;

/** Accepted because the `nats` tool needs it: there it prevents questions about missing options. */
export const UNASKED = flag('No effect: this program never asks for missing options');

/** Options for streams, buckets and restores. */
export const PLACEMENT_OPTIONS = {
  placementCluster: text('Place it in this cluster', { placeholder: 'NAME', also: ['cluster'] }),
  placementTags: list('Place it on servers with these tags', { placeholder: 'TAG', also: ['tag', 'tags'] }),
} as const;

export const STREAM_CONFIG_OPTIONS = {
  config: text('Read the configuration from this JSON file; other options take precedence', { placeholder: 'FILE' }),
  subjects: list('Subjects to store (default: the name of the stream)', subject),
  description: text('Description'),
  storage: choice('Storage of the messages', ['file', 'memory'], {}, { f: 'file', m: 'memory' }),
  replicas: count('Number of servers with a copy', { short: 'r' }),
  retention: choice(
    'Remove messages at limits, without interest, or after an acknowledgement',
    ['limits', 'interest', 'workqueue'],
    {},
    { work: 'workqueue', workq: 'workqueue' },
  ),
  discard: choice('At a limit, remove old messages or refuse new ones', ['old', 'new']),
  discardPerSubject: toggle('Also refuse new messages at the limit of a subject'),
  maxMsgs: limit('Most messages to keep; -1 for no limit'),
  maxMsgsPerSubject: limit('Most messages to keep for each subject; -1 for no limit'),
  maxBytes: bytes('Most bytes to keep, such as 10GiB; -1 for no limit'),
  maxAge: duration('How long to keep messages, such as 30d; 0 for no limit'),
  maxMsgSize: bytes('Largest message to accept; -1 for no limit'),
  maxConsumers: limit('Most consumers to allow; -1 for no limit'),
  dupeWindow: duration('Time window for the deduplication by Nats-Msg-Id'),
  compression: choice('Compression of the files', ['none', 's2']),
  firstSeq: count('Sequence of the first message', { also: ['first-sequence'] }),
  ack: toggle('Acknowledge stored messages'),
  allowDirect: toggle('Allow direct gets from every replica'),
  mirrorDirect: toggle('Allow a mirror to answer direct gets of its origin', { also: ['allow-mirror-direct'] }),
  allowRollup: toggle('Allow rollup messages, which replace all earlier ones'),
  denyDelete: toggle('Refuse deleting messages; can not be undone'),
  denyPurge: toggle('Refuse purges; can not be undone'),
  allowMsgTtl: toggle('Allow a TTL for single messages (Nats-TTL)'),
  subjectDeleteMarkerTtl: duration('How long to keep a marker after the last message of a subject has expired', {
    also: ['subject-del-markers-ttl', 'limit-marker-ttl'],
  }),
  allowCounter: toggle('Use each subject as a counter'),
  allowAtomic: toggle('Allow atomic batches', { also: ['allow-batch'] }),
  allowBatched: toggle('Allow fast batches, which are not atomic'),
  allowSchedules: toggle('Allow scheduled messages'),
  persistMode: choice('Acknowledge after or (async) before the sync', ['default', 'async']),
  ...PLACEMENT_OPTIONS,
  mirror: text('Mirror this stream', { placeholder: 'STREAM' }),
  mirrorFilter: nonEmpty(text('Mirror only these subjects', subject)),
  mirrorStartSeq: count('Mirror from this sequence'),
  mirrorStartTime: time('Mirror from this time'),
  mirrorDomain: text('Domain of the mirrored stream', { placeholder: 'NAME' }),
  source: list('Also copy messages of this stream, given as NAME or NAME:SUBJECT', {
    placeholder: 'STREAM',
  }),
  transformSource: nonEmpty(text('Change subjects that match this before storing', subject)),
  transformDestination: text('New form of the changed subjects, such as orders.{{wildcard(1)}}', subject),
  republishSource: nonEmpty(text('Republish stored messages whose subjects match this', subject)),
  republishDestination: text('Subject of republished messages', subject),
  republishHeadersOnly: toggle('Republish without content', { also: ['republish-headers'] }),
  limitConsumerInactive: duration('Largest --inactive-threshold of consumers'),
  limitConsumerAckPending: limit('Largest --max-ack-pending of consumers', {
    also: ['limit-consumer-max-pending'],
  }),
  reads: READS,
  acceptDeadLetters: toggle('Let consumers store their dead letters here'),
  followNewOrigin: toggle('Let a mirror drop its messages if its origin is created again or loses some'),
  metadata: pairs('Metadata to store with it', '='),
  pedantic: flag('Refuse values that the server would otherwise adjust'),
  defaults: UNASKED,
} as const;

export type StreamConfigInput = Input<typeof STREAM_CONFIG_OPTIONS>;
