/** Builds the credentials with which this server logs in at the other end of a leaf link. */
import { readFileSync } from 'node:fs';
import { readUserSeed, type UserKey } from '../base/logins/nkey.ts';
import { decodeText } from '../base/text/text-encoding.ts';
import type { LeafRemoteOptions, LeafUrl } from '../config/index.ts';

const BLOCK = /-+BEGIN [^-]+-+\s*([\w.=-]+?)\s*-+END [^-]+-+/g;

/** Returns members for CONNECT. A user with a key signs `nonce`. @throws an error if the credentials file is invalid */
export function credentialsFor(
  { user, password }: LeafUrl,
  { credentialsFile, seed }: LeafRemoteOptions,
  nonce: string,
): Readonly<Record<string, string>> {
  // An auth callout service may want the URL's login beside a JWT. A name without a password may be a token.
  const login =
    user === undefined ? {} : password === undefined ? { user, auth_token: user } : { user, pass: password };
  if (credentialsFile !== undefined) {
    const { jwt, key } = readCredentials(credentialsFile);
    return { ...login, jwt, sig: key.sign(nonce) };
  }
  if (seed === undefined) return login;
  const key = readUserSeed(seed)!;
  return { ...login, nkey: key.publicKey, sig: key.sign(nonce) };
}

/** The file is read for every connection, because it is replaced when credentials are renewed. */
function readCredentials(file: string): { readonly jwt: string; readonly key: UserKey } {
  const blocks = Array.from(decodeText(readFileSync(file)).matchAll(BLOCK), ([, content]) => content!);
  const [jwt, seed = ''] = blocks;
  const key = readUserSeed(seed);
  if (jwt === undefined || key === undefined) throw new Error(`${file}: no user JWT with the seed of its key`);
  return { jwt, key };
}
