/** Translates the names of cipher suites and curves from the configuration's notation to OpenSSL's. */

/** Cipher suites of TLS 1.3, which have the same names in both notations. */
const MODERN = new Set(['TLS_AES_128_GCM_SHA256', 'TLS_AES_256_GCM_SHA384', 'TLS_CHACHA20_POLY1305_SHA256']);

const SECURE = /^TLS_ECDHE_(ECDSA|RSA)_WITH_(AES_128_GCM_SHA256|AES_256_GCM_SHA384|AES_(128|256)_CBC_SHA)$/;
const CHACHA = /^TLS_ECDHE_(ECDSA|RSA)_WITH_CHACHA20_POLY1305(_SHA256)?$/;
/** Cipher suites that are weak or lack forward secrecy. OpenSSL no longer supports those with RC4 and 3DES. */
const INSECURE =
  /^TLS_(RSA_WITH_AES_(128_CBC_SHA(256)?|256_CBC_SHA|128_GCM_SHA256|256_GCM_SHA384)|ECDHE_(ECDSA|RSA)_WITH_AES_128_CBC_SHA256)$/;

const CURVES: Readonly<Record<string, string>> = {
  X25519: 'X25519',
  CurveP256: 'prime256v1',
  CurveP384: 'secp384r1',
  CurveP521: 'secp521r1',
  X25519MLKEM768: 'X25519MLKEM768',
  SecP256r1MLKEM768: 'SecP256r1MLKEM768',
  SecP384r1MLKEM1024: 'SecP384r1MLKEM1024',
};

/**
 * For example, `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256` becomes `ECDHE-RSA-AES128-GCM-SHA256`. Returns undefined for
 * unknown names.
 */
export function opensslCipher(name: string): { readonly name: string; readonly insecure: boolean } | undefined {
  if (MODERN.has(name)) return { name, insecure: false };
  const chacha = CHACHA.exec(name);
  if (chacha !== null) return { name: `ECDHE-${chacha[1]!}-CHACHA20-POLY1305`, insecure: false };
  const insecure = INSECURE.test(name);
  if (!insecure && !SECURE.test(name)) return undefined;
  const openssl = name
    .replace(/^TLS_(RSA_WITH_)?/, '')
    .replace('_WITH_', '_')
    .replace(/AES_(\d+)(_CBC)?/, 'AES$1')
    .replaceAll('_', '-');
  return { name: openssl, insecure };
}

export function opensslCurve(name: string): string | undefined {
  return Object.hasOwn(CURVES, name) ? CURVES[name] : undefined;
}

/** For help texts: the suites that need no further option, the strongest and fastest first. */
export const CIPHER_SUITES: readonly string[] = [
  'AES_128_GCM_SHA256',
  'AES_256_GCM_SHA384',
  'CHACHA20_POLY1305_SHA256',
  'AES_128_CBC_SHA',
  'AES_256_CBC_SHA',
].flatMap((cipher) => [`TLS_ECDHE_ECDSA_WITH_${cipher}`, `TLS_ECDHE_RSA_WITH_${cipher}`]);

export const CURVE_NAMES: readonly string[] = ['X25519', 'CurveP256', 'CurveP384', 'CurveP521'];
