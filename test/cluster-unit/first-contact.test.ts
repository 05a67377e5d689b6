/** When a starting node has reached its peers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { NodeId } from '../../src/base/brand.ts';
import { UnavailableError } from '../../src/base/errors.ts';
import { FirstContact } from '../../src/cluster/first-contact.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const [n2, n3] = ['n2', 'n3'] as [NodeId, NodeId];

function starting() {
  const runtime = new ManualRuntime();
  const failures: ((error: Error) => void)[] = [];
  const state = { peers: undefined as NodeId[] | undefined, isReached: false };
  const call = (): Promise<never> => new Promise((_, reject) => failures.push(reject));
  const contact = new FirstContact({
    runtime,
    calls: { call, serve: () => undefined },
    peers: () => state.peers,
  });
  void contact.reached().then(() => (state.isReached = true));
  const isReached = async (): Promise<boolean> => {
    await nextTurn();
    return state.isReached;
  };
  return { runtime, failures, state, contact, isReached };
}

test('a node waits for its first search, and until each peer has replied or could not be connected', async () => {
  const { failures, state, contact, isReached } = starting();
  contact.settle(n3);
  assert.equal(await isReached(), false);
  state.peers = [n2, n3];
  contact.review();
  void contact.up(n2);
  failures[0]!(new UnavailableError('timeout', 'no reply'));
  assert.equal(await isReached(), false);
  failures[1]!(new UnavailableError('unreachable', 'n2 is not connected'));
  assert.equal(await isReached(), true);
});

test('a route that never answers delays the start by two seconds', async () => {
  const { runtime, isReached } = starting();
  runtime.advance(1999);
  assert.equal(await isReached(), false);
  runtime.advance(1);
  assert.equal(await isReached(), true);
});
