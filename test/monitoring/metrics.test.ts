/** `/metrics`: its format, its values for streams and consumers, and the limit of its size. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import type { TimestampUs } from '../../src/base/brand.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { FAMILIES } from '../../src/monitoring/prometheus/index.ts';
import { Surveyor } from '../../src/monitoring/prometheus/survey.ts';
import { RefusalCounts } from '../../src/server/refusal-counts.ts';
import { SECOND_TIER } from '../harness/seeds.ts';
import { readExposition, type Exposed } from './exposition-rules.ts';
import { consumerLoad, loads, readiness, replicaLoad, sources, streamLoad, withMonitoring } from './fixture.ts';
import { needsPromtool } from './promtool.ts';

const AWKWARD = 'a "b"\\\nc€';

const JOBS = {
  delayed: 2,
  order: { passedOver: 8, blockedKeys: 3, windowShare: 0.8, fullestKeyMessages: 6 },
  deadLetters: { waiting: 4, sent: 5, failed: 7, isFailing: true },
};

async function scrape(from = sources()): Promise<Exposed & { readonly text: string }> {
  let text = '';
  await withMonitoring(from, async (get) => {
    text = (await get('/metrics')).text;
  });
  return { ...readExposition(text), text };
}

function valueOf(
  { samples }: Exposed,
  name: string,
  labels: Readonly<Record<string, string>> = {},
): number | undefined {
  return samples.find(
    (sample) => sample.name === name && Object.entries(labels).every(([key, value]) => sample.labels[key] === value),
  )?.value;
}

/** A source for every metric, with names that must be escaped. */
const everything = sources({
  ...loads({
    accountQuotas: () => [{ account: AWKWARD, storage: 'file', usedBytes: 5, limitBytes: 10 }],
    mqtt: () => ({
      counters: {
        ...{ connections: { '3.1.1': 2, '5': 1 }, received: [1, 2, 3], sent: [4, 5, 6] },
        ...{ refusedConnects: { login: 1 }, dropped: { expired: 2 } },
        ...{ storeFailures: 1, protocolErrors: 1, takeovers: 1, wills: 1, expiredSessions: 1 },
      },
      sessionCounts: () => [{ account: AWKWARD, connected: 3, absent: 4, abandoned: 0, abandonedForMs: 0 }],
    }),
    streams: () => [
      streamLoad('GONE', { leader: undefined, isHere: false, replica: undefined }),
      streamLoad(AWKWARD, {
        account: AWKWARD,
        replica: replicaLoad({
          maxBytes: 1000,
          maxMessages: 10,
          refusesWhenFull: true,
          dropped: { count: 3, schedules: 1, cause: 'age', lastUs: 1 as TimestampUs, secondsAgo: 60 },
          followers: [
            { name: 'n2', isOffline: false, keepsUp: true, lag: 1 },
            { name: 'n3', isOffline: true, keepsUp: false, lag: 40 },
          ],
          origins: [
            { kind: 'source', name: 'A', api: '', lag: 2, silentMs: 10, error: undefined },
            { kind: 'source', name: 'A', api: '', lag: 7, silentMs: undefined, error: 'stream not found' },
          ],
          consumers: () => [
            consumerLoad(AWKWARD, {
              pending: 9,
              ackPending: 4,
              redelivered: 3,
              waiting: 2,
              jobs: JOBS,
              unreadableSeq: 7,
              dropped: { count: 6, cause: 'age', lastUs: 1 as TimestampUs, secondsAgo: 60 },
              oldestOpenSeconds: 30,
              oldestUndeliveredSeconds: 20,
              heldSeconds: 10,
            }),
          ],
        }),
      }),
    ],
  }),
});

test('/metrics has counters, gauges per stream, and histograms that end in +Inf', () =>
  withMonitoring(sources(), async (get) => {
    const { text, headers } = await get('/metrics');
    assert.match(headers.get('content-type') ?? '', /^text\/plain; version=0\.0\.4/);
    for (const line of [
      'millrace_connections 3',
      'millrace_stream_messages{account="$G",stream="ORDERS"} 5',
      'millrace_stream_leader{account="$G",stream="EVENTS"} 0',
      'millrace_fsync_duration_seconds_bucket{le="0.0025"} 0',
      'millrace_fsync_duration_seconds_bucket{le="0.005"} 1',
      'millrace_commit_duration_seconds_bucket{le="10"} 0',
      'millrace_commit_duration_seconds_bucket{le="+Inf"} 1',
      'millrace_commit_duration_seconds_count 1',
      'millrace_raft_leader_changes_total 1',
      'millrace_raft_groups{role="leader"} 2',
      '# TYPE millrace_fsync_duration_seconds histogram',
    ]) {
      assert.ok(text.includes(`${line}\n`), line);
    }
    assert.match(text, /^process_resident_memory_bytes \d/m);
    assert.match(text, /^millrace_event_loop_lag_seconds\{quantile="1"\} /m);
  }));

test('every metric has help, a type, a conventional name and the labels it says it has', async () => {
  const exposed = await scrape(everything);
  assert.deepEqual(exposed.problems, []);
  for (const { name, labels, type } of FAMILIES) {
    const samples = exposed.samples.filter((sample) => sample.name.replace(/_bucket$/, '') === name);
    assert.ok(samples.length > 0, `${name} is not shown`);
    for (const sample of samples) assert.deepEqual(Object.keys(sample.labels), labels, name);
    assert.equal(exposed.types.get(name), type);
  }
});

test('promtool has no complaints', { skip: needsPromtool }, async () => {
  const { text } = await scrape(everything);
  assert.equal(execFileSync('promtool', ['check', 'metrics'], { input: text, encoding: 'utf8' }), '');
});

test('names of streams and consumers come through as they are', async () => {
  const exposed = await scrape(everything);
  const labels = { account: AWKWARD, stream: AWKWARD };
  assert.equal(valueOf(exposed, 'millrace_stream_bytes', labels), 500);
  assert.equal(valueOf(exposed, 'millrace_consumer_pending_messages', { ...labels, consumer: AWKWARD }), 9);
});

test('streams in trouble are counted, and named', async () => {
  const exposed = await scrape(everything);
  assert.equal(valueOf(exposed, 'millrace_streams_leaderless'), 1);
  assert.equal(valueOf(exposed, 'millrace_stream_leaderless', { stream: 'GONE' }), 1);
  assert.equal(valueOf(exposed, 'millrace_streams_degraded'), 1);
  assert.equal(valueOf(exposed, 'millrace_stream_replica_lag_entries', { node: 'n3' }), 40);
  assert.equal(valueOf(exposed, 'millrace_stream_replica_lag_entries', { node: 'n2' }), undefined);
  // 500 of 1000 bytes, 5 of 10 messages.
  assert.equal(valueOf(exposed, 'millrace_stream_fullness_ratio'), 0.5);
  assert.equal(valueOf(exposed, 'millrace_stream_origin_lag_messages', { origin: 'A' }), 7);
  assert.equal(valueOf(exposed, 'millrace_stream_origin_failing', { origin: 'A' }), 1);
});

test('millrace_healthy says what /healthz says', async () => {
  const healthy = async (from = sources()): Promise<number | undefined> =>
    valueOf(await scrape(from), 'millrace_healthy');
  assert.equal(await healthy(), 1);
  assert.equal(await healthy(sources({ readiness: () => readiness({ meta: 'leaderless' }) })), 0);
  const behind = streamLoad('S', { replica: replicaLoad({ problem: 'no leader' }) });
  assert.equal(await healthy(sources(loads({ streams: () => [behind] }))), 0);
  const notOpen = streamLoad('S', { replica: undefined });
  assert.equal(await healthy(sources(loads({ streams: () => [notOpen] }))), 0);
});

test('refusals are counted by reason', () => {
  const counts = new RefusalCounts();
  const error = (code: number): string =>
    `{"error":{"code":400,"err_code":${code},"description":"x"},"stream":"S","seq":0}`;
  for (const code of [10023, 10002, 10077, 10071, 10008, 12345]) counts.publishAnswered(error(code));
  counts.publishAnswered('{"stream":"S","seq":5,"duplicate": true}');
  counts.connectionClosed('Authentication Failure');
  counts.connectionClosed('Client Closed');
  const { no_room, account_limit, stream_limit, expectation, no_leader, other } = counts.publishes;
  assert.deepEqual([no_room, account_limit, stream_limit, expectation, no_leader, other], [1, 1, 1, 1, 1, 1]);
  assert.deepEqual([counts.logins.credentials, counts.logins.timeout], [1, 0]);
});

test('a failing origin has its series beside any number of others with its name', async () => {
  const origin = { kind: 'source', name: 'ORDERS', lag: 5, silentMs: 10, error: undefined } as const;
  const origins = [
    ...Array.from({ length: 30 }, (_, site) => ({ ...origin, api: `$JS.site${site}.API` })),
    { ...origin, api: '$JS.site29.API', lag: 0, error: 'stream not found' },
  ];
  const hub = streamLoad('HUB', { replica: replicaLoad({ origins }) });
  const exposed = await scrape(sources(loads({ streams: () => [hub] })));
  const of = (metric: string, site: number) =>
    valueOf(exposed, `millrace_stream_origin_${metric}`, { origin: 'ORDERS', origin_api: `$JS.site${site}.API` });
  assert.deepEqual([of('failing', 29), of('lag_messages', 29), of('failing', 0)], [1, 5, 0]);
});

test('a job queue has series for its features, and the key that fills its window is named', async () => {
  const exposed = await scrape(everything);
  assert.equal(valueOf(exposed, 'millrace_consumer_fullest_key_messages', { key: '[REDACTED]' }), 6);
  assert.equal(valueOf(exposed, 'millrace_consumer_order_window_ratio'), 0.8);
  assert.equal(valueOf(exposed, 'millrace_consumer_dead_messages'), 4);
  assert.equal(valueOf(exposed, 'millrace_consumer_dead_letters_failing'), 1);
  const replica = replicaLoad({ consumers: () => [consumerLoad('PLAIN')] });
  const { text } = await scrape(sources(loads({ streams: () => [streamLoad('S', { replica })] })));
  assert.doesNotMatch(text, /millrace_consumer_(dead|delayed|order|passed|blocked|fullest)/);
});

test('10,000 streams make less than 1 MiB, and those in trouble and the busiest have series', SECOND_TIER, async () => {
  const lastSeqs = new Map([['S7777', 0]]);
  const names = Array.from({ length: 10_000 }, (_, index) => `S${index}`);
  const from = loads({
    *streams() {
      for (const [id, name] of names.entries()) {
        const consumers = [consumerLoad('worker', { pending: name === 'S8888' ? 1_000_000 : 0 })];
        const followers = name === 'S9999' ? [{ name: 'n2', isOffline: true, keepsUp: false, lag: 3 }] : [];
        const replica = replicaLoad({ lastSeq: lastSeqs.get(name) ?? 5, followers, consumers: () => consumers });
        yield streamLoad(name, { id, replica });
      }
    },
  });
  const surveyor = new Surveyor(new SystemRuntime());
  await surveyor.survey(sources(from), 0);
  lastSeqs.set('S7777', 1_000);
  const { streams, consumers, totals } = await surveyor.survey(sources(from), 60_000);
  assert.equal(streams.length, 1_000);
  assert.equal(totals.streamsWithoutSeries, 9_000);
  assert.equal(streams[0]![0]['stream'], 'S9999');
  assert.equal(streams[1]![0]['stream'], 'S7777');
  assert.equal(consumers[0]![0]['stream'], 'S8888');
  const { text, problems } = await scrape(sources(from));
  assert.ok(Buffer.byteLength(text) < 1024 * 1024, `${Buffer.byteLength(text)} bytes`);
  assert.deepEqual(problems, []);
});

test('long names do not make a scrape large', async () => {
  const long = '€'.repeat(250);
  const from = loads({
    accountQuotas: () =>
      Array.from({ length: 5_000 }, (_, index) => ({
        account: `${long}${index}`,
        storage: 'file',
        usedBytes: index,
        limitBytes: 10_000,
      })),
    *streams() {
      for (let index = 0; index < 2_000; index++) {
        const consumers = [consumerLoad(long, { jobs: JOBS })];
        const origins = Array.from({ length: 100 }, (_, lag) => {
          return { kind: 'source' as const, name: `${long}${lag}`, api: long, lag, silentMs: 0, error: undefined };
        });
        const isLeaderless = index % 2 === 0;
        const replica = replicaLoad({ origins: index < 50 ? origins : [], consumers: () => consumers });
        yield streamLoad(`${long}${index}`, { account: long, leader: isLeaderless ? undefined : 'n1', replica });
      }
    },
  });
  const { text, problems } = await scrape(sources(from));
  assert.ok(Buffer.byteLength(text) < 1024 * 1024, `${Buffer.byteLength(text)} bytes`);
  assert.deepEqual(problems, []);
});

function consumersWithOpenWork(name: string): ReturnType<typeof sources> {
  const ages = { oldestOpenSeconds: 1234.567, oldestUndeliveredSeconds: 1234.567, heldSeconds: 12.345 };
  const consumers = Array.from({ length: 1_000 }, (_, index) => consumerLoad(`${name}-${index}`, ages));
  return sources(
    loads({ streams: () => [streamLoad('ORDERS', { replica: replicaLoad({ consumers: () => consumers }) })] }),
  );
}

test('consumers get the room that streams leave, so that the ages of open work push none of 1,000 out', async () => {
  const { samples } = await scrape(consumersWithOpenWork('worker'));
  assert.equal(samples.filter(({ name }) => name === 'millrace_consumer_pending_messages').length, 1_000);
});

test('consumers that fill all the room of a scrape leave it below 1 MiB', async () => {
  const { text, samples } = await scrape(consumersWithOpenWork('worker-with-a-longer-name'));
  assert.ok(samples.filter(({ name }) => name === 'millrace_consumer_pending_messages').length < 1_000);
  assert.ok(Buffer.byteLength(text) < 1024 * 1024, `${Buffer.byteLength(text)} bytes`);
});
