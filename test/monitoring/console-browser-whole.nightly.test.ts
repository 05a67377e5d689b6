/** The web console in a browser: it keeps values whole, says where its lists end, and its forms show what is set. */
import assert from 'node:assert/strict';
import { connect, type JsMsg, type KV } from 'nats';
import type { Locator, Page } from 'playwright-core';
import { PATIENT } from '../harness/patience.ts';
import { waitFor } from '../harness/wait-for.ts';
import { answer, button, follow, insist, isRefused, item, openDialog, scene, sees, shows } from './console-stage.ts';
import { takeJob, warns, WORKER } from './console-stage.ts';

const part = (page: Page, name: string): Locator => page.getByRole('region', { name, exact: true });
const valueOf = async (bucket: KV, key: string): Promise<Buffer> => Buffer.from((await bucket.get(key))!.value);

async function openValue(page: Page, key: string): Promise<void> {
  const entry = item(page, key);
  await entry.locator('summary').first().click();
  await openDialog(entry, page, 'Put a new value …');
}

scene('a value that is put back unedited keeps its bytes, whatever they are', async ({ page, js, visit }) => {
  const bucket = await js.views.kv('kept');
  const values = {
    long: ['text', Buffer.from('ä'.repeat(10_000))],
    windows: ['text with CRLF', Buffer.from('one\r\ntwo\r\n')],
    mixed: ['hex', Buffer.from('one\r\ntwo\n')],
    binary: ['hex', Buffer.alloc(47 * 1024, Buffer.from([0, 255, 10]))],
    marked: ['text', Buffer.from('\ufeff\n text ')],
  } as const;
  for (const [key, [, value]] of Object.entries(values)) await bucket.put(key, value);
  await bucket.put('huge', Buffer.alloc(100_000));
  await visit('buckets/$G/kept');
  for (const [key, [notation, value]] of Object.entries(values)) {
    await openValue(page, key);
    assert.equal(await page.getByLabel('Written as').inputValue(), notation, key);
    await answer(page, 'Put');
    await sees(page, `${key} has revision`);
    assert.ok(value.equals(await valueOf(bucket, key)), key);
  }
  await openValue(page, 'huge');
  await sees(page, 'too large to edit here');
  await answer(page, 'Put');
  await isRefused(page, 'huge exists already, and you would overwrite its value of 98 KiB');
  assert.equal((await valueOf(bucket, 'huge')).length, 100_000);
});

scene('a put or a publish replaces a value that the user has not seen only after a warning', async (s) => {
  const { page, js, visit } = s;
  const bucket = await js.views.kv('taken');
  for (const key of ['theme', 'gone']) await bucket.put(key, 'light');
  await bucket.delete('gone');
  await visit('buckets/$G/taken');
  for (const key of ['new', 'gone', 'theme']) {
    await openDialog(page, page, 'Put a key …');
    await answer(page, 'Put', { Key: key, Value: 'dark' });
    if (key !== 'theme') await sees(page, `${key} has revision`);
  }
  await warns(page, 'theme exists already');
  assert.equal(String(await valueOf(bucket, 'theme')), 'light');
  await insist(page, 'Put');
  await sees(page, 'theme has revision');

  await follow(page, 'Stream');
  await openDialog(page, page, 'Publish …');
  await answer(page, 'Publish', { Subject: '$KV.taken.theme', Payload: 'blue' });
  await warns(page, '$KV.taken.theme exists already');
  assert.equal(String(await valueOf(bucket, 'theme')), 'dark');
  await insist(page, 'Publish');
  await sees(page, 'Stored as message');
  assert.equal(String(await valueOf(bucket, 'theme')), 'blue');
});

scene("each page of a mirror that has stopped says so, and doesn't call its list live", async (s) => {
  const { page, js, jsm, visit } = s;
  const [bucket, store] = [await js.views.kv('origin'), await js.views.os('origin')];
  await bucket.put('theme', 'light');
  await store.putBlob({ name: 'light' }, Buffer.from('x'));
  for (const kind of ['KV', 'OBJ'])
    await jsm.streams.add({ name: `${kind}_stale`, mirror: { name: `${kind}_origin` } });
  const paths = ['buckets/$G/stale', 'objects/$G/stale', 'messages/$G/KV_stale'];
  const checkPages = async (state: RegExp, status: string): Promise<void> => {
    for (const path of paths) {
      await visit(path);
      await page.reload();
      await item(page, 'light').waitFor();
      await sees(page.locator('.heading'), state);
      await sees(page, status);
    }
  };
  await checkPages(/healthy/, 'Live, ');
  await Promise.all([bucket.destroy(), store.destroy()]);
  await Promise.all([js.views.kv('origin'), js.views.os('origin')]);
  await checkPages(/mirror \w+_origin (stopped|fails)/, 'May be out of date, ');
});

scene('keys say that they are loading, and a put keeps the pages that were loaded', async ({ page, js, visit }) => {
  const bucket = await js.views.kv('paged');
  await Promise.all(Array.from({ length: 120 }, (_, i) => bucket.put(`key.${100 + i}`, 'old')));
  const loading = Promise.withResolvers<undefined>();
  await page.route('**/do/keys', (route) => loading.promise.then(() => route.continue()), { times: 1 });
  await Promise.all([page.waitForRequest('**/do/keys'), visit('buckets/$G/paged')]);
  assert.match(await page.getByRole('main').innerText(), /Loading …$/);
  loading.resolve(undefined);
  await button(page, 'Load more').click();
  await openValue(page, 'key.180');
  await answer(page, 'Put', { Value: 'new' });
  await item(page, /key\.180.*new/).waitFor();
  await sees(page, '100 of up to 120 keys');
});

scene('open jobs say how many there are, and why a worker has no name', async ({ page, client, js, jsm, visit }) => {
  await jsm.streams.add({ name: 'OPEN' });
  await jsm.consumers.add('OPEN', WORKER);
  await Promise.all(Array.from({ length: 25 }, () => js.publish('OPEN')));
  for (let job = 0; job < 15; job++) await takeJob(client, 'OPEN');
  await visit('consumers/$G/OPEN/w');
  const jobs = part(page, 'Outstanding acks');
  await sees(jobs, '15 of 15, oldest first. Workers are recorded for pull consumers with a job setting');
  assert.equal(await jobs.getByRole('row', { name: /not recorded/ }).count(), 15);

  await jsm.consumers.add('OPEN', { ...WORKER, durable_name: 'named', metadata: { 'millrace.nak_delay': '1h' } });
  const worker = await connect({ servers: client.getServer(), user: 'ops', pass: 'secret', name: 'packer' });
  const consumer = await worker.jetstream(PATIENT).consumers.get('OPEN', 'named');
  const held: JsMsg[] = await Array.fromAsync(await consumer.fetch({ max_messages: 25 }));
  held[0]!.nak();
  await visit('consumers/$G/OPEN/named');
  await sees(jobs, '20 of 25, oldest first. For more, run "millrace consumer jobs"');
  await jobs.getByRole('row', { name: /^1 .*none: the message waits/ }).waitFor();
  await jobs.getByRole('row', { name: /^2 .*packer/ }).waitFor();
  await worker.close();
  await jobs.getByRole('row', { name: /^2 .*disconnected/ }).waitFor();
});

scene("dead letters are found behind another consumer's, or the list says how far it has searched", async (s) => {
  const { page, client, js, jsm, visit } = s;
  await jsm.streams.add({ name: 'BIN', subjects: ['bin.>'], metadata: { 'millrace.accept_dead_letters': 'true' } });
  const count = async (): Promise<number> => (await jsm.streams.info('BIN')).state.messages;
  const fail = async (stream: string, jobs: number): Promise<void> => {
    const wanted = (await count()) + jobs;
    await Promise.all(Array.from({ length: jobs }, () => js.publish(stream, `job of ${stream}`)));
    const consumer = await js.consumers.get(stream, 'w');
    for await (const job of await consumer.fetch({ max_messages: jobs, expires: 60_000 })) job.term();
    await client.flush();
    await waitFor('the dead letters', async () => (await count()) === wanted, 60_000);
  };
  for (const name of ['RARE', 'OFTEN']) {
    await jsm.streams.add({ name });
    await jsm.consumers.add(name, { ...WORKER, metadata: { 'millrace.dead_letter': 'bin' } });
  }
  await fail('RARE', 1);
  await fail('OFTEN', 500);
  await visit('consumers/$G/RARE/w');
  const letters = part(page, 'Dead letters');
  await item(letters, 'job of RARE').waitFor();
  await fail('OFTEN', 1600);
  await sees(letters, 'Searched back to sequence 102');
  await sees(letters, 'None in the part searched so far');
  await button(letters, 'Load older').click();
  await item(letters, 'job of RARE').waitFor();
  assert.doesNotMatch(await letters.innerText(), /Searched|Load older/);
});

scene("a consumer's form shows and edits one filter, several or none", async ({ page, jsm, visit }) => {
  await jsm.streams.add({ name: 'FILTERED', subjects: ['f.>'] });
  await jsm.consumers.add('FILTERED', { ...WORKER, filter_subjects: ['f.a', 'f.b'] });
  await visit('consumers/$G/FILTERED/w');
  let shown = 'f.a, f.b';
  for (const [typed, one, several] of [
    ['f.a, f.b, f.c', undefined, ['f.a', 'f.b', 'f.c']],
    ['f.c', 'f.c', undefined],
    ['f.c, f.d', undefined, ['f.c', 'f.d']],
    ['', undefined, undefined],
  ] as const) {
    await shows(page, shown.includes(',') ? 'filter_subjects' : 'filter_subject', shown);
    await openDialog(page, page, 'Edit …');
    assert.equal(await page.getByLabel('Filter subject').inputValue(), shown);
    await answer(page, 'Save', { 'Filter subject': typed });
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    const { config } = await jsm.consumers.info('FILTERED', 'w');
    assert.deepEqual([config.filter_subject, config.filter_subjects], [one, several]);
    shown = typed;
  }
});

scene('a client that sends few but large messages is found by its rate of bytes', async ({ page, client }) => {
  const login = { servers: client.getServer(), user: 'ops', pass: 'secret' };
  const [bulky, chatty] = await Promise.all([
    connect({ ...login, name: 'bulky' }),
    connect({ ...login, name: 'chatty' }),
  ]);
  const ticking = setInterval(() => {
    bulky.publish('noise', Buffer.alloc(20_000));
    for (let i = 0; i < 10; i++) chatty.publish('noise', 'x');
  }, 100);
  try {
    await button(page, 'Bytes in').click();
    await page.locator('tbody tr:first-child', { hasText: /^bulky.*KiB\/s/ }).waitFor();
    await follow(page, 'bulky');
    await page.locator('dt:text-is("Bytes in") + dd', { hasText: 'KiB/s' }).waitFor();
  } finally {
    clearInterval(ticking);
    await Promise.all([bulky.close(), chatty.close()]);
  }
});

scene('a purge refuses a malformed subject', async ({ page, jsm, visit }) => {
  await jsm.streams.add({ name: 'MALFORMED', subjects: ['new.>'] });
  await visit('streams/$G/MALFORMED');
  for (const subject of ['new..a', 'new.>.a', 'new.a new.b']) {
    await openDialog(page, page, 'Purge …');
    await answer(page, 'Delete messages', { 'Only on this subject': subject, 'Name of the stream': 'MALFORMED' });
    await isRefused(page, `"${subject}" is not a valid subject`);
  }
});

scene('a push consumer shows its subscriber, and can be edited, retried and paused', async (s) => {
  const { page, client, js, jsm, visit } = s;
  await jsm.streams.add({ name: 'PUSHED' });
  const pushing = { deliver_subject: 'pushed', deliver_group: 'team' };
  await jsm.consumers.add('PUSHED', { ...WORKER, ...pushing });
  await js.publish('PUSHED', 'job');
  await visit('consumers/$G/PUSHED/w');
  const workers = part(page, 'Waiting workers');
  await sees(workers, 'None among the clients');
  const subscriber = await connect({ servers: client.getServer(), user: 'ops', pass: 'secret', name: 'listener' });
  try {
    const subscription = subscriber.subscribe('pushed', { queue: 'team', callback: () => undefined });
    await workers.getByRole('row', { name: /listener.*pushes/ }).waitFor();
    await page.getByRole('row', { name: /^1 1 .*not recorded/ }).waitFor();
    assert.doesNotMatch(await page.getByRole('main').innerText(), /Waiting pulls/);
    await openDialog(page, page, 'Retry …');
    await answer(page, 'Retry');
    await waitFor('the second delivery', () => subscription.getReceived() === 2);

    await openDialog(page, page, 'Edit …');
    await answer(page, 'Save', { 'Max ack pending': '7' });
    await shows(page, 'Outstanding acks', '1 of 7');
    assert.partialDeepStrictEqual((await jsm.consumers.info('PUSHED', 'w')).config, pushing);
    await openDialog(page, page, 'Pause …');
    await answer(page, 'Pause');
    await sees(page.locator('.heading'), 'paused');
    await button(page, 'Resume').click();
    await openDialog(page, page, 'Terminate …');
    await answer(page, 'Terminate');
    await shows(page, 'Outstanding acks', '0 of 7');
  } finally {
    await subscriber.close();
  }
});
