import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Message } from '../../src/protocol/index.ts';
import { FrameBuilder, RoutedFrameReader, spokeKey } from '../../src/router/nodes/routed-frame.ts';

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

test('a small frame that waits in a link keeps no memory of other buffers alive', () => {
  assert.ok(frameOf(false).buffer.byteLength < 8 * 1024);
});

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

test("a delivery's position travels as a group that means nothing else, whatever its bytes", () => {
  // The last two numbers are the bytes of ` q`, with which the key of a queue group ends.
  const position = {
    series: 2 ** 48 - 1,
    timeUs: 1798301234567891,
    consumerSeq: 2 ** 53 - 1,
    seq: 0x20,
    afterSeq: 0x71,
  };
  const message = new Message();
  message.setSubject(Buffer.from('s'), 0, 1);
  const builder = new FrameBuilder();
  const route = { subject: undefined, plain: true, groups: [], traced: false, wantsReceipt: false };
  builder.begin('A');
  builder.add(message, { ...route, position });
  builder.add(message, { ...route, position, groups: [Buffer.from('s q'), spokeKey('west')] });
  builder.add(message, { ...route, groups: [Buffer.from('#.a.filter.that.begins.with.the.mark q')] });
  builder.add(message, route);
  const reader = new RoutedFrameReader();
  assert.ok(reader.open(builder.take()));
  for (const expected of [
    [position, false, ''],
    [position, true, 'west'],
    [undefined, true, ''],
    [undefined, false, ''],
  ]) {
    assert.ok(reader.next(message));
    assert.deepEqual([reader.position, reader.names({ nameBytes: Buffer.from('q') }), reader.spokeCluster], expected);
    assert.deepEqual([reader.refusedBy, message.isFromClient], [[], false]);
  }
});
