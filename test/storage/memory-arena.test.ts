/** Tests the memory of memory groups against a map. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { MemoryArena } from '../../src/storage/memory/memory-arena.ts';
import { MemoryDisk } from '../../src/storage/memory/memory-disk.ts';
import { Random } from '../sim/random.ts';

const MIB = 1024 * 1024;

test('values keep their content and order while they are moved, and the arena follows the live ones', async () => {
  const random = new Random(3);
  const arena = new MemoryArena();
  const disk = new MemoryDisk(arena);
  const model = new Map<string, { readonly bytes: number; readonly fill: number }>();
  for (let step = 0; step < 6000; step++) {
    const key = String(random.below(1500));
    const value = { bytes: random.chance(0.001) ? 3 * MIB : random.pick([10, 5000, 40_000]), fill: step % 256 };
    if (random.chance(0.2)) model.delete(key);
    else model.set(key, value);
    if (model.has(key)) disk.put(Buffer.from(key), Buffer.alloc(value.bytes, value.fill));
    else disk.delete(Buffer.from(key));
    arena.compact(1);
  }
  const keys: string[] = [];
  for await (const [key, value] of disk.entries({ from: Buffer.from('0'), to: Buffer.from(':') })) {
    const { bytes, fill } = model.get(String(key))!;
    assert.ok(value.equals(Buffer.alloc(bytes, fill)), String(key));
    keys.push(String(key));
  }
  assert.deepEqual(keys, [...model.keys()].sort());
  const liveBytes = [...model.values()].reduce((sum, { bytes }) => sum + bytes, 0);
  assert.ok(arena.bytes < liveBytes * 1.125 + 9 * MIB, `${arena.bytes} bytes for ${liveBytes}`);
  disk.clear();
  assert.ok(arena.bytes <= 4 * MIB);
});
