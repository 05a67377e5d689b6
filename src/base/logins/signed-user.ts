/** Describes a user that logged in with signed claims, and formats that description for events and monitoring. */

export interface SignedUser {
  /** Undefined for a bearer token, with which a reader could log in, and for claims of an auth callout service. */
  readonly jwt: string | undefined;
  /** Whether the claims alone log the user in, without a signature. */
  readonly isBearer?: boolean;
  /** Public key that signed the claims. */
  readonly issuer: string;
  readonly name: string;
  readonly tags: readonly string[];
}

export function signedUserJson(user: SignedUser | undefined) {
  if (user === undefined) return {};
  const { jwt, issuer, name, tags } = user;
  return { jwt, issuer_key: issuer, name_tag: name || undefined, tags: tags.length > 0 ? tags : undefined };
}
