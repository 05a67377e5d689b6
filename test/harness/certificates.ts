/**
 * Creates TLS certificates for tests. The openssl command creates them quickly, with elliptic curves; they are valid
 * for two days. It uses only options that LibreSSL, as on macOS, and OpenSSL 1.1 have as well.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const EC_KEY = [
  '-newkey',
  'ec',
  '-pkeyopt',
  'ec_paramgen_curve:prime256v1',
  '-pkeyopt',
  'ec_param_enc:named_curve',
  '-nodes',
];
const RSA_KEY = ['-newkey', 'rsa:2048', '-nodes'];
const AUTHORITY_EXTENSIONS = 'basicConstraints=critical,CA:TRUE\nsubjectKeyIdentifier=hash\n';

/** For `test(…, { skip: needsOpenssl })`. */
export const needsOpenssl = spawnSync('openssl', ['version']).status === 0 ? false : 'needs openssl';

export interface CertificateFiles {
  readonly certFile: string;
  readonly keyFile: string;
  /** The certificate in PEM format. */
  readonly certificate: string;
  readonly key: string;
}

/** Signs certificates, and keeps all files in a temporary directory. */
export class Authority {
  readonly directory = mkdtempSync(join(tmpdir(), 'millrace-certificates-'));
  readonly caFile = join(this.directory, 'ca.pem');
  readonly #caKey = join(this.directory, 'ca.key');
  #issued = 0;

  /** `parent`: the authority that signs this one, which is then an intermediate one. */
  constructor(name = 'test authority', parent?: Authority) {
    const [request, extensions] = [join(this.directory, 'ca.csr'), join(this.directory, 'ca.ext')];
    openssl('req', ...EC_KEY, '-keyout', this.#caKey, '-out', request, '-subj', `/CN=${name}`);
    writeFileSync(extensions, AUTHORITY_EXTENSIONS);
    const by = parent === undefined ? ['-signkey', this.#caKey] : parent.#signing();
    openssl(
      'x509',
      '-req',
      '-in',
      request,
      '-out',
      this.caFile,
      '-sha256',
      '-days',
      '2',
      '-extfile',
      extensions,
      ...by,
    );
  }

  #signing(): string[] {
    return ['-CA', this.caFile, '-CAkey', this.#caKey, '-CAcreateserial', '-CAserial', join(this.directory, 'serial')];
  }

  get ca(): string {
    return readFileSync(this.caFile, 'utf8');
  }

  /**
   * Creates a certificate. `names`: alternative names in the format of openssl, for example
   * `DNS:localhost,IP:127.0.0.1`.
   */
  issue({
    subject = '/CN=localhost',
    names = 'DNS:localhost,IP:127.0.0.1',
    rsa = false,
    days = 2,
    usage = '',
  } = {}): CertificateFiles {
    const file = (ending: string): string => join(this.directory, `${this.#issued}.${ending}`);
    this.#issued++;
    const [certFile, keyFile, request, extensions] = ['pem', 'key', 'csr', 'ext'].map(file) as [
      string,
      string,
      string,
      string,
    ];
    const newKey = rsa ? RSA_KEY : EC_KEY;
    openssl('req', ...newKey, '-multivalue-rdn', '-utf8', '-keyout', keyFile, '-out', request, '-subj', subject);
    writeFileSync(extensions, [names && `subjectAltName=${names}`, usage && `extendedKeyUsage=${usage}`].join('\n'));
    const by = [...this.#signing(), '-sha256', '-days', String(days), '-extfile', extensions];
    openssl('x509', '-req', '-in', request, '-out', certFile, ...by);
    return { certFile, keyFile, certificate: readFileSync(certFile, 'utf8'), key: readFileSync(keyFile, 'utf8') };
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}

function openssl(...args: string[]): void {
  const { status, stderr } = spawnSync('openssl', args);
  assert.equal(status, 0, stderr.toString());
}
