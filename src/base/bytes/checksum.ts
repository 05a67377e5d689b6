/** Computes CRC32C, the checksum of all records. Its polynomials are written with x^0 in the highest bit. */
import { crc32c as nativeCrc32c } from '@node-rs/crc32';

const POLYNOMIAL = 0x82f63b78 | 0;
/** The polynomial x^8. Appending a byte multiplies a checksum by it. */
const ONE_BYTE = 1 << 23;
/** Up to this length a table is faster than the call that reaches the processor's own instruction. */
const TABLE_BYTES = 256;

const TABLE = Int32Array.from({ length: 256 }, (_, byte) => multiply(ONE_BYTE, byte));
/** At position n: the factor for appending 2^n bytes. */
const FACTORS = [ONE_BYTE];
while (FACTORS.length < 32) FACTORS.push(multiply(FACTORS.at(-1)!, FACTORS.at(-1)!));

/** CRC32C of `data`, from `start` on. `previous`: the checksum of the bytes before that. */
export function crc32c(data: Uint8Array, previous = 0, start = 0): number {
  const { length } = data;
  if (length - start > TABLE_BYTES) return nativeCrc32c(start === 0 ? data : data.subarray(start), previous) >>> 0;
  let state = ~previous;
  for (let at = start; at < length; at++) state = TABLE[(state ^ data[at]!) & 0xff]! ^ (state >>> 8);
  return ~state >>> 0;
}

/** The form that Snappy and LevelDB store, because a CRC over data that contains CRCs would be unreliable. */
export function maskedCrc32c(data: Uint8Array): number {
  const crc = crc32c(data);
  return (((crc >>> 15) | (crc << 17)) + 0xa282_ead8) >>> 0;
}

/** Like `crc32c`, for data of which the checksum and the length are known. The data is not read again. */
export function appendChecksum(previous: number, data: { readonly checksum: number; readonly bytes: number }): number {
  let shifted = previous | 0;
  for (let rest = data.bytes, bit = 0; rest > 0 && shifted !== 0; rest >>>= 1, bit++) {
    if ((rest & 1) === 1) shifted = multiply(FACTORS[bit]!, shifted);
  }
  return (shifted ^ data.checksum) >>> 0;
}

/** The product of two polynomials, modulo that of CRC32C. */
function multiply(a: number, b: number): number {
  let product = 0;
  for (let rest = a, term = b; rest !== 0; rest <<= 1) {
    product ^= term & (rest >> 31);
    term = (term >>> 1) ^ (POLYNOMIAL & -(term & 1));
  }
  return product;
}
