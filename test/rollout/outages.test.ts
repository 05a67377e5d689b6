/** Checks the judge of a rollout's stops and elections on logs that are made up. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { historyOf } from './node-history.ts';
import { Outages } from './outages.ts';
import { NODES, type NodeName } from './plan.ts';
import { Verdict } from './verdict.ts';

const START_MS = Date.parse('2026/01/02 03:04:00');
const STOP = { node: 'n1', pid: 7, fromMs: START_MS + 10_000, untilMs: START_MS + 12_000 };

function change(second: number, fields: string): string {
  return `[7] 2026/01/02 03:04:${second}.000000 [INF] group.leader group=3 name=S-x ${fields} stream=JOBS\n`;
}

function holdUp(untilSecond: number, ms: number): string {
  return `held up from ${START_MS + untilSecond * 1000 - ms} until ${START_MS + untilSecond * 1000}\n`;
}

const LEADS = change(1, 'leader=n1 term=1 role=leader');
const LOSES_LEADER = change(1, 'leader=n1 term=1 role=follower') + change(20, 'term=1 role=preCandidate');

async function faultsOf(
  logs: Partial<Record<NodeName, string>>,
  judge: (outages: Outages) => Promise<void>,
): Promise<string[]> {
  const verdict = new Verdict(undefined);
  await judge(new Outages(verdict, () => Promise.resolve(NODES.map((node) => historyOf(node, logs[node] ?? '')))));
  return verdict.findings.map(({ fault }) => fault);
}

test('a node that stops as a leader is at fault, unless a node was held up for long during the stop', async () => {
  const stop = (outages: Outages): Promise<void> => outages.judgeStop(STOP);
  assert.deepEqual(await faultsOf({ n1: LEADS + change(11, 'term=2 role=follower') }, stop), []);
  assert.deepEqual(await faultsOf({ n1: LEADS, n2: holdUp(11, 400) }, stop), []);
  for (const n2 of ['', holdUp(9, 400), holdUp(11, 200) + holdUp(12, 200)]) {
    assert.deepEqual(await faultsOf({ n1: LEADS, n2 }, stop), ['no handover'], n2);
  }
});

test('no hold-up excuses a rollout in which most stops had no handover', async () => {
  const faults = await faultsOf({ n1: LEADS + holdUp(11, 400) }, async (outages) => {
    await outages.judgeStop(STOP);
    outages.judgeRollout();
  });
  assert.deepEqual(faults, ['no handover']);
});

test('a pre-vote is a fault, unless the follower or its leader was held up just before', async () => {
  const elections = (outages: Outages): Promise<void> => outages.judgeElections();
  assert.deepEqual(await faultsOf({ n1: holdUp(20, 300), n2: LOSES_LEADER }, elections), []);
  for (const others of [{}, { n3: holdUp(20, 300) }, { n1: holdUp(15, 300) }]) {
    assert.deepEqual(await faultsOf({ n2: LOSES_LEADER, ...others }, elections), ['unplanned election']);
  }
});

test('an outage excuses only the readers of its stream that were under way', async () => {
  await faultsOf({ n2: LOSES_LEADER }, async (outages) => {
    const isHit = (stream: string, untilSecond: number): Promise<boolean> =>
      outages.haveHit({ stream, node: 'n3' }, { fromMs: START_MS, untilMs: START_MS + untilSecond * 1000 });
    assert.deepEqual(
      [await isHit('JOBS', 30), await isHit('JOBS', 10), await isHit('EVENTS', 30)],
      [true, false, false],
    );
  });
});
