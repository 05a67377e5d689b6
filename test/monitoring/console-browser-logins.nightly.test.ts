/** The web console in a browser with each kind of login, over HTTPS, and behind a proxy. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { decode, encodeAuthorizationResponse, encodeUser, type AuthorizationRequest } from '@nats-io/jwt';
import { createAccount, fromPublic } from '@nats-io/nkeys';
import { connect, type Msg } from 'nats';
import type { Page } from 'playwright-core';
import { needsChromium } from '../harness/browser.ts';
import { Authority, needsOpenssl } from '../harness/certificates.ts';
import { createTestUser, TestOperator } from '../harness/operator.ts';
import { PATIENT } from '../harness/patience.ts';
import { withServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { answer, button, follow, insist, item, logIn, openDialog, sees, warns } from './console-stage.ts';
import { withPage, WORKER } from './console-stage.ts';

function withOwnServer(config: string, body: (page: Page, servers: Servers, address: string) => Promise<void>) {
  return withPage(({ page }) =>
    withServers({ nodes: 1, config: `console: actions\n${config}` }, (servers) =>
      body(page, servers, `http://127.0.0.1:${servers.first.monitorPort}/console`),
    ),
  );
}

async function offers(page: Page): Promise<string[]> {
  await page.locator('.heading .chip').waitFor();
  return page.locator('main .heading button').allTextContents();
}

const ROLES = `
system_account: SYS
accounts {
  SYS { users: [ { user: admin, password: secret } ] }
  APP { jetstream: enabled, users: [
    { user: app, password: secret }
    { user: viewer, password: secret, permissions: { publish: ["$JS.API.*.INFO.>", "$JS.API.STREAM.MSG.GET.>"] } }
    { user: cleaner, password: secret, permissions: { publish: ["$JS.API.*.PURGE.S", "$JS.API.*.PAUSE.>"] } }
  ] }
}`;

test('a login is offered only what it may do', { skip: needsChromium }, () =>
  withOwnServer(ROLES, async (page, servers, address) => {
    const client = await connect({ servers: servers.urls, user: 'app', pass: 'secret' });
    const jsm = await client.jetstreamManager(PATIENT);
    await jsm.streams.add({ name: 'S' });
    await jsm.consumers.add('S', WORKER);
    await client.close();
    await page.goto(`${address}#/streams`);
    await button(page, 'New stream …').click();
    await answer(page, 'Log in', { User: 'admin', Password: 'secret' });
    await sees(page, 'admin in SYS may not do that');
    await button(page, 'New stream …').waitFor({ state: 'detached' });
    for (const [user, ofStream, ofConsumer] of [
      ['viewer', [], []],
      ['cleaner', ['Purge …'], ['Pause …']],
    ] as const) {
      await button(page, 'Log out').click();
      await logIn(page, user);
      await page.goto(`${address}#/streams/APP/S`);
      await page.getByRole('heading', { name: 'S', exact: true }).waitFor();
      assert.deepEqual(await offers(page), ofStream);
      await page.goto(`${address}#/consumers/APP/S/w`);
      await page.getByRole('heading', { name: 'w', exact: true }).waitFor();
      assert.deepEqual(await offers(page), ofConsumer);
    }
  }),
);

/** Begins on the list of streams, after a login. */
async function createAndRead(page: Page): Promise<void> {
  await openDialog(page, page, 'New stream …');
  await answer(page, 'Create', { Name: 'MINE' });
  await follow(page, 'MINE');
  await follow(page, 'Look into messages');
  await page.getByRole('heading', { name: 'Messages', exact: true }).waitFor();
  await openDialog(page, page, 'Publish …');
  await answer(page, 'Publish', { Subject: 'MINE', Payload: 'hello' });
  await item(page, 'hello').waitFor();
}

test('a token logs in, and outlasts a reload', { skip: needsChromium }, () =>
  withOwnServer('authorization { token: "sé cret:1" }', async (page, _servers, address) => {
    await page.goto(`${address}#/streams`);
    await button(page, 'Log in').click();
    await answer(page, 'Log in', { 'or a token': 'sé cret' });
    await warns(page, 'is wrong');
    await answer(page, 'Log in', { 'or a token': 'sé cret:1' });
    await sees(page, 'token in $G');
    await createAndRead(page);
    await page.reload();
    await item(page, 'hello').waitFor();
    await button(page, 'Log out').click();
    await button(page, 'Show messages: log in to $G').waitFor();
  }),
);

test('the console works over HTTPS, and names that scheme to the others', { skip: needsChromium || needsOpenssl }, () =>
  withOwnServer('authorization { user: ops, password: secret }', async (page, { first: server }, plainAddress) => {
    const authority = new Authority();
    try {
      const { certFile, keyFile } = authority.issue();
      const config = (await readFile(server.configFile, 'utf8')).replace(/^http:/m, 'https:');
      await server.kill('SIGTERM');
      await writeFile(server.configFile, `${config}\ntls { cert_file: "${certFile}", key_file: "${keyFile}" }`);
      server.start();
      const address = plainAddress.replace('http:', 'https:');
      const servers = await waitFor(
        'the port',
        () => page.request.get(`${address}/data/servers`).catch(() => undefined),
        60_000,
      );
      assert.equal(((await servers.json()) as { rows: { consoleUrl: string }[] }).rows[0]?.consoleUrl, address);
      await page.goto(`${address}#/streams`);
      await sees(page, 'None found');
      await logIn(page, 'ops');
      await createAndRead(page);
      await item(page, 'hello').locator('summary').click();
      const [saved] = await Promise.all([page.waitForEvent('download'), button(page, 'Download').click()]);
      assert.equal(await readFile(await saved.path(), 'utf8'), 'hello');
    } finally {
      authority.remove();
    }
  }),
);

const WRITER = `authorization { users: [ { user: ops, password: secret }
  { user: writer, password: secret, permissions: { publish: ["$JS.API.STREAM.INFO.KV_b", "$KV.b.>"] } } ] }`;

test('a user who may not read a key is warned before overwriting it', { skip: needsChromium }, () =>
  withOwnServer(WRITER, async (page, servers, address) => {
    const client = await connect({ servers: servers.urls, user: 'ops', pass: 'secret' });
    await client.jetstream(PATIENT).views.kv('b');
    await client.close();
    await page.goto(`${address}#/buckets/$G/b`);
    await logIn(page, 'writer');
    await openDialog(page, page, 'Put a key …');
    await answer(page, 'Put', { Key: 'theme', Value: 'light' });
    await sees(page, 'theme has revision 1');
    await openDialog(page, page, 'Put a key …');
    await answer(page, 'Put', { Key: 'theme', Value: 'dark' });
    await warns(page, 'theme has a value');
    await insist(page, 'Put');
    await sees(page, 'theme has revision 2');
  }),
);

const NO_DELETING = { pub: { allow: [], deny: ['$JS.API.STREAM.DELETE.>'] } };

async function checkNoDeleting(page: Page): Promise<void> {
  await follow(page, 'MINE');
  await button(page, 'Purge …').waitFor();
  assert.equal(await button(page, 'Delete …').count(), 0);
}

test(
  'a bearer JWT logs in with its permissions, and one that needs its key does not',
  { skip: needsChromium },
  async () => {
    const [operator, account] = [new TestOperator(), createAccount()];
    const config = await operator.config({ [account.getPublicKey()]: await operator.account('APP', account) });
    await withOwnServer(config, async (page, _servers, address) => {
      await page.goto(`${address}#/streams`);
      await button(page, 'Log in').click();
      await answer(page, 'Log in', { 'or a token': (await createTestUser(account)).jwt });
      await sees(page.getByRole('alert'), 'is wrong');
      const { jwt } = await createTestUser(account, { bearer_token: true, ...NO_DELETING });
      await answer(page, 'Log in', { 'or a token': jwt });
      await button(page, 'Log out').waitFor();
      await createAndRead(page);
      await checkNoDeleting(page);
    });
  },
);

test('a callout service decides the login, and its absence logs nobody out', { skip: needsChromium }, async () => {
  const issuer = createAccount();
  const config = `accounts { AUTH { users: [{ user: auth, password: auth }] }, APP { jetstream: enabled } }
    authorization { timeout: 5, auth_callout { issuer: ${issuer.getPublicKey()}, auth_users: [auth], account: AUTH } }`;
  const decide = async (message: Msg): Promise<void> => {
    const asked = decode<AuthorizationRequest>(message.string()).nats as AuthorizationRequest;
    const user = fromPublic(asked.user_nkey);
    const jwt = await encodeUser('joe', user, issuer, NO_DELETING, { aud: 'APP' });
    const verdict = asked.connect_opts.pass === 'secret' ? { jwt } : { error: 'no way' };
    message.respond(await encodeAuthorizationResponse(user, fromPublic(asked.server_id.id), issuer, verdict, {}));
  };
  await withOwnServer(config, async (page, servers, address) => {
    const service = await connect({ servers: servers.urls, user: 'auth', pass: 'auth' });
    try {
      const serving = service.subscribe('$SYS.REQ.USER.AUTH', { callback: (_, message) => void decide(message) });
      await service.flush();
      await page.goto(`${address}#/streams`);
      await button(page, 'Log in').click();
      await answer(page, 'Log in', { User: 'joe', Password: 'guess' });
      await sees(page.getByRole('alert'), 'is wrong');
      await answer(page, 'Log in', { Password: 'secret' });
      await sees(page, 'joe in APP');
      await createAndRead(page);
      await checkNoDeleting(page);
      await serving.drain();
      await button(page, 'Purge …').click();
      await sees(page.locator('#notice'), "The login can't be checked now");
      await button(page, 'Log out').waitFor();
    } finally {
      await service.close();
    }
  });
});

test('the console works below a path of a proxy, whose error is no refusal', { skip: needsChromium }, () =>
  withOwnServer('authorization { user: ops, password: secret }', async (page, servers) => {
    const proxy = createServer((incoming, outgoing) => {
      const { url = '', method, headers } = incoming;
      const path = url.startsWith('/ops/nats/') ? url.slice('/ops/nats'.length) : '/outside';
      const target = { host: '127.0.0.1', port: servers.first.monitorPort, path, method, headers };
      const forwarded = request(target, (response) => {
        if (!path.endsWith('/purgeStream')) response.pipe(outgoing.writeHead(response.statusCode!, response.headers));
        else outgoing.writeHead(504).end('<h1>Gateway Time-out</h1>');
      });
      incoming.pipe(forwarded.on('error', () => outgoing.destroy()));
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    try {
      await page.goto(`http://localhost:${(proxy.address() as AddressInfo).port}/ops/nats/console#/streams`);
      await logIn(page, 'ops');
      await createAndRead(page);
      await follow(page, 'MINE');
      await openDialog(page, page, 'Purge …');
      await answer(page, 'Delete messages', { 'Name of the stream': 'MINE' });
      await sees(page.getByRole('alert'), 'status 504. This may or may not have been done');
    } finally {
      proxy.close().closeAllConnections();
    }
  }),
);
