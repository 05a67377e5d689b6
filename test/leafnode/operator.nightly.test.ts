/** Tests leaf links whose users and accounts an operator manages, between two server processes. */
import assert from 'node:assert/strict';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fmtCreds } from '@nats-io/jwt';
import { createAccount, type KeyPair } from '@nats-io/nkeys';
import { connect, jwtAuthenticator, type NatsConnection } from '@nats-io/transport-node';
import { createTestUser, TestOperator, type TestUser } from '../harness/operator.ts';
import { startServers, type Servers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';
import { interested, leafs, listeningPorts } from './linked-processes.ts';

const TIMEOUT = { timeout: 30_000 };
const operator = new TestOperator();
let directory: string;
let hub: Servers;
let spoke: Servers;
let admin: NatsConnection;
/** The spoke's configuration without remotes. */
let spokeConfig: string;

function logIn({ first }: Servers, { jwt, key }: TestUser): Promise<NatsConnection> {
  const authenticator = jwtAuthenticator(jwt, key.getSeed());
  return connect({ servers: first.url, authenticator, reconnect: false, ...TIMEOUT });
}

async function push(claims: Promise<string>): Promise<void> {
  const answer = await admin.request('$SYS.REQ.CLAIMS.UPDATE', await claims, TIMEOUT);
  assert.match(answer.string(), /jwt updated/);
}

/** Reloads the spoke with one remote, or with none. Resolves with the links at the hub. */
async function relink(remote?: { readonly account: KeyPair; readonly user: TestUser }) {
  const file = join(spoke.directory, 'spoke1.conf');
  await writeFile(file, spokeConfig);
  if (remote !== undefined) {
    const { account, user } = remote;
    const credentials = join(directory, user.key.getPublicKey());
    await writeFile(credentials, fmtCreds(user.jwt, user.key));
    const url = `nats://127.0.0.1:${(await listeningPorts(hub.first.monitorPort)).leaf}`;
    const settings = `url: "${url}", account: ${account.getPublicKey()}, credentials: "${credentials}"`;
    await appendFile(file, `\nleafnodes { reconnect: "50ms", remotes: [{ ${settings} }] }`);
  }
  process.kill(spoke.first.pid!, 'SIGHUP');
  return linksOf(remote?.account);
}

/** Waits until the hub has exactly one link, of `account`; or none. */
function linksOf(account: KeyPair | undefined) {
  return waitFor('the links at the hub', async () => {
    const links = await leafs(hub.first.monitorPort);
    return links.map((link) => link['account']).join() === (account?.getPublicKey() ?? '') && links;
  });
}

const nowSeconds = (): number => Math.floor(Date.now() / 1000);

before(async () => {
  directory = temporaryDirectory('operator-links');
  const trusting = (type: string): Promise<string> =>
    operator.config({}, { resolver: `{ type: ${type}, dir: "${join(directory, type)}", timeout: "20s" }` });
  const listener = 'leafnodes { listen: "127.0.0.1:-1", authorization { timeout: 30 } }';
  const common = { nodes: 1, withoutJetStream: 1 };
  hub = await startServers({ ...common, name: 'hub', config: `${await trusting('full')}\n${listener}` });
  spoke = await startServers({ ...common, name: 'spoke', config: await trusting('cache') });
  spokeConfig = await readFile(join(spoke.directory, 'spoke1.conf'), 'utf8');
  admin = await logIn(hub, await createTestUser(operator.system));
});

after(async () => {
  await Promise.all([hub.stop('SIGKILL'), spoke.stop('SIGKILL')]);
});

test('a link ends when its user is revoked, its signing key is removed, or its account expires', async () => {
  const signer = createAccount();
  const keys = { signing_keys: [signer.getPublicKey()] };
  const changes = [
    (account: KeyPair) => operator.account('A', account, { ...keys, revocations: { '*': nowSeconds() } }),
    (account: KeyPair) => operator.account('A', account),
    (account: KeyPair) => operator.account('A', account, keys, { exp: nowSeconds() + 3 }),
  ];
  for (const change of changes) {
    const account = createAccount();
    await push(operator.account('A', account, keys));
    await relink({ account, user: await createTestUser(account, {}, { signer }) });
    await push(change(account));
    await linksOf(undefined);
  }
});

test('KICK ends a link, and the spoke links again', async () => {
  const [link] = await relink({ account: operator.system, user: await createTestUser(operator.system) });
  const body = JSON.stringify({ cid: link!['id'] });
  const answer = await admin.request(`$SYS.REQ.SERVER.${admin.info!.server_id}.KICK`, body, TIMEOUT);
  assert.doesNotMatch(answer.string(), /"error"/);
  const [next] = await linksOf(operator.system);
  assert.notEqual(next!['id'], link!['id']);
  await relink();
});

test("a spoke's resolver asks its hub for an account, and for what changed while the link was down", async () => {
  const system = { account: operator.system, user: await createTestUser(operator.system) };
  const account = createAccount();
  await push(operator.account('A', account));
  const pushedAt = nowSeconds();
  await relink(system);
  await interested(spoke, '$SYS.REQ.ACCOUNT.*.CLAIMS.LOOKUP');
  const client = await logIn(spoke, await createTestUser(account));
  await relink();
  await waitFor('a later second, so that new claims are newer', () => nowSeconds() > pushedAt);
  await push(operator.account('A', account, { revocations: { '*': nowSeconds() } }));
  assert.equal(client.isClosed(), false);
  await relink(system);
  assert.match(String(await client.closed()), /revoked/i);
});
