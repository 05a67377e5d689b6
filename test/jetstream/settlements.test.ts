/** Tests that a wait for a stream's submissions ends exactly when the earlier ones have settled. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Settlements } from '../../src/jetstream/publish/settlements.ts';

test('a wait ends when all earlier submissions have settled, in any order, and ignores later ones', async () => {
  const settlements = new Settlements();
  const ended: number[] = [];
  for (let count = 0; count < 4; count++) {
    const number = settlements.open();
    void settlements.allSettled().then(() => ended.push(number));
  }
  const settle = async (...numbers: number[]): Promise<number[]> => {
    for (const number of numbers) settlements.settle(number);
    await Promise.resolve();
    return ended.splice(0);
  };
  assert.deepEqual(await settle(1, 1, 3), []);
  assert.deepEqual(await settle(0), [0, 1]);
  const later = settlements.open();
  assert.deepEqual(await settle(0, 2), [2, 3]);
  assert.deepEqual([settlements.openCount, settlements.isOpen(later)], [1, true]);
  settlements.settle(later);
  await settlements.allSettled();
});
