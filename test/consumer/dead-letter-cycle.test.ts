import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deadLetterOf } from '../../src/consumer/dead/dead-letter.ts';
import { emptyStoredMessage, encodeMessage } from '../../src/stream/index.ts';
import { readMessage } from '../../src/stream/messages/message-format.ts';

/** Returns the dead letter of the message in `stored`, or the reason why there is none. */
function die(stored: Buffer, holdsDeadLetters: boolean): Buffer | string {
  const message = emptyStoredMessage();
  assert.ok(readMessage(stored, 0, stored.length, message));
  const source = { stream: 'S', consumer: 'c', idPrefix: 'o', holdsDeadLetters };
  return deadLetterOf(message, { seq: 1, deliveries: 1, reason: 'term' }, source, 'dead');
}

test('a message that has been a dead letter four times is not copied out of a dead-letter stream again', () => {
  let stored = encodeMessage({ subject: Buffer.from('job'), headers: Buffer.alloc(0), payload: Buffer.from('x') });
  for (let hop = 1; hop <= 4; hop++) {
    const letter = die(stored, true);
    assert.ok(typeof letter !== 'string', `hop ${hop}`);
    stored = letter;
  }
  assert.match(String(die(stored, true)), /has been a dead letter 4 times/);
  assert.ok(typeof die(stored, false) !== 'string', 'in another stream, a publisher has set these headers');
});
