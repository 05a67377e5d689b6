// Makes the file `config` of a restic repository whose creation has ended after its key. restic has no command for that,
// so this follows "Keys, Encryption and MAC" in its design document.
import { execFileSync } from 'node:child_process';
import { createCipheriv, randomBytes, scryptSync } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The size of a nonce, of a MAC, and of a block of AES or Poly1305. */
const BLOCK = 16;
const AES_KEY_BYTES = 32;
const SCRYPT_MEMORY_BYTES = 256 * 1024 * 1024;

const fromBase64 = (text) => Buffer.from(text, 'base64');
const littleEndian = (bytes) => BigInt(`0x${Buffer.from(bytes).reverse().toString('hex')}`);
/** Counter mode decrypts as it encrypts. */
const aesCtr = (key, nonce, bytes) => createCipheriv('aes-256-ctr', key, nonce).update(bytes);

/** RFC 8439, section 2.5. Node.js has Poly1305 only together with ChaCha20. */
function poly1305(r, s, message) {
  const factor = littleEndian(r) & 0x0ffffffc0ffffffc0ffffffc0fffffffn;
  let sum = 0n;
  for (let at = 0; at < message.length; at += BLOCK) {
    sum = ((sum + littleEndian([...message.subarray(at, at + BLOCK), 1])) * factor) % (2n ** 130n - 5n);
  }
  const tag = BigInt.asUintN(8 * BLOCK, sum + littleEndian(s));
  return Buffer.from(tag.toString(16).padStart(2 * BLOCK, '0'), 'hex').reverse();
}

function masterKeyOf({ salt, N, r, p, data }, password) {
  const key = scryptSync(password, fromBase64(salt), AES_KEY_BYTES, { N, r, p, maxmem: SCRYPT_MEMORY_BYTES });
  const sealed = fromBase64(data);
  try {
    return JSON.parse(aesCtr(key, sealed.subarray(0, BLOCK), sealed.subarray(BLOCK, -BLOCK)).toString());
  } catch {
    throw new Error("RESTIC_PASSWORD doesn't open the key");
  }
}

/** Lets restic draw the id and the chunking of a new repository. */
function freshSettings() {
  const folder = mkdtempSync(join(tmpdir(), 'restic-'));
  const restic = (...words) => execFileSync('restic', ['--repo', folder, '--no-cache', ...words]);
  try {
    restic('init');
    return restic('cat', 'config');
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Returns the content of `config`, encrypted with the master key in `keyFile`. */
export function configFor(keyFile, password) {
  const { encrypt, mac } = masterKeyOf(JSON.parse(keyFile), password);
  const nonce = randomBytes(BLOCK);
  const text = aesCtr(fromBase64(encrypt), nonce, freshSettings());
  const s = createCipheriv('aes-128-ecb', fromBase64(mac.k), null).update(nonce);
  return Buffer.concat([nonce, text, poly1305(fromBase64(mac.r), s, text)]);
}
