/**
 * Encodes, decodes and verifies NATS JWTs: signed claims of an issuer about a subject. The field `nats` contains the
 * claims themselves, in a different form for each kind.
 *
 * The official library supports this as well, but needs ten milliseconds to verify a signature; see nkey.ts.
 */
import { numberIn, parseObject, textIn, type JsonObject } from '../text/json-fields.ts';
import { decodeSignature, isSignedBy, type NkeyKind } from './nkey.ts';

const MAX_BYTES = 1024 * 1024;
const TIMES = ['iat', 'exp', 'nbf'];
const OLD_ALGORITHM = 'ed25519';
const ALGORITHMS = ['ed25519-nkey', OLD_ALGORITHM];

export type ClaimsKind =
  | 'operator'
  | 'account'
  | 'user'
  | 'activation'
  | 'authorization_request'
  | 'authorization_response'
  | 'generic';

/** Kinds of keys that may sign each kind of claims. */
const ISSUERS: Readonly<Record<ClaimsKind, readonly NkeyKind[]>> = {
  operator: ['operator'],
  account: ['operator', 'account'],
  user: ['account'],
  activation: ['account', 'operator'],
  authorization_request: ['server'],
  authorization_response: ['account'],
  generic: ['operator', 'account', 'user'],
};

export interface Claims {
  readonly kind: ClaimsKind;
  /** 1: old claims, in which a missing limit means no limit. */
  readonly version: 1 | 2;
  readonly issuer: string;
  readonly subject: string;
  readonly audience: string;
  readonly name: string;
  /** Unix times in seconds; 0 if missing. */
  readonly issuedAt: number;
  readonly expiresAt: number;
  readonly notBefore: number;
  readonly nats: Readonly<Record<string, unknown>>;
}

export type DecodedClaims =
  | { readonly ok: true; readonly claims: Claims }
  | { readonly ok: false; readonly reason: string };

/**
 * Decodes claims and verifies their signature. Doesn't check whether the issuer is authorised, or whether the claims
 * are valid at this time.
 */
export function decodeClaims(jwt: string): DecodedClaims {
  const chunks = jwt.trim().split('.');
  const [header = '', body = '', signed = ''] = chunks;
  if (jwt.length > MAX_BYTES) return refused('the JWT is too long');
  if (chunks.length !== 3) return refused('expected 3 chunks');
  const { typ, alg } = parse(header) ?? {};
  if (typeof typ !== 'string' || typ.toUpperCase() !== 'JWT') return refused('not a JWT');
  if (!ALGORITHMS.includes(String(alg))) return refused('unexpected algorithm');
  const fields = parse(body);
  if (fields === undefined) return refused('the claims are not a JSON object');
  const wrongTime = TIMES.find((name) => typeof (fields[name] ?? 0) !== 'number');
  if (wrongTime !== undefined) return refused(`${wrongTime} has the wrong type`);
  const claims = read(fields, alg === OLD_ALGORITHM);
  if (claims === undefined) return refused('claims of an unknown kind or version');
  const text = claims.version === 1 ? body : `${header}.${body}`;
  const signature = decodeSignature(signed);
  const isSigned =
    signature !== undefined &&
    ISSUERS[claims.kind].some((kind) => isSignedBy({ kind, text: claims.issuer }, text, signature));
  return isSigned ? { ok: true, claims } : refused('claim failed signature verification');
}

/** `sign` must use the key that `claims` name as issuer. */
export function encodeClaims(claims: object, sign: (text: string) => Buffer): string {
  const chunk = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
  const text = `${chunk({ typ: 'JWT', alg: ALGORITHMS[0] })}.${chunk(claims)}`;
  return `${text}.${sign(text).toString('base64url')}`;
}

/** Why the claims are not valid at this time; undefined if they are. */
export function timeProblem({ expiresAt, notBefore }: Claims, nowSeconds: number): string | undefined {
  if (expiresAt > 0 && nowSeconds >= expiresAt) return 'claim is expired';
  return notBefore > nowSeconds ? 'claim is not yet valid' : undefined;
}

/** Returns the claims as their issuer wrote them, for monitoring. It checks nothing. */
export function decodedPayload(jwt: string): JsonObject | undefined {
  return parse(jwt.split('.')[1] ?? '');
}

function refused(reason: string): DecodedClaims {
  return { ok: false, reason };
}

function parse(chunk: string): JsonObject | undefined {
  return /^[\w-]+$/.test(chunk) ? parseObject(Buffer.from(chunk, 'base64url')) : undefined;
}

function read(fields: Readonly<Record<string, unknown>>, hasOldAlgorithm: boolean): Claims | undefined {
  const nats = (typeof fields['nats'] === 'object' ? fields['nats'] : undefined) ?? {};
  const { type, version: written } = nats as Record<string, unknown>;
  // Generic claims, such as an order to delete accounts, need neither type nor version. The algorithm then tells.
  const isUntyped = type === undefined && fields['type'] === undefined;
  const version = written ?? (isUntyped && !hasOldAlgorithm ? 2 : 1);
  const kind = (version === 1 ? fields['type'] : undefined) ?? type ?? 'generic';
  if (typeof kind !== 'string' || (version !== 1 && version !== 2)) return undefined;
  return {
    kind: Object.hasOwn(ISSUERS, kind) ? (kind as ClaimsKind) : 'generic',
    version,
    issuer: textIn(fields, 'iss'),
    subject: textIn(fields, 'sub'),
    audience: textIn(fields, 'aud'),
    name: textIn(fields, 'name'),
    issuedAt: numberIn(fields, 'iat'),
    expiresAt: numberIn(fields, 'exp'),
    notBefore: numberIn(fields, 'nbf'),
    nats: nats as Record<string, unknown>,
  };
}
