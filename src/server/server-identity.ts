/**
 * Creates the identity that this process shows to clients: keys that are new at every start, in the format of NATS
 * tools.
 */
import { generateKeyPairSync, sign } from 'node:crypto';
import { encodeNkey, RAW_KEY_BYTES, rawKey } from '../base/logins/nkey.ts';

export interface ServerIdentity {
  /** Public signing key: 56 characters, beginning with N. */
  readonly serverId: string;
  /** Public encryption key: 56 characters, beginning with X. */
  readonly curveKey: string;
  /** Signs the text with the private key that belongs to `serverId`. */
  sign(text: string): Buffer;
  /** Returns the private key that belongs to `curveKey`. */
  curveSecret(): Buffer;
}

export function createServerIdentity(): ServerIdentity {
  const server = generateKeyPairSync('ed25519');
  const curve = generateKeyPairSync('x25519');
  return {
    serverId: encodeNkey('server', rawKey(server.publicKey)),
    curveKey: encodeNkey('curve', rawKey(curve.publicKey)),
    sign: (text) => sign(undefined, Buffer.from(text), server.privateKey),
    // Like a public key, the private key is at the end of its DER encoding.
    curveSecret: () => curve.privateKey.export({ type: 'pkcs8', format: 'der' }).subarray(-RAW_KEY_BYTES),
  };
}
