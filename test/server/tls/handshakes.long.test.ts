import assert from 'node:assert/strict';
import { connect as connectTcp, createServer, type AddressInfo, type Socket } from 'node:net';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { after, test } from 'node:test';
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls';
import { silentLogger } from '../../../src/base/logger.ts';
import { SystemRuntime } from '../../../src/base/runtime.ts';
import type { TlsOptions } from '../../../src/config/index.ts';
import { connectionSecurity, TlsHandshakes } from '../../../src/server/tls/index.ts';
import { Authority, needsOpenssl, type CertificateFiles } from '../../harness/certificates.ts';
import { waitFor } from '../../harness/wait-for.ts';

const skip = needsOpenssl;
const authority = skip === false ? new Authority() : undefined;
after(() => authority?.remove());

function optionsOf(pairs: readonly CertificateFiles[], changes: Partial<TlsOptions> = {}): TlsOptions {
  return {
    pairs,
    ca: authority!.ca,
    verify: false,
    mapUsers: false,
    pinnedKeys: undefined,
    ciphers: undefined,
    curves: undefined,
    minVersion: 'TLSv1.2',
    timeoutMs: 30_000,
    handshakeFirstMs: 0,
    maxHandshakesPerSecond: 0,
    ...changes,
  };
}

/** Runs `use` with a listener that sends a greeting after every successful handshake. */
async function listening(
  options: TlsOptions,
  use: (server: {
    readonly handshakes: TlsHandshakes;
    readonly port: number;
    readonly streams: TLSSocket[];
  }) => Promise<void>,
  maxOpen?: number,
): Promise<void> {
  const runtime = new SystemRuntime();
  const handshakes = new TlsHandshakes({ options, runtime, logger: silentLogger, ...(maxOpen && { maxOpen }) });
  const streams: TLSSocket[] = [];
  const sockets = new Set<Socket>();
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.add(socket);
    socket.on('error', () => socket.destroy());
    handshakes.begin(socket, (stream) => {
      stream.on('error', () => stream.destroy());
      streams.push(stream);
      stream.write('hello');
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  try {
    await use({ handshakes, port: (server.address() as AddressInfo).port, streams });
  } finally {
    server.close();
    for (const socket of sockets) socket.destroy();
  }
}

/** Resolves with the connection once the client has received the greeting. Rejects with the reason if there is none. */
async function greeting(port: number, options: ConnectionOptions = {}): Promise<TLSSocket> {
  const socket = connect({ port, host: '127.0.0.1', ca: authority!.ca, servername: 'localhost', ...options });
  const closed = once(socket, 'close').then(() => Promise.reject(new Error('closed')));
  const [data] = (await Promise.race([once(socket, 'data'), closed])) as [Buffer];
  assert.equal(data.toString(), 'hello');
  closed.catch(() => undefined);
  return socket;
}

test('a client gets the certificate for the name that it requested', { skip }, async () => {
  const names = ['one.example', 'two.example'];
  const pairs = names.map((name) => authority!.issue({ subject: `/CN=${name}`, names: `DNS:${name}` }));
  await listening(optionsOf(pairs), async ({ port }) => {
    for (const [asked, shown] of [...names.map((name) => [name, name]), ['other.example', names[0]]] as const) {
      const socket = await greeting(port, { servername: asked, rejectUnauthorized: false });
      assert.equal(socket.getPeerCertificate().subject.CN, shown);
      socket.destroy();
    }
  });
});

test('a probe that ends its side is closed at once, and a real client may stay half open', { skip }, async () => {
  await listening(optionsOf([authority!.issue()], { timeoutMs: 3_600_000 }), async ({ port, handshakes, streams }) => {
    const probe = connectTcp(port, '127.0.0.1').resume().end();
    await waitFor('the end of the probe', () => probe.closed && handshakes.openCount === 0);
    const client = await greeting(port);
    assert.equal(streams[0]!.allowHalfOpen, true);
    client.destroy();
  });
});

test('a client that only supports RSA gets the RSA certificate', { skip }, async () => {
  const pairs = [authority!.issue(), authority!.issue({ rsa: true })];
  await listening(optionsOf(pairs), async ({ port }) => {
    const socket = await greeting(port, { maxVersion: 'TLSv1.2', ciphers: 'ECDHE-RSA-AES128-GCM-SHA256' });
    assert.equal(socket.getCipher().standardName, 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256');
    socket.destroy();
  });
});

test('new certificates apply to new connections, and open ones stay', { skip }, async () => {
  const [before, later] = ['before', 'later'].map((name) => authority!.issue({ subject: `/CN=${name}` })) as [
    CertificateFiles,
    CertificateFiles,
  ];
  await listening(optionsOf([before]), async ({ port, handshakes, streams }) => {
    const first = await greeting(port);
    assert.throws(() => {
      handshakes.reload(optionsOf([{ ...before, key: later.key }]));
    }, /key values mismatch/);
    handshakes.reload(optionsOf([later]));
    const second = await greeting(port);
    streams[0]!.write('still here');
    assert.equal(String((await once(first, 'data'))[0]), 'still here');
    assert.deepEqual(
      [first, second].map((socket) => socket.getPeerCertificate().subject.CN),
      ['before', 'later'],
    );
    for (const socket of [first, second]) socket.destroy();
  });
});

test('with verify, only clients with a certificate from a known authority can connect', { skip }, async () => {
  const stranger = new Authority('stranger');
  try {
    await listening(optionsOf([authority!.issue()], { verify: true }), async ({ port, streams, handshakes }) => {
      const { certificate: cert, key } = authority!.issue({ subject: '/CN=client' });
      (await greeting(port, { cert, key })).destroy();
      const wrong = stranger.issue();
      const untrusted = { cert: wrong.certificate, key: wrong.key };
      const versions: ConnectionOptions[] = [
        { maxVersion: 'TLSv1.2' },
        { ciphers: 'TLS_AES_128_GCM_SHA256' },
        { ciphers: 'TLS_AES_256_GCM_SHA384' },
        { ciphers: 'TLS_CHACHA20_POLY1305_SHA256' },
      ];
      for (const version of versions)
        await assert.rejects(greeting(port, { ...untrusted, ...version }), /alert unknown ca/);
      await assert.rejects(greeting(port), /alert certificate required/);
      await assert.rejects(greeting(port, { maxVersion: 'TLSv1.2' }), /alert handshake failure/);
      assert.equal(streams.length, 1);
      await waitFor('no handshake is left', () => handshakes.openCount === 0);
    });
  } finally {
    stranger.remove();
  }
});

test('a trusted client can resume its session, and is still known by its certificate', { skip }, async () => {
  const options = optionsOf([authority!.issue()], { verify: true });
  await listening(options, async ({ port, streams }) => {
    const { certificate: cert, key } = authority!.issue({ subject: '/CN=client' });
    // Newer versions of Node.js offer a session only to the server name that it came from.
    const first = connect({ port, host: '127.0.0.1', servername: 'localhost', ca: authority!.ca, cert, key }).resume();
    const [session] = (await once(first, 'session')) as [Buffer];
    const second = await greeting(port, { session });
    assert.equal(second.isSessionReused(), true);
    assert.equal(connectionSecurity(streams.at(-1)!, options, true).certificate?.subject, 'CN=client');
    for (const socket of [first, second]) socket.destroy();
  });
});

test('an issuing authority in ca_file is trusted without its root, and vouches for no others', { skip }, async () => {
  const [issuing, sibling] = [new Authority('issuing', authority), new Authority('sibling', authority)];
  try {
    const options = optionsOf([issuing.issue()], { verify: true, ca: issuing.ca });
    await listening(options, async ({ port, streams }) => {
      const [own, other] = [issuing.issue({ subject: '/CN=client' }), sibling.issue()];
      for (const cert of [own.certificate, own.certificate + issuing.ca])
        (await greeting(port, { cert, key: own.key })).destroy();
      const { chain = [] } = connectionSecurity(streams.at(-1)!, options, true);
      assert.deepEqual(
        chain.map((raw) => new X509Certificate(raw).subject),
        ['CN=client', 'CN=issuing'],
      );
      await assert.rejects(
        greeting(port, { cert: other.certificate + sibling.ca, key: other.key }),
        /alert unknown ca/,
      );
    });
  } finally {
    for (const each of [issuing, sibling]) each.remove();
  }
});

test('the chain of the server has its intermediate authorities, but not the root', { skip }, async () => {
  const issuing = new Authority('issuing', authority);
  const client = issuing.issue();
  const chainShown = async (options: TlsOptions): Promise<string[]> => {
    const names: string[] = [];
    await listening(options, async ({ port }) => {
      const socket = await greeting(port, {
        ca: [],
        rejectUnauthorized: false,
        cert: client.certificate,
        key: client.key,
      });
      for (let link = socket.getPeerX509Certificate(); link !== undefined; link = link.issuerCertificate)
        names.push(link.subject);
      socket.destroy();
    });
    return names;
  };
  try {
    assert.deepEqual(await chainShown(optionsOf([authority!.issue()])), ['CN=localhost']);
    const both = { verify: true, ca: authority!.ca + issuing.ca };
    assert.deepEqual(await chainShown(optionsOf([issuing.issue()], both)), ['CN=localhost', 'CN=issuing']);
  } finally {
    issuing.remove();
  }
});

test('without ca_file, the authorities of the machine count', { skip }, async () => {
  const { certificate: cert, key } = authority!.issue();
  const options = optionsOf([authority!.issue()], { verify: true, ca: undefined });
  await listening(options, async ({ port, handshakes }) => {
    await assert.rejects(greeting(port, { cert, key }), /alert unknown ca/);
    process.env['SSL_CERT_FILE'] = authority!.caFile;
    try {
      handshakes.reload(options);
    } finally {
      delete process.env['SSL_CERT_FILE'];
    }
    (await greeting(port, { cert, key })).destroy();
  });
});

test('a handshake that takes too long is ended, even if bytes still arrive', { skip }, async () => {
  await listening(optionsOf([authority!.issue()], { timeoutMs: 200 }), async ({ port, handshakes }) => {
    const sockets = [connectTcp(port, '127.0.0.1'), connectTcp(port, '127.0.0.1')];
    // The beginning of a ClientHello of 512 bytes, followed by single bytes.
    sockets[1]!.write(Buffer.from([0x16, 3, 1, 2, 0, 1, 0, 1, 252]));
    const trickle = setInterval(() => sockets[1]!.write(Buffer.alloc(1)), 20).unref();
    for (const socket of sockets) socket.on('error', () => undefined);
    // A byte that crosses the close resets the connection, and `once` would reject with that error.
    await Promise.all(sockets.map((socket) => new Promise((closed) => socket.resume().on('close', closed))));
    clearInterval(trickle);
    assert.equal(handshakes.openCount, 0);
  });
});

test(
  'the number of half-open handshakes is limited, and clients that finish theirs can always connect',
  { skip },
  async () => {
    const maxOpen = 8;
    await listening(
      optionsOf([authority!.issue()]),
      async ({ port, handshakes }) => {
        let closed = 0;
        const silent = Array.from({ length: 40 }, () => {
          const socket = connectTcp(port, '127.0.0.1').on('error', () => undefined);
          return socket.resume().on('close', () => closed++);
        });
        await waitFor('those beyond the limit are closed', () => closed === 40 - maxOpen);
        assert.equal(handshakes.openCount, maxOpen);
        (await greeting(port)).destroy();
        for (const socket of silent) socket.destroy();
      },
      maxOpen,
    );
  },
);

test('connection_rate_limit limits the handshakes per second', { skip }, async () => {
  await listening(optionsOf([authority!.issue()], { maxHandshakesPerSecond: 1 }), async ({ port }) => {
    const outcomes = await Promise.allSettled(Array.from({ length: 5 }, () => greeting(port)));
    const through = outcomes.filter(({ status }) => status === 'fulfilled').length;
    // The clock may have reached the next second in between.
    assert.ok(through === 1 || through === 2, `${through} got through`);
    for (const outcome of outcomes) if (outcome.status === 'fulfilled') outcome.value.destroy();
  });
});

test('a plain HTTP request is told that the port needs TLS', { skip }, () =>
  listening(optionsOf([authority!.issue()]), async ({ port }) => {
    const socket = connectTcp(port, '127.0.0.1');
    socket.write('GET / HTTP/1.1\r\nHost: here\r\n\r\n');
    assert.match(String(await once(socket, 'data')), /^HTTP\/1\.0 400 .*needs TLS/s);
    socket.destroy();
  }),
);
