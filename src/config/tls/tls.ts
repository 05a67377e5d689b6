/**
 * Parses a `tls { … }` block, which is the same for all listeners, and reads the certificate files that it names. As
 * the files are read together with the configuration, an invalid certificate fails the start or the reload, and not the
 * next client.
 */
import { createPrivateKey, hash, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import { parseDurationMs } from '../../base/time/go-duration.ts';
import { decodeText } from '../../base/text/text-encoding.ts';
import type { Position, Problems } from '../tables/problems.ts';
import { flag, integer, text, texts, timeout, type Reader, type Reading } from '../tables/readers.ts';
import { readSection, section, set, unlessFalse, unsupported } from '../tables/section.ts';
import { AUTO_HANDSHAKE_DELAY_MS, DEFAULT_LEAF_HANDSHAKE_MS, DEFAULT_TLS_TIMEOUT_MS } from '../time-limits.ts';
import { opensslCipher, opensslCurve } from './tls-names.ts';
import type { DialingTlsOptions, TlsKeyPair, TlsOptions } from './tls-options.ts';
import { kindName } from '../syntax/values.ts';

interface PairDraft {
  certFile?: string;
  keyFile?: string;
}

export interface TlsDraft extends PairDraft {
  pairs?: readonly TlsKeyPair[];
  caFile?: string;
  verify?: boolean;
  mapUsers?: boolean;
  pinnedKeys?: readonly string[];
  ciphers?: readonly string[];
  insecureCiphers?: readonly string[];
  allowInsecureCiphers?: boolean;
  curves?: readonly string[];
  minVersion?: TlsOptions['minVersion'];
  timeoutMs?: number;
  handshakeFirstMs?: number;
  maxHandshakesPerSecond?: number;
  insecure?: boolean;
}

const pair = section<PairDraft>([
  ['cert_file', set('certFile', text)], // Certificate, as in `tls`.
  ['key_file', set('keyFile', text)], // Its private key.
]);

const options = section<TlsDraft>([
  ['cert_file', set('certFile', text)], // Certificate, followed by those of intermediate authorities; PEM.
  ['key_file', set('keyFile', text)], // Its private key.
  /** Several pairs, `[{ cert_file, key_file }, …]`; a client gets the one for the host name that it asks for. */
  ['certs certificates', set('pairs', keyPairs)],
  ['ca_file', set('caFile', text)], // Authorities that may sign the certificates of the other side.
  ['verify', verify], // Requires a client certificate.
  /** Requires a client certificate, which also [selects the user](tls.md#users-by-certificate). */
  ['verify_and_map', set('mapUsers', flag)],
  /**
   * SHA-256 hashes of the public keys that clients may have (SPKI, DER), in hex; needs `verify`. In `cluster`, list
   * those of all nodes, including this one. A reload disconnects peers that are no longer listed.
   */
  ['pinned_certs', set('pinnedKeys', pinnedKeys)],
  ['cipher_suites', cipherSuites], // `millrace --help_tls` lists them; no effect on TLS 1.3.
  ['allow_insecure_cipher_suites', set('allowInsecureCiphers', flag)], // Permits insecure ones in `cipher_suites`.
  ['curve_preferences', set('curves', curves)], // `X25519`, `CurveP256`, `CurveP384`, `CurveP521`.
  ['min_version', set('minVersion', minVersion)], // `"1.2"` or `"1.3"`.
  ['timeout', set('timeoutMs', timeout)], // Seconds for the handshake, or a duration.
  /**
   * `true`: TLS comes before the server's INFO. `auto` or a duration: the server waits 50 ms or that long for a
   * handshake, then sends INFO unencrypted.
   */
  ['handshake_first first immediate', set('handshakeFirstMs', handshakeFirst)],
  /** Handshakes per second, beyond which connections are closed; `0`: any number. */
  ['connection_rate_limit', set('maxHandshakesPerSecond', integer({}))],
  /**
   * In `leafnodes.remotes` and `resolver_tls`, skips the check of the other side's certificate. Elsewhere it causes a
   * warning, and has no effect.
   */
  [
    'insecure',
    unlessFalse((_draft, { name, position, problems }) => {
      problems.warn(position, `${name} has no effect here: certificates are always verified`);
    }),
  ],
  // These options would change which certificates are trusted, or name certificates stored elsewhere.
  ['verify_cert_and_check_known_urls ocsp_peer', unsupported()],
  ['cert_store cert_match cert_match_by cert_match_skip_invalid ca_certs_match', unsupported()],
]);

function verify(draft: TlsDraft, reading: Reading): void {
  const { name, value, position, problems } = reading;
  if (value.kind === 'string' && value.value.toLowerCase() === 'optional')
    problems.error(position, `"${name}: optional" is not supported by this version: set it to true or false`);
  else set<TlsDraft, 'verify'>('verify', flag)(draft, reading);
}

/** Reads a complete `tls { … }` block. */
export const tls: Reader<TlsOptions> = (reading) => readTls(reading, {});

/** Reads the block of the cluster. Every node is a client as well as a server, so both sides always verify. */
export const mutualTls: Reader<TlsOptions> = (reading) => readTls(reading, { verify: true });

/** Reads the block of the listener for leaf links. */
export const hubTls: Reader<TlsOptions> = (reading) => readTls(reading, {}, { timeoutMs: DEFAULT_LEAF_HANDSHAKE_MS });

function readTls(
  { name, value, position, problems }: Reading,
  forced: TlsDraft,
  defaults: TlsDraft = {},
): TlsOptions | undefined {
  if (value.kind !== 'map') {
    problems.error(position, `${name}: expected a map, got ${kindName(value.kind)}`);
    return undefined;
  }
  const draft: TlsDraft = {};
  readSection(value, options, draft, problems, `${name}.`);
  return assembleTls({ ...defaults, ...draft, ...forced }, { position, problems });
}

const dialingOptions = new Map([...options, ...section<TlsDraft>([['insecure', set('insecure', flag)]])]);

/** Reads a `tls` block for connections that this server opens. They need no certificate of their own. */
export const dialingTls: Reader<DialingTlsOptions> = ({ name, value, position, problems }) => {
  if (value.kind !== 'map') {
    problems.error(position, `${name}: expected a map, got ${kindName(value.kind)}`);
    return undefined;
  }
  const draft: TlsDraft = {};
  readSection(value, dialingOptions, draft, problems, `${name}.`);
  if (draft.pinnedKeys !== undefined)
    problems.error(position, `"${name}.pinned_certs" is not supported by this version`);
  const where = { position, problems };
  const hasPair = draft.certFile !== undefined || draft.keyFile !== undefined;
  return {
    pair: hasPair ? readPair(draft, where) : draft.pairs?.[0],
    ca: draft.caFile === undefined ? undefined : readAuthorities(draft.caFile, where),
    ciphers: draft.ciphers?.join(':'),
    curves: draft.curves?.join(':'),
    minVersion: draft.minVersion ?? 'TLSv1.2',
    timeoutMs: draft.timeoutMs || DEFAULT_TLS_TIMEOUT_MS,
    handshakeFirst: (draft.handshakeFirstMs ?? 0) > 0,
    insecure: draft.insecure ?? false,
  };
};

/** A description without private keys, for comparisons and logs. */
export function describeTls(given: TlsOptions | undefined): object | undefined {
  if (given === undefined) return undefined;
  const digest = (pem: string): string => `sha256:${hash('sha256', pem)}`;
  const { pairs, ca, ...others } = given;
  return { certificates: pairs.map(({ certificate }) => digest(certificate)), ca: ca && digest(ca), ...others };
}

export function describeDialingTls(given: DialingTlsOptions | undefined): object | undefined {
  if (given === undefined) return undefined;
  const { pair: own, ...others } = given;
  return { certificate: own && new X509Certificate(own.certificate).fingerprint256, ...others };
}

/** Reads the certificate files. If that fails, reports the problem and returns undefined. */
export function assembleTls(
  draft: TlsDraft,
  where: { readonly position: Position | undefined; readonly problems: Problems },
): TlsOptions | undefined {
  const { position, problems } = where;
  if (draft.pairs !== undefined && draft.certFile !== undefined) {
    problems.error(position, "tls: cannot combine 'cert_file' option with 'certs' option");
    return undefined;
  }
  if (draft.insecureCiphers !== undefined && draft.allowInsecureCiphers !== true) {
    const names = draft.insecureCiphers.join(', ');
    const text = `insecure cipher suites configured without 'allow_insecure_cipher_suites' option set: ${names}`;
    problems.error(position, text);
  }
  if (draft.pinnedKeys !== undefined && draft.verify !== true && draft.mapUsers !== true) {
    problems.advise(
      position,
      'tls: pinned_certs without verify refuses all clients, because they are not asked for certificates',
    );
  }
  const pairs = draft.pairs ?? [readPair(draft, where)].filter((each) => each !== undefined);
  const ca = draft.caFile === undefined ? undefined : readAuthorities(draft.caFile, where);
  if (pairs.length === 0) return undefined;
  const assembled: TlsOptions = {
    pairs,
    ca,
    verify: draft.verify === true || draft.mapUsers === true,
    mapUsers: draft.mapUsers ?? false,
    pinnedKeys: draft.pinnedKeys,
    ciphers: draft.ciphers?.join(':'),
    curves: draft.curves?.join(':'),
    minVersion: draft.minVersion ?? 'TLSv1.2',
    timeoutMs: draft.timeoutMs === undefined || draft.timeoutMs === 0 ? DEFAULT_TLS_TIMEOUT_MS : draft.timeoutMs,
    handshakeFirstMs: draft.handshakeFirstMs ?? 0,
    maxHandshakesPerSecond: draft.maxHandshakesPerSecond ?? 0,
  };
  return assembled;
}

function readPair(
  { certFile, keyFile }: PairDraft,
  { position, problems }: { readonly position: Position | undefined; readonly problems: Problems },
): TlsKeyPair | undefined {
  if (certFile === undefined || keyFile === undefined) {
    problems.error(position, `missing '${certFile === undefined ? 'cert_file' : 'key_file'}' in TLS configuration`);
    return undefined;
  }
  try {
    const [certificate, key] = [readFile(certFile), readFile(keyFile)];
    if (
      !parsed(certFile, () => new X509Certificate(certificate)).checkPrivateKey(
        parsed(keyFile, () => createPrivateKey(key)),
      )
    ) {
      throw new Error(`the private key in ${keyFile} does not match the certificate in ${certFile}`);
    }
    // This also finds certificates that OpenSSL can parse but refuses for a server, for example with a key that is too
    // short.
    parsed(certFile, () => createSecureContext({ cert: certificate, key }));
    return { certificate, key };
  } catch (error) {
    problems.error(position, `error parsing X509 certificate/key pair: ${(error as Error).message}`);
    return undefined;
  }
}

function readAuthorities(
  file: string,
  { position, problems }: { readonly position: Position | undefined; readonly problems: Problems },
): string | undefined {
  try {
    const authorities = readFile(file);
    parsed(file, () => new X509Certificate(authorities));
    return authorities;
  } catch (error) {
    problems.error(position, `failed to parse root ca certificate: ${(error as Error).message}`);
    return undefined;
  }
}

function readFile(file: string): string {
  try {
    return decodeText(readFileSync(file));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new Error(`open ${file}: ${code === 'ENOENT' ? 'no such file or directory' : message}`, { cause: error });
  }
}

/** Adds the file name to an error of OpenSSL. */
function parsed<T>(file: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw new Error(`${file}: ${(error as Error).message}`, { cause: error });
  }
}

function keyPairs(reading: Reading): readonly TlsKeyPair[] | undefined {
  const { name, value, position, problems } = reading;
  if (value.kind !== 'array' || value.items.length === 0) {
    problems.error(position, `${name}: expected an array of maps with "cert_file" and "key_file"`);
    return undefined;
  }
  const pairs: TlsKeyPair[] = [];
  for (const item of value.items) {
    const draft: PairDraft = {};
    if (item.kind === 'map') readSection(item, pair, draft, problems, `${name}.`);
    const read = readPair(draft, { position: item.position, problems });
    if (read !== undefined) pairs.push(read);
  }
  return pairs;
}

function pinnedKeys(reading: Reading): readonly string[] | undefined {
  const keys = texts(reading)?.map((key) => key.toLowerCase());
  for (const key of keys ?? []) {
    if (/^[0-9a-f]{64}$/.test(key)) continue;
    const expected = 'hex-encoded sha256 of DER encoded SubjectPublicKeyInfo';
    reading.problems.error(reading.position, `'pinned_certs' key ${key} does not look like ${expected}`);
  }
  return keys;
}

function cipherSuites(draft: TlsDraft, reading: Reading): void {
  const ciphers: string[] = [];
  const insecure: string[] = [];
  for (const name of nonEmpty(reading)) {
    const cipher = opensslCipher(name);
    if (cipher === undefined) reading.problems.error(reading.position, `unrecognized cipher ${name}`);
    else ciphers.push(cipher.name);
    if (cipher?.insecure === true) insecure.push(name);
  }
  draft.ciphers = ciphers;
  if (insecure.length > 0) draft.insecureCiphers = insecure;
}

function curves(reading: Reading): readonly string[] | undefined {
  const known: string[] = [];
  const missing: string[] = [];
  for (const name of nonEmpty(reading)) {
    const curve = opensslCurve(name);
    if (curve === undefined) reading.problems.error(reading.position, `unrecognized curve preference ${name}`);
    else if (isAvailable(curve)) known.push(curve);
    else missing.push(name);
  }
  const text = `${reading.name}: this Node.js has no ${missing.join(' and no ')}`;
  // Without any curve, OpenSSL would use its defaults.
  if (missing.length > 0 && known.length === 0) reading.problems.error(reading.position, `${text}; name another curve`);
  else if (missing.length > 0) reading.problems.advise(reading.position, `${text}, it is left out`);
  return known.length === 0 ? undefined : known;
}

function isAvailable(curve: string): boolean {
  try {
    createSecureContext({ ecdhCurve: curve });
    return true;
  } catch {
    return false; // OpenSSL gives no reason
  }
}

function nonEmpty(reading: Reading): readonly string[] {
  const names = texts(reading);
  if (names?.length === 0) reading.problems.error(reading.position, `${reading.name} cannot be empty`);
  return names ?? [];
}

function minVersion(reading: Reading): TlsOptions['minVersion'] | undefined {
  const version = text(reading);
  if (version === undefined) return undefined;
  if (version === '1.2') return 'TLSv1.2';
  if (version === '1.3') return 'TLSv1.3';
  const problem = /^1\.[01]$/.test(version) ? `unsupported TLS version: TLS ${version}` : `unknown version: ${version}`;
  reading.problems.error(reading.position, `${reading.name}: ${problem}`);
  return undefined;
}

function handshakeFirst(reading: Reading): number | undefined {
  const { name, value, position, problems } = reading;
  if (value.kind === 'boolean') return value.value ? Infinity : 0;
  if (value.kind !== 'string') {
    problems.error(position, `${name} should be a boolean or a string, got ${kindName(value.kind)}`);
    return undefined;
  }
  const written = value.value.toLowerCase();
  if (written === 'true' || written === 'on') return Infinity;
  if (written === 'false' || written === 'off') return 0;
  const delayMs =
    written === 'auto' || written === 'auto_fallback' ? AUTO_HANDSHAKE_DELAY_MS : parseDurationMs(value.value);
  if (delayMs === undefined || delayMs < 0) problems.error(position, `${name}: "${value.value}" is invalid`);
  return delayMs;
}
