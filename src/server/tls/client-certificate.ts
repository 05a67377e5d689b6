/** Reads the names that may match a user from a client's certificate, and normalises them for comparison. */
import { hash, X509Certificate } from 'node:crypto';

export interface ClientCertificate {
  /** The distinguished name, the most specific part first: `CN=joe,OU=Dev,O=Acme,C=US`. */
  readonly subject: string;
  /** E-mail addresses, then DNS names, then URIs. */
  readonly alternativeNames: readonly string[];
  /** SHA-256 in lower-case hex, of the public key and of the whole certificate. */
  readonly keyDigest: string;
  readonly digest: string;
}

const NAME_KINDS = ['email', 'DNS', 'URI'];
/** Matches entries such as `DNS:a, URI:"b, c"`. Node.js quotes names that contain a separator. */
const ALTERNATIVE_NAME = /([A-Za-z ]+):("(?:[^"\\]|\\.)*"|[^,]*)(?:, |$)/g;

export function describeCertificate(certificate: X509Certificate): ClientCertificate {
  const names = Array.from((certificate.subjectAltName ?? '').matchAll(ALTERNATIVE_NAME), ([, kind, name]) => ({
    kind,
    name: name!.startsWith('"') ? (JSON.parse(name!) as string) : name!,
  }));
  return {
    // Node.js gives one line per part, starting from the root.
    subject: (certificate.subject as string | undefined)?.split('\n').reverse().join(',').replaceAll(' + ', '+') ?? '',
    alternativeNames: NAME_KINDS.flatMap((kind) => names.filter((each) => each.kind === kind).map(({ name }) => name)),
    keyDigest: keyDigest(certificate),
    digest: sha256(certificate.raw),
  };
}

/** Whether the key of `certificate`, in DER, is among `pinned_certs`. */
export function isKeyPinned(certificate: Buffer, pinnedKeys: readonly string[]): boolean {
  return pinnedKeys.includes(keyDigest(new X509Certificate(certificate)));
}

/** The hash used in `pinned_certs`. */
function keyDigest({ publicKey }: X509Certificate): string {
  return sha256(publicKey.export({ type: 'spki', format: 'der' }));
}

function sha256(bytes: Buffer): string {
  return hash('sha256', bytes);
}

/** Alternative names of the same attributes. */
const ATTRIBUTE_ALIASES: Readonly<Record<string, string>> = {
  E: 'EMAILADDRESS',
  S: 'ST',
  '0.9.2342.19200300.100.1.1': 'UID',
};
const ATTRIBUTE = /^([A-Za-z][A-Za-z0-9-]*|\d+(?:\.\d+)*)\s*=\s*([^]*)$/;

/**
 * Returns the same text for distinguished names with the same parts, regardless of their order and of blanks around
 * them. Returns undefined if `name` is not a distinguished name.
 */
export function canonicalName(name: string): string | undefined {
  const parts: string[] = [];
  for (const part of splitUnescaped(name, ',')) {
    const attributes: string[] = [];
    for (const attribute of splitUnescaped(part, '+')) {
      const [, type, value] = ATTRIBUTE.exec(attribute) ?? [];
      if (type === undefined || value === undefined) return undefined;
      const upper = type.toUpperCase();
      attributes.push(JSON.stringify([ATTRIBUTE_ALIASES[upper] ?? upper, unescaped(value)]));
    }
    parts.push(attributes.sort().join('+'));
  }
  return parts.sort().join(',');
}

/** Removes blanks around the pieces, unless they are escaped. */
function splitUnescaped(text: string, separator: ',' | '+'): string[] {
  const pieces = text.match(separator === ',' ? /(?:\\[^]|[^\\,])+/g : /(?:\\[^]|[^\\+])+/g) ?? [];
  return pieces.map((piece) => piece.trimStart().replace(/(\\\s)?\s*$/, '$1'));
}

/** RFC 4514: `\,` is a comma, and `\C3\A9` are the bytes of one character. */
function unescaped(value: string): string {
  return value.replace(/(?:\\[0-9A-Fa-f]{2})+|\\([^])/g, (written, character: string | undefined) =>
    character === undefined ? Buffer.from(written.replaceAll('\\', ''), 'hex').toString() : character,
  );
}
