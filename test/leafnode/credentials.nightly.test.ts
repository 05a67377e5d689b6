/**
 * Tests clients that use the JetStream on the far side of a leaf link, by `default_js_domain`, and a leaf server that
 * logs in with credentials. With the reference server's executable in PEER, that login is also tested on each side.
 */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { fmtCreds } from '@nats-io/jwt';
import { createAccount } from '@nats-io/nkeys';
import { connect, jwtAuthenticator } from '@nats-io/transport-node';
import { createTestUser, TestOperator } from '../harness/operator.ts';
import { startServers, type Servers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';
import { interested, leafs, listeningPorts, PEER } from './linked-processes.ts';

const TIMEOUT = { timeout: 30_000 };
const directory = temporaryDirectory('credentials');

const PAIRS: readonly (readonly [string, string | undefined, string | undefined])[] = [
  ['ours and ours', undefined, undefined],
  ...(PEER === undefined
    ? []
    : ([
        ['ours as hub', undefined, PEER],
        ['ours as leaf', PEER, undefined],
      ] as const)),
];

for (const [who, hubBinary, leafBinary] of PAIRS) {
  test(`clients of a leaf server that logs in with credentials use the JetStream of its hub: ${who}`, async () => {
    const operator = new TestOperator();
    const account = createAccount();
    const user = await createTestUser(account);
    const credentials = join(
      directory,
      `${hubBinary === undefined ? 'ours' : 'peer'}-${leafBinary ?? 'ours'}`.replaceAll('/', '_'),
    );
    await writeFile(credentials, fmtCreds(user.jwt, user.key));
    const trusted = await operator.config({ [account.getPublicKey()]: await operator.account('A', account) });
    const started: Servers[] = [];
    const start = async (binary: string | undefined, options: Parameters<typeof startServers>[0]): Promise<Servers> => {
      const servers = await startServers({ ...options, ...(binary !== undefined && { binary }) });
      started.push(servers);
      return servers;
    };
    try {
      const hub = await start(hubBinary, {
        nodes: 1,
        name: 'hub',
        jetstream: 'domain: hub',
        config: `${trusted}\nleafnodes { listen: "127.0.0.1:-1" }`,
      });
      const { leaf: port } = await listeningPorts(hub.first.monitorPort);
      const remote = `url: "nats-leaf://127.0.0.1:${port}", credentials: "${credentials}"`;
      const leaf = await start(leafBinary, {
        nodes: 1,
        withoutJetStream: 1,
        name: 'leaf',
        config: `leafnodes { remotes: [{ ${remote} }] }\ndefault_js_domain { "$G": hub }`,
      });
      const [link] = await waitFor('the link', async () => {
        const links = await leafs(hub.first.monitorPort);
        return links.length === 1 && links;
      });
      assert.equal(link!['account'], account.getPublicKey());
      const far = await connect({ servers: leaf.first.url, ...TIMEOUT });
      const near = await connect({
        servers: hub.first.url,
        authenticator: jwtAuthenticator(user.jwt, user.key.getSeed()),
        ...TIMEOUT,
      });
      const manager = await waitFor('the API of the hub', () => jetstreamManager(far, TIMEOUT));
      await manager.streams.add({ name: 'ORDERS', subjects: ['orders.>'] });
      await waitFor(
        'the stream being known',
        async () => (await jetstream(far).publish('orders.new', 'one')).seq === 1,
      );
      const own = await jetstreamManager(near, TIMEOUT);
      assert.equal((await own.streams.getMessage('ORDERS', { seq: 1 }))?.string(), 'one');
      await Promise.all([far.close(), near.close()]);
    } finally {
      await Promise.all(started.map((servers) => servers.stop('SIGKILL')));
    }
  });
}

for (const domain of ['shop', '']) {
  test(`an account without JetStream uses that of a leaf server, if both servers have the domain "${domain}"`, async () => {
    const accounts = (jetStream: string): string =>
      `accounts { A { jetstream: ${jetStream}, users: [{ user: a, password: a }] } }`;
    const common = { nodes: 1, jetstream: `domain: "${domain}"` };
    const hub = await startServers({
      ...common,
      name: 'hub',
      config: `${accounts('disabled')}\nleafnodes { listen: "127.0.0.1:-1" }\ndefault_js_domain { A: "${domain}" }`,
    });
    let leaf: Servers | undefined;
    try {
      const { leaf: port } = await listeningPorts(hub.first.monitorPort);
      const remote = `url: "nats-leaf://a:a@127.0.0.1:${port}", account: A`;
      leaf = await startServers({
        ...common,
        name: 'leaf',
        config: `${accounts('enabled')}\nleafnodes { remotes: [{ ${remote} }] }\n${domain === '' ? 'default_js_domain { A: "" }' : ''}`,
      });
      await interested(hub, domain === '' ? '$JS.API.>' : `$JS.${domain}.API.>`);
      const client = await connect({ servers: hub.first.url, user: 'a', pass: 'a', ...TIMEOUT });
      try {
        await (await jetstreamManager(client, TIMEOUT)).streams.add({ name: 'ORDERS' });
      } finally {
        await client.close();
      }
      assert.equal((await leaf.first.document('/jsz'))['streams'], 1);
    } finally {
      await Promise.all([hub.stop('SIGKILL'), leaf?.stop('SIGKILL')]);
    }
  });
}
