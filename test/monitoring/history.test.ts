/** The history for the console's charts, on a clock that the test advances. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimestampUs } from '../../src/base/brand.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { lacksServer, linesOfCluster } from '../../src/console/parts/history-lines.ts';
import { History } from '../../src/monitoring/history/index.ts';
import { SAMPLE_INTERVAL_MS } from '../../src/monitoring/time-limits.ts';
import type { ReplicaLoad } from '../../src/monitoring/loads.ts';
import { replicaLoad } from './fixture.ts';
import { timerOf } from '../harness/manual-runtime.ts';

const START_US = 1e15;

/** A node with streams S0, S1, … of ten consumers each. Only the last stream gets messages: ten per second. */
function simulatedNode(streams: number) {
  const node = { nowMs: 0, reads: 0, leads: true, hasLeader: true };
  let due: { readonly atMs: number; readonly task: () => void } | undefined;
  let scheduled = (): void => undefined;
  const wallUs = (): TimestampUs => (START_US + node.nowMs * 1000) as TimestampUs;
  const streamAt = (i: number): ReplicaLoad => {
    const [lastSeq, activeUs] = i === streams - 1 ? [node.nowMs / 100, wallUs()] : [0, 0 as TimestampUs];
    node.reads++;
    return replicaLoad({
      ...{ account: 'A', name: `S${i}`, lastSeq, messages: 7, activeUs, leads: node.leads, hasLeader: node.hasLeader },
      *progress(only) {
        for (const name of only === undefined ? '0123456789'.split('') : [only]) {
          node.reads++;
          yield { name, deliveries: lastSeq, numPending: 2, numAckPending: 1, activeUs };
        }
      },
    });
  };
  const history = new History({
    logger: silentLogger,
    isWanted: () => true,
    traffic: () => ({ inClientMsgs: node.nowMs, outClientMsgs: 0 }),
    loads: {
      *replicas() {
        for (let i = 0; i < streams; i++) yield streamAt(i);
      },
      nodes: () => [],
      metaLeader: () => undefined,
      streams: () => [],
      ledReplica: (_, name) => (node.leads ? streamAt(Number(name.slice(1))) : undefined),
    },
    runtime: {
      defer: setImmediate,
      wallUs,
      monotonicMs: () => node.nowMs,
      after: (delayMs, task) => {
        due = { atMs: node.nowMs + delayMs, task };
        scheduled();
        return timerOf();
      },
    },
  });
  history.start();
  const pass = async (intervals: number, lateMs = 0): Promise<void> => {
    for (let i = 0; i < intervals; i++) {
      await new Promise<void>((resolve) => {
        scheduled = resolve;
        node.nowMs = due!.atMs + lateMs;
        due!.task();
      });
    }
  };
  const latest = (stream: string, consumer: string, count: number) =>
    history.of({ account: 'A', stream, consumer }).map((line) => line.slice(-count));
  return { node, history, pass, latest };
}

test('rates and backlogs are there before the first request, for the last 15 minutes', async () => {
  const { history, pass, latest } = simulatedNode(2);
  await pass(3);
  assert.deepEqual(latest('S1', '', 4), [
    [null, null, 10, 10],
    [null, 7, 7, 7],
  ]);
  assert.deepEqual(latest('S1', '3', 1), [[10], [2], [1]]);
  await pass(200);
  assert.deepEqual(
    history.ofNode(),
    [1000, 0, 40, 20].map((value) => Array.from({ length: 180 }, () => value)),
  );
});

test('a late sample fills the intervals that it missed, and a time under another leader stays empty', async () => {
  const { node, pass, latest } = simulatedNode(1);
  await pass(1);
  await pass(1, 2 * SAMPLE_INTERVAL_MS);
  node.leads = false;
  await pass(2);
  node.leads = true;
  await pass(2);
  assert.deepEqual(latest('S0', '', 7)[0], [10, 10, 10, null, null, null, 10]);
});

test("the cluster's backlog has a gap while a stream has no leader, and is never 0 for that reason", async () => {
  const [member, outsider] = [simulatedNode(1), simulatedNode(0)];
  const pass = (): Promise<unknown> => Promise.all([member.pass(1), outsider.pass(1)]);
  await pass();
  await pass();
  Object.assign(member.node, { leads: false, hasLeader: false });
  await pass();
  Object.assign(member.node, { leads: true, hasLeader: true });
  await pass();
  const rows = [outsider, member].map(({ history }) => {
    const lines = history.ofNode().map((line) => line.slice(-3));
    return { intervalMs: SAMPLE_INTERVAL_MS, lines, serversUp: [2, 2, 2] };
  });
  assert.deepEqual(linesOfCluster(rows), [
    [2000, 2000, 2000],
    [0, 0, 0],
    [20, null, 20],
    [10, null, 10],
  ]);
  assert.equal(lacksServer(rows), false);
});

test('a follower adds 0 to the backlog, because its leader counts the consumers', async () => {
  const { node, history, pass } = simulatedNode(1);
  node.leads = false;
  await pass(2);
  assert.deepEqual(
    history.ofNode().map((line) => line.at(-1)),
    [1000, 0, 0, 0],
  );
});

test('with 10,000 streams and 100,000 consumers the work of an interval is bounded, and the busy ones are found', async () => {
  const { node, history, pass, latest } = simulatedNode(10_000);
  for (let i = 0; i < 113; i++) {
    node.reads = 0;
    await pass(1);
    assert.ok(node.reads < 1700, `${node.reads} reads`);
  }
  assert.deepEqual(latest('S9999', '9', 2), [
    [10, 10],
    [2, 2],
    [1, 1],
  ]);
  assert.deepEqual(
    history.ofNode().map((line) => line.at(-1)),
    [1000, 0, 200_000, 100_000],
  );
  // An idle stream got no series, and gets one when its chart is shown.
  assert.deepEqual(latest('S5000', '', 2)[1], [null, 7]);
});

test("the cluster's chart keeps the survivors' past, and knows that a server's is lost", () => {
  const row = (line: (number | null)[], serversUp: (number | null)[]) => ({ intervalMs: 1, lines: [line], serversUp });
  const survivor = row([100, 100, 650, 650, 650, 650, 400], [3, 3, 2, 2, 2, 2, 2]);
  assert.deepEqual(linesOfCluster([survivor, survivor]), [[200, 200, 1300, 1300, 1300, 1300, 800]]);
  const whole = row([1, 2, 3, 4], [3, 3, 3, 3]);
  assert.deepEqual([lacksServer([whole, whole]), lacksServer([whole, whole, whole])], [true, false]);

  const witness = row([100, 100, 650, 650, 650, 400, 400], [3, 3, 2, 2, 2, 3, 3]);
  const restarted = row([null, null, null, null, null, 500, 500], [null, null, null, null, null, 3, 3]);
  assert.deepEqual(linesOfCluster([restarted, witness, witness]), [[200, 200, 1300, 1300, 1300, 1300, 1300]]);

  const switchedOff = { intervalMs: 1, lines: [] };
  assert.deepEqual(linesOfCluster([switchedOff, row([7, 8], [2, 2])]), [[7, 8]]);
});
