/** Tests the calls between two nodes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { Calls } from '../../src/cluster/calls.ts';
import { FRAME } from '../../src/cluster/links.ts';
import * as codec from '../../src/cluster/wire/call-frames.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const [n1, n2] = ['n1', 'n2'] as [NodeId, NodeId];

test('a peer answers the calls that it serves, and refuses the others', async () => {
  const node = (self: NodeId): Calls =>
    new Calls(self, new ManualRuntime(), {
      codec,
      send: (_to, kind, body) => {
        queueMicrotask(() => {
          assert.ok(kind === FRAME.request ? server.received(self, body) : caller.replied(self, body));
        });
        return true;
      },
    });
  const [caller, server] = [node(n1), node(n2)];
  await assert.rejects(caller.call(n2, 'reachedNodes', {}, 100), { safeToRetry: true, message: /does not serve/ });
  server.serve('reachedNodes', (_question, from) => ({ nodes: [from] }));
  assert.deepEqual(await caller.call(n2, 'reachedNodes', {}, 100), { nodes: [n1] });
});

test('a restarted node gets no reply to a call of its former process', async () => {
  const server = new Calls(n2, new ManualRuntime(), { codec, send: (_to, _kind, body) => caller.replied(n2, body) });
  const start = (): Calls =>
    new Calls(n1, new ManualRuntime(), { codec, send: (_to, _kind, body) => server.received(n1, body) });
  const open: ((answer: { nodes: NodeId[] }) => void)[] = [];
  server.serve('reachedNodes', () => new Promise((resolve) => open.push(resolve)));
  void start().call(n2, 'reachedNodes', {}, 100);
  server.closed(n1);
  const caller = start();
  const answer = caller.call(n2, 'reachedNodes', {}, 100);
  for (const nodes of [[n1], [n1, n2]]) open.shift()!({ nodes });
  assert.deepEqual(await answer, { nodes: [n1, n2] });
});
