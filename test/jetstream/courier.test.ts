/** Tests what a node says about the deliveries that it has passed on. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { mayHavePassed, type CourierReport } from '../../src/base/delivery/delivery-stamp.ts';
import { Courier } from '../../src/jetstream/consume/courier.ts';

const GROUP = 7;
const SENDER = 'n2' as NodeId;
const NOTHING_DELETED = { isGone: () => false, review: () => undefined };
const stamp = (term: number, consumerId: number, consumerSeq: number) => ({
  group: GROUP,
  term,
  consumerId,
  consumerSeq,
});
const marksOf = (answers: readonly CourierReport[]): number[] => answers.map(({ mark }) => mark);

/** The deliveries below the consumer's mark that the courier rules out. */
function missingOf(courier: Courier, consumerId: number): number[] {
  const [answer] = courier.report(GROUP, 0, [consumerId]);
  return Array.from({ length: answer!.mark }, (_, at) => at + 1).filter((each) => !mayHavePassed(answer!, each));
}

test('a courier names the highest delivery of each consumer, and then admits no earlier term', () => {
  const courier = new Courier(NOTHING_DELETED);
  for (const consumerSeq of [4, 6, 5]) courier.passed(stamp(1, 1, consumerSeq));
  assert.equal(courier.isCurrent(stamp(1, 1, 7), SENDER), true);
  assert.deepEqual(marksOf(courier.report(GROUP, 2, [1, 2])), [6, 0]);
  assert.deepEqual(
    [courier.isCurrent(stamp(1, 1, 7), SENDER), courier.isCurrent(stamp(2, 1, 7), SENDER)],
    [false, true],
  );
  assert.equal(courier.isCurrent({ ...stamp(1, 1, 7), group: GROUP + 1 }, SENDER), true);
});

test('a courier that has forgotten a consumer vouches for nothing until its next message', () => {
  const courier = new Courier(NOTHING_DELETED);
  for (let id = 1; id <= 100_001; id++) courier.passed(stamp(1, id, 3));
  courier.passed(stamp(1, 2, 4));
  assert.deepEqual(marksOf(courier.report(GROUP, 1, [1, 2, 100_001, 100_002])), [Infinity, 4, 3, 0]);
  assert.deepEqual(missingOf(courier, 2), []);
});

test('a courier still knows the deliveries that it has missed before a change of leader, after later ones', () => {
  const courier = new Courier(NOTHING_DELETED);
  for (const [term, consumerSeq] of [
    [1, 1],
    [1, 2],
    [2, 6],
    [2, 7],
    [2, 9],
  ] as const)
    courier.passed(stamp(term, 1, consumerSeq));
  assert.deepEqual(missingOf(courier, 1), [3, 4, 5]);
  courier.passed(stamp(3, 1, 5));
  assert.deepEqual(missingOf(courier, 1), [3, 4]);
});
