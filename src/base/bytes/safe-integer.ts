/**
 * Owns the encoding of 64-bit integers in records and frames: safe integers as two big-endian halves, without BigInt.
 */

const HALF = 0x1_0000_0000;

export function writeSafeInteger(target: Buffer, value: number, offset: number): void {
  const high = Math.floor(value / HALF);
  target.writeUInt32BE(high, offset);
  target.writeUInt32BE(value - high * HALF, offset + 4);
}

/** Returns -1 if the number is above `Number.MAX_SAFE_INTEGER`, which no correct writer produces. */
export function readSafeInteger(source: Buffer, offset: number): number {
  const high = source.readUInt32BE(offset);
  return high > 0x1f_ffff ? -1 : high * HALF + source.readUInt32BE(offset + 4);
}
