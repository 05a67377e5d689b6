/** A server and a browser for the tests of the console, and the steps that a user takes on its pages. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { AckPolicy, connect, nanos, type JetStreamClient, type JetStreamManager, type NatsConnection } from 'nats';
import type { Browser, Locator, Page } from 'playwright-core';
import { launchBrowser, needsChromium } from '../harness/browser.ts';
import { PATIENT } from '../harness/patience.ts';
import { startServers, type Servers } from '../harness/server-process.ts';

const PATIENCE_MS = 60_000;
export const CONFIG = `
console: actions
authorization { users: [ { user: ops, password: secret }, { user: reader, password: secret, permissions: {
  publish: ["$JS.API.STREAM.MSG.GET.>"], subscribe: ["_INBOX.>"] } } ] }`;
/** If the page treated this as HTML, its title would change. */
export const HOSTILE = `<img src=x onerror="document.title='run'"><script>document.title='run'</script>`;

interface Stage {
  readonly client: NatsConnection;
  readonly page: Page;
  readonly address: string;
  readonly mqttPort: number;
}

let servers: Servers | undefined;
let browser: Browser | undefined;
let client: NatsConnection | undefined;
after(async () => {
  await browser?.close();
  await client?.close();
  await servers?.stop('SIGKILL');
});

/** Runs `body` with a new page. The tests share the server and the browser, which are slow to start. */
export async function withPage(body: (stage: Stage) => Promise<void>): Promise<void> {
  servers ??= await startServers({ nodes: 1, config: CONFIG, mqtt: '' });
  client ??= await connect({ servers: servers.urls, user: 'ops', pass: 'secret', name: HOSTILE });
  browser ??= await launchBrowser();
  // The servers' certificates come from an authority that only the tests know.
  const page = await browser.newPage({ ignoreHTTPSErrors: true });
  page.setDefaultTimeout(PATIENCE_MS);
  const complaints: string[] = [];
  page.on('pageerror', (error) => complaints.push(String(error)));
  // The browser also logs requests that the server refuses, or doesn't answer.
  page.on('console', (message) => {
    if (message.type() === 'error' && !message.text().startsWith('Failed to load resource'))
      complaints.push(message.text());
  });
  try {
    await body({
      client,
      page,
      address: `http://127.0.0.1:${servers.first.monitorPort}/console`,
      mqttPort: servers.first.mqttPort,
    });
    assert.deepEqual(complaints, []);
    assert.match(await page.title(), /Millrace$/);
  } finally {
    await page.close();
  }
}

export function button(within: Page | Locator, name: string): Locator {
  return within.getByRole('button', { name, exact: true });
}

export function follow(page: Page, name: string): Promise<void> {
  return page.getByRole('link', { name, exact: true }).first().click();
}

/** Fills the fields of the open dialog, and submits it. */
export async function answer(
  page: Page,
  confirm: string,
  fields: Readonly<Record<string, string>> = {},
): Promise<void> {
  const dialog = page.getByRole('dialog');
  for (const [label, value] of Object.entries(fields)) await dialog.getByLabel(label, { exact: true }).fill(value);
  await button(dialog, confirm).click();
}

export async function logIn(page: Page, user: string): Promise<void> {
  await button(page, 'Log in').click();
  await answer(page, 'Log in', { User: user, Password: 'secret' });
  await button(page, 'Log out').waitFor();
}

/** Waits until the figure with this title has this value. */
export function shows(within: Page | Locator, title: string, value: string): Promise<void> {
  return within.locator(`dt:text-is("${title}") + dd:text-is("${value}")`).waitFor();
}

export const WORKER = { durable_name: 'w', ack_policy: AckPolicy.Explicit, ack_wait: nanos(3_600_000) };

interface Scene {
  readonly page: Page;
  readonly client: NatsConnection;
  readonly js: JetStreamClient;
  readonly jsm: JetStreamManager;
  /** Goes to a page of the console, such as `streams/$G/ORDERS`. */
  readonly visit: (path: string) => Promise<unknown>;
}

/** Defines a test that begins after a login. */
export function scene(title: string, body: (scene: Scene) => Promise<void>): void {
  test(title, { skip: needsChromium }, () =>
    withPage(async ({ client, page, address }) => {
      const [js, jsm] = [client.jetstream(PATIENT), await client.jetstreamManager(PATIENT)];
      await page.goto(`${address}#/connections`);
      await logIn(page, 'ops');
      await body({ page, client, js, jsm, visit: (path) => page.goto(`${address}#/${path}`) });
    }),
  );
}

export const sees = (within: Page | Locator, text: string | RegExp): Promise<void> =>
  within.getByText(text).first().waitFor();
export const item = (within: Page | Locator, hasText: string | RegExp): Locator =>
  within.locator('details', { hasText }).first();

export async function openDialog(within: Page | Locator, page: Page, name: string): Promise<void> {
  await button(within, name).first().click();
  await page.getByRole('dialog').waitFor();
}

export const warns = (page: Page, text: string | RegExp): Promise<void> => sees(page.getByRole('alert'), text);

/** Accepts the warning of the open dialog, and submits it again. */
export async function insist(page: Page, confirm: string): Promise<void> {
  await page.getByLabel('Do it anyway').check();
  await answer(page, confirm);
}

export async function isRefused(page: Page, why: string): Promise<void> {
  await warns(page, why);
  await answer(page, 'Cancel');
}

export async function takeJob(client: NatsConnection, stream: string, reply?: string): Promise<void> {
  const job = await client.request(`$JS.API.CONSUMER.MSG.NEXT.${stream}.w`, '', { ...PATIENT, noMux: true });
  if (reply !== undefined) await client.request(job.reply!, reply, PATIENT);
}
