/** The web console in a browser, with a real server. */
import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { connectAsync } from 'mqtt';
import { AckPolicy, connect, nanos, type NatsConnection } from 'nats';
import type { Locator, Page } from 'playwright-core';
import { needsChromium } from '../harness/browser.ts';
import { PATIENT } from '../harness/patience.ts';
import { startServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { answer, button, CONFIG, follow, HOSTILE, insist, logIn, shows, withPage } from './console-stage.ts';

const POISON = `{"id":12345678901234567890,"to":${JSON.stringify(HOSTILE)}}`;
const HOUR_NS = nanos(3_600_000);

async function fillServer(connection: NatsConnection): Promise<void> {
  const jsm = await connection.jetstreamManager(PATIENT);
  const js = connection.jetstream(PATIENT);
  await jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'] });
  await jsm.consumers.add('ORDERS', { durable_name: 'billing', ack_policy: AckPolicy.Explicit });
  for (const data of ['order 1', HOSTILE, Buffer.from('Café', 'latin1')]) await js.publish('orders.new', data);
  const bucket = await js.views.kv('settings', { history: 3 });
  await bucket.put('theme', 'light');
  await bucket.put('theme', 'dark');
  await bucket.put('language', 'en');
  const store = await js.views.os('files');
  await store.putBlob({ name: 'notes.txt', options: { max_chunk_size: 4 } }, Buffer.from('ten bytes.'));
}

async function readAsReader(page: Page): Promise<void> {
  const card = page.getByRole('region', { name: 'Server n1' });
  await card.getByText('healthy', { exact: true }).waitFor();
  await shows(card, 'Streams led', '3 of 3');

  // Uses only the keyboard: the first tab stop skips the navigation, and the third one opens the streams.
  for (const key of ['Tab', 'Tab', 'Tab', 'Enter']) await page.keyboard.press(key);
  await page.getByRole('searchbox', { name: 'Search' }).fill('orders');
  await page.getByText('1 of 1,').waitFor();
  await follow(page, 'ORDERS');
  await page.getByRole('row', { name: /billing/ }).waitFor();

  await follow(page, 'Look into messages');
  await logIn(page, 'reader');
  await page.locator('details:first-child', { hasText: /^3 .*hex 43 61 66 e9/ }).waitFor();
  const second = page.locator('details', { hasText: /^2 / });
  await second.locator('summary').click();
  assert.equal(await second.getByLabel('Data').textContent(), HOSTILE);
  assert.equal(await button(second, 'Delete …').count(), 0);
  await button(page, 'Log out').click();
  await second.waitFor({ state: 'detached' });
}

async function changeMessages(page: Page): Promise<void> {
  await button(page, 'Publish …').click();
  await answer(page, 'Publish', { Subject: 'orders.paid', Payload: 'paid' });
  await page.locator('details:first-child', { hasText: /^4 orders.paid/ }).waitFor();
  await page.getByLabel('Subject', { exact: true }).fill('*.new');
  await page.getByLabel('Up to time').fill('2200-01-01T00:00');
  await button(page, 'Search').click();
  await page.locator('details:first-child', { hasText: /^3 / }).waitFor();
  await page.getByLabel('Up to time').fill('2001-01-01T00:00');
  await button(page, 'Search').click();
  await page.getByText('No messages found.').waitFor();

  await follow(page, 'Key-value');
  await follow(page, 'settings');
  await page.locator('details', { hasText: 'language' }).waitFor();
  assert.deepEqual(await page.locator('details', { hasText: 'theme' }).locator('code').allTextContents(), ['dark']);
  await button(page, 'Put a key …').click();
  await answer(page, 'Put', { Key: 'theme', Value: 'blue' });
  await insist(page, 'Put');
  await page.locator('details', { hasText: /theme.*blue/ }).waitFor();

  await follow(page, 'Objects');
  await follow(page, 'files');
  await page.getByText('notes.txt').click();
  const [saved] = await Promise.all([page.waitForEvent('download'), button(page, 'Download').click()]);
  assert.equal(await text(await saved.createReadStream()), 'ten bytes.');
}

async function changeStreams(page: Page): Promise<void> {
  await follow(page, 'Consumers');
  const billing = page.getByRole('row', { name: /billing/ });
  await button(billing, 'Pause …').click();
  await answer(page, 'Pause');
  await page.getByText('billing is paused').waitFor();
  await button(billing, 'Resume').waitFor();

  await follow(page, 'ORDERS');
  await page.getByRole('row', { name: 'orders.new 3' }).waitFor();
  await button(page, 'Edit …').click();
  await answer(page, 'Save', { 'Maximum age': '7d' });
  await insist(page, 'Save');
  await shows(page, 'max_age', '7d');
  await button(page, 'Purge …').click();
  await answer(page, 'Delete messages', { 'Name of the stream': 'ORDERS' });
  await page.getByText('Deleted 4 messages').waitFor();
  await shows(page, 'Messages', '0');
  await button(page, 'New consumer …').click();
  await answer(page, 'Create', { Name: 'a_consumer_with_a_long_name', 'Filter subject': 'orders.*' });
  await follow(page, 'a_consumer_with_a_long_name');
  await shows(page, 'filter_subject', 'orders.*');
  await button(page, 'Edit …').click();
  await answer(page, 'Save', { 'Ack wait': '5m' });
  await shows(page, 'ack_wait', '5m');

  await follow(page, 'Streams');
  await button(page, 'New stream …').click();
  await answer(page, 'Create', { Name: 'RETURNS', Subjects: 'orders.returned' });
  await page
    .getByRole('alert')
    .getByText(/overlap/)
    .waitFor();
  await answer(page, 'Create', { Subjects: 'returns.>' });
  await page.getByRole('row', { name: /RETURNS/ }).waitFor();
}

async function checkLooks(page: Page, address: string): Promise<void> {
  await page.setViewportSize({ width: 360, height: 740 });
  for (const name of ['cluster', 'streams', 'streams/$G/ORDERS', 'connections', 'buckets', 'consumers']) {
    const former = await page.locator('main > div').elementHandle();
    await page.goto(`${address}#/${name}`);
    await former.waitForElementState('hidden');
    await page.locator('td.state .chip').first().waitFor();
    const widest = await page.evaluate(
      `Math.max(document.documentElement.scrollWidth, ...[...document.querySelectorAll('td')].map((cell) => cell.getBoundingClientRect().right))`,
    );
    assert.ok(Number(widest) <= 360, `${name} is wider than a phone`);
  }
  assert.equal(await page.evaluate(`document.querySelector('a[href$="long_name"]').getClientRects().length`), 1);
  const colours = new Set<unknown>();
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    colours.add(await page.evaluate('getComputedStyle(document.body).backgroundColor'));
  }
  assert.equal(colours.size, 2);
}

test('users see the cluster, and act within their permissions', { skip: needsChromium }, () =>
  withPage(async ({ client: connection, page, address }) => {
    await fillServer(connection);
    await page.goto(address);
    await readAsReader(page);
    await logIn(page, 'ops');
    await changeMessages(page);
    await changeStreams(page);
    await checkLooks(page, address);
  }),
);

/**
 * Starts a worker that terminates two jobs and can't process a third, which blocks its key. Resolves with the list of
 * jobs that it receives afterwards.
 */
async function getStuck(connection: NatsConnection): Promise<readonly string[]> {
  const jsm = await connection.jetstreamManager(PATIENT);
  await jsm.streams.add({ name: 'JOBS', subjects: ['jobs.>'] });
  await jsm.streams.add({ name: 'DEAD', subjects: ['dead.>'], metadata: { 'millrace.accept_dead_letters': 'true' } });
  const metadata = { 'millrace.order_by': 'subject', 'millrace.dead_letter': 'dead' };
  await jsm.consumers.add('JOBS', {
    durable_name: 'mailer',
    ack_policy: AckPolicy.Explicit,
    ack_wait: HOUR_NS,
    metadata,
  });
  for (const [key, data] of [
    ['us', 'first'],
    ['us', 'second'],
    ['eu', POISON],
    ['eu', 'a'],
    ['eu', 'b'],
    ['eu', 'c'],
  ]) {
    await connection.jetstream(PATIENT).publish(`jobs.${key!}`, data);
  }
  const replies = new Map([
    ['first', ['+TERM']],
    ['second', ['+TERM']],
    [POISON, ['-NAK', `-NAK {"delay":${HOUR_NS}}`, '+WPI']],
  ]);
  const received: string[] = [];
  connection.subscribe('_INBOX.worker', {
    callback: (_, message) => {
      const reply = replies.get(message.string())?.shift();
      if (reply === undefined) received.push(message.string());
      message.respond(reply ?? '+ACK');
    },
  });
  connection.publish('$JS.API.CONSUMER.MSG.NEXT.JOBS.mailer', '{"batch":100}', { reply: '_INBOX.worker' });
  await waitFor('two dead letters', async () => (await jsm.streams.info('DEAD')).state.messages === 2);
  await waitFor('the second refusal', () => replies.get(POISON)?.length === 1);
  return received;
}

/** Continues on the page of the stuck consumer. */
async function endJobAndQueue(page: Page, received: readonly string[]): Promise<void> {
  await page.reload();
  await button(page, 'Log out').waitFor();
  // A view may be a second old, and still list the jobs that were sent back.
  const poison = page.getByRole('row').filter({ has: page.getByRole('link', { name: '3', exact: true }) });
  await button(poison, 'Retry …').click();
  await answer(page, 'Retry');
  await page.getByText('Message 3 was delivered 3 times').waitFor();
  await button(poison, 'Terminate …').click();
  await page.getByText('It becomes a dead letter').waitFor();
  await answer(page, 'Terminate', { Reason: 'bad address' });
  await waitFor('the jobs behind it', () => received.length === 5);
  await page.locator('details', { hasText: /jobs.eu.*term: bad address/ }).waitFor();

  await button(page, 'Reset …').click();
  await answer(page, 'Reset', { 'First sequence': '6' });
  await page.getByText('mailer continues with message 6').waitFor();
  await waitFor('the repeated jobs', () => received.length === 8);

  await button(page, 'Pause …').focus();
  await page.keyboard.press('Enter');
  await answer(page, 'Pause');
  await page.locator('button:focus', { hasText: 'Resume' }).waitFor();

  await button(page, 'Delete …').first().click();
  await answer(page, 'Delete consumer');
  await page.getByText('There is no such consumer').waitFor();
  await follow(page, 'JOBS');
  await button(page, 'Delete …').click();
  await answer(page, 'Delete stream', { 'Name of the stream': 'JOBS' });
  await page.getByText('There is no such stream.').waitFor();
}

test(
  'a user finds why a consumer is stuck, reads the poison message and sends the dead letters back',
  { skip: needsChromium },
  () =>
    withPage(async ({ client: connection, page, address }) => {
      const received = await getStuck(connection);
      const part = (name: string): Locator => page.getByRole('region', { name, exact: true });
      await page.goto(address);
      await page
        .getByRole('row', { name: /mailer.*keys blocked/ })
        .getByRole('link', { name: 'mailer' })
        .click();
      await page.getByText('Messages wait until an earlier message with their key is acknowledged.').waitFor();
      await page.getByRole('figure', { name: 'Backlog', exact: true }).getByText('Unprocessed 3').waitFor();
      await part('Waiting workers').getByRole('link', { name: HOSTILE }).waitFor();

      await logIn(page, 'ops');
      await part('Blocked keys').getByRole('row', { name: 'jobs.eu message 3 3' }).waitFor();
      const oldest = part('Oldest unacknowledged message');
      await oldest.getByText('Message 3 was delivered 2 times').waitFor();
      assert.equal(
        await oldest.getByLabel('Data').textContent(),
        `{\n  "id": 12345678901234567890,\n  "to": ${JSON.stringify(HOSTILE)}\n}`,
      );

      const dead = part('Dead letters');
      await dead.locator('details:first-child', { hasText: /jobs.us.*term.*second/ }).waitFor();
      await button(dead, 'Send all back …').click();
      await answer(page, 'Send back');
      await page.getByText('Sent 2 dead letters back to JOBS').waitFor();
      await dead.getByText('No dead letters.').waitFor();
      await waitFor('the jobs that were sent back', () => received.length >= 2);
      assert.deepEqual(received, ['first', 'second']);

      await follow(page, HOSTILE);
      await page.getByRole('row', { name: /_INBOX\.worker/ }).waitFor();
      await page.goBack();
      await endJobAndQueue(page, received);
    }),
);

test('a user finds an absent MQTT session, sees what waits for it, and removes it', { skip: needsChromium }, () =>
  withPage(async ({ page, address, mqttPort }) => {
    const login = { host: '127.0.0.1', port: mqttPort, username: 'ops', password: 'secret' };
    const lamp = await connectAsync({ ...login, clientId: HOSTILE, clean: false });
    await lamp.subscribeAsync('lamp/set', { qos: 1 });
    await lamp.endAsync();
    const wall = await connectAsync(login);
    await wall.publishAsync('lamp/set', 'on', { qos: 1 });
    await wall.endAsync();
    await page.goto(`${address}#/mqtt`);
    await logIn(page, 'ops');
    await follow(page, HOSTILE);
    await shows(page, 'Queued', '1');
    await page.getByRole('row', { name: 'lamp/set 1' }).waitFor();
    await button(page, 'Remove …').click();
    await answer(page, 'Remove');
    await follow(page, 'MQTT sessions');
    await page.getByText('None found').waitFor();
  }),
);

test('the console explains the default account, and says if a server has no MQTT broker', { skip: needsChromium }, () =>
  withPage(async ({ page }) => {
    const plain = await startServers({ nodes: 1, config: CONFIG });
    try {
      const connection = await connect({ servers: plain.urls, user: 'ops', pass: 'secret' });
      await (await connection.jetstreamManager(PATIENT)).streams.add({ name: 'ORDERS' });
      await connection.close();
      await page.goto(`http://127.0.0.1:${plain.first.monitorPort}/console#/streams`);
      const footnote = page.getByText('$G is the default account');
      await footnote.waitFor();
      await follow(page, 'MQTT');
      await page.getByText('This server runs no MQTT broker').waitFor();
      await footnote.waitFor({ state: 'hidden' });
      assert.doesNotMatch(await page.getByRole('main').innerText(), /Loading|log in|does not answer/);
    } finally {
      await plain.stop('SIGKILL');
    }
  }),
);
