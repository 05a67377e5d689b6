/** Tests what a node says about the deliveries that it has passed on. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { mayHavePassed, type Testimony } from '../../src/base/delivery/delivery-stamp.ts';
import { DeliveryWitness } from '../../src/jetstream/consume/delivery-witness.ts';

const GROUP = 7;
const SENDER = 'n2' as NodeId;
const NOTHING_DELETED = { isGone: () => false, review: () => undefined };
const stamp = (term: number, consumerId: number, consumerSeq: number) => ({
  group: GROUP,
  term,
  consumerId,
  consumerSeq,
});
const marksOf = (answers: readonly Testimony[]): number[] => answers.map(({ mark }) => mark);

/** The deliveries below the consumer's mark that the witness rules out. */
function missingOf(witness: DeliveryWitness, consumerId: number): number[] {
  const [answer] = witness.testify(GROUP, 0, [consumerId]);
  return Array.from({ length: answer!.mark }, (_, at) => at + 1).filter((each) => !mayHavePassed(answer!, each));
}

test('a witness names the highest delivery of each consumer, and then admits no earlier term', () => {
  const witness = new DeliveryWitness(NOTHING_DELETED);
  for (const consumerSeq of [4, 6, 5]) witness.passed(stamp(1, 1, consumerSeq));
  assert.equal(witness.isCurrent(stamp(1, 1, 7), SENDER), true);
  assert.deepEqual(marksOf(witness.testify(GROUP, 2, [1, 2])), [6, 0]);
  assert.deepEqual(
    [witness.isCurrent(stamp(1, 1, 7), SENDER), witness.isCurrent(stamp(2, 1, 7), SENDER)],
    [false, true],
  );
  assert.equal(witness.isCurrent({ ...stamp(1, 1, 7), group: GROUP + 1 }, SENDER), true);
});

test('a witness that has forgotten a consumer vouches for nothing until its next message', () => {
  const witness = new DeliveryWitness(NOTHING_DELETED);
  for (let id = 1; id <= 100_001; id++) witness.passed(stamp(1, id, 3));
  witness.passed(stamp(1, 2, 4));
  assert.deepEqual(marksOf(witness.testify(GROUP, 1, [1, 2, 100_001, 100_002])), [Infinity, 4, 3, 0]);
  assert.deepEqual(missingOf(witness, 2), []);
});

test('a witness still knows the deliveries that it has missed before a change of leader, after later ones', () => {
  const witness = new DeliveryWitness(NOTHING_DELETED);
  for (const [term, consumerSeq] of [
    [1, 1],
    [1, 2],
    [2, 6],
    [2, 7],
    [2, 9],
  ] as const)
    witness.passed(stamp(term, 1, consumerSeq));
  assert.deepEqual(missingOf(witness, 1), [3, 4, 5]);
  witness.passed(stamp(3, 1, 5));
  assert.deepEqual(missingOf(witness, 1), [3, 4]);
});
