import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FrameDecoder, type DecoderOptions } from '../../../src/server/websocket/frame-decoder.ts';
import fc from '../../harness/properties.ts';
import { sampleCount } from '../../harness/seeds.ts';
import { closing, frame, type FrameOptions } from './raw-websocket.ts';

/** Returns the decoder's output for these pieces: joined messages, and everything else in order. */
function decode(pieces: readonly Buffer[], options: Partial<DecoderOptions> = {}) {
  const events: string[] = [];
  let text = '';
  const decoder = new FrameDecoder(
    {
      onData: (bytes) => (text += bytes.toString('latin1')),
      onCompressed: (message) => {
        events.push(`compressed ${message.toString('latin1')}`);
        return true;
      },
      onPing: (payload) => events.push(`ping ${payload.toString('latin1')}`),
      onClose: (payload) => events.push(`close ${payload.toString('hex')}`),
      onFailure: ({ status, reason }) => events.push(`failure ${status} ${reason}`),
    },
    { unmasked: false, compression: false, maxCompressedBytes: () => 1000, ...options },
  );
  // The decoder modifies its input.
  for (const piece of pieces) decoder.feed(Buffer.from(piece));
  return { text, events };
}

function bytesOf(session: Buffer): Buffer[] {
  return Array.from(session, (_, i) => session.subarray(i, i + 1));
}

const LONG = 'x'.repeat(300);
const SESSION = Buffer.concat([
  frame('PUB a 5\r\nhe', { final: false }),
  frame('', { opcode: 9 }),
  frame('llo', { opcode: 0, final: false }),
  frame('still here?', { opcode: 9 }),
  frame('\r\n', { opcode: 0 }),
  frame('yes', { opcode: 10 }),
  frame('', { opcode: 1 }),
  frame(LONG, { opcode: 1 }),
  frame('x'.repeat(70_000)),
  closing(1000, 'bye'),
  frame('too late'),
]);

test('messages are complete, however their frames were split', () => {
  const whole = decode([SESSION]);
  assert.equal(whole.text, `PUB a 5\r\nhello\r\n${LONG}${'x'.repeat(70_000)}`);
  assert.deepEqual(whole.events, ['ping ', 'ping still here?', 'close 03e8627965']);
  assert.deepEqual(decode(bytesOf(SESSION)), whole);
  for (let at = 1; at < 500; at++) assert.deepEqual(decode([SESSION.subarray(0, at), SESSION.subarray(at)]), whole);
});

test('frames may be unmasked if both sides agreed on that, and may still have a mask', () => {
  const session = Buffer.concat([frame('plain ', { masked: false }), frame('masked')]);
  assert.equal(decode([session], { unmasked: true }).text, 'plain masked');
  assert.deepEqual(decode([session]).events, ['failure 1002 mask bit missing']);
});

test('a compressed message is assembled from its fragments, and may be mixed with uncompressed ones', () => {
  const session = Buffer.concat([
    frame('one', { reserved: 0x40, final: false }),
    frame('p', { opcode: 9 }),
    frame('two', { opcode: 0 }),
    frame('plain'),
    frame('', { reserved: 0x40 }),
  ]);
  const whole = decode([session], { compression: true });
  assert.deepEqual(whole, { text: 'plain', events: ['ping p', 'compressed onetwo', 'compressed '] });
  assert.deepEqual(decode(bytesOf(session), { compression: true }), whole);
});

test('no input is read while a compressed message is being decompressed', () => {
  const read: string[] = [];
  const decoder = new FrameDecoder(
    {
      onData: (bytes) => read.push(bytes.toString()),
      onCompressed: () => false,
      onPing: () => undefined,
      onClose: () => undefined,
      onFailure: () => assert.fail(),
    },
    { unmasked: false, compression: true, maxCompressedBytes: () => 1000 },
  );
  decoder.feed(Buffer.concat([frame('z', { reserved: 0x40 }), frame('a'), frame('z', { reserved: 0x40 })]));
  decoder.feed(frame('b'));
  assert.deepEqual(read, []);
  decoder.resume();
  assert.deepEqual(read, ['a']);
  decoder.resume();
  assert.deepEqual(read, ['a', 'b']);
});

const FAILURES: readonly (readonly [
  title: string,
  payload: string | Buffer,
  options: FrameOptions,
  failure: string,
])[] = [
  ['a frame without a mask', 'x', { masked: false }, '1002 mask bit missing'],
  ['a compressed frame without agreement', 'x', { reserved: 0x40 }, '1002 reserved bits'],
  ['reserved bits', 'x', { reserved: 0x10 }, '1002 reserved bits'],
  ['an unknown opcode', 'x', { opcode: 3 }, '1002 unknown opcode 3'],
  ['an unknown control opcode', 'x', { opcode: 11 }, '1002 unknown opcode 11'],
  ['a continuation of nothing', 'x', { opcode: 0 }, '1002 continuation without a message'],
  ['a control frame that is too long', 'x'.repeat(126), { opcode: 9 }, '1002 control frame too large'],
  ['a control frame in fragments', 'x', { opcode: 9, final: false }, '1002 control frame in fragments'],
  ['a compressed control frame', 'x', { opcode: 9, reserved: 0x40 }, '1002 reserved bits in a control frame'],
  ['a frame of 2^63 bytes', 'x', { length: 2n ** 63n }, '1009 frame too large'],
  ['half a close status', 'x', { opcode: 8 }, '1002 invalid close status'],
  ['a close status that may not travel', Buffer.from([3, 237]), { opcode: 8 }, '1002 invalid close status'],
];

for (const [title, payload, options, failure] of FAILURES) {
  test(`a client breaks the protocol with ${title}`, () => {
    const session = Buffer.concat([frame('before'), frame(payload, options), frame('after')]);
    const expected = { text: 'before', events: [`failure ${failure}`] };
    assert.deepEqual(decode([session]), expected);
    assert.deepEqual(decode(bytesOf(session)), expected);
  });
}

test('a compressed message that never ends is cut off at the limit', () => {
  const piece = frame('x'.repeat(400), { opcode: 0, final: false });
  const session = Buffer.concat([frame('x', { reserved: 0x40, final: false }), piece, piece, piece]);
  assert.deepEqual(decode([session], { compression: true }).events, ['failure 1009 compressed message too large']);
});

const anyFrame = fc
  .record({
    payload: fc.string({ unit: 'binary-ascii', maxLength: 200 }),
    opcode: fc.constantFrom(0, 1, 2, 2, 2, 8, 9, 10, 3, 15),
    final: fc.boolean(),
    reserved: fc.constantFrom(0, 0, 0, 0x40, 0x10),
    masked: fc.constantFrom(true, true, true, true, false),
  })
  .map(({ payload, ...options }) => frame(payload, options));
const noise = fc.uint8Array({ maxLength: 20 }).map((bytes) => Buffer.from(bytes));
const anySession = fc
  .array(fc.oneof({ weight: 9, arbitrary: anyFrame }, { weight: 1, arbitrary: noise }), { maxLength: 12 })
  .map((parts) => Buffer.concat(parts));

test('random bytes give the same result, however they are split', async () => {
  await fc.assert(
    fc.property(anySession, fc.array(fc.nat(2000), { maxLength: 5 }), fc.boolean(), (session, cuts, compression) => {
      const ends = [...cuts.map((cut) => Math.min(cut, session.length)), session.length].sort((a, b) => a - b);
      const pieces = ends.map((end, i) => session.subarray(i === 0 ? 0 : ends[i - 1], end));
      assert.deepEqual(decode(pieces, { compression }), decode([session], { compression }));
    }),
    { numRuns: sampleCount(5_000) },
  );
});
