/** Tests how the consumers of a stream share a turn of the event loop. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SystemRuntime } from '../../src/base/runtime.ts';
import type { DeliveryBudget } from '../../src/consumer/core/dispatcher.ts';
import { DeliveryScheduler } from '../../src/consumer/leader/delivery-scheduler.ts';

/** Returns how many messages each of `count` consumers with a backlog delivers in the first turn. */
async function firstTurn(count: number): Promise<number[]> {
  const leadership = { hasLeaderLease: () => true, readBarrier: () => Promise.resolve(), stallEndedMs: -Infinity };
  const scheduler = new DeliveryScheduler(new SystemRuntime(), leadership);
  const delivered: number[] = [];
  const deliver = (budget: DeliveryBudget): boolean => {
    delivered.push(budget.messages);
    budget.messages = 0;
    return true;
  };
  for (let at = 0; at < count; at++) scheduler.wake({ awake: false, deliver });
  await scheduler.afterTurn();
  scheduler.close();
  return delivered;
}

test('few consumers share a whole turn, and many get the smallest slice until the turn is used up', async () => {
  assert.deepEqual(await firstTurn(1), [1024]);
  assert.deepEqual(await firstTurn(2), [512, 512]);
  assert.deepEqual(await firstTurn(10), [256, 256, 256, 256]);
});
