/** Tests the defects that only the frames of protocol 1 can have. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodedBytes, encodeMessages } from '../../../../src/cluster/wire/protocol-1/group-messages.ts';
import { PROTOCOL_1 } from '../../../../src/cluster/wire/protocol-1/index.ts';
import { decodeNotice, encodeNotice } from '../../../../src/cluster/wire/protocol-1/notices.ts';
import { decodeMissing, decodeOffer } from '../../../../src/cluster/wire/protocol-1/snapshot-offers.ts';
import fc from '../../../harness/properties.ts';
import { groupMessage, link, NOTICES } from '../raft-samples.ts';

test('a frame has the bytes of its header and of its messages', () => {
  fc.assert(
    fc.property(fc.array(groupMessage, { maxLength: 8 }), (messages) => {
      assert.equal(
        encodeMessages(messages).length,
        8 + messages.reduce((bytes, { message }) => bytes + encodedBytes(message), 0),
      );
    }),
  );
});

test('a frame that is cut short, or has extra bytes at its end, is refused', () => {
  fc.assert(
    fc.property(fc.array(groupMessage, { minLength: 1, maxLength: 4 }), fc.nat(), (messages, at) => {
      const frame = encodeMessages(messages);
      assert.equal(typeof PROTOCOL_1.decodeRaft(frame.subarray(0, at % frame.length), link), 'string');
      assert.equal(PROTOCOL_1.decodeRaft(Buffer.concat([frame, Buffer.from([0])]), link), 'length');
    }),
  );
});

test('a frame that announces more data than it has is refused before memory is allocated for it', () => {
  const frame = Buffer.alloc(8 + 20);
  frame.writeUInt32BE(1 << 24, 0);
  frame.writeUInt32BE(0xffff_ffff, 4);
  assert.equal(PROTOCOL_1.decodeRaft(frame, link), 'length');
  frame.writeUInt32BE(1, 4);
  frame.writeUInt32BE(0xffff_ffff, 8);
  frame[16] = 5;
  assert.equal(PROTOCOL_1.decodeRaft(frame, link), 'length');
});

test('a frame between nodes that is cut short or has an unknown kind or purpose is refused', () => {
  for (const frame of NOTICES) {
    const bytes = encodeNotice(frame);
    for (let length = 0; length < bytes.length; length++) {
      assert.equal(decodeNotice(bytes.subarray(0, length)), undefined, `${frame.kind} of ${length} bytes`);
    }
  }
  const unknownPurpose = encodeNotice(NOTICES.find(({ kind }) => kind === 'digest')!);
  unknownPurpose[17] = 9;
  assert.equal(decodeNotice(unknownPurpose), undefined);
  assert.equal(decodeNotice(Buffer.from([0xff, 1, 2])), undefined);
});

test('a malformed offer or answer is refused', () => {
  for (const text of ['', 'null', '7', '[]', '{}', '{"checksum":1,"entries":[[0,1]]}', '[[1]]', '[["1",2]]']) {
    assert.throws(() => decodeOffer(Buffer.from(text)), Error, text);
  }
  for (const text of ['', 'null', '{}', '[[0,1]]', '[[1]]', '[["1",2]]']) {
    assert.throws(() => decodeMissing(Buffer.from(text)), Error, text);
  }
});
