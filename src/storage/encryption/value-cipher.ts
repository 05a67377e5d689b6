/**
 * Encrypts and decrypts a stored value. On disk it has this layout:
 *
 *     0  u8   cipher: 1 ChaCha20-Poly1305, 2 AES-256-GCM
 *     1  15 B salt, drawn at random by every process that writes
 *    16  u64  number of the value among all that were encrypted with this salt
 *    24       the encrypted value, then 16 B that authenticate it together with the database key it is stored under
 *
 * The store's key and the salt make the key for the cipher, and the number is the nonce. So no nonce is used twice with
 * one key: not after a crash, not where a file is written again, and not if copies of a store diverge. One value holds
 * a whole batch of messages, so the cost per message is small.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes, type CipherGCMTypes } from 'node:crypto';
import { readSafeInteger, writeSafeInteger } from '../../base/bytes/safe-integer.ts';
import { Cache } from '../../base/collections/cache.ts';

export type CipherName = 'chacha' | 'aes';

const SALT_BYTES = 16;
const HEADER_BYTES = SALT_BYTES + 8;
const TAG_BYTES = 16;
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const CODES: Readonly<Record<CipherName, number>> = { chacha: 1, aes: 2 };
/** OpenSSL's names by code. Node's type definitions only accept the options for one of them. */
const ALGORITHMS = [undefined, 'chacha20-poly1305' as CipherGCMTypes, 'aes-256-gcm'] as const;
const TAG_OPTIONS = { authTagLength: TAG_BYTES };
const KEY_PURPOSE = 'millrace value';
/** Each process that wrote to the store has its own salt and key. */
const MAX_KEYS_CACHED = 1024;

export class ValueCipher {
  readonly #storeKey: Buffer;
  readonly #algorithm: CipherGCMTypes;
  /** Start of all values that this process encrypts. */
  readonly #salt: Buffer;
  readonly #key: Buffer;
  #sealed = 0;
  /** Keys by salt, as latin1. */
  readonly #keys = new Cache<string, Buffer>(MAX_KEYS_CACHED);

  constructor(storeKey: Buffer, cipher: CipherName) {
    this.#storeKey = storeKey;
    this.#algorithm = ALGORITHMS[CODES[cipher]]!;
    this.#salt = randomBytes(SALT_BYTES);
    this.#salt[0] = CODES[cipher];
    this.#key = this.#keyFor(this.#salt);
  }

  seal(key: Buffer, value: Buffer): Buffer {
    const sealed = Buffer.allocUnsafe(HEADER_BYTES + value.length + TAG_BYTES);
    this.#salt.copy(sealed);
    writeSafeInteger(sealed, ++this.#sealed, SALT_BYTES);
    const cipher = createCipheriv(this.#algorithm, this.#key, nonceOf(this.#sealed), TAG_OPTIONS);
    cipher.setAAD(key);
    cipher.update(value).copy(sealed, HEADER_BYTES);
    cipher.final();
    cipher.getAuthTag().copy(sealed, HEADER_BYTES + value.length);
    return sealed;
  }

  /** Decrypts a value. Undefined if it was not encrypted for this `key` with the same store key. */
  open(key: Buffer, sealed: Buffer): Buffer | undefined {
    const end = sealed.length - TAG_BYTES;
    const algorithm = ALGORITHMS[sealed[0] ?? 0];
    if (end < HEADER_BYTES || algorithm === undefined) return undefined;
    const number = readSafeInteger(sealed, SALT_BYTES);
    if (number < 1) return undefined;
    const decipher = createDecipheriv(algorithm, this.#keyFor(sealed), nonceOf(number), TAG_OPTIONS);
    decipher.setAAD(key);
    decipher.setAuthTag(sealed.subarray(end));
    const value = decipher.update(sealed.subarray(HEADER_BYTES, end));
    try {
      decipher.final();
    } catch {
      return undefined; // Node.js throws if the authentication fails.
    }
    return value;
  }

  #keyFor(sealed: Buffer): Buffer {
    const salt = sealed.toString('latin1', 0, SALT_BYTES);
    const known = this.#keys.get(salt);
    if (known !== undefined) return known;
    const key = Buffer.from(hkdfSync('sha256', this.#storeKey, sealed.subarray(0, SALT_BYTES), KEY_PURPOSE, KEY_BYTES));
    return this.#keys.set(salt, key);
  }
}

function nonceOf(number: number): Buffer {
  const nonce = Buffer.alloc(NONCE_BYTES);
  writeSafeInteger(nonce, number, NONCE_BYTES - 8);
  return nonce;
}
