/** Tests when an idle node asks for a garbage collection. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IdleCollector } from '../../src/server/jetstream/upkeep/idle-collector.ts';
import { FakeRuntime } from '../stream/stream-fixture.ts';

test('a node collects its garbage once after each period of work, and never while it is busy', () => {
  const runtime = new FakeRuntime();
  let [usedMs, collections] = [0, 0];
  new IdleCollector({ runtime, usedMs: () => usedMs, collect: () => Promise.resolve(collections++) }).start();
  const after = (seconds: number, cores: number): number => {
    for (let second = 0; second < seconds; second++) {
      usedMs += cores * 1000;
      runtime.advance(1000);
    }
    return collections;
  };
  assert.deepEqual([after(300, 0.01), after(20, 0.8), after(300, 0.01), after(5, 0.5), after(10, 0)], [0, 0, 1, 1, 2]);
});
