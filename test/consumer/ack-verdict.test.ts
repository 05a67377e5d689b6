/** The table of which acks count for a consumer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AckEpoch, MAX_ZEROS } from '../../src/consumer/acks/ack-epoch.ts';
import type { AckTokens } from '../../src/consumer/acks/ack-subject.ts';
import { type AckFacts, type AckVerdict, judgeAck } from '../../src/consumer/acks/ack-verdict.ts';

const SEQ = 17;
const STORED_US = 1_800_000_000_123_456;
const DAY_US = 86_400e6;

function ackEpochOf(ageDays: number, { epoch = 0, earlierEpochsThrough = SEQ, beganAsMirror = false } = {}): AckEpoch {
  const createdUs = STORED_US - ageDays * DAY_US;
  return new AckEpoch({ account: 'A', createdUs, beganAsMirror }, { epoch, earlierEpochsThrough });
}

const FIRST = ackEpochOf(1);
const SECOND = ackEpochOf(1, { epoch: 1 });
const THIRD = ackEpochOf(1, { epoch: 2 });
const SECOND_BEFORE_MESSAGE = ackEpochOf(1, { epoch: 1, earlierEpochsThrough: SEQ - 1 });
const MIRROR = ackEpochOf(1, { beganAsMirror: true });
const RESET_MIRROR = ackEpochOf(1, { beganAsMirror: true, epoch: 1, earlierEpochsThrough: 0 });
const OTHER_MIRROR = ackEpochOf(2, { beganAsMirror: true });
const RESTORED = ackEpochOf(-1);

function by(ackEpoch: AckEpoch, changes: Partial<AckTokens> = {}): AckTokens {
  const zeros = { epochZeros: ackEpoch.epochZeros(SEQ, STORED_US), copyZeros: ackEpoch.copyZeros(STORED_US) };
  return { attempts: 1, seq: SEQ, consumerSeq: 3, timeUs: STORED_US, ...zeros, ...changes };
}

function at(ackEpoch: AckEpoch, changes: Partial<AckFacts> = {}): AckFacts {
  const delivery = { isReached: true, isOpen: true, mayLackZeros: false };
  return { ackEpoch, messageUs: STORED_US, earlierUs: 0, ...delivery, mayBeOfEarlierEpoch: false, ...changes };
}

const HAND_MADE = by(FIRST, { timeUs: 0 });
const NEAR_BORDER = { isAmbiguous: true };
const UNRECORDED = { isReached: false, isOpen: false };
const REMOVED = { messageUs: 0, isOpen: false };
const OLD_DELIVERY = { mayLackZeros: true };

const TABLE: readonly (readonly [what: string, ack: AckTokens, facts: AckFacts, verdict: AckVerdict])[] = [
  ['the usual ack', by(FIRST), at(FIRST), 'counts'],
  ['an ack for sequence 0', by(FIRST, { seq: 0 }), at(FIRST), 'foreign'],

  ["an ack with another stream's time", by(FIRST, { timeUs: STORED_US + 2 }), at(FIRST), 'foreign'],
  ['an ack with a rounded time', by(FIRST, { timeUs: STORED_US + 1 }), at(FIRST), 'counts'],
  ['an ack with a time in whole milliseconds', by(FIRST, { timeUs: STORED_US - 456 }), at(FIRST), 'counts'],
  ['an ack for a removed message', by(FIRST), at(FIRST, { ...REMOVED, earlierUs: STORED_US - 9 }), 'counts'],
  [
    'one that is older than an earlier message',
    by(FIRST),
    at(FIRST, { ...REMOVED, earlierUs: STORED_US + 9 }),
    'foreign',
  ],

  ["a second epoch's own ack", by(SECOND), at(SECOND), 'counts'],
  ["the first epoch's ack at the second", by(FIRST), at(SECOND), 'stale'],
  ["the second epoch's ack at the third", by(SECOND), at(THIRD), 'stale'],
  ["the first epoch's ack for a removed message", by(FIRST), at(SECOND, REMOVED), 'stale'],
  ['a plain ack for a message that is younger than the epoch', by(FIRST), at(SECOND_BEFORE_MESSAGE), 'counts'],
  ["a mirror's ack after its reset", by(MIRROR), at(RESET_MIRROR), 'stale'],

  ["a mirror's own ack", by(MIRROR), at(MIRROR), 'counts'],
  ["a mirror's ack at its origin", by(MIRROR), at(FIRST), 'foreign'],
  ["the origin's ack at its mirror", by(FIRST), at(MIRROR), 'foreign'],
  ["a mirror's ack at another one", by(MIRROR), at(OTHER_MIRROR), 'foreign'],
  ["a restored stream's own ack", by(RESTORED), at(RESTORED), 'counts'],
  ["a restored stream's ack for a removed message", by(RESTORED), at(RESTORED, REMOVED), 'counts'],
  ["a restored stream's ack at the original", by(RESTORED), at(FIRST), 'foreign'],
  ["the original's ack at the restored stream", by(FIRST), at(RESTORED), 'foreign'],

  ['a hand-made ack after a reset', HAND_MADE, at(SECOND), 'counts'],
  ['a hand-made ack at a mirror', HAND_MADE, at(MIRROR), 'counts'],
  ['a hand-made ack for an unrecorded delivery', HAND_MADE, at(FIRST, UNRECORDED), 'stale'],
  ['a hand-made ack near a border', { ...HAND_MADE, ...NEAR_BORDER }, at(FIRST), 'stale'],

  ['an ack for an unrecorded delivery', by(FIRST), at(FIRST, UNRECORDED), 'proves'],
  ['that of a second epoch', by(SECOND), at(SECOND, UNRECORDED), 'proves'],
  ["the first epoch's ack for a message that the second has not reached", by(FIRST), at(SECOND, UNRECORDED), 'stale'],
  ['an ack for an open delivery near a border', by(FIRST, NEAR_BORDER), at(FIRST), 'counts'],
  ['one with other numbers', by(FIRST, NEAR_BORDER), at(FIRST, { isOpen: false }), 'stale'],
  ['one for an unrecorded delivery', by(FIRST, NEAR_BORDER), at(FIRST, UNRECORDED), 'stale'],

  ["the ack of a mirror's delivery by version 0.10", by(FIRST), at(MIRROR, OLD_DELIVERY), 'counts'],
  ["another mirror's ack for such a delivery", by(OTHER_MIRROR), at(MIRROR, OLD_DELIVERY), 'foreign'],
  [
    'an unrecorded delivery that an earlier epoch without a number may have made',
    by(FIRST),
    at(FIRST, { ...UNRECORDED, mayBeOfEarlierEpoch: true }),
    'stale',
  ],
];

for (const [what, ack, facts, verdict] of TABLE) {
  test(`${what}: ${verdict}`, () => {
    assert.equal(judgeAck(ack, facts), verdict);
  });
}

test('the zeros are bounded, differ for as many epochs in a row as they can, and never return to none', () => {
  for (const beganAsMirror of [false, true]) {
    const zeros = Array.from(
      { length: 100 },
      (_, epoch) => by(ackEpochOf(1, { epoch: epoch + 1, beganAsMirror })).epochZeros,
    );
    assert.deepEqual([Math.min(...zeros), Math.max(...zeros)], [1, MAX_ZEROS]);
    assert.equal(new Set(zeros.slice(20, 20 + MAX_ZEROS)).size, MAX_ZEROS);
  }
});

test('the zeros of copies are spread over both tokens', () => {
  const copies = Array.from({ length: 1000 }, (_, at) => by(ackEpochOf(-1 - at)));
  assert.ok(new Set(copies.map(({ epochZeros, copyZeros }) => `${epochZeros} ${copyZeros}`)).size > 550);
});
