import assert from 'node:assert/strict';
import { closeSync, ftruncateSync, mkdirSync, openSync } from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fragmentSize, volumeSpace } from '../../src/base/platform/free-space.ts';
import { memoryLimitBytes, memoryLimitWarning } from '../../src/base/platform/memory-limit.ts';
import { memoryStoreWarning, storageBudget, usableMemoryBytes } from '../../src/config/storage-budget.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { load } from './fixture.ts';

const MIB = 2 ** 20;
const GIB = 2 ** 30;

test('a negative limit means unlimited, and 0 means no storage', () => {
  const budgetOf = (limits: string) => storageBudget(load(`jetstream { store_dir: /, ${limits} }`).options.jetStream!);
  const machine = budgetOf('strict: true');
  assert.equal(machine.maxMemoryBytes, Math.floor(usableMemoryBytes() * 0.75));
  assert.ok(machine.maxMemoryBytes <= totalmem() * 0.75);
  assert.ok(machine.maxFileBytes > 0);
  for (const none of ['max_memory_store: -1', 'max_mem: -5', 'max_mem: 1K, max_mem: -1']) {
    assert.equal(budgetOf(none).maxMemoryBytes, machine.maxMemoryBytes, none);
  }
  assert.ok(budgetOf('max_file_store: -1').maxFileBytes > 0);
  assert.deepEqual(budgetOf('max_memory_store: 0, max_file_store: 0'), { maxMemoryBytes: 0, maxFileBytes: 0 });
});

test('the space that the store already uses is part of its budget', () => {
  const directory = temporaryDirectory('budget');
  const { jetStream } = load(`jetstream { store_dir: "${directory}" }`).options;
  mkdirSync(join(directory, 'jetstream', 'log'), { recursive: true });
  const before = storageBudget(jetStream!).maxFileBytes;
  // It has a size, and takes no room.
  const file = openSync(join(directory, 'jetstream', 'log', '1'), 'w');
  ftruncateSync(file, 2 ** 40);
  closeSync(file);
  assert.ok(storageBudget(jetStream!).maxFileBytes - before > 2 ** 39);
});

test("a container's limit counts, minus the needs of the process itself, except for values that mean no limit", () => {
  assert.equal(usableMemoryBytes(8 * GIB, 2 * GIB), 2 * GIB - 192 * MIB);
  assert.equal(usableMemoryBytes(8 * GIB, 128 * MIB), 0);
  for (const none of [undefined, 0, 2 ** 64, 9_223_372_036_854_771_712]) {
    assert.equal(usableMemoryBytes(8 * GIB, none), 8 * GIB);
  }
});

test('the free space of a shared folder is computed with the size of its fragments, not of its transfers', () => {
  const blocks = 25_000_000;
  const asked = (kibibytes: number | undefined) => () => kibibytes;
  assert.equal(fragmentSize({ blocks, bavail: 1, bsize: 2 ** 20 }, asked((blocks * 4096) / 1024)), 4096);
  assert.equal(fragmentSize({ blocks, bavail: 1, bsize: 2 ** 20 }, asked(blocks * 1024)), 2 ** 20);
  assert.equal(fragmentSize({ blocks, bavail: 1, bsize: 2 ** 20 }, asked(undefined)), 2 ** 20);
  const neverAsked = (): never => assert.fail('asking takes time');
  assert.equal(fragmentSize({ blocks, bavail: 1, bsize: 4096 }, neverAsked), 4096);
});

test('the largest 64-bit integer is accepted as a limit', () => {
  const { jetStream } = load('jetstream { max_file_store: 9223372036854775807 }').options;
  assert.equal(jetStream?.maxFileBytes, Number.MAX_SAFE_INTEGER);
});

test('the size of a volume is held within its range, and one without a size is unknown', () => {
  const spaceOf = (blocks: number, bavail: number) => volumeSpace({ blocks, bavail, bsize: 4096 }, 4096);
  assert.deepEqual(spaceOf(2 ** 51, 2 ** 51 - 512), { freeBytes: 2 ** 50, totalBytes: 2 ** 50 });
  assert.deepEqual(spaceOf(256, 2 ** 64), { freeBytes: MIB, totalBytes: MIB });
  assert.deepEqual(spaceOf(256, -3), { freeBytes: 0, totalBytes: MIB });
  assert.equal(spaceOf(0, 0), undefined);
});

test('a configured size beyond the exact numbers is lowered to the largest', () => {
  for (const size of ['9223372036854775807', '"9000000T"']) {
    assert.equal(load(`jetstream { max_file: ${size} }`).options.jetStream!.maxFileBytes, Number.MAX_SAFE_INTEGER);
  }
});

test('the memory limit is the one that the executable has found, and only without that the one that Node.js reports', (t) => {
  t.mock.method(process, 'constrainedMemory', () => 96 * MIB);
  assert.equal(memoryLimitBytes(String(256 * MIB)), 256 * MIB);
  assert.equal(memoryLimitBytes('0'), totalmem());
  for (const written of ['512Mi', '']) assert.equal(memoryLimitBytes(written), 96 * MIB);
});

test('a memory limit that is not a number of bytes, or is too low, gives a warning with its name', () => {
  for (const written of ['', '0', String(256 * MIB)]) assert.equal(memoryLimitWarning(written), undefined);
  assert.match(memoryLimitWarning('512Mi')!, /^MILLRACE_MEMORY_LIMIT: "512Mi" .* ignored/);
  assert.match(memoryLimitWarning('512')!, /^MILLRACE_MEMORY_LIMIT: 512 bytes are too few/);
});

test('a memory store that the memory limit can not hold causes a warning', () => {
  const warning = (line: string, limitBytes: number): string | undefined =>
    memoryStoreWarning(load(`jetstream { store_dir: "/data", ${line} }`).options.jetStream, limitBytes);
  assert.match(warning('max_memory_store: 1Gi', GIB)!, /is 1024 MiB, .* limit of 1024 MiB .* at most 752 MiB/);
  assert.equal(warning('max_memory_store: 752Mi', GIB), undefined);
  assert.equal(warning('', 256 * MIB), undefined);
});
