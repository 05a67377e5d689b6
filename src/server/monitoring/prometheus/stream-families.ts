/** Owns the metrics of streams: sums over all of them, and separate series for those that the survey has chosen. */
import type { OriginLoad, ReplicaLoad } from '../loads.ts';
import type { Exposition } from './exposition.ts';
import { single, type Family } from './family.ts';
import { fullness, isTroubled, worstOrigins } from './survey.ts';

const STREAM_LABELS = ['account', 'stream'];

/** A metric with one value per stream. Undefined: the stream has no such value. */
function perStream(name: string, help: string, value: (replica: ReplicaLoad) => number | undefined): Family {
  return {
    name,
    help,
    type: 'gauge',
    labels: STREAM_LABELS,
    write: ({ survey }, samples) => {
      for (const { labels, replica } of survey.streams) {
        const now = value(replica);
        if (now !== undefined) samples.add(labels, now);
      }
    },
  };
}

function perOrigin(name: string, help: string, value: (origin: OriginLoad) => number | undefined): Family {
  return {
    name,
    help,
    type: 'gauge',
    labels: [...STREAM_LABELS, 'kind', 'origin'],
    write: ({ survey }, samples) => {
      for (const { labels, replica } of survey.streams) {
        for (const origin of worstOrigins(replica.origins)) {
          const now = value(origin);
          if (now !== undefined) samples.add(`${labels},${originLabels(samples, origin)}`, now);
        }
      }
    },
  };
}

function originLabels(samples: Exposition, { kind, name }: OriginLoad): string {
  return samples.labels([
    ['kind', kind],
    ['origin', name],
  ]);
}

const leaderless: Family = {
  name: 'millrace_stream_leaderless',
  help: '1 for streams without a leader that this server can reach; no series for others.',
  type: 'gauge',
  labels: STREAM_LABELS,
  write: ({ survey }, samples) => {
    for (const labels of survey.leaderless) samples.add(labels, 1);
  },
};

const replicaLag: Family = {
  name: 'millrace_stream_replica_lag_entries',
  help: 'Entries that a replica lacks, as its leader reports; only for lagging or offline replicas.',
  type: 'gauge',
  labels: [...STREAM_LABELS, 'node'],
  write: ({ survey }, samples) => {
    for (const { labels, replica } of survey.streams) {
      for (const follower of replica.followers.filter(isTroubled)) {
        samples.add(`${labels},${samples.labels([['node', follower.name]])}`, follower.lag);
      }
    }
  },
};

export const STREAM_FAMILIES: readonly Family[] = [
  single('gauge', 'millrace_streams', 'Streams with a replica on this server.', ({ survey }) => survey.totals.hosted),
  single(
    'gauge',
    'millrace_streams_leaderless',
    'Streams of the whole cluster without a leader that this server can reach.',
    ({ survey }) => survey.totals.leaderless,
  ),
  single(
    'gauge',
    'millrace_streams_degraded',
    'Streams led by this server that have an offline or lagging replica.',
    ({ survey }) => survey.totals.degraded,
  ),
  leaderless,
  replicaLag,
  perStream('millrace_stream_messages', 'Messages in the stream.', ({ messages }) => messages),
  perStream('millrace_stream_bytes', 'Bytes in the stream.', ({ bytes }) => bytes),
  perStream('millrace_stream_last_sequence', 'Sequence of the latest message.', ({ lastSeq }) => lastSeq),
  perStream('millrace_stream_consumers', 'Consumers of the stream.', ({ consumerCount }) => consumerCount),
  perStream('millrace_stream_leader', '1 if this server leads the stream.', ({ role }) => (role === 'leader' ? 1 : 0)),
  perStream(
    'millrace_stream_max_bytes',
    'Limit of the stream, if it has one.',
    ({ maxBytes }) => maxBytes || undefined,
  ),
  perStream(
    'millrace_stream_max_messages',
    'Limit of the stream, if it has one.',
    ({ maxMessages }) => maxMessages || undefined,
  ),
  perStream(
    'millrace_stream_fullness_ratio',
    'Share of its limits that the stream has used; only if it refuses messages at 1 (discard: new).',
    fullness,
  ),
  perOrigin(
    'millrace_stream_origin_lag_messages',
    'Messages of the origin that a mirror or source lacks, as the leader of the stream reports.',
    ({ lag }) => lag,
  ),
  perOrigin(
    'millrace_stream_origin_failing',
    '1 while a mirror or source gets errors from its origin, or has received nothing from it yet.',
    ({ error, silentMs }) => (error !== undefined || silentMs === undefined ? 1 : 0),
  ),
  perOrigin(
    'millrace_stream_origin_diverged',
    '1 while a mirror has stopped, because its origin has another history.',
    ({ isStopped }) => (isStopped === true ? 1 : 0),
  ),
  single(
    'gauge',
    'millrace_streams_without_series',
    'Streams without series of their own, because there are too many.',
    ({ survey }) => survey.totals.streamsWithoutSeries,
  ),
];
