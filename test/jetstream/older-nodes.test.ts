/** Tests when a node concludes that no node of its cluster can still run the previous release. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import type { NodeInfo } from '../../src/cluster/index.ts';
import { OlderNodes } from '../../src/jetstream/older-nodes.ts';
import { APPLY_LEVEL, OLDEST_PEER_LEVEL } from '../../src/stream/apply-level.ts';

const NEW = { applyLevel: APPLY_LEVEL, up: true, jetstream: true };
const OLD = { ...NEW, applyLevel: OLDEST_PEER_LEVEL };
const DOWN = { ...NEW, up: false };
const UNSEEN = { ...DOWN, applyLevel: 0 };

type State = typeof NEW;

/** Returns the answers for a stream of `members`, after the nodes n0, n1 … have passed through each list of states. */
async function answers(changes: readonly State[][], members = ['n0'], current = Promise.resolve()): Promise<boolean[]> {
  let nodes: NodeInfo[] = [];
  let changed = (): void => undefined;
  const older = new OlderNodes({
    nodes: () => nodes,
    onNodesChange: (listener) => (changed = listener),
    catalogueIsCurrent: () => current,
  });
  await Promise.race([older.start(), new Promise(setImmediate)]);
  return changes.map((states) => {
    nodes = states.map((state, at) => ({ ...state, node: `n${at}` }) as NodeInfo);
    changed();
    return older.mayExist(members as NodeId[]);
  });
}

test('any node that is older, unseen or down holds a stream back, also one without a replica', async () => {
  const changes = [OLD, UNSEEN, DOWN, NEW].map((last) => [NEW, NEW, last]);
  assert.deepEqual(await answers(changes), [true, true, true, false]);
});

test('an upgraded node that has stopped may go back, although the last one is upgraded meanwhile', async () => {
  const changes = [
    [NEW, NEW, OLD],
    [NEW, DOWN, OLD],
    [NEW, DOWN, NEW],
  ];
  assert.deepEqual(await answers(changes), [true, true, true]);
});

test('after the upgrade an outage holds nothing back, but an older node does until it is seen upgraded', async () => {
  const changes = [NEW, DOWN, OLD, DOWN, NEW].map((last) => [NEW, NEW, last]);
  assert.deepEqual(await answers(changes), [false, false, true, true, false]);
});

test('a node that joins during an outage after the upgrade holds nothing back', async () => {
  const changes = [
    [NEW, NEW],
    [NEW, DOWN, NEW],
  ];
  assert.deepEqual(await answers(changes, ['n0', 'n2']), [true, false]);
});

test('a node without JetStream counts while it is known to be older, but need not be up', async () => {
  const changes = [OLD, DOWN].map((last) => [NEW, { ...last, jetstream: false }]);
  assert.deepEqual(await answers(changes), [true, false]);
});

test('a member that the cluster no longer lists may be older', async () => {
  assert.deepEqual(await answers([[NEW, NEW]], ['n0', 'removed']), [true]);
});

test('the list of nodes counts only once the catalogue is current', async () => {
  assert.deepEqual(await answers([[NEW]], ['n0'], new Promise(() => undefined)), [true]);
});
