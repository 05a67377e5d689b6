/** Tests how a listener hands a crowd of new connections over. */
import assert from 'node:assert/strict';
import { connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { silentLogger } from '../../src/base/logger.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { ClientListener } from '../../src/server/client-listener.ts';
import { waitFor } from '../harness/wait-for.ts';

const CROWD = 100;

/** Counts the turns that the listener asks for. Its clock stands still, so that a slow machine changes nothing. */
class CountingRuntime extends SystemRuntime {
  turns = 0;

  override monotonicMs(): number {
    return 0;
  }

  override defer(task: () => void): void {
    this.turns++;
    super.defer(task);
  }
}

test('connections that wait together are greeted in a few turns, although each turn accepts only one', async () => {
  const runtime = new CountingRuntime();
  const sockets: Socket[] = [];
  const turns: number[] = [];
  const listener = new ClientListener('mqtt', {
    runtime,
    logger: silentLogger,
    gathers: true,
    onSocket: (socket) => {
      sockets.push(socket);
      turns.push(runtime.turns);
    },
  });
  await listener.listen('127.0.0.1', 0);
  try {
    for (let count = 0; count < CROWD; count++)
      sockets.push(connect(listener.port, '127.0.0.1').on('error', () => undefined));
    await waitFor('all are greeted', () => turns.length === CROWD);
    assert.equal(turns[0], 0, 'the first one does not wait');
    assert.ok(new Set(turns).size <= CROWD / 10, `greeted in the turns ${[...new Set(turns)].join()}`);
  } finally {
    listener.close();
    for (const socket of sockets) socket.destroy();
  }
});
