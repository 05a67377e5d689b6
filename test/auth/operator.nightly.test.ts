/** How changes of accounts by an operator affect connected clients, and the directory of claims. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, readdir, readFile, rmdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import {
  type Account,
  type AuthorizationRequest,
  decode,
  encodeAuthorizationResponse,
  encodeGeneric,
  encodeUser,
} from '@nats-io/jwt';
import { createAccount, createOperator, createUser, fromPublic, type KeyPair } from '@nats-io/nkeys';
import {
  connect,
  headers,
  jwtAuthenticator,
  type NatsConnection,
  usernamePasswordAuthenticator,
} from '@nats-io/transport-node';
import { encodeClaims } from '../../src/base/logins/nats-jwt.ts';
import { createTestUser, TestOperator, type TestUser } from '../harness/operator.ts';
import { PATIENT } from '../harness/patience.ts';
import { startServers, type Servers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';

const operator = new TestOperator();
let directory: string;
let servers: Servers;
let system: NatsConnection;

before(async () => {
  directory = temporaryDirectory('claims');
  const resolver = `{ type: full, dir: "${directory}", allow_delete: true }`;
  servers = await startServers({ nodes: 1, config: await operator.config({}, { resolver }) });
  system = await login(await createTestUser(operator.system));
});

after(async () => {
  await system.close();
  await servers.stop();
});

function login({ jwt, key }: TestUser, to = servers): Promise<NatsConnection> {
  const authenticator = jwtAuthenticator(jwt, key.getSeed());
  return connect({ servers: to.first.url, authenticator, reconnect: false });
}

async function ask(subject: string, body = ''): Promise<string> {
  return (await system.request(subject, body, { timeout: 5_000 })).string();
}

async function push(jwt: string): Promise<void> {
  assert.match(await ask('$SYS.REQ.CLAIMS.UPDATE', jwt), /"code":200,"message":"jwt updated"/);
}

/** Resolves with the reason why the connection ended. */
async function end(connection: NatsConnection): Promise<string> {
  return String((await connection.closed()) ?? '');
}

const publicKey = (key: KeyPair): string => key.getPublicKey();
const seconds = (): number => Math.floor(Date.now() / 1000);
const mappedTo = (subject: string): object => ({ mappings: { old: [{ subject }] } });

test('an account can be pushed, listed, looked up and deleted', async () => {
  const account = createAccount();
  const name = publicKey(account);
  const jwt = await operator.account('NEW', account);
  await push(jwt);
  await push(jwt);
  assert.equal(await readFile(join(directory, `${name}.jwt`), 'utf8'), jwt);
  assert.deepEqual((JSON.parse(await ask('$SYS.REQ.CLAIMS.LIST')) as { data: string[] }).data.includes(name), true);
  assert.equal(await ask(`$SYS.REQ.ACCOUNT.${name}.CLAIMS.LOOKUP`), jwt);
  const client = await login(await createTestUser(account));
  const wanted = { accounts: [name] };
  const request = (key: KeyPair): Promise<string> => encodeGeneric('delete', key, 'generic', wanted);
  assert.match(await ask('$SYS.REQ.CLAIMS.DELETE', await request(createOperator())), /"code":500.*not trusted/);
  assert.match(await ask('$SYS.REQ.CLAIMS.DELETE', await request(operator.key)), /"message":"deleted 1 accounts"/);
  assert.match(await end(client), /Account Authentication Expired/i);
  assert.equal((await readdir(directory)).includes(`${name}.jwt.deleted`), true);
  assert.equal(await ask(`$SYS.REQ.ACCOUNT.${name}.CLAIMS.LOOKUP`), '');
});

test('a revocation is in force although its file can not be written, and the push says so', async () => {
  const account = createAccount();
  await push(await operator.account('SICK', account));
  const user = await createTestUser(account);
  const client = await login(user);
  const file = join(directory, `${publicKey(account)}.jwt`);
  await mkdir(`${file}.new`);
  const revoking = await operator.account('SICK', account, { revocations: { [publicKey(user.key)]: seconds() } });
  assert.match(await ask('$SYS.REQ.CLAIMS.UPDATE', revoking), /"code":500.*in force, but could not be written/);
  await assert.rejects(login(user));
  assert.match(await end(client), /Revoked/i);
  await rmdir(`${file}.new`);
  await waitFor('the file', async () => (await readFile(file, 'utf8')) === revoking);
});

test('claims with a faulty part are refused whole, and the working ones stay', async () => {
  const account = createAccount();
  const working = await operator.account('WHOLE', account, mappedTo('new'));
  await push(working);
  const exporter = publicKey(createAccount());
  const flaws: [Partial<Account>, RegExp][] = [
    [mappedTo('new.$1'), /Error adding mapping/],
    [{ exports: [{ name: 'e', type: 'stream', subject: 'a..b' }] }, /failed - Error adding stream export/],
    [
      { imports: [{ name: 'i', type: 'stream', account: exporter, subject: 'a.*', local_subject: 'b' }] },
      /stream import/,
    ],
    [{ trace: { dest: 'traces.>' } } as Partial<Account>, /destination of traces/],
  ];
  for (const [claims, reason] of flaws) {
    const answer = await ask('$SYS.REQ.CLAIMS.UPDATE', await operator.account('WHOLE', account, claims));
    assert.match(answer, /"code":500/);
    assert.match(answer, reason);
  }
  assert.equal(await ask(`$SYS.REQ.ACCOUNT.${publicKey(account)}.CLAIMS.LOOKUP`), working);
});

test('a start accepts preloaded claims with a faulty mapping, and a reload refuses new ones', async (t) => {
  const account = createAccount();
  const claimsWith = (subject: string): Promise<string> => operator.account('OLD', account, mappedTo(subject));
  const old = await claimsWith('new.$1');
  const own = await startServers({ nodes: 1, config: await operator.config({ [publicKey(account)]: old }) });
  t.after(() => own.stop());
  const client = await login(await createTestUser(account), own);
  t.after(() => client.close());
  const { configFile, pid } = own.first;
  await writeFile(configFile, (await readFile(configFile, 'utf8')).replace(old, await claimsWith('new.$2')));
  process.kill(pid!, 'SIGHUP');
  await waitFor('the refusal', async () =>
    /Failed to reload.*are refused: Error adding mapping/.test(await own.first.log()),
  );
  await client.flush();
});

test('an order to delete accounts needs no type, as nsc signs it', async () => {
  for (const version of [undefined, 2]) {
    const account = createAccount();
    await push(await operator.account('PRUNED', account));
    const order = (signer: KeyPair): string =>
      encodeClaims(
        {
          iss: publicKey(operator.key),
          sub: publicKey(operator.key),
          nats: { accounts: [publicKey(account)], version },
        },
        (text) => Buffer.from(signer.sign(Buffer.from(text))),
      );
    assert.match(await ask('$SYS.REQ.CLAIMS.DELETE', order(createOperator())), /failed signature verification/);
    assert.match(await ask('$SYS.REQ.CLAIMS.DELETE', order(operator.key)), /"message":"deleted 1 accounts"/);
  }
});

test('a client with more subscriptions than a lowered limit allows is disconnected', async () => {
  const account = createAccount();
  await push(await operator.account('SUBS', account));
  const [modest, greedy] = [await login(await createTestUser(account)), await login(await createTestUser(account))];
  for (const subject of ['a', 'b']) for (const client of [modest, greedy]) client.subscribe(subject);
  greedy.subscribe('c');
  await Promise.all([modest.flush(), greedy.flush()]);
  await push(await operator.account('SUBS', account, { limits: { subs: 2 } }));
  await greedy.closed();
  await modest.flush();
  await modest.close();
});

test('claims can ask for the latency of a service, and a default domain applies to a signed account', async () => {
  const [exporter, importer] = [createAccount(), createAccount()];
  const shared = { name: 'api', subject: '$JS.far.API.INFO', type: 'service' } as const;
  const limits = { mem_storage: 0, disk_storage: 0 };
  const config = await operator.config({
    [publicKey(exporter)]: await operator.account('SERVICE', exporter, {
      exports: [{ ...shared, service_latency: { sampling: 'headers', results: 'took' } }],
    }),
    [publicKey(importer)]: await operator.account('CALLER', importer, {
      limits,
      imports: [{ ...shared, account: publicKey(exporter) }],
    }),
  });
  const own = await startServers({ nodes: 1, config: `${config}\ndefault_js_domain { ${publicKey(importer)}: far }` });
  const [service, client] = [
    await login(await createTestUser(exporter), own),
    await login(await createTestUser(importer), own),
  ];
  try {
    const results: { status: number }[] = [];
    service.subscribe(shared.subject, { callback: (_error, message) => void message.respond('from afar') });
    service.subscribe('took', { callback: (_error, message) => void results.push(message.json()) });
    await service.flush();
    const traced = headers();
    traced.set('B3', '1');
    assert.equal((await client.request('$JS.API.INFO', '', { ...PATIENT, headers: traced })).string(), 'from afar');
    assert.equal((await waitFor('the result', () => results[0])).status, 200);
  } finally {
    await Promise.all([service.close(), client.close()]);
    await own.stop();
  }
});

test('a service that may know its clients is told their claims, but no bearer token', async () => {
  const [exporter, importer] = [createAccount(), createAccount()];
  const shared = { name: 'who', subject: 'who', type: 'service' } as const;
  await push(await operator.account('SERVICE', exporter, { exports: [shared] }));
  await push(
    await operator.account('CALLER', importer, { imports: [{ ...shared, account: publicKey(exporter), share: true }] }),
  );
  const service = await login(await createTestUser(exporter));
  service.subscribe('who', {
    callback: (_error, message) => void message.respond(message.headers?.get('Nats-Request-Info')),
  });
  await service.flush();
  for (const isBearer of [false, true]) {
    const user = await createTestUser(importer, { tags: ['team:red'], bearer_token: isBearer }, { name: 'Ursula' });
    const client = await login(user);
    const { jwt, issuer_key, name_tag, tags, kind } = (await client.request('who', '', PATIENT)).json<
      Record<string, unknown>
    >();
    assert.deepEqual(
      [jwt, issuer_key, name_tag, tags, kind],
      [isBearer ? undefined : user.jwt, publicKey(importer), 'Ursula', ['team:red'], 'Client'],
    );
    await client.close();
  }
  await service.close();
});

test('claims that are damaged, for another account, or signed by an unknown key are refused', async () => {
  const account = createAccount();
  const jwt = await operator.account('NEW', account);
  const foreign = await new TestOperator().account('NEW', account);
  assert.match(await ask('$SYS.REQ.CLAIMS.UPDATE', 'x'), /"code":500,.*expected 3 chunks/);
  assert.match(await ask('$SYS.REQ.CLAIMS.UPDATE', foreign), /"code":500,.*not trusted/);
  const other = publicKey(createAccount());
  assert.match(await ask(`$SYS.REQ.ACCOUNT.${other}.CLAIMS.UPDATE`, jwt), /subject does not match jwt content/);
  assert.equal((await readdir(directory)).includes(`${publicKey(account)}.jwt`), false);
});

test('when claims change, only users without rights are disconnected', async () => {
  const [account, signing] = [createAccount(), createAccount()];
  const claims = { signing_keys: [publicKey(signing)] };
  await push(await operator.account('LIVE', account, claims));
  const revoked = createUser();
  const clients = {
    revoked: await login(await createTestUser(account, {}, { key: revoked })),
    staying: await login(await createTestUser(account)),
    unsigned: await login(await createTestUser(account, {}, { signer: signing })),
    surplus: await login(await createTestUser(account)),
  };
  await push(
    await operator.account('LIVE', account, {
      revocations: { [publicKey(revoked)]: seconds() },
      default_permissions: { pub: { allow: ['allowed'], deny: [] } },
      limits: { conn: 1 },
    }),
  );
  assert.match(await end(clients.revoked), /User Authentication Revoked/i);
  assert.match(await end(clients.surplus), /maximum account active connections exceeded/i);
  await clients.unsigned.closed();
  const denied = (async () => {
    for await (const status of clients.staying.status()) if (status.type === 'error') return String(status.error);
    return '';
  })();
  clients.staying.publish('other');
  assert.match(await denied, /Permissions Violation for Publish to "other"/);
  await clients.staying.close();
});

test('imports from an account that is added later also work for existing subscriptions', async () => {
  const [exporter, importer] = [createAccount(), createAccount()];
  const imported = { name: 'news', subject: 'news', account: publicKey(exporter), type: 'stream' } as const;
  await push(await operator.account('IMPORTER', importer, { imports: [imported] }));
  const reader = await login(await createTestUser(importer));
  const heard: string[] = [];
  reader.subscribe('news', { callback: (_error, message) => void heard.push(message.string()) });
  await reader.flush();
  const exported = { name: 'news', subject: 'news', type: 'stream' } as const;
  await push(await operator.account('EXPORTER', exporter, { exports: [exported] }));
  const writer = await login(await createTestUser(exporter));
  writer.publish('news', 'first');
  await waitFor('the news', () => heard.length === 1);
  await push(await operator.account('EXPORTER', exporter));
  writer.publish('news', 'second');
  await writer.flush();
  await reader.flush();
  assert.deepEqual(heard, ['first']);
  await Promise.all([reader.close(), writer.close()]);
});

test("an account may import the system account's answers about itself, and about no other", async () => {
  const [account, other] = [createAccount(), createAccount()];
  const imports = Object.entries({ own: account, other }).map(([name, about]) => ({
    name,
    type: 'service' as const,
    account: publicKey(operator.system),
    subject: `$SYS.REQ.ACCOUNT.${publicKey(about)}.CONNZ`,
    local_subject: name,
  }));
  await push(await operator.account('CURIOUS', account, { imports }));
  const client = await login(await createTestUser(account));
  const answer = await client.request('own', '', { timeout: 5_000 });
  assert.equal(answer.json<{ data: { num_connections: number } }>().data.num_connections, 1);
  await assert.rejects(client.request('other', '', { timeout: 5_000 }), /no responders/);
  await client.close();
});

test('a client is disconnected when its claims expire', async () => {
  const account = createAccount();
  await push(await operator.account('SHORT', account));
  const client = await login(await createTestUser(account, {}, { exp: seconds() + 2 }));
  assert.match(await end(client), /User Authentication Expired/i);
  assert.doesNotMatch(await servers.first.log(), /eyJ[\w-]{30}/);
});

test('an account may delegate logins to a service, which can place clients in other accounts', async () => {
  const [front, target, closed] = [createAccount(), createAccount(), createAccount()];
  const [service, sentinel] = [
    await createTestUser(front),
    await createTestUser(front, { bearer_token: true, tags: ['gate'] }),
  ];
  const authorization = { auth_users: [publicKey(service.key)], allowed_accounts: [publicKey(target)] };
  await push(await operator.account('FRONT', front, { authorization }));
  for (const account of [target, closed]) await push(await operator.account('TARGET', account));
  const server = await login(service);
  const told: object[] = [];
  server.subscribe('$SYS.REQ.USER.AUTH', {
    callback: (_error, message) => {
      void (async () => {
        const {
          user_nkey: key,
          server_id: id,
          connect_opts: said,
          client_info: client,
        } = decode<AuthorizationRequest>(message.string()).nats as AuthorizationRequest;
        told.push(client);
        const jwt = await encodeUser('joe', fromPublic(key), said.user === 'joe' ? target : closed);
        message.respond(await encodeAuthorizationResponse(fromPublic(key), fromPublic(id.id), front, { jwt }, {}));
      })();
    },
  });
  await server.flush();
  const come = (user: string): Promise<NatsConnection> => {
    const authenticator = [jwtAuthenticator(sentinel.jwt), usernamePasswordAuthenticator(user, 'secret')];
    return connect({ servers: servers.first.url, authenticator, reconnect: false });
  };
  const joe = await come('joe');
  assert.match((await joe.request('$SYS.REQ.USER.INFO')).string(), new RegExp(`"account":"${publicKey(target)}"`));
  await assert.rejects(come('other'), /Authorization Violation/i);
  assert.deepEqual(
    { ...told[0], id: 0 },
    { host: '127.0.0.1', id: 0, user: 'joe', tags: ['gate'], name_tag: 'user', kind: 'Client', type: 'nats' },
  );
  await Promise.all([joe.close(), server.close()]);
});

test('the claims of accounts may come from a URL', async () => {
  const account = createAccount();
  const [renewed, exporter] = [createAccount(), createAccount()];
  const imports = [{ name: 'news', subject: 'news', account: publicKey(exporter), type: 'stream' } as const];
  const published = new Map([
    [publicKey(account), await operator.account('URL', account, { imports })],
    [publicKey(renewed), await operator.account('RENEWED', renewed, {}, { exp: seconds() - 10 })],
  ]);
  const asked: string[] = [];
  const http = createServer((request, response) => {
    asked.push(request.url?.replace('/accounts/', '') ?? '');
    const jwt = published.get(asked.at(-1)!);
    response.writeHead(jwt === undefined ? 404 : 200).end(jwt);
  });
  await once(http.listen(0, '127.0.0.1'), 'listening');
  const { port } = http.address() as AddressInfo;
  const config = await operator.config({}, { resolver: `URL("http://127.0.0.1:${port}/accounts/")` });
  const others = await startServers({ nodes: 1, config });
  try {
    await (await login(await createTestUser(account), others)).close();
    await assert.rejects(login(await createTestUser(createAccount()), others), /Authorization Violation/i);
    assert.ok(asked.includes(''), 'the server tries the URL at its start');
    assert.ok(asked.includes(publicKey(exporter)), 'the account that it imports from is fetched too');

    const user = await createTestUser(renewed);
    await assert.rejects(login(user, others), /Authorization Violation/i);
    published.set(publicKey(renewed), await operator.account('RENEWED', renewed));
    await (await waitFor('expired claims are fetched again', () => login(user, others).catch(() => undefined))).close();
  } finally {
    await others.stop();
    http.close();
  }
});

test('a cache asks an account service that is connected as a client, and follows an order to delete', async () => {
  const account = createAccount();
  const name = publicKey(account);
  const jwt = await operator.account('CACHED', account);
  const resolver = `{ type: cache, dir: "${temporaryDirectory('cache')}" }`;
  const others = await startServers({ nodes: 1, config: await operator.config({}, { resolver }) });
  try {
    const service = await login(await createTestUser(operator.system), others);
    service.subscribe(`$SYS.REQ.ACCOUNT.${name}.CLAIMS.LOOKUP`, {
      callback: (_error, message) => void message.respond(jwt),
    });
    await service.flush();
    const client = await login(await createTestUser(account), others);
    const answer = async (what: string, body = ''): Promise<string> =>
      (await service.request(`$SYS.REQ.CLAIMS.${what}`, body, PATIENT)).string();
    assert.ok((await answer('LIST')).includes(name));
    const order = await encodeGeneric('delete', operator.key, 'generic', { accounts: [name] });
    for (const time of ['first', 'second']) assert.match(await answer('DELETE', order), /deleted 1 accounts/, time);
    assert.match(await end(client), /Account Authentication Expired/i);
    await service.close();
  } finally {
    await others.stop();
  }
});

test('/varz counts the logins that are refused because their account is not pinned', async () => {
  const [pinned, other] = [createAccount(), createAccount()];
  const config = await operator.config({
    [publicKey(pinned)]: await operator.account('PINNED', pinned),
    [publicKey(other)]: await operator.account('OTHER', other),
  });
  const own = await startServers({ nodes: 1, config: `${config}\nresolver_pinned_accounts: [${publicKey(pinned)}]` });
  try {
    await (await login(await createTestUser(pinned), own)).close();
    await assert.rejects(login(await createTestUser(other), own), /Authorization Violation/);
    assert.equal((await own.first.document('/varz'))['pinned_account_fails'], 1);
  } finally {
    await own.stop();
  }
});
