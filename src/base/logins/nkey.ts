/**
 * Encodes and decodes NKeys, the text form of public keys that NATS servers, clients and tools use, and makes and
 * verifies their signatures.
 *
 * The official library supports them as well, but verifies signatures in JavaScript, which blocks the event loop for
 * more than ten milliseconds each. Node.js's own cryptography takes a tenth of a millisecond.
 */
import { createPrivateKey, createPublicKey, sign, verify, type KeyObject } from 'node:crypto';

/** First byte of a key for each kind. It determines the first letter of the text: O, A, U, N or X. */
const PREFIXES = { operator: 14 << 3, account: 0, user: 20 << 3, server: 13 << 3, curve: 23 << 3 } as const;
export type NkeyKind = keyof typeof PREFIXES;
const SEED_PREFIX = 18 << 3;

const ALPHABET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';
const CRC16_POLYNOMIAL = 0x1021;
export const RAW_KEY_BYTES = 32;
const CHECKSUM_BYTES = 2;
const TEXT = /^[A-Z2-7]{56}$/;
/** Prefix of an Ed25519 public key in its DER encoding (RFC 8410). */
const DER_PREFIX = Buffer.from('302a300506032b6570032100', 'hex');
/** Prefix of an Ed25519 private key in its DER encoding. */
const PRIVATE_DER_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex');
const SIGNATURE_BYTES = 64;
const SEED_TEXT = /^S[A-Z2-7]{57}$/;

/** The 32 bytes of a public key, which are at the end of its DER encoding. */
export function rawKey(key: KeyObject): Buffer {
  return key.export({ type: 'spki', format: 'der' }).subarray(-RAW_KEY_BYTES);
}

/** Text form of a curve key's secret half, for the official library. It must not leave the process. */
export function encodeCurveSeed(secret: Buffer): string {
  const body = Buffer.concat([Buffer.of(SEED_PREFIX | (PREFIXES.curve >> 5), (PREFIXES.curve & 31) << 3), secret]);
  return withChecksum(body);
}

/** `key`: the 32 bytes of a public key. */
export function encodeNkey(kind: NkeyKind, key: Buffer): string {
  return withChecksum(Buffer.concat([Buffer.of(PREFIXES[kind]), key]));
}

function withChecksum(body: Buffer): string {
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt16LE(crc16(body));
  return base32(Buffer.concat([body, checksum]));
}

/** The 32 bytes of the key; undefined if `text` is not a public key of this kind. */
export function decodeNkey(kind: NkeyKind, text: string): Buffer | undefined {
  if (!TEXT.test(text)) return undefined;
  const bytes = fromBase32(text);
  const body = bytes.subarray(0, 1 + RAW_KEY_BYTES);
  if (body[0] !== PREFIXES[kind] || bytes.readUInt16LE(body.length) !== crc16(body)) return undefined;
  return body.subarray(1);
}

export function isNkey(kind: NkeyKind, text: string): boolean {
  return decodeNkey(kind, text) !== undefined;
}

/** True if `signature` is a signature of `signed` by the key's owner. False also if the key is not of this kind. */
export function isSignedBy(
  key: { readonly kind: NkeyKind; readonly text: string },
  signed: string,
  signature: Buffer,
): boolean {
  const raw = decodeNkey(key.kind, key.text);
  if (raw === undefined || signature.length !== SIGNATURE_BYTES) return false;
  return verify(undefined, Buffer.from(signed), ed25519(raw), signature);
}

/** A user who authenticates with a signature. */
export interface UserKey {
  readonly publicKey: string;
  /** Signs a text, in the form that CONNECT needs. */
  sign(text: string): string;
}

/** Undefined if `seed` is not the secret half of a user's key. */
export function readUserSeed(seed: string): UserKey | undefined {
  if (!SEED_TEXT.test(seed)) return undefined;
  const bytes = fromBase32(seed);
  const body = bytes.subarray(0, 2 + RAW_KEY_BYTES);
  const kind = ((body[0]! & 7) << 5) | (body[1]! >> 3);
  if ((body[0]! & 0xf8) !== SEED_PREFIX || kind !== PREFIXES.user || bytes.readUInt16LE(body.length) !== crc16(body)) {
    return undefined;
  }
  const der = Buffer.concat([PRIVATE_DER_PREFIX, body.subarray(2)]);
  const key = createPrivateKey({ key: der, format: 'der', type: 'pkcs8' });
  return {
    publicKey: encodeNkey('user', rawKey(createPublicKey(key))),
    sign: (text) => sign(undefined, Buffer.from(text), key).toString('base64url'),
  };
}

/** Decodes a signature in base64url, or in padded base64 as older clients send it. Undefined if it is neither. */
export function decodeSignature(text: string): Buffer | undefined {
  return /^(?:[\w-]{86}|[A-Za-z\d+/]{86}==)$/.test(text) ? Buffer.from(text, 'base64') : undefined;
}

function ed25519(raw: Buffer): KeyObject {
  return createPublicKey({ key: Buffer.concat([DER_PREFIX, raw]), format: 'der', type: 'spki' });
}

function crc16(bytes: Buffer): number {
  let crc = 0;
  for (const byte of bytes) {
    crc ^= byte << 8;
    for (let bit = 0; bit < 8; bit++) crc = ((crc << 1) ^ (crc & 0x8000 ? CRC16_POLYNOMIAL : 0)) & 0xffff;
  }
  return crc;
}

/** Encodes without padding. */
function base32(bytes: Buffer): string {
  let text = '';
  let bits = 0;
  let value = 0;
  for (const byte of bytes) {
    value = (value << 8) | byte;
    bits += 8;
    while (bits >= 5) {
      text += ALPHABET[(value >> (bits - 5)) & 31]!;
      bits -= 5;
    }
    value &= (1 << bits) - 1;
  }
  return bits > 0 ? text + ALPHABET[(value << (5 - bits)) & 31]! : text;
}

function fromBase32(text: string): Buffer {
  const bytes: number[] = [];
  let bits = 0;
  let value = 0;
  for (const letter of text) {
    value = (value << 5) | ALPHABET.indexOf(letter);
    bits += 5;
    if (bits < 8) continue;
    bits -= 8;
    bytes.push(value >> bits);
    value &= (1 << bits) - 1;
  }
  return Buffer.from(bytes);
}
