import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RedeliveryQueue } from '../../src/consumer/delivery/redelivery.ts';
import fc from '../harness/properties.ts';

test('messages are delivered again in the order in which they became due, whatever was cancelled before', async () => {
  const step = fc.tuple(fc.constantFrom('push', 'delete', 'take'), fc.integer({ min: 1, max: 4 }));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: 'max' }), fc.constantFrom(0, 1_020), (steps, earlier) => {
      const queue = new RedeliveryQueue();
      // So many earlier entries that the list is cut during the steps.
      for (let i = 0; i < earlier; i++) {
        queue.push(9);
        queue.take(queue.peek()!);
      }
      const model = new Set<number>();
      for (const [kind, seq] of steps) {
        if (kind === 'push') {
          queue.push(seq);
          model.add(seq);
        } else if (kind === 'delete') {
          queue.delete(seq);
          model.delete(seq);
        } else {
          const [first] = model;
          assert.equal(queue.peek(), first);
          if (first !== undefined && model.delete(first)) queue.take(first);
        }
      }
    }),
  );
});
