import assert from 'node:assert/strict';
import test from 'node:test';
import type { Runtime } from '../../src/base/runtime.ts';
import type { ClusterNode } from '../../src/cluster/index.ts';
import type { GroupId } from '../../src/raft/index.ts';
import { AwaitedStreams } from '../../src/jetstream/awaited-streams.ts';

type Listener = (from: string, frame: Buffer) => void;

/** Three nodes, of which n1 and n2 hold every stream. Clients wait at n1. */
function threeNodes() {
  const clock = { nowMs: 0, monotonicMs: (): number => clock.nowMs };
  const listeners = new Map<string, Listener>();
  const preferred: string[] = [];
  const [first] = ['n1', 'n2', 'n3'].map((node) => {
    const cluster = {
      node,
      catalogue: { streamOfGroup: () => ({ members: ['n1', 'n2'] }) },
      onTraffic: (_kind: number, listener: Listener) => listeners.set(node, listener),
      send: (to: string, _kind: number, frame: Buffer) => listeners.get(to)?.(node, frame),
    } as unknown as ClusterNode;
    const awaited = new AwaitedStreams(cluster, clock as unknown as Runtime);
    awaited.onAwaited((group) => preferred.push(`${node} ${group}`));
    return awaited;
  });
  return { awaited: first!, clock, listeners, preferred };
}

test('each replica learns that a client waits for its stream, and again after a while', () => {
  const { awaited, clock, preferred } = threeNodes();
  for (; clock.nowMs <= 100; clock.nowMs += 20) awaited.announce(7 as GroupId);
  assert.deepEqual(preferred, ['n1 7', 'n2 7', 'n1 7', 'n2 7']);
});

test('clients that wait for thousands of streams cause few notices', () => {
  const { awaited, preferred } = threeNodes();
  for (let group = 1; group <= 5000; group++) awaited.announce(group as GroupId);
  assert.equal(preferred.length, 2 * 32);
});

test('a notice of the wrong length is ignored', () => {
  const { listeners, preferred } = threeNodes();
  listeners.get('n2')!('n1', Buffer.alloc(3));
  assert.deepEqual(preferred, []);
});
