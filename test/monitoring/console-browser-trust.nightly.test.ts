/** The web console in a browser, while others change what it shows: it undoes nothing, and says only what is true. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, nanos, RetentionPolicy } from 'nats';
import { needsChromium } from '../harness/browser.ts';
import { PATIENT } from '../harness/patience.ts';
import { startServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { answer, button, follow, isRefused, item, logIn, openDialog, scene, sees } from './console-stage.ts';
import { insist, shows, takeJob, withPage, WORKER } from './console-stage.ts';

scene('an edit of a stream changes only its own fields, and refuses one that was changed meanwhile', async (s) => {
  const { page, jsm, visit } = s;
  await jsm.streams.add({ name: 'EDIT', subjects: ['edit.a'] });
  await visit('streams/$G/EDIT');
  await openDialog(page, page, 'Edit …');
  await jsm.streams.update('EDIT', { subjects: ['edit.a', 'edit.b'], metadata: { owner: 'me' } });
  await answer(page, 'Save', { 'Maximum age': '30s' });
  await insist(page, 'Save');
  await sees(page, 'its duplicate window is shortened');
  const { config } = await jsm.streams.info('EDIT');
  assert.deepEqual([config.subjects, config.metadata?.['owner'], config.max_age], [['edit.a', 'edit.b'], 'me', 30e9]);

  await shows(page, 'max_age', '30s');
  await openDialog(page, page, 'Edit …');
  await jsm.streams.update('EDIT', { subjects: ['edit.a', 'edit.b', 'edit.c'] });
  await answer(page, 'Save', { Subjects: 'edit.a, edit.b, edit.d' });
  await isRefused(page, 'subjects was changed meanwhile');
});

scene('an edit of a consumer keeps a setting that was added meanwhile, and removes one that is emptied', async (s) => {
  const { page, jsm, visit } = s;
  await jsm.streams.add({ name: 'TUNE' });
  await jsm.consumers.add('TUNE', { ...WORKER, metadata: { 'millrace.rate': '5/s' } });
  await visit('consumers/$G/TUNE/w');
  await openDialog(page, page, 'Edit …');
  const metadata = { 'millrace.rate': '5/s', 'millrace.dead_letter': 'dead' };
  await jsm.consumers.update('TUNE', 'w', { max_deliver: 7, metadata });
  await answer(page, 'Save', { 'Ack wait': '5m', Rate: '' });
  await sees(page, 'w is changed');
  const { config } = await jsm.consumers.info('TUNE', 'w');
  assert.deepEqual(
    [
      config.ack_wait,
      config.max_deliver,
      config.metadata?.['millrace.dead_letter'],
      config.metadata?.['millrace.rate'],
    ],
    [300e9, 7, 'dead', undefined],
  );
});

scene('nothing that was chosen for a stream or consumer happens to its successor', async ({ page, js, jsm, visit }) => {
  const create = async (data: string): Promise<void> => {
    await jsm.streams.add({ name: 'AGAIN' });
    await js.publish('AGAIN', data);
  };
  const replace = async (data: string): Promise<void> => {
    await jsm.streams.delete('AGAIN');
    await create(data);
  };
  await create('former');
  await visit('messages/$G/AGAIN/1');
  await openDialog(item(page, 'former'), page, 'Delete …');
  await replace('successor');
  await answer(page, 'Delete');
  await isRefused(page, 'deleted or created again');
  await item(page, 'successor').waitFor();
  assert.equal(await item(page, 'former').count(), 0);

  await visit('streams/$G/AGAIN');
  await sees(page, 'Look into messages');
  for (const [opener, confirm] of [
    ['Purge …', 'Delete messages'],
    ['Delete …', 'Delete stream'],
  ] as const) {
    await openDialog(page, page, opener);
    await replace('successor');
    await answer(page, confirm, { 'Name of the stream': 'AGAIN' });
    await isRefused(page, 'deleted or created again');
    assert.equal((await jsm.streams.info('AGAIN')).state.messages, 1);
  }

  await jsm.consumers.add('AGAIN', WORKER);
  await visit('consumers/$G/AGAIN/w');
  await button(page, 'Reset …').waitFor();
  await openDialog(page, page, 'Delete …');
  await jsm.consumers.delete('AGAIN', 'w');
  await jsm.consumers.add('AGAIN', WORKER);
  await answer(page, 'Delete consumer');
  await isRefused(page, 'deleted and created again');
  await jsm.consumers.info('AGAIN', 'w');
});

scene('a bucket that was created again shows its new value', async ({ page, js, visit }) => {
  const former = await js.views.kv('again');
  await former.put('theme', 'light');
  await visit('buckets/$G/again');
  await item(page, 'light').locator('summary').first().click();
  await former.destroy();
  await (await js.views.kv('again')).put('theme', 'dark');
  await item(page, 'dark').waitFor();
  assert.equal(await item(page, 'light').count(), 0);
});

scene('a work queue says how many jobs no consumer will deliver, and why', async ({ page, client, js, jsm, visit }) => {
  for (const name of ['SPENT', 'TYPO']) {
    await jsm.streams.add({ name, subjects: [`${name}.>`], retention: RetentionPolicy.Workqueue });
    for (const job of ['a', 'b']) await js.publish(`${name}.mail`, job);
  }
  await jsm.consumers.add('SPENT', { ...WORKER, max_deliver: 1, ack_wait: nanos(100) });
  await jsm.consumers.add('TYPO', { ...WORKER, filter_subject: 'TYPO.mial' });
  for (let job = 0; job < 2; job++) await takeJob(client, 'SPENT');
  for (const list of ['streams', 'consumers']) {
    await visit(list);
    await page.getByRole('heading', { name: list }).waitFor();
    await page.getByRole('row', { name: /SPENT.*2 jobs out of attempts/ }).waitFor();
    await page.getByRole('row', { name: /TYPO.*2 jobs without a consumer/ }).waitFor();
  }
  await jsm.consumers.update('TYPO', 'w', { filter_subject: 'TYPO.mail' });
  await jsm.streams.purge('SPENT');
  await page.getByRole('row', { name: /SPENT.*up to date/ }).waitFor();
  await visit('streams/$G/TYPO');
  await sees(page.locator('.heading'), 'healthy');
  await client.request('$JS.API.CONSUMER.RESET.TYPO.w', '{"seq":2}', PATIENT);
  await sees(page.locator('.heading'), '1 job without a consumer');
});

scene('keys are listed by name with a count, a search and their history, also in a mirror', async (s) => {
  const { page, js, jsm, visit } = s;
  const bucket = await js.views.kv('many', { history: 64 });
  const keyOf = (number: number): string => `key.${String(number).padStart(3, '0')}`;
  await Promise.all(Array.from({ length: 126 }, (_, i) => bucket.put(keyOf(i), 'first')));
  await Promise.all(Array.from({ length: 5 * 63 }, (_, i) => bucket.put(keyOf(120 + (i % 5)), 'later')));
  await bucket.delete(keyOf(125));
  await bucket.delete(keyOf(7));
  await bucket.put(keyOf(7), 'third');
  await jsm.streams.add({ name: 'KV_copy', mirror: { name: 'KV_many' }, max_msgs_per_subject: 64 });
  const { last_seq: last } = (await jsm.streams.info('KV_many')).state;
  await waitFor('the mirror', async () => (await jsm.streams.info('KV_copy')).state.last_seq === last);
  for (const name of ['many', 'copy']) {
    await visit(`buckets/$G/${name}`);
    await page.getByRole('heading', { name }).waitFor();
    for (const count of [50, 100]) {
      await sees(page, `${count} of up to 126 keys`);
      await button(page, 'Load more').click();
    }
    await sees(page, ', 125 keys by name');
    assert.deepEqual(
      await page.locator('summary strong').allTextContents(),
      Array.from({ length: 125 }, (_, i) => keyOf(i)),
    );
  }
  await page.getByLabel('Key', { exact: true }).fill('007');
  await button(page, 'Search').click();
  await sees(page, '1 key by name');
  await item(page, 'third').locator('summary').click();
  const history = page.getByRole('region', { name: 'History' });
  await item(history, 'first').waitFor();
  assert.deepEqual(await history.locator('summary strong').allTextContents(), ['PUT', 'DEL', 'PUT']);

  // This user may not list subjects.
  await button(page, 'Log out').click();
  await logIn(page, 'reader');
  await item(page, 'third').waitFor();
  await sees(page, "The keys can't be sorted here");
});

scene('objects are listed by name whatever was deleted since, with metadata and links', async ({ page, js, visit }) => {
  const store = await js.views.os('shelf');
  const kept = await store.putBlob({ name: 'report.txt', metadata: { author: 'Ada' } }, Buffer.from('text'));
  await store.link('latest', kept);
  await Promise.all(
    Array.from({ length: 80 }, async (_, i) => {
      await store.putBlob({ name: `draft-${i}` }, Buffer.from('x'));
      await store.delete(`draft-${i}`);
    }),
  );
  await visit('objects/$G/shelf');
  await sees(page, '2 objects by name');
  await item(page, 'report.txt').locator('summary').click();
  await shows(page, 'author', 'Ada');
  await page.getByLabel('Name', { exact: true }).fill('late');
  await button(page, 'Search').click();
  await sees(page, '1 object by name');
  await item(page, 'latest').locator('summary').click();
  await shows(page, 'Link to', 'shelf report.txt');
});

scene('a retry, a purge and a redrive say what has happened', async ({ page, client, js, jsm, visit }) => {
  await jsm.streams.add({ name: 'TOLD' });
  await jsm.streams.add({ name: 'LOST', subjects: ['lost.>'], metadata: { 'millrace.accept_dead_letters': 'true' } });
  await jsm.consumers.add('TOLD', { ...WORKER, metadata: { 'millrace.dead_letter': 'lost' } });
  for (const job of ['hopeless', 'slow']) await js.publish('TOLD', job);
  await takeJob(client, 'TOLD', '+TERM');
  await takeJob(client, 'TOLD');
  await visit('consumers/$G/TOLD/w');
  await button(page, 'Retry …').click();
  await answer(page, 'Retry');
  await sees(page, 'Message 2 is due, but no worker asks');

  await item(page, 'hopeless').locator('summary').click();
  await openDialog(page, page, 'Send back …');
  await jsm.streams.purge('LOST');
  await answer(page, 'Send back');
  await isRefused(page, 'Message 1 has left the stream');

  await visit('streams/$G/TOLD');
  const cancel = button(page.getByRole('dialog'), 'Cancel');
  let couldCancel: boolean | undefined;
  await page.route('**/do/purgeStream', async (route) => {
    await page.keyboard.press('Escape');
    couldCancel = (await cancel.count()) === 0 || (await cancel.isEnabled());
    await route.continue();
  });
  await button(page, 'Purge …').click();
  await answer(page, 'Delete messages', { 'Only on this subject': 'other', 'Name of the stream': 'TOLD' });
  await sees(page, 'No message matched');
  assert.equal(couldCancel, false);
});

scene('the grid lines of a chart have their exact values', async ({ page, jsm, visit }) => {
  await jsm.streams.add({ name: 'QUIET' });
  await page.evaluate(`window.drawn = []; CanvasRenderingContext2D.prototype.fillText = (text) => drawn.push(text); 0`);
  await visit('streams/$G/QUIET');
  await waitFor('a label', async () => (await page.evaluate(`drawn.includes('0.25')`)) === true, 60_000);
});

const ACCOUNTS = `
console: actions
system_account: SYS
accounts {
  A { jetstream: enabled, users: [ { user: a, password: secret } ] }
  B { jetstream: enabled, users: [ { user: b, password: secret } ] }
  SYS { users: [ { user: sys, password: secret } ] }
}`;

test('a cluster offers what a login can do, and shows dead servers and old figures', { skip: needsChromium }, () =>
  withPage(async ({ page }) => {
    const cluster = await startServers({ nodes: 3, config: ACCOUNTS });
    try {
      const client = await connect({ servers: cluster.urls, user: 'b', pass: 'secret' });
      await (await client.jetstreamManager(PATIENT)).streams.add({ name: 'THEIRS', num_replicas: 3 });
      await client.close();
      await page.goto(`http://127.0.0.1:${cluster.first.monitorPort}/console`);
      await button(page, 'Move meta leader').click();
      await answer(page, 'Log in', { User: 'a', Password: 'secret' });
      await sees(page, 'needs a login to the system account');
      await button(page, 'Move meta leader').waitFor({ state: 'detached' });
      await follow(page, 'THEIRS');
      await button(page, 'To make changes, log in to B').waitFor();
      assert.equal(await button(page, 'Purge …').count(), 0);

      await follow(page, 'Cluster');
      const [first, second, third] = cluster.nodes;
      await Promise.all([second!.kill('SIGKILL'), third!.kill('SIGKILL')]);
      await page.getByRole('row', { name: /THEIRS.*no leader.*replica offline offline/ }).waitFor();
      await first!.kill('SIGKILL');
      await sees(page, /The figures below are from \d+:\d\d/);
      assert.match(String(await page.evaluate(`getComputedStyle(document.querySelector('main')).filter`)), /grayscale/);
      const other = page.locator('#problem').getByRole('link', { name: second!.name });
      assert.equal(await other.getAttribute('href'), `http://127.0.0.1:${second!.monitorPort}/console#/cluster`);
    } finally {
      await cluster.stop('SIGKILL');
    }
  }),
);
