/** Tests when the young generation may grow and V8's options are set, and that V8 obeys. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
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
    });
    for (let i = 0; i < count; i++) collected(isFull);
    assert.equal(calls, isEarly ? 1 : 0);
    runtime.advance(60_000);
    collected(true);
    assert.equal(calls, 1);
  }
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
