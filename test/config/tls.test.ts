import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { parseCommandLine } from '../../src/node/cli/index.ts';
import { planReload } from '../../src/config/index.ts';
import { Problems } from '../../src/config/tables/problems.ts';
import { parseConfig } from '../../src/config/syntax/parser.ts';
import type { TlsOptions } from '../../src/config/tls/tls-options.ts';
import { mutualTls, tls } from '../../src/config/tls/tls.ts';
import { Authority, needsOpenssl } from '../harness/certificates.ts';

const skip = needsOpenssl;
const authority = skip === false ? new Authority() : undefined;
after(() => authority?.remove());

/** Reads `tls { text }`. */
function read(
  text: string,
  reader = tls,
): { options: TlsOptions | undefined; errors: string; warnings: readonly string[] } {
  const problems = new Problems();
  const root = parseConfig(`tls {\n${text}\n}`, 'f', { env: {}, readFile: () => '' }, problems);
  const { value, position } = root.entries.get('tls')!;
  const options = reader({ name: 'tls', value, position, problems });
  let errors = '';
  try {
    problems.throwIfAny();
  } catch (error) {
    errors = (error as Error).message;
  }
  return { options, errors, warnings: problems.advice };
}

test('a tls block is read with its files, and missing options get defaults', { skip }, () => {
  const { certFile, keyFile, certificate, key } = authority!.issue();
  const { options, errors } = read(`cert_file: "${certFile}"\nkey_file: "${keyFile}"`);
  assert.equal(errors, '');
  assert.deepEqual(options, {
    pairs: [{ certificate, key }],
    ca: undefined,
    verify: false,
    mapUsers: false,
    pinnedKeys: undefined,
    ciphers: undefined,
    curves: undefined,
    minVersion: 'TLSv1.2',
    timeoutMs: 2000,
    handshakeFirstMs: 0,
    maxHandshakesPerSecond: 0,
  });
});

test('every option of a tls block is converted to the form that OpenSSL needs', { skip }, () => {
  const { certFile, keyFile } = authority!.issue();
  const pinned = 'AB'.repeat(32);
  const { options, errors } = read(`
    certs: [ { cert_file: "${certFile}", key_file: "${keyFile}" }, { cert_file: "${certFile}", key_file: "${keyFile}" } ]
    ca_file: "${authority!.caFile}"
    verify_and_map: true
    pinned_certs: ["${pinned}"]
    cipher_suites: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
                    TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA, TLS_RSA_WITH_AES_128_CBC_SHA]
    allow_insecure_cipher_suites: true
    curve_preferences: [X25519, CurveP256]
    min_version: "1.3"
    timeout: 0.5
    handshake_first: "300ms"
    connection_rate_limit: 7`);
  assert.equal(errors, '');
  const { pairs, ca, ...others } = options!;
  assert.deepEqual([pairs.length, ca], [2, authority!.ca]);
  assert.deepEqual(others, {
    verify: true,
    mapUsers: true,
    pinnedKeys: [pinned.toLowerCase()],
    ciphers: 'ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-CHACHA20-POLY1305:ECDHE-RSA-AES256-SHA:AES128-SHA',
    curves: 'X25519:prime256v1',
    minVersion: 'TLSv1.3',
    timeoutMs: 500,
    handshakeFirstMs: 300,
    maxHandshakesPerSecond: 7,
  });
});

test('pinned certificates cause a warning if clients are not asked for certificates', { skip }, () => {
  const { certFile, keyFile } = authority!.issue();
  const text = `cert_file: "${certFile}"\nkey_file: "${keyFile}"\npinned_certs: ["${'ab'.repeat(32)}"]`;
  assert.match(read(text).warnings.join(), /pinned_certs without verify refuses all clients/);
  assert.deepEqual(read(`${text}\nverify: true`).warnings, []);
  const { options, errors, warnings } = read(text, mutualTls);
  assert.deepEqual([options?.pinnedKeys, errors, warnings], [['ab'.repeat(32)], '', []], 'nodes are always asked');
});

test('handshake_first accepts the values of the reference server', { skip }, () => {
  const { certFile, keyFile } = authority!.issue();
  const delay = (value: string): number | undefined =>
    read(`cert_file: "${certFile}"\nkey_file: "${keyFile}"\nhandshake_first: ${value}`).options?.handshakeFirstMs;
  assert.deepEqual(['true', 'false', '"on"', '"auto"', '"auto_fallback"', '"1s"'].map(delay), [
    Infinity,
    0,
    Infinity,
    50,
    50,
    1000,
  ]);
});

test('an invalid tls block is refused with the reason', { skip }, () => {
  const { certFile, keyFile } = authority!.issue();
  const other = authority!.issue();
  const files = `cert_file: "${certFile}"\nkey_file: "${keyFile}"`;
  const garbage = join(authority!.directory, 'garbage.pem');
  writeFileSync(garbage, 'no certificate');
  const cases: readonly (readonly [text: string, expected: RegExp])[] = [
    ['', /missing 'cert_file' in TLS configuration/],
    [`cert_file: "${certFile}"`, /missing 'key_file' in TLS configuration/],
    [`cert_file: nope.pem\nkey_file: "${keyFile}"`, /open nope.pem: no such file or directory/],
    [`cert_file: "${certFile}"\nkey_file: "${other.keyFile}"`, /does not match the certificate in .*\.pem/],
    [`cert_file: "${garbage}"\nkey_file: "${keyFile}"`, /garbage\.pem: /],
    [`${files}\nca_file: "${garbage}"`, /failed to parse root ca certificate: .*garbage\.pem/],
    [`${files}\ncerts: [{ cert_file: "${certFile}", key_file: "${keyFile}" }]`, /cannot combine/],
    [`${files}\ncipher_suites: [FOO]`, /unrecognized cipher FOO/],
    [`${files}\ncipher_suites: []`, /cannot be empty/],
    [`${files}\ncipher_suites: [TLS_RSA_WITH_AES_128_GCM_SHA256]`, /insecure cipher suites configured without/],
    [`${files}\ncurve_preferences: [FOO]`, /unrecognized curve preference FOO/],
    [`${files}\nmin_version: "1.1"`, /unsupported TLS version: TLS 1.1/],
    [`${files}\npinned_certs: ["abc"]`, /key abc does not look like/],
    [`${files}\nhandshake_first: "soon"`, /"soon" is invalid/],
    [`${files}\nocsp_peer: true`, /"tls.ocsp_peer" is not supported/],
    [`${files}\nfoo: 1`, /unknown field "foo"/],
  ];
  for (const [text, expected] of cases) assert.match(read(text).errors, expected, text);
});

test('curves that Node.js lacks are left out, but never replaced by its defaults', () => {
  // A build of Node.js may use the system's OpenSSL.
  const lacksCurve = /^(1\.|3\.[0-4]\.)/.test(process.versions.openssl);
  assert.equal(read('curve_preferences: [X25519MLKEM768]').errors.includes('has no X25519MLKEM768'), lacksCurve);
  assert.doesNotMatch(read('curve_preferences: [X25519MLKEM768, X25519]').errors, /has no X25519MLKEM768/);
});

/** Returns the server's TLS options, or its complaint. */
function started(...words: string[]): { readonly tls: TlsOptions | undefined; readonly stderr: string } {
  const command = parseCommandLine(['node', 'nats-server', ...words], {});
  if (command.kind === 'run') return { tls: command.options.tls, stderr: '' };
  return { tls: undefined, stderr: command.kind === 'exit' ? command.stderr : '' };
}

test('flags replace the whole tls block', { skip }, () => {
  const [first, second] = [authority!.issue(), authority!.issue()];
  const file = join(authority!.directory, 'server.conf');
  writeFileSync(file, `tls { cert_file: "${first.certFile}", key_file: "${first.keyFile}", min_version: "1.3" }`);
  assert.equal(started('-c', file).tls?.minVersion, 'TLSv1.3');
  assert.equal(started('-c', file, '--tls=false').tls, undefined);
  const flags = ['--tls', '--tlscert', second.certFile, '--tlskey', second.keyFile];
  const { tls: options } = started('-c', file, ...flags, '--tlsverify', '--tlscacert', authority!.caFile);
  assert.deepEqual(options?.pairs, [{ certificate: second.certificate, key: second.key }]);
  assert.deepEqual([options.minVersion, options.verify, options.ca], ['TLSv1.2', true, authority!.ca]);
  assert.match(started('--tls').stderr, /missing 'cert_file'/);
});

test('monitoring over HTTPS requires certificates, and excludes HTTP', { skip }, () => {
  const { certFile, keyFile } = authority!.issue();
  const certificates = ['--tlscert', certFile, '--tlskey', keyFile];
  assert.match(started('-ms', '8443').stderr, /monitoring over HTTPS needs a tls block/);
  assert.match(started('-ms', '8443', '-m', '8222', ...certificates).stderr, /over HTTP \(8222\) or HTTPS \(8443\)/);
  const command = parseCommandLine(['node', 'nats-server', '-ms', '8443', ...certificates], {});
  assert.equal(command.kind, 'run');
  const { host, port, basePath, secure } = command.options.monitoring!;
  assert.deepEqual({ host, port, basePath, secure }, { host: '0.0.0.0', port: 8443, basePath: '', secure: true });
});

test('a reload replaces certificates, and its log shows no key', { skip }, () => {
  const options = [authority!.issue(), authority!.issue()].map(({ certFile, keyFile }) => {
    const command = parseCommandLine(['node', 'nats-server', '--tlscert', certFile, '--tlskey', keyFile], {});
    assert.equal(command.kind, 'run');
    return command.options;
  });
  const plan = planReload(options[0]!, options[1]!);
  assert.equal(plan.kind, 'apply');
  assert.deepEqual(
    plan.changes.map(({ option }) => option),
    ['tls'],
  );
  assert.doesNotMatch(plan.changes[0]!.value!, /BEGIN|PRIVATE/);
});
