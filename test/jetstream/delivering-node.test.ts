/** Tests what a node says about the deliveries that it has passed on. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { mayHavePassed, type DeliveryReport } from '../../src/base/delivery/delivery-stamp.ts';
import { DeliveringNode } from '../../src/jetstream/consume/delivering-node.ts';

const GROUP = 7;
const SENDER = 'n2' as NodeId;
const NOTHING_DELETED = { isGone: () => false, review: () => undefined };
const stamp = (term: number, consumerId: number, consumerSeq: number) => ({
  group: GROUP,
  term,
  consumerId,
  consumerSeq,
});
const highWaterMarksOf = (answers: readonly DeliveryReport[]): number[] =>
  answers.map(({ highWaterMark }) => highWaterMark);

/** The deliveries below the consumer's high-water mark that the delivering node rules out. */
function missingOf(deliveringNode: DeliveringNode, consumerId: number): number[] {
  const [answer] = deliveringNode.report(GROUP, 0, [consumerId]);
  return Array.from({ length: answer!.highWaterMark }, (_, at) => at + 1).filter(
    (each) => !mayHavePassed(answer!, each),
  );
}

test('a delivering node names the highest delivery of each consumer, and then admits no earlier term', () => {
  const deliveringNode = new DeliveringNode(NOTHING_DELETED);
  for (const consumerSeq of [4, 6, 5]) deliveringNode.passed(stamp(1, 1, consumerSeq));
  assert.equal(deliveringNode.isCurrent(stamp(1, 1, 7), SENDER), true);
  assert.deepEqual(highWaterMarksOf(deliveringNode.report(GROUP, 2, [1, 2])), [6, 0]);
  assert.deepEqual(
    [deliveringNode.isCurrent(stamp(1, 1, 7), SENDER), deliveringNode.isCurrent(stamp(2, 1, 7), SENDER)],
    [false, true],
  );
  assert.equal(deliveringNode.isCurrent({ ...stamp(1, 1, 7), group: GROUP + 1 }, SENDER), true);
});

test('a delivering node that has forgotten a consumer vouches for nothing until its next message', () => {
  const deliveringNode = new DeliveringNode(NOTHING_DELETED);
  for (let id = 1; id <= 100_001; id++) deliveringNode.passed(stamp(1, id, 3));
  deliveringNode.passed(stamp(1, 2, 4));
  assert.deepEqual(highWaterMarksOf(deliveringNode.report(GROUP, 1, [1, 2, 100_001, 100_002])), [Infinity, 4, 3, 0]);
  assert.deepEqual(missingOf(deliveringNode, 2), []);
});

test('a delivering node still knows the deliveries that it has missed before a change of leader, after later ones', () => {
  const deliveringNode = new DeliveringNode(NOTHING_DELETED);
  for (const [term, consumerSeq] of [
    [1, 1],
    [1, 2],
    [2, 6],
    [2, 7],
    [2, 9],
  ] as const)
    deliveringNode.passed(stamp(term, 1, consumerSeq));
  assert.deepEqual(missingOf(deliveringNode, 1), [3, 4, 5]);
  deliveringNode.passed(stamp(3, 1, 5));
  assert.deepEqual(missingOf(deliveringNode, 1), [3, 4]);
});
