import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Message } from '../../src/protocol/index.ts';
import { FrameBuilder, RoutedFrameReader } from '../../src/router/nodes/routed-frame.ts';

/** All that the first version looks at before it takes a frame, and the flags that it knows. */
const FIRST_VERSION = 1;
const KNOWN_FLAGS = 0b11111;

function frameOf(onlyTraces: boolean): Buffer {
  const message = new Message();
  const bytes = Buffer.from('subjectpayload');
  message.setSubject(bytes, 0, 7);
  message.setBody(bytes, 7, 7, bytes.length);
  const builder = new FrameBuilder();
  builder.begin('A', { onlyTraces });
  builder.add(message, { subject: undefined, plain: true, groups: [], traced: true, wantsReceipt: false });
  return builder.take();
}

test('nodes of the first version deliver traced messages, and drop those that only ask their way', () => {
  const [traced, asking] = [frameOf(false), frameOf(true)];
  assert.deepEqual([traced[0], asking[0] === FIRST_VERSION], [FIRST_VERSION, false]);
  // Behind the version and the account's name. A flag that the first version does not know changes nothing else.
  const flagsAt = 3;
  const known = Buffer.from(traced);
  known[flagsAt]! &= KNOWN_FLAGS;
  for (const [frame, isTraced, onlyTraces] of [
    [traced, true, false],
    [known, false, false],
    [asking, true, true],
  ] as const) {
    const reader = new RoutedFrameReader();
    const message = new Message();
    assert.ok(reader.open(frame) && reader.next(message));
    assert.deepEqual(
      [reader.account, reader.traced, reader.onlyTraces, reader.plain],
      ['A', isTraced, onlyTraces, true],
    );
    assert.equal(message.buffer.toString('latin1', message.subjectStart, message.payloadEnd), 'subjectpayload');
  }
});
