/**
 * How clients connect with TLS, and how those without a valid certificate are refused. With PEER, the path of the
 * reference server's executable, it tests that server instead.
 */
import assert from 'node:assert/strict';
import { createHash, X509Certificate } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { Authority, needsOpenssl, type CertificateFiles } from '../harness/certificates.ts';
import { startServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { visit, type Visit } from './tls-client.ts';

interface Scenario {
  readonly title: string;
  readonly client: Visit;
  /** Text that the client receives before and inside TLS. Undefined: none. */
  readonly clear?: RegExp;
  readonly secure?: RegExp;
  /** Why the reference server answers differently. */
  readonly differs?: string;
}

const binary = process.env['PEER'];
const skip = needsOpenssl;
const authority = skip === false ? new Authority() : undefined;
const stranger = skip === false ? new Authority('stranger') : undefined;
after(() => {
  authority?.remove();
  stranger?.remove();
});

const certificates = new Map<string, CertificateFiles>();

/** Returns a client certificate. Each one is created only once. */
function certificate(subject: string, names = '', by = authority): { readonly cert: string; readonly key: string } {
  const id = `${by!.directory} ${subject} ${names}`;
  const files = certificates.get(id) ?? by!.issue({ subject, names });
  certificates.set(id, files);
  return { cert: files.certificate, key: files.key };
}

/** `tls`: more lines for the TLS block. `others`: more lines for the configuration file. */
function runOver(
  title: string,
  config: () => { tls: string; others?: string },
  scenarios: () => readonly Scenario[],
): void {
  describe(title, { skip }, () => {
    let servers: Servers;
    before(async () => {
      const { certFile, keyFile } = authority!.issue();
      const { tls, others = '' } = config();
      const block = `tls {\ncert_file: "${certFile}"\nkey_file: "${keyFile}"\nca_file: "${authority!.caFile}"\n${tls}\n}`;
      servers = await startServers({
        nodes: 1,
        config: `${block}\n${others}`,
        ...(binary !== undefined && { binary }),
      });
    });
    after(() => servers.stop());
    for (const { title: name, client, clear, secure, differs } of skip === false ? scenarios() : []) {
      test(name, { skip: binary !== undefined && differs !== undefined && 'an intended difference' }, async () => {
        const heard = await visit(servers.first.port, client);
        assert.match(heard.clear, clear ?? /^$/, 'in clear');
        assert.match(heard.secure, secure ?? /^$/, 'inside TLS');
      });
    }
  });
}

const LOGGED_IN = /^\+OK\r\nPONG\r\n/;
const REFUSED = /^-ERR 'Authorization Violation'\r\n/;
const REQUIRED = /^INFO \{.*"tls_required":true.*\} \r\n$/;
const INFO_INSIDE = /^INFO \{.*"tls_required":true.*\} \r\n\+OK\r\nPONG\r\n/;

runOver(
  'TLS is required',
  () => ({ tls: '' }),
  () => [
    {
      title: 'INFO comes in clear, everything else inside TLS',
      client: { tls: 'after INFO' },
      clear: REQUIRED,
      secure: LOGGED_IN,
    },
    {
      title: 'TLS 1.2 is enough',
      client: { tls: 'after INFO', options: { maxVersion: 'TLSv1.2' } },
      clear: REQUIRED,
      secure: LOGGED_IN,
    },
    { title: 'a client that continues without TLS is closed silently', client: { tls: 'never' }, clear: REQUIRED },
    {
      title: 'a client that says nothing is closed when time is up',
      client: { tls: 'never', silent: true },
      clear: REQUIRED,
    },
  ],
);

runOver(
  'TLS is available',
  () => ({ tls: '', others: 'allow_non_tls: true' }),
  () => {
    const available = /^INFO \{(?!.*"tls_required").*"tls_available":true.*\} \r\n/;
    return [
      { title: 'a client may use TLS', client: { tls: 'after INFO' }, clear: available, secure: LOGGED_IN },
      {
        title: 'a client may do without',
        client: { tls: 'never' },
        clear: new RegExp(`${available.source}\\+OK\\r\\nPONG\\r\\n`),
      },
    ];
  },
);

runOver(
  'the handshake comes first',
  () => ({ tls: 'handshake_first: true' }),
  () => [
    { title: 'INFO comes inside TLS', client: { tls: 'first' }, secure: INFO_INSIDE },
    { title: 'a client that waits for INFO gets nothing', client: { tls: 'after INFO' } },
  ],
);

runOver(
  'the handshake may come first',
  () => ({ tls: 'handshake_first: "300ms"' }),
  () => [
    {
      title: 'a client that begins with the handshake gets INFO inside TLS',
      client: { tls: 'first' },
      secure: INFO_INSIDE,
    },
    {
      title: 'a client that waits gets INFO in clear',
      client: { tls: 'after INFO' },
      clear: REQUIRED,
      secure: LOGGED_IN,
    },
  ],
);

runOver(
  'clients need a certificate',
  () => ({ tls: 'verify: true' }),
  () => {
    const clear = /"tls_verify":true/;
    return [
      {
        title: 'one of a known authority is enough',
        client: { tls: 'after INFO', options: certificate('/CN=joe') },
        clear,
        secure: LOGGED_IN,
      },
      { title: 'a client without one is closed', client: { tls: 'after INFO' }, clear },
      {
        title: 'so is one with that of another authority',
        client: { tls: 'after INFO', options: certificate('/CN=joe', '', stranger) },
        clear,
      },
    ];
  },
);

runOver(
  'some certificates are pinned',
  () => {
    const { publicKey } = new X509Certificate(certificate('/CN=joe').cert);
    const pin = createHash('sha256')
      .update(publicKey.export({ type: 'spki', format: 'der' }))
      .digest('hex');
    return { tls: `verify: true\npinned_certs: ["${pin.toUpperCase()}"]` };
  },
  () => [
    {
      title: 'a client with one of them gets in',
      client: { tls: 'after INFO', options: certificate('/CN=joe') },
      clear: REQUIRED,
      secure: LOGGED_IN,
    },
    { title: 'another one is closed', client: { tls: 'after INFO', options: certificate('/CN=jim') }, clear: REQUIRED },
  ],
);

runOver(
  'only some ciphers and versions are allowed',
  () => ({ tls: 'cipher_suites: [TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384]\ncurve_preferences: [CurveP384]' }),
  () => {
    const client = (options: object): Visit => ({ tls: 'after INFO', options });
    const old = { maxVersion: 'TLSv1.2' };
    return [
      { title: 'the cipher named is used', client: client(old), clear: REQUIRED, secure: LOGGED_IN },
      {
        title: 'a client that has only another one is closed',
        client: client({ ...old, ciphers: 'ECDHE-ECDSA-AES128-GCM-SHA256' }),
        clear: REQUIRED,
      },
      {
        title: 'TLS 1.3 has its own ciphers',
        client: client({ ciphers: 'TLS_AES_128_GCM_SHA256' }),
        clear: REQUIRED,
        secure: LOGGED_IN,
      },
      {
        title: 'a client that has only another curve is closed',
        client: client({ ecdhCurve: 'X25519' }),
        clear: REQUIRED,
      },
    ];
  },
);

runOver(
  'TLS 1.3 is the least',
  () => ({ tls: 'min_version: "1.3"' }),
  () => [
    { title: 'a client that has it gets in', client: { tls: 'after INFO' }, clear: REQUIRED, secure: LOGGED_IN },
    {
      title: 'a client with TLS 1.2 is closed',
      client: { tls: 'after INFO', options: { maxVersion: 'TLSv1.2' } },
      clear: REQUIRED,
    },
  ],
);

const USERS = `accounts {
  MAIL { users: [{ user: "joe@acme.example" }] }
  HOST { users: [{ user: "joe.acme.example" }] }
  URL { users: [{ user: "spiffe://acme.example/joe" }] }
  NAME { users: [{ user: "CN=joe,OU=Dev,O=Acme,C=US" }, { user: "O=Acme, CN=ann" }, { user: "CN=Doe\\\\, Jim" }] }
  SECRET { users: [{ user: "CN=careful", password: "secret" }] }
  PART { users: [{ user: "CN=part" }, { user: "plain" }] }
}`;

runOver(
  'certificates name users',
  () => ({ tls: 'verify_and_map: true', others: USERS }),
  () => {
    const clear = /"auth_required":true.*"tls_verify":true/;
    const into = (account: string): RegExp =>
      new RegExp(`^\\+OK\\r\\nPONG\\r\\n(INFO .*"remote_account":"${account}")?`);
    const scenario = (title: string, options: object, secure: RegExp, connect = {}): Scenario => {
      return { title, client: { tls: 'after INFO', options, connect: { protocol: 1, ...connect } }, clear, secure };
    };
    const all = 'email:joe@acme.example,DNS:joe.acme.example,URI:spiffe://acme.example/joe';
    const full = '/C=US/O=Acme/OU=Dev/CN=joe';
    return [
      scenario(
        'the e-mail address in a certificate is compared with the users first',
        certificate(full, all),
        into('MAIL'),
      ),
      scenario(
        'the DNS name is compared second',
        certificate(full, all.replace('email:joe@', 'email:other@')),
        into('HOST'),
      ),
      scenario('the URI is compared third', certificate(full, 'URI:spiffe://acme.example/joe,DNS:other'), into('URL')),
      scenario('the distinguished name is compared last', certificate(full), into('NAME')),
      scenario(
        'the parts of the distinguished name may be in any order',
        certificate('/CN=joe/C=US/O=Acme/OU=Dev'),
        into('NAME'),
      ),
      scenario(
        'blanks after the commas of a distinguished name are ignored',
        certificate('/O=Acme/CN=ann'),
        into('NAME'),
      ),
      scenario('a comma within a distinguished name is escaped', certificate('/CN=Doe, Jim'), into('NAME')),
      scenario('a part of the distinguished name is not enough', certificate('/O=Acme/CN=part'), REFUSED),
      scenario('the common name alone is not enough', certificate('/CN=plain'), REFUSED),
      scenario('a user name in CONNECT is ignored if the certificate names the user', certificate(full), into('NAME'), {
        user: 'plain',
      }),
      scenario('a user with a password needs it in addition to the certificate', certificate('/CN=careful'), REFUSED),
      scenario(
        'a user with a password can log in with certificate and password',
        certificate('/CN=careful'),
        into('SECRET'),
        { pass: 'secret' },
      ),
    ];
  },
);

runOver(
  'certificates name users, and TLS is optional',
  () => ({ tls: 'verify_and_map: true', others: `allow_non_tls: true\n${USERS}` }),
  () => {
    const clear = /"tls_available":true/;
    return [
      {
        title: 'a client cannot log in as the user of a certificate by name alone',
        client: { tls: 'never', connect: { user: 'CN=part' } },
        clear: /\r\n-ERR 'Authorization Violation'\r\n$/,
      },
      {
        title: 'a client with the certificate gets in',
        client: { tls: 'after INFO', options: certificate('/CN=part') },
        clear,
        secure: LOGGED_IN,
      },
    ];
  },
);

describe('monitoring shows the TLS connections of clients', { skip }, () => {
  let servers: Servers;
  before(async () => {
    const { certFile, keyFile } = authority!.issue();
    const config = `tls { cert_file: "${certFile}", key_file: "${keyFile}", ca_file: "${authority!.caFile}"
      verify: true, timeout: 7, handshake_first: "300ms" }`;
    servers = await startServers({ nodes: 1, config, ...(binary !== undefined && { binary }) });
  });
  after(() => servers.stop());

  for (const [tls, first] of [
    ['after INFO', undefined],
    ['first', true],
  ] as const) {
    test(`/connz shows TLS version, cipher and certificate of a client that starts TLS ${tls}`, async () => {
      const options = certificate('/C=US/O=Acme/CN=joe');
      let shown: Record<string, unknown> = {};
      await visit(servers.first.port, {
        tls,
        options,
        meanwhile: async () => {
          const { connections } = await servers.first.document('/connz?auth=true');
          shown = (connections as Record<string, unknown>[]).at(-1)!;
        },
      });
      const { publicKey, raw } = new X509Certificate(options.cert);
      const digest = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');
      assert.deepEqual(
        [shown['tls_version'], shown['tls_cipher_suite'], shown['tls_first'], shown['tls_peer_certs']],
        [
          '1.3',
          'TLS_AES_128_GCM_SHA256',
          first,
          [
            {
              subject: 'CN=joe,O=Acme,C=US',
              spki_sha256: digest(publicKey.export({ type: 'spki', format: 'der' })),
              cert_sha256: digest(raw),
            },
          ],
        ],
      );
    });
  }

  test('/varz shows the TLS settings, and when the certificate expires', async () => {
    const shown = await servers.first.document('/varz');
    assert.deepEqual([shown['tls_required'], shown['tls_verify'], shown['tls_timeout']], [true, true, 7]);
    assert.match(String(shown['tls_cert_not_after']), /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/);
  });
});

test('INFO names the advertised address, and /connz lists a client whose handshake failed', { skip }, async () => {
  const { certFile, keyFile } = authority!.issue();
  const servers = await startServers({
    nodes: 1,
    config: `tls { cert_file: "${certFile}", key_file: "${keyFile}" }\nclient_advertise: "nats.example.org:4333"`,
    ...(binary !== undefined && { binary }),
  });
  try {
    const { clear } = await visit(servers.first.port, { tls: 'never' });
    assert.match(clear, /"host":"nats\.example\.org","port":4333,/);
    const closed = await waitFor('a closed connection', async () => {
      const page = await servers.first.document<{ connections: { reason: string }[] }>('/connz?state=closed');
      return page.connections[0];
    });
    assert.equal(closed.reason, 'TLS Handshake Failure');
  } finally {
    await servers.stop();
  }
});
