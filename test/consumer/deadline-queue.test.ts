import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DeadlineQueue, type Due } from '../../src/consumer/leader/deadline-queue.ts';
import fc from '../harness/properties.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const OWNERS = 12;

test('each owner is called once at its earliest deadline, and the queue has no other place for it', async () => {
  const step = fc.tuple(
    fc.constantFrom('arm', 'arm', 'disarm', 'wait'),
    fc.nat(OWNERS - 1),
    fc.integer({ min: 1, max: 50 }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 120, size: 'max' }), (steps) => {
      const runtime = new ManualRuntime();
      const queue = new DeadlineQueue(runtime, () => runtime.monotonicMs());
      const model = new Map<Due, number>();
      const owners = Array.from({ length: OWNERS }, () => {
        const due = (nowMs: number): number => {
          assert.equal(nowMs, model.get(owner));
          model.delete(owner);
          return Infinity;
        };
        const owner: Due = { armedAtMs: Infinity, heapIndex: 0, due };
        return owner;
      });
      for (const [kind, index, ms] of steps) {
        const owner = owners[index]!;
        if (kind === 'arm') {
          const atMs = runtime.monotonicMs() + ms;
          queue.arm(owner, atMs);
          model.set(owner, Math.min(atMs, model.get(owner) ?? Infinity));
        } else if (kind === 'disarm') {
          queue.disarm(owner);
          model.delete(owner);
        } else {
          runtime.advance(Math.ceil(ms / 5));
        }
        assert.ok([...model.values()].every((atMs) => atMs > runtime.monotonicMs()));
        // A place that no armed owner has would keep a deleted consumer in memory until its deadline.
        const places = [...model.keys()].map(({ heapIndex }) => heapIndex).sort((a, b) => a - b);
        assert.deepEqual(places, [...places.keys()]);
      }
    }),
  );
});
