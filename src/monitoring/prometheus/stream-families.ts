/** Prometheus metrics for streams: sums over all of them, and separate series for those that survey.ts has chosen. */
import { fullness, type FollowerLoad, type OriginLoad } from '../loads.ts';
import { type Family, perRow, perServer, type Scrape } from './family.ts';
import { isFailing, isTroubled, type Labelled, worstOrigins } from './survey.ts';

const LABELS = ['account', 'stream'];

export const STREAM_FAMILIES: readonly Family[] = [
  ...perServer({
    millrace_streams: ['Streams with a replica on this server.', ({ survey }) => survey.totals.hosted],
    millrace_streams_leaderless: [
      'Streams of the whole cluster without a leader that this server can reach.',
      ({ survey }) => survey.totals.leaderless,
    ],
    millrace_streams_degraded: [
      'Streams led by this server that have an offline or lagging replica.',
      ({ survey }) => survey.totals.degraded,
    ],
    millrace_streams_without_series: [
      'Streams without series of their own, because there are too many.',
      ({ survey }) => survey.totals.streamsWithoutSeries,
    ],
  }),
  ...perRow(LABELS, ({ survey }) => survey.leaderless.map((labels) => [labels, undefined]), {
    millrace_stream_leaderless: [
      '1 for streams without a leader that this server can reach; no series for others.',
      () => 1,
    ],
  }),
  ...perRow(LABELS, unreplicatedStreams, {
    millrace_stream_unreplicated: [
      '1 for streams whose only replica is on this server, for at most 100 of them; only in clusters.',
      () => 1,
    ],
  }),
  ...perRow([...LABELS, 'node'], troubledFollowers, {
    millrace_stream_replica_lag_entries: [
      'Entries that a replica lacks, as its leader reports; only for lagging or offline replicas.',
      ({ lag }) => lag,
    ],
  }),
  ...perRow(LABELS, ({ survey }) => survey.streams, {
    millrace_stream_messages: ['Messages in the stream.', ({ messages }) => messages],
    millrace_stream_bytes: ['Bytes in the stream.', ({ bytes }) => bytes],
    millrace_stream_last_sequence: ['Sequence of the latest message.', ({ lastSeq }) => lastSeq],
    millrace_stream_consumers: ['Consumers of the stream.', ({ consumerCount }) => consumerCount],
    millrace_stream_leader: ['1 if this server leads the stream.', ({ role }) => role === 'leader'],
    millrace_stream_max_bytes: ['Limit of the stream, if it has one.', ({ maxBytes }) => maxBytes || undefined],
    millrace_stream_max_messages: [
      'Limit of the stream, if it has one.',
      ({ maxMessages }) => maxMessages || undefined,
    ],
    millrace_stream_fullness_ratio: [
      'Share of its limits that the stream has used; only if it refuses messages at 1 (discard: new).',
      fullness,
    ],
    millrace_stream_dropped_messages_total: [
      'Schedules, and jobs without a durable consumer, that a limit, an age or a rollup removed; only if there are any.',
      ({ dropped }) => dropped?.count,
    ],
    millrace_stream_since_drop_seconds: [
      'Time since the latest of those messages was removed.',
      ({ dropped }) => dropped?.secondsAgo,
    ],
  }),
  ...perRow([...LABELS, 'kind', 'origin', 'origin_api'], origins, {
    millrace_stream_origin_lag_messages: [
      'Messages of the origin that a mirror or source lacks, as the leader of the stream reports.',
      ({ lag }) => lag,
    ],
    millrace_stream_origin_failing: [
      '1 while a mirror or source gets errors from its origin, or has received nothing from it yet.',
      isFailing,
    ],
    millrace_stream_origin_diverged: [
      '1 while a mirror has stopped, because its origin has another history.',
      ({ isStopped }) => isStopped === true,
    ],
  }),
];

function unreplicatedStreams({ sources, survey }: Scrape): Labelled<undefined>[] {
  return sources.metaLeader() === undefined ? [] : survey.unreplicated.map((labels) => [labels, undefined]);
}

function troubledFollowers({ survey }: Scrape): Labelled<FollowerLoad>[] {
  return survey.streams.flatMap(([labels, { followers }]) =>
    followers.filter(isTroubled).map((follower) => [{ ...labels, node: follower.name }, follower] as const),
  );
}

function origins({ survey }: Scrape): Labelled<OriginLoad>[] {
  return survey.streams.flatMap(([labels, replica]) =>
    worstOrigins(replica.origins).map(
      (each) => [{ ...labels, kind: each.kind, origin: each.name, origin_api: each.api }, each] as const,
    ),
  );
}
