/**
 * HighwayHash with 64 bits (Alakuijala, Cox and Wassenberg, 2016), which the files of `nats-server` have as their
 * checksum. Its state is four vectors of four 64-bit lanes; the typed arrays cut each result to that width.
 */

const PACKET_BYTES = 32;
const MUL0 = [0xdbe6d5d5fe4cce2fn, 0xa4093822299f31d0n, 0x13198a2e03707344n, 0x243f6a8885a308d3n];
const MUL1 = [0x3bd39e10cb0ef593n, 0xc0acf169b5f18a8cn, 0xbe5466cf34e90c6cn, 0x452821e638d01377n];
/** For each byte of two lanes, where the "zipper merge" takes it from. */
const ZIPPER = [3, 12, 2, 5, 14, 1, 15, 0, 11, 4, 10, 13, 9, 6, 8, 7];
const FINAL_ROUNDS = 4;

/** One vector, seen as lanes, as their halves, and as bytes. Assumes a little-endian machine. */
class Vector {
  readonly lanes = new BigUint64Array(4);
  readonly halves = new Uint32Array(this.lanes.buffer);
  readonly bytes = new Uint8Array(this.lanes.buffer);
}

const [v0, v1, mul0, mul1, packet] = [new Vector(), new Vector(), new Vector(), new Vector(), new Vector()];

/** `key` has 32 bytes. Returns the hash as 8 bytes, little-endian. */
export function highwayHash(key: Buffer, data: Buffer): Buffer {
  for (let lane = 0; lane < 4; lane++) {
    const word = key.readBigUInt64LE(8 * lane);
    mul0.lanes[lane] = MUL0[lane]!;
    mul1.lanes[lane] = MUL1[lane]!;
    v0.lanes[lane] = MUL0[lane]! ^ word;
    v1.lanes[lane] = MUL1[lane]! ^ ((word >> 32n) | (word << 32n));
  }
  let at = 0;
  for (; at + PACKET_BYTES <= data.length; at += PACKET_BYTES) {
    data.copy(packet.bytes, 0, at, at + PACKET_BYTES);
    update();
  }
  if (at < data.length) updateWithRest(data.subarray(at));
  for (let round = 0; round < FINAL_ROUNDS; round++) {
    // The lanes change places in pairs, and so do the halves of each.
    for (let half = 0; half < 8; half++) packet.halves[half] = v0.halves[half ^ 5]!;
    update();
  }
  packet.lanes[0] = v0.lanes[0]! + v1.lanes[0]! + mul0.lanes[0]! + mul1.lanes[0]!;
  return Buffer.from(packet.bytes.subarray(0, 8));
}

/** Mixes `packet` into the state, and uses it up. */
function update(): void {
  const [a, b, m0, m1] = [v0.lanes, v1.lanes, mul0.lanes, mul1.lanes];
  for (let lane = 0; lane < 4; lane++) {
    b[lane] = b[lane]! + m0[lane]! + packet.lanes[lane]!;
    m0[lane] = m0[lane]! ^ ((b[lane]! & 0xffffffffn) * (a[lane]! >> 32n));
    a[lane] = a[lane]! + m1[lane]!;
    m1[lane] = m1[lane]! ^ ((a[lane]! & 0xffffffffn) * (b[lane]! >> 32n));
  }
  addZipped(v0, v1);
  addZipped(v1, v0);
}

function addZipped(to: Vector, from: Vector): void {
  for (let at = 0; at < PACKET_BYTES; at++) packet.bytes[at] = from.bytes[(at & 16) + ZIPPER[at & 15]!]!;
  for (let lane = 0; lane < 4; lane++) to.lanes[lane] = to.lanes[lane]! + packet.lanes[lane]!;
}

function updateWithRest(rest: Buffer): void {
  const { length } = rest;
  for (let lane = 0; lane < 4; lane++) v0.lanes[lane] = v0.lanes[lane]! + (BigInt(length) << 32n) + BigInt(length);
  for (let half = 0; half < 8; half++)
    v1.halves[half] = (v1.halves[half]! << length) | (v1.halves[half]! >>> (32 - length));
  const whole = length & ~3;
  packet.bytes.fill(0).set(rest.subarray(0, whole));
  if (length >= 16) packet.bytes.set(rest.subarray(length - 4), 28);
  else if (length > whole)
    packet.bytes.set([rest[whole]!, rest[whole + ((length - whole) >> 1)]!, rest[length - 1]!], 16);
  update();
}
