/** An auth callout service that gives each password its own permissions, and no user a name. */
import { generateKeyPairSync, sign } from 'node:crypto';
import { decodedPayload, encodeClaims } from '../../../../src/base/logins/nats-jwt.ts';
import { encodeNkey, rawKey } from '../../../../src/base/logins/nkey.ts';
import type { Client } from '../../../sim/clients/client.ts';
import type { Users } from '../model.ts';

const { publicKey, privateKey } = generateKeyPairSync('ed25519');
export const ISSUER = encodeNkey('account', rawKey(publicKey));

interface CalloutRequest {
  readonly user_nkey: string;
  readonly server_id: { readonly id: string };
  readonly connect_opts: { readonly pass: string };
}

export function serveCallout(client: Client, users: Users): void {
  client.subscribe('$SYS.REQ.USER.AUTH', ({ payload, reply }) => {
    const request = decodedPayload(payload)?.['nats'] as CalloutRequest;
    const signed = (aud: string, nats: object): string =>
      encodeClaims({ iss: ISSUER, sub: request.user_nkey, aud, nats: { ...nats, version: 2 } }, (text) =>
        sign(null, Buffer.from(text), privateKey),
      );
    const user = users.get(request.connect_opts.pass);
    const limits = { subs: -1, data: -1, payload: -1 };
    const jwt = user && signed('HOME', { type: 'user', pub: user.publish, sub: user.subscribe, ...limits });
    const verdict = jwt === undefined ? { error: 'unknown password' } : { jwt };
    client.publish(reply, signed(request.server_id.id, { type: 'authorization_response', ...verdict }));
  });
}
