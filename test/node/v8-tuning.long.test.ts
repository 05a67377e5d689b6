/** Tests when the young generation may grow and V8's options are set, and that V8 and the allocator obey. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { isBuiltin } from 'node:module';
import { test } from 'node:test';
import { tuneV8 } from '../../src/node/v8-tuning.ts';
import { FakeRuntime } from '../stream/stream-fixture.ts';

const MIB = 1024 * 1024;

test('the young generation may grow only while collections are frequent', () => {
  const runtime = new FakeRuntime();
  const changes: boolean[] = [];
  let collected: (isFull: boolean) => void = () => undefined;
  tuneV8(runtime, {
    onCollection: (listener) => (collected = listener),
    configure: () => undefined,
    allowGrowth: (isAllowed) => changes.push(isAllowed),
    allowGarbage: () => undefined,
  });
  const changesWith = (collections: number, pauseMs: number): boolean[] => {
    for (let i = 0; i < collections; i++) {
      runtime.advance(pauseMs);
      collected(false);
    }
    return changes.splice(0);
  };
  assert.deepEqual(changesWith(40, 100), [], 'the start');
  assert.deepEqual(changesWith(100, 100), [false]);
  assert.deepEqual(changesWith(100, 10), [true]);
  assert.deepEqual(changesWith(16, 1000), [false]);
});

test('V8 is configured once: after the start, at the first full collection, or after many small ones', () => {
  for (const [isFull, count, isEarly] of [
    [false, 5, false],
    [true, 1, true],
    [false, 20, true],
  ] as const) {
    const runtime = new FakeRuntime();
    let calls = 0;
    let collected: (isFull: boolean) => void = () => undefined;
    tuneV8(runtime, {
      onCollection: (listener) => (collected = listener),
      configure: () => calls++,
      allowGrowth: () => undefined,
      allowGarbage: () => undefined,
    });
    for (let i = 0; i < count; i++) collected(isFull);
    assert.equal(calls, isEarly ? 1 : 0);
    runtime.advance(60_000);
    collected(true);
    assert.equal(calls, 1);
  }
});

test('V8 learns of room for garbage only after the start, and then of each change', () => {
  const runtime = new FakeRuntime();
  const changes: boolean[] = [];
  const report = tuneV8(runtime, {
    onCollection: () => undefined,
    configure: () => undefined,
    allowGrowth: () => undefined,
    allowGarbage: (isAllowed) => changes.push(isAllowed),
  });
  for (const hasRoom of [true, false, true]) report(hasRoom);
  assert.deepEqual(changes, []);
  runtime.advance(60_000);
  for (const hasRoom of [true, false, false, true]) report(hasRoom);
  assert.deepEqual(changes, [true, false, true]);
});

test('a running V8 collects its heap less often while garbage is allowed, and as before afterwards', () => {
  const program = `
    import { GCProfiler } from 'node:v8';
    import { V8 } from './src/node/v8-tuning.ts';
    const fullCollections = (isAllowed) => {
      V8.allowGarbage(isAllowed);
      const profiler = new GCProfiler();
      profiler.start();
      // Like the records in a cache, each buffer lives long enough to reach the old generation. Its pages stay unused.
      const kept = [];
      for (let i = 0; i < 2000; i++) kept[i % 100] = Buffer.allocUnsafeSlow(2 ** 20);
      return profiler.stop().statistics.filter(({ gcType }) => gcType === 'MarkSweepCompact').length;
    };
    console.log(JSON.stringify([false, true, false].map(fullCollections)));`;
  // The first option is the launcher's. With the others, the counts don't depend on the speed of V8's threads.
  const options = ['--initial-old-space-size=192', '--single-threaded-gc', '--input-type=module'];
  const output = execFileSync(process.execPath, [...options, '-e', program], { encoding: 'utf8' });
  const [before, allowed, after] = JSON.parse(output) as [number, number, number];
  assert.ok(2 * allowed < Math.min(before, after), output);
});

test('V8 follows its option for the growth of the young generation while it runs', () => {
  const program = `
    const v8 = require('v8');
    const size = () => v8.getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size;
    const peakDuringWork = (factor) => {
      v8.setFlagsFromString('--semi-space-growth-factor=' + factor);
      const kept = [];
      let peak = 0;
      for (let i = 0; i < 1_500_000; i++) if (kept.push({ i }) % 10_000 === 0) peak = Math.max(peak, size());
      return peak;
    };
    console.log(JSON.stringify([peakDuringWork(1), peakDuringWork(2)]));`;
  // While V8 marks the old generation in steps, the young one overflows its size for as long as the marking takes.
  const output = execFileSync(process.execPath, ['--no-incremental-marking', '-e', program], { encoding: 'utf8' });
  const [held, grown] = JSON.parse(output) as [number, number];
  assert.ok(held <= 4 * MIB && grown >= 8 * MIB, output);
});

const hasGlibc = 'glibcVersionRuntime' in (process.report.getReport() as { header: object }).header;
const cannotTrim = !hasGlibc || !isBuiltin('node:ffi');

test('a large node returns the pages of freed buffers that lie between live ones', { skip: cannotTrim }, () => {
  const program = `
    import { ProcessMemory } from './src/node/memory/process-memory.ts';
    const memory = new ProcessMemory();
    let buffers = Array.from({ length: 1000 }, () => Buffer.allocUnsafeSlow(100_000).fill(1));
    buffers = buffers.filter((_, i) => i % 20 === 19);
    memory.collectNow();
    const before = memory.read(0).resident;
    memory.trim();
    console.log(before - memory.read(0).resident, buffers.length);`;
  const env = { ...process.env, MILLRACE_MEMORY_LIMIT: String(1024 * MIB) };
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program], {
    encoding: 'utf8',
    env,
  });
  assert.equal(stderr, '');
  assert.ok(parseInt(stdout, 10) > 60 * MIB, stdout);
});
