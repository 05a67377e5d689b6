/** Tests leaf links over real sockets: compression, TLS, WebSocket and logins. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { after, test } from 'node:test';
import { silentLogger } from '../../src/base/logger.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { AccountRegistry } from '../../src/auth/accounts/index.ts';
import { Listeners } from '../../src/node/assembly/listeners.ts';
import { ServerState } from '../../src/node/assembly/server-state.ts';
import { listenForWebSockets } from '../../src/server/websocket/index.ts';
import { emptyOverrides, loadOptions, type ServerOptions } from '../../src/config/index.ts';
import { startLeafNodes } from '../../src/leafnode/index.ts';
import { agree } from '../../src/leafnode/compression.ts';
import { dial } from '../../src/leafnode/dial.ts';
import { DialLimits } from '../../src/leafnode/dial-limits.ts';
import { Authenticators } from '../../src/auth/login/index.ts';
import { Authority, needsOpenssl } from '../harness/certificates.ts';
import { waitFor } from '../harness/wait-for.ts';
import { SERVER_INFO } from '../server/harness.ts';
import { createFrontEnd } from '../server/lone-front-end.ts';

const authority = needsOpenssl === false ? new Authority() : undefined;
after(() => authority?.remove());

function optionsOf(text: string): ServerOptions {
  return loadOptions({ file: 'test.conf', flags: emptyOverrides(), env: {}, readFile: () => text }).options;
}

/** Starts a server that listens only for leaf links, and if configured for WebSockets. */
async function startServer(name: string, config: string) {
  const options = optionsOf(`server_name: ${name}\n${config}`);
  const common = { runtime: new SystemRuntime(), logger: silentLogger };
  const serverInfo = () => ({ ...SERVER_INFO, serverName: name });
  const listeners = new Listeners(new ServerState(options, common.runtime), common);
  const authenticators = new Authenticators(options, common);
  const frontEnd = createFrontEnd({ ...common, serverInfo, authenticator: authenticators.of('client') });
  const leafNodes = await startLeafNodes({
    ...common,
    options: options.leafNodes!,
    serverOptions: () => options,
    identity: { serverId: `N${name}`, serverName: name, version: '2.15.1' },
    frontEnd,
    accounts: new AccountRegistry(options.security.accounts),
    authenticators,
    tls: listeners.handshakes('leafnode'),
    cluster: undefined,
  });
  const serverOptions = (): ServerOptions => options;
  const admitLeaf = () => leafNodes.admitWebSocket;
  const webSocket =
    options.webSocket &&
    (await listenForWebSockets({
      ...common,
      options: options.webSocket,
      serverOptions,
      frontEnd,
      serverInfo,
      admitLeaf,
      tls: listeners.handshakes('websocket'),
      authenticator: authenticators.of('websocket'),
    }));
  return {
    leafNodes,
    frontEnd,
    port: webSocket?.port ?? leafNodes.port,
    close: async () => {
      webSocket?.close();
      await leafNodes.close(Infinity);
      await frontEnd.close();
    },
  };
}

/** Sends messages in both directions over a link. Returns the compression of both sides. */
async function exchange(hubConfig: string, remote: (port: number) => string): Promise<string[]> {
  const hub = await startServer('hub', hubConfig);
  try {
    const leaf = await startServer('leaf', `leafnodes { reconnect: "50ms", remotes: [{ ${remote(hub.port)} }] }`);
    try {
      const sides = [hub, leaf];
      const links = await waitFor('both sides having a link', () => {
        const found = sides.flatMap(({ leafNodes }) => [...leafNodes.links()]);
        return found.length === 2 && found;
      });
      for (const [here, there] of [sides, sides.toReversed()]) {
        const received: string[] = [];
        const { router } = there!.frontEnd;
        router.subscribe('$G', 'x', ({ payload }) => received.push(payload.toString()));
        const large = 'ab'.repeat(150_000);
        await waitFor('interest', () => {
          return here!.frontEnd.router.account('$G').match(Buffer.from('x'), 0, 1).leafs.length === 1;
        });
        for (const payload of ['1', large, '2']) {
          here!.frontEnd.router.publish('$G', { subject: 'x', payload: Buffer.from(payload) });
        }
        here!.frontEnd.router.flushSoon();
        await waitFor('three messages', () => received.length === 3);
        assert.deepEqual(received, ['1', large, '2']);
      }
      return links.map(({ connection }) => connection.compression);
    } finally {
      await leaf.close();
    }
  } finally {
    await hub.close();
  }
}

const LISTENER = 'listen: "127.0.0.1:-1"';

function tlsOfHub(): string {
  const { certFile, keyFile } = authority!.issue();
  return `tls { cert_file: "${certFile}", key_file: "${keyFile}", timeout: 20 }`;
}

test('both sides compress if they agree, each with its own method', async () => {
  const link = (hub: string, leaf: string) =>
    exchange(
      `leafnodes { ${LISTENER}, compression: ${hub} }`,
      (port) => `url: "nats://127.0.0.1:${port}", compression: ${leaf}`,
    );
  assert.deepEqual(await link('off', 's2_best'), ['off', 'off']);
  assert.deepEqual(await link('s2_auto', 'off'), ['off', 'off']);
  assert.deepEqual(await link('accept', 's2_best'), ['s2_best', 's2_best']);
  assert.deepEqual(await link('s2_uncompressed', 's2_better'), ['s2_uncompressed', 's2_better']);
});

test('the compression mode is the best one that both sides support', () => {
  assert.deepEqual(agree('accept', 'accept'), { kind: 'none' });
  assert.deepEqual(agree('s2_auto', ''), { kind: 'none' });
  assert.deepEqual(agree('s2_auto', 'not supported'), { kind: 'none' });
  assert.deepEqual(agree('accept', 's2_auto'), { kind: 'compressed', mode: 's2_fast' });
  assert.deepEqual(agree('s2_auto', 'accept'), { kind: 'compressed', mode: 's2_auto' });
  assert.deepEqual(agree('s2_auto', 's2_auto'), { kind: 'compressed', mode: 's2_auto' });
  assert.deepEqual(agree('s2_auto', 'zstd'), { kind: 'unknown' });
});

test('links are encrypted after INFO or before it, and certificates are checked', { skip: needsOpenssl }, async () => {
  const { certFile, keyFile } = authority!.issue();
  const { caFile } = authority!;
  const listener = (more: string): string =>
    `leafnodes { ${LISTENER}, tls { cert_file: "${certFile}", key_file: "${keyFile}", ${more} } }`;
  const ca = `ca_file: "${caFile}"`;
  await exchange(listener('timeout: 20'), (port) => `url: "nats://localhost:${port}", tls { ${ca} }`);
  await exchange(listener('timeout: 20'), (port) => `url: "tls://127.0.0.1:${port}", tls { insecure: true }`);
  const first = (port: number): string => `url: "nats://localhost:${port}", tls { ${ca}, handshake_first: true }`;
  await exchange(listener('timeout: 20, handshake_first: true'), first);
  const own = `cert_file: "${certFile}", key_file: "${keyFile}"`;
  const verified = listener(`timeout: 20, verify: true, ${ca}`);
  await exchange(verified, (port) => `url: "nats://localhost:${port}", tls { ${ca}, ${own} }`);

  const hub = await startServer('hub', listener(''));
  const stranger = await startServer(
    'leaf',
    `leafnodes { reconnect: "10ms", remotes: [{ url: "tls://localhost:${hub.port}" }] }`,
  );
  await waitFor('several attempts', () => hub.frontEnd.nextConnectionId() > 4);
  assert.deepEqual([...stranger.leafNodes.links()], []);
  await stranger.close();
  await hub.close();
});

test('a WebSocket carries a link, with TLS and without', { skip: needsOpenssl }, async () => {
  const { certFile, keyFile } = authority!.issue();
  const leafNodes = `leafnodes { ${LISTENER} }`;
  await exchange(`${leafNodes}\nwebsocket { ${LISTENER}, no_tls: true }`, (port) => `url: "ws://127.0.0.1:${port}"`);
  const tls = `tls { cert_file: "${certFile}", key_file: "${keyFile}" }`;
  await exchange(`${leafNodes}\nwebsocket { ${LISTENER}, ${tls} }`, (port) => {
    return `url: "wss://localhost:${port}", tls { ca_file: "${authority!.caFile}" }`;
  });
});

for (const [way, hubConfig, remote] of [
  ['TCP', () => `leafnodes { ${LISTENER} }`, 'compression: off, url: "nats'],
  ['compression', () => `leafnodes { ${LISTENER} }`, 'compression: s2_fast, url: "nats'],
  ['TLS', () => `leafnodes { ${LISTENER}, ${tlsOfHub()} }`, 'compression: off, tls { insecure: true }, url: "tls'],
  ['a WebSocket', () => `leafnodes { ${LISTENER} }\nwebsocket { ${LISTENER}, no_tls: true }`, 'url: "ws'],
] as const) {
  const options = { skip: way === 'TLS' && needsOpenssl };
  test(`a link with ${way} delivers the burst that the other side accepts at its very end`, options, async () => {
    for (const isHubStopping of [true, false]) {
      const hub = await startServer('hub', hubConfig());
      const leaf = await startServer('leaf', `leafnodes { remotes: [{ ${remote}://127.0.0.1:${hub.port}" }] }`);
      const [stopping, { frontEnd }] = isHubStopping ? [hub, leaf] : [leaf, hub];
      try {
        const link = await waitFor('the link', () => [...stopping.leafNodes.links()][0]);
        let received = 0;
        stopping.frontEnd.router.subscribe('$G', 'x', () => {
          received++;
          link.pause();
          link.resume();
        });
        await waitFor('interest', () => frontEnd.router.isHeard('$G', 'x'));
        const payload = Buffer.alloc(100_000);
        link.connection.onLastMessage(() => {
          for (let count = 0; count < 100; count++) frontEnd.router.publish('$G', { subject: 'x', payload });
          frontEnd.router.flushSoon();
        });
        await stopping.leafNodes.close(Infinity);
        assert.equal(received, 100);
      } finally {
        await Promise.all([hub.close(), leaf.close()]);
      }
    }
  });
}

test('a server without credentials that links over WebSocket is the no_auth_user of that listener', async () => {
  const users = 'accounts { A { users: [{ user: a, password: a }] } }';
  const webSocket = `websocket { ${LISTENER}, no_tls: true, no_auth_user: a }`;
  const hub = await startServer('hub', `${users}\nleafnodes { ${LISTENER} }\n${webSocket}`);
  const leaf = await startServer('leaf', `leafnodes { remotes: [{ url: "ws://127.0.0.1:${hub.port}" }] }`);
  try {
    const link = await waitFor('the link', () => [...hub.leafNodes.links()][0]);
    assert.deepEqual([link.account, link.description.user], ['A', 'a']);
  } finally {
    await leaf.close();
    await hub.close();
  }
});

test('a reload gives a remote new certificates for its next link', { skip: needsOpenssl }, async () => {
  const { certFile, keyFile } = authority!.issue();
  const [pair, ca] = [`cert_file: "${certFile}", key_file: "${keyFile}"`, `ca_file: "${authority!.caFile}"`];
  const hub = await startServer('hub', `leafnodes { ${LISTENER}, tls { ${pair}, ${ca}, verify: true, timeout: 20 } }`);
  const config = (tls: string): string =>
    `leafnodes { reconnect: "10ms", remotes: [{ url: "tls://localhost:${hub.port}", tls { ${tls}, timeout: 20 } }] }`;
  const leaf = await startServer('leaf', config(ca));
  try {
    await waitFor('several attempts', () => hub.frontEnd.nextConnectionId() > 4);
    assert.deepEqual([...hub.leafNodes.links()], []);
    leaf.leafNodes.reload(optionsOf(config(`${ca}, ${pair}`)).leafNodes);
    await waitFor('the link', () => [...hub.leafNodes.links()].length === 1);
  } finally {
    await leaf.close();
    await hub.close();
  }
});

test('a link over WebSocket passes an HTTP proxy, which other links ignore', { skip: needsOpenssl }, async () => {
  const logins: unknown[] = [];
  const proxy = createServer().on('connect', ({ url = '', headers }, near) => {
    logins.push(headers['proxy-authorization']);
    const far = connect(Number(url.split(':')[1]), '127.0.0.1');
    near.write('HTTP/1.1 200 OK\r\n\r\n');
    near.on('error', () => far.destroy()).pipe(far);
    far.on('error', () => near.destroy()).pipe(near);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const settings = `proxy { url: "${url}", username: u, password: p, timeout: 30 }, first_info_timeout: 30`;
  const { certFile, keyFile } = authority!.issue();
  const tls = `tls { cert_file: "${certFile}", key_file: "${keyFile}", timeout: 20 }`;
  try {
    await exchange(`leafnodes { ${LISTENER} }`, (port) => `url: "nats://127.0.0.1:${port}", ${settings}`);
    assert.equal(logins.length, 0);
    await exchange(`leafnodes { ${LISTENER} }\nwebsocket { ${LISTENER}, ${tls} }`, (port) => {
      return `url: "wss://localhost:${port}", tls { ca_file: "${authority!.caFile}" }, ${settings}`;
    });
    assert.equal(logins[0], 'Basic dTpw');
  } finally {
    proxy.close();
  }
});

test('a server shows its key where users are known by theirs', async () => {
  const user = 'UAB2CB576PHBBPQ5ODORRZ2LYCMWPZGWGCN2KDK7DXOIMZASKUY3RLKK';
  const seed = 'SUAAAAICAMCAKBQHBAEQUCYMBUHA6EARCIJRIFIWC4MBSGQ3DQOR4H776Y';
  await exchange(
    `authorization { users: [{ nkey: ${user} }] }\nleafnodes { ${LISTENER} }`,
    (port) => `url: "nats://127.0.0.1:${port}", nkey: ${seed}`,
  );
});

test('stopping a remote ends a dial, but leaves an open connection to its link, which still has output', async () => {
  const hub = await startServer('hub', 'leafnodes { listen: "127.0.0.1:-1", compression: off }');
  try {
    const [remote] = optionsOf(`leafnodes { remotes: [{ url: "nats-leaf://127.0.0.1:${hub.port}" }] }`).leafNodes!
      .remotes;
    const runtime = new SystemRuntime();
    const options = { runtime, remote: remote!, limits: new DialLimits(runtime), offer: () => Buffer.alloc(0) };
    const dialUntil = ({ signal }: AbortController) => dial(remote!.urls[0]!, { ...options, signal });
    const [early, late] = [new AbortController(), new AbortController()];
    const dialling = dialUntil(early);
    early.abort();
    await assert.rejects(dialling, /aborted/);
    const { transport } = await dialUntil(late);
    late.abort();
    assert.equal(transport.destroyed, false);
    transport.destroy();
  } finally {
    await hub.close();
  }
});
