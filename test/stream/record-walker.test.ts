import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BATCH_HEADER_BYTES } from '../../src/stream/entries/entry-format.ts';
import { emptyMessageView, storedMessageBytes, writeMessagePrefix } from '../../src/stream/messages/message-format.ts';
import { RecordWalker } from '../../src/stream/records/record-walker.ts';
import { Random } from '../sim/random.ts';

const COUNT = 200;

/** The body of an entry with these payloads. */
function bodyOf(payloads: readonly string[]): Buffer {
  const messages = payloads.map((payload) => {
    const message = Buffer.alloc(storedMessageBytes(0, 0, payload.length));
    message.write(payload, writeMessagePrefix(message, 0, { subject: 0, headers: 0, payload: payload.length }));
    return message;
  });
  return Buffer.concat([Buffer.alloc(BATCH_HEADER_BYTES), ...messages]);
}

function payloadAt(walker: RecordWalker, index: number, ordinal: number): string | undefined {
  const view = emptyMessageView();
  return walker.read(index, ordinal, view) ? view.buffer.toString('latin1', view.payloadStart, view.end) : undefined;
}

test('readers that jump about in two entries of one buffer find each message, and none after the last', () => {
  const random = new Random(1);
  const entries = [0, 1].map((index) =>
    Array.from({ length: COUNT }, (_, ordinal) => `${index}.${ordinal}`.padEnd(random.below(40))),
  );
  const bodies = entries.map(bodyOf);
  const buffer = Buffer.concat(bodies);
  const starts = [0, bodies[0]!.length, buffer.length];
  const walkers = [new RecordWalker(), new RecordWalker(), new RecordWalker()];
  for (let step = 0; step < 2000; step++) {
    const [walker, ordinal] = [random.pick(walkers), random.below(COUNT + 40)];
    const at = Number(random.below(10) === 0);
    Object.assign(walker.body, { buffer, start: starts[at], end: starts[at + 1] });
    assert.equal(payloadAt(walker, at + 1, ordinal), entries[at]![ordinal], `step ${step}`);
  }
});

test('a record that was replaced by one of the same length is searched anew', () => {
  const payloads = Array.from({ length: COUNT }, (_, ordinal) => String(ordinal));
  for (const content of [payloads, payloads.toReversed()]) {
    const [walker, buffer] = [new RecordWalker(), bodyOf(content)];
    Object.assign(walker.body, { buffer, start: 0, end: buffer.length });
    assert.equal(payloadAt(walker, 1, 150), content[150]);
  }
});
