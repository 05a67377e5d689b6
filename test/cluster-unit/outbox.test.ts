/** Tests how the frames for one stream are combined into packets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turnEnd } from 'node:timers/promises';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { Outbox } from '../../src/cluster/outbox.ts';
import { decodePacket } from '../../src/cluster/wire/packet.ts';

const MIB = 1024 * 1024;

/** An outbox whose packets, as the kinds of their frames, stay in flight until the test ends their writes. */
function slowStream() {
  const packets: number[][] = [];
  const inFlight: (() => void)[] = [];
  const write = (packet: Buffer, written: () => void): void => {
    const kinds: number[] = [];
    decodePacket(packet, (kind) => kinds.push(kind) > 0);
    packets.push(kinds);
    inFlight.push(written);
  };
  const outbox = new Outbox(write, new SystemRuntime(), 64 * MIB);
  const push = async (kinds: readonly number[], bytes: number): Promise<void> => {
    for (const kind of kinds) {
      outbox.push(kind, Buffer.alloc(bytes), false);
      await turnEnd();
    }
  };
  return { outbox, packets, inFlight, push };
}

test('small frames gather into one packet while the one before is being written', async () => {
  const { packets, inFlight, push } = slowStream();
  await push([1, 2, 3, 4], 100);
  assert.deepEqual(packets, [[1]]);
  inFlight.shift()!();
  assert.deepEqual(packets, [[1], [2, 3, 4]]);
});

test('full packets are written ahead, up to a limit', async () => {
  const { packets, inFlight, push } = slowStream();
  await push([1, 2, 3, 4, 5, 6], MIB);
  assert.deepEqual(packets, [[1], [2], [3], [4]]);
  inFlight.shift()!();
  assert.deepEqual(packets.slice(4), [[5]]);
});

test('a node that stops sends its gathered frames without waiting', async () => {
  const { outbox, packets, push } = slowStream();
  await push([1, 2], 100);
  outbox.flushNow();
  assert.deepEqual(packets, [[1], [2]]);
});
