/**
 * Builds a listener's TLS options, and selects the certificate for each client: one with the name that the client asks
 * for, and of a type that it supports.
 */
import { X509Certificate } from 'node:crypto';
import {
  createSecureContext,
  DEFAULT_CIPHERS,
  type SecureContext,
  type SecureContextOptions,
  type TlsOptions as NodeTlsOptions,
} from 'node:tls';
import type { TlsKeyPair, TlsOptions } from '../../config/index.ts';
import { chainToSend, trustedAuthorities } from './authorities.ts';

/** Without this name, OpenSSL can't resume the sessions of clients with a certificate. */
const SESSION_CONTEXT = 'millrace';

/** Puts AES with 128 bits first, also in TLS 1.3: safe in practice, and faster. */
const DEFAULT_ORDER = `TLS_AES_128_GCM_SHA256:${DEFAULT_CIPHERS}`;

interface Candidate extends TlsKeyPair {
  readonly parsed: X509Certificate;
  /**
   * For example `rsa` or `ec`. OpenSSL holds one certificate of each type, and uses the one that the client supports.
   */
  readonly keyType: string | undefined;
}

/**
 * Returns options for `tls.createServer`, `https.createServer` and, after a reload, `setSecureContext`. @throws
 * OpenSSL's error if the certificates are invalid
 */
export function serverContextOptions(options: TlsOptions): NodeTlsOptions {
  const candidates = options.pairs.map(candidateOf);
  const byDefault = contextOptions(options, candidates);
  const settings = { requestCert: options.verify, rejectUnauthorized: options.verify, ...byDefault };
  if (candidates.length === 1) return settings;
  const contexts = new Map<string, SecureContext>();
  const contextFor = (serverName: string): SecureContext => {
    const fitting = candidates.filter(({ parsed }) => parsed.checkHost(serverName) !== undefined);
    // One context per set of matching certificates, so that their number does not depend on the names that clients ask
    // for.
    const key = fitting.map((each) => candidates.indexOf(each)).join();
    const known = contexts.get(key);
    if (known !== undefined) return known;
    const context = createSecureContext(contextOptions(options, fitting.length > 0 ? fitting : candidates));
    contexts.set(key, context);
    return context;
  };
  return {
    ...settings,
    SNICallback: (serverName, answer) => {
      answer(null, contextFor(serverName));
    },
  };
}

/** Options for connections between nodes. */
export function peerContextOptions(options: TlsOptions): SecureContextOptions {
  return contextOptions({ ...options, verify: true }, options.pairs.map(candidateOf));
}

function candidateOf(pair: TlsKeyPair): Candidate {
  const parsed = new X509Certificate(pair.certificate);
  return { ...pair, parsed, keyType: parsed.publicKey.asymmetricKeyType };
}

function contextOptions(options: TlsOptions, candidates: readonly Candidate[]) {
  const { ca, verify, ciphers = DEFAULT_ORDER, curves, minVersion } = options;
  const shown = candidates.filter(({ keyType }, i) => candidates.findIndex((each) => each.keyType === keyType) === i);
  return {
    cert: shown.map(({ certificate }) => chainToSend(certificate, ca)),
    key: shown.map(({ key }) => key),
    minVersion,
    ciphers,
    honorCipherOrder: true,
    sessionIdContext: SESSION_CONTEXT,
    // A context that verifies no client gets no authorities, because OpenSSL would send their root in its own chain.
    ca: verify ? trustedAuthorities(ca) : [],
    ...(curves !== undefined && { ecdhCurve: curves }),
  };
}

/** When the first of the certificates in use expires. */
export function expiryOf({ pairs }: TlsOptions): Date {
  return new Date(Math.min(...pairs.map(({ certificate }) => Date.parse(new X509Certificate(certificate).validTo))));
}

/** @throws OpenSSL's error if the certificates are invalid */
export function checkCertificates(options: TlsOptions): void {
  createSecureContext(serverContextOptions(options));
}
