import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ByteReader, ByteWriter } from '../../src/base/bytes/byte-cursors.ts';

const FRAME = Buffer.from('01' + '0203' + '04050607' + '3ff8000000000000' + 'ac02' + '6869', 'hex');

function fieldsOf(reader: ByteReader): unknown[] {
  return [reader.u8(), reader.u16(), reader.u32(), reader.f64(), reader.varint(), reader.text(2)];
}

test('a writer appends big-endian fields, and grows when they do not fit', () => {
  const writer = new ByteWriter(Buffer.alloc(2)).u8(1).u16(0x0203).u32(0x04050607).f64(1.5);
  assert.deepEqual(
    writer
      .bytes(Buffer.from([0xac, 0x02]))
      .bytes(Buffer.from('hi'))
      .finish(),
    FRAME,
  );
});

test('a reader returns the fields, and notices a frame that ends at any earlier byte', () => {
  const whole = new ByteReader(FRAME);
  assert.deepEqual(fieldsOf(whole), [1, 0x0203, 0x04050607, 1.5, 300, 'hi']);
  assert.deepEqual([whole.isAtEnd, whole.isCut], [true, false]);
  for (let length = 0; length < FRAME.length; length++) {
    const cut = new ByteReader(FRAME.subarray(0, length));
    assert.deepEqual([fieldsOf(cut).at(-1), cut.rest().length, cut.isAtEnd, cut.isCut], ['', 0, false, true]);
  }
});

test('varints and sized fields have the bytes that stores hold', () => {
  const writer = new ByteWriter(Buffer.alloc(0)).varint(300).signed(-1).signed(64).sizedText('ü');
  assert.equal(writer.sizedBytes(Buffer.of(7)).finish().toString('hex'), 'ac02' + '01' + '8001' + '02c3bc' + '0107');
});

test('a varint that is longer than allowed counts as a cut', () => {
  const reader = new ByteReader(Buffer.from('808001', 'hex'));
  assert.deepEqual([reader.varint(2), reader.isCut], [0, true]);
});

test('a strict reader throws at the first field that is cut', () => {
  assert.deepEqual(fieldsOf(ByteReader.strict(FRAME)), fieldsOf(new ByteReader(FRAME)));
  for (let length = 0; length < FRAME.length; length++) {
    assert.throws(() => fieldsOf(ByteReader.strict(FRAME.subarray(0, length))), /cut off/);
  }
  assert.throws(() => ByteReader.strict(Buffer.of(2, 0)).sizedBytes(), /cut off/);
});
