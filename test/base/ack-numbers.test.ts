import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AckNumbers, ackNumbersStart } from '../../src/base/delivery/ack-numbers.ts';

const NUMBERS = '2.30.400.1767323045123456999.5';

/** Reads the subject from the middle of a buffer. */
function read(subject: string): unknown[] | undefined {
  const [buffer, at] = [Buffer.from(`1.${subject}.1`), new AckNumbers()];
  if (!at.readSubject(buffer, 2, buffer.length - 2)) return undefined;
  const consumer = buffer.toString('utf8', at.consumerStart, at.consumerEnd);
  return [consumer, at.attempts, at.seq, at.consumerSeq, at.timeUs, at.pending];
}

test('both layouts are read, also with names that are numbers, and the time is cut to microseconds', () => {
  for (const subject of [`8.9.${NUMBERS}`, `_.7.8.9.${NUMBERS}`, `hub.7.8.9.${NUMBERS}.random.more`]) {
    assert.deepEqual(read(`$JS.ACK.${subject}`), ['9', 2, 30, 400, 1_767_323_045_123_456, 5], subject);
  }
});

test('a subject of another form, or with an invalid number, is not that of a delivery', () => {
  const rests = [
    '',
    '1.1.1.1',
    '1.1.1.1.1.1',
    '1.1..1.1',
    '1.0.1.1.1',
    '1.1.1.x.1',
    '1.1.1.1.-1',
    `1.${2 ** 53}.1.1.1`,
  ];
  for (const subject of ['', '$JS.ACK.', `$JS.FC.S.C.${NUMBERS}`, ...rests.map((rest) => `$JS.ACK.S.C.${rest}`)]) {
    assert.equal(read(subject), undefined, subject);
  }
});

test('the numbers are found from the end of a subject', () => {
  const subject = Buffer.from(`$JS.ACK._.hash.S.C.${NUMBERS}`);
  assert.equal(subject.toString('utf8', ackNumbersStart(subject, 0, subject.length)), NUMBERS);
});
