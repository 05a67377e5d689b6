/** The web console in a browser with each kind of login, and behind a proxy. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from 'nats';
import type { Page } from 'playwright-core';
import { needsChromium } from '../harness/browser.ts';
import { PATIENT } from '../harness/patience.ts';
import { withServers, type Servers } from '../harness/server-process.ts';
import { answer, button, logIn, sees, withPage, WORKER } from './console-stage.ts';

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
