/** Tests what a node says about the deliveries that it has passed on. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { DeliveryWitness } from '../../src/jetstream/consume/delivery-witness.ts';

const GROUP = 7;
const SENDER = 'n2' as NodeId;
const stamp = (term: number, consumerId: number, consumerSeq: number) => ({
  group: GROUP,
  term,
  consumerId,
  consumerSeq,
});

test('a witness names the highest delivery of each consumer, and then admits no earlier term', () => {
  const witness = new DeliveryWitness();
  for (const consumerSeq of [4, 6, 5]) witness.passed(stamp(1, 1, consumerSeq));
  assert.equal(witness.isCurrent(stamp(1, 1, 7), SENDER), true);
  assert.deepEqual(witness.testify(GROUP, 2, [1, 2]), [6, 0]);
  assert.deepEqual(
    [witness.isCurrent(stamp(1, 1, 7), SENDER), witness.isCurrent(stamp(2, 1, 7), SENDER)],
    [false, true],
  );
  assert.equal(witness.isCurrent({ ...stamp(1, 1, 7), group: GROUP + 1 }, SENDER), true);
});

test('a witness that has forgotten a consumer vouches for nothing until its next message', () => {
  const witness = new DeliveryWitness();
  for (let id = 1; id <= 100_001; id++) witness.passed(stamp(1, id, 3));
  witness.passed(stamp(1, 2, 4));
  assert.deepEqual(witness.testify(GROUP, 1, [1, 2, 100_001, 100_002]), [Infinity, 4, 3, 0]);
});
