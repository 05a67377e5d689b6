/** Tests how the frames for one stream are combined into packets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turnEnd } from 'node:timers/promises';
import { takeBuffer, takeFrame } from '../../src/base/bytes/spare-buffers.ts';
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

test('the memory of a frame is reused once it is in a packet, and that of the packet once it is written', async () => {
  const writes: { readonly packet: Buffer; readonly written: () => void }[] = [];
  const outbox = new Outbox((packet, written) => writes.push({ packet, written }), new SystemRuntime(), 64 * MIB);
  const bytes = 100_000;
  /** Overwrites all spare memory of that size, and returns it. */
  const spoilSpares = (): unknown[] => Array.from({ length: 4 }, () => takeFrame(bytes).fill('!').buffer);
  const [first, second, shared] = [takeFrame(bytes).fill('a'), takeFrame(bytes).fill('b'), takeBuffer(bytes).fill('c')];
  const holds = (write: number, expected: string): boolean => {
    let text = '';
    decodePacket(writes[write]!.packet, (_, body) => (text += body.toString()) !== '');
    return text === expected;
  };

  outbox.push(1, first, false);
  await turnEnd();
  for (const body of [second, shared]) outbox.push(1, body, false);
  assert.ok(spoilSpares().includes(first.buffer));
  assert.ok(holds(0, 'a'.repeat(bytes)));

  writes[0]!.written();
  const spares = spoilSpares();
  assert.deepEqual(
    [writes[0]!.packet, second, shared].map(({ buffer }) => spares.includes(buffer)),
    [true, true, false],
  );
  assert.ok(holds(1, 'b'.repeat(bytes) + 'c'.repeat(bytes)));
});
