/**
 * Encrypts and decrypts the messages between this server and the auth callout service. The first request loads the
 * library for it.
 */
import { encodeCurveSeed } from '../../base/logins/nkey.ts';
import type { ServerIdentity } from '../../server/index.ts';

export class CalloutBox {
  readonly #identity: ServerIdentity;

  constructor(identity: ServerIdentity) {
    this.#identity = identity;
  }

  async seal(text: string, recipient: string): Promise<Buffer> {
    return Buffer.from((await this.#keys()).seal(Buffer.from(text), recipient));
  }

  /** Returns the decrypted text. Undefined: `sender` did not encrypt the payload for this server. */
  async open(payload: Buffer, sender: string): Promise<string | undefined> {
    try {
      const opened = (await this.#keys()).open(new Uint8Array(payload), sender);
      return opened === null ? undefined : Buffer.from(opened).toString('utf8');
    } catch {
      return undefined; // The payload is too short, or has not the form of an encrypted message.
    }
  }

  async #keys() {
    const { fromCurveSeed } = await import('@nats-io/nkeys');
    return fromCurveSeed(Buffer.from(encodeCurveSeed(this.#identity.curveSecret())));
  }
}
