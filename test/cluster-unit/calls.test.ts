/** Tests the calls between two nodes whose link has the protocol that the test chooses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { NodeId } from '../../src/base/brand.ts';
import { Calls } from '../../src/cluster/calls.ts';
import { FRAME } from '../../src/cluster/links.ts';
import { PROTOCOL_1 } from '../../src/cluster/wire/protocol-1/index.ts';
import type { Protocol } from '../../src/cluster/wire/protocol.ts';
import { CURRENT_PROTOCOL } from '../../src/cluster/wire/versions.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const [n1, n2] = ['n1', 'n2'] as [NodeId, NodeId];

class Pair {
  protocol: Protocol;
  readonly sent: number[] = [];
  readonly caller = this.#node(n1);
  readonly server = this.#node(n2);

  constructor(protocol: Protocol) {
    this.protocol = protocol;
  }

  #node(self: NodeId): Calls {
    return new Calls(self, new ManualRuntime(), {
      protocolOf: () => this.protocol,
      send: (_to, kind, body) => {
        this.sent.push(kind);
        queueMicrotask(() => {
          assert.ok(kind === FRAME.request ? this.server.received(self, body) : this.caller.replied(self, body));
        });
        return true;
      },
    });
  }
}

test('a peer of the last release answers the calls that it knows, and is not sent the others', async () => {
  const { caller, server, sent } = new Pair(PROTOCOL_1);
  await assert.rejects(caller.call(n2, 'rescue', { survey: {} }, 100), { safeToRetry: true, message: /too old/ });
  assert.deepEqual(sent, []);
  await assert.rejects(caller.call(n2, 'serverId', {}, 100), { safeToRetry: true, message: /does not serve/ });
  server.serve('serverId', (_question, from) => ({ serverId: `for ${from}` }));
  assert.deepEqual(await caller.call(n2, 'serverId', {}, 100), { serverId: 'for n1' });
});

test('a peer that has come back with another version gets no reply in the form of the earlier one', async () => {
  const pair = new Pair(PROTOCOL_1);
  let answer!: () => void;
  pair.server.serve('comeBack', () => new Promise((resolve) => (answer = resolve)));
  void pair.caller.call(n2, 'comeBack', {}, 100);
  await nextTurn();
  pair.protocol = CURRENT_PROTOCOL;
  answer();
  await nextTurn();
  assert.deepEqual(pair.sent, [FRAME.request]);
});
