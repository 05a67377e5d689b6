/** The web console in a browser: its warnings, notices, states, buttons and lists agree with the server. */
import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { connect, RetentionPolicy } from 'nats';
import type { Page, Route } from 'playwright-core';
import { SUBJECTS_REFRESH_MS } from '../../src/console/time-limits.ts';
import { waitFor } from '../harness/wait-for.ts';
import { answer, button, follow, insist, item, openDialog, scene, sees, shows, takeJob } from './console-stage.ts';
import { warns, WORKER } from './console-stage.ts';

scene('an edit that removes messages or subjects warns first', async ({ page, js, jsm, visit }) => {
  await jsm.streams.add({ name: 'SHRINK', subjects: ['shrink.>'] });
  for (let i = 0; i < 5; i++) await js.publish('shrink.a');
  const messages = async (): Promise<number> => (await jsm.streams.info('SHRINK')).state.messages;
  await visit('streams/$G/SHRINK');
  await openDialog(page, page, 'Edit …');
  await answer(page, 'Save', { Subjects: '' });
  await warns(page, 'SHRINK will no longer store shrink.>');
  await answer(page, 'Save', { Subjects: 'shrink.>', 'Maximum age': '100ms' });
  await warns(page, 'keeps messages only for 100ms');
  await page.getByLabel('Retention').selectOption('interest');
  await answer(page, 'Save', { 'Maximum age': '' });
  await warns(page, 'only the messages that a consumer needs; it has 5 messages now');
  await answer(page, 'Save');
  await page.getByLabel('Do it anyway').check();
  // The consent ends with the next change of a field.
  await page.getByLabel('Retention').selectOption('limits');
  await answer(page, 'Save', { 'Maximum messages': '2' });
  await warns(page, 'only the newest 2 messages; it has 5 messages now');
  assert.equal(await messages(), 5);
  await insist(page, 'Save');
  await sees(page, 'SHRINK is changed. SHRINK held 5 messages and holds 2.');
  assert.equal(await messages(), 2);
});

scene('a reset beyond the last message, and a narrower filter, warn first', async ({ page, js, jsm, visit }) => {
  await jsm.streams.add({ name: 'SKIP', subjects: ['skip.>'], retention: RetentionPolicy.Interest });
  await jsm.consumers.add('SKIP', WORKER);
  await js.publish('skip.a');
  await visit('consumers/$G/SKIP/w');
  await openDialog(page, page, 'Edit …');
  await answer(page, 'Save', { 'Filter subject': 'skip.b' });
  await warns(page, 'outside the new filter only if another consumer needs them');
  await insist(page, 'Save');
  await waitFor('the removal', async () => (await jsm.streams.info('SKIP')).state.messages === 0);
  await js.publish('skip.b');
  await openDialog(page, page, 'Reset …');
  await answer(page, 'Reset', { 'First sequence': '100' });
  await warns(page, 'skip 1 unfinished message, and all new ones before 100');
  assert.equal((await jsm.consumers.info('SKIP', 'w')).num_pending, 1);
  await insist(page, 'Reset');
  await sees(page, 'w continues with message 100');
  await js.publish('skip.b');
  assert.equal((await jsm.consumers.info('SKIP', 'w')).num_pending, 0);
});

scene("a new value overwrites a client's newer one only after a warning", async ({ page, js, visit }) => {
  const bucket = await js.views.kv('raced');
  await bucket.put('theme', 'light');
  await visit('buckets/$G/raced');
  await item(page, 'light').locator('summary').click();
  await openDialog(page, page, 'Put a new value …');
  await bucket.put('theme', 'dark');
  await answer(page, 'Put', { Value: 'blue' });
  await warns(page, 'got revision 2');
  await bucket.put('theme', 'darker');
  await insist(page, 'Put');
  await warns(page, 'got revision 3');
  await insist(page, 'Put');
  await sees(page, 'theme has revision 4');
  await button(page, 'Put a key …').waitFor();
});

scene('a mistyped filter, and a key behind a delayed job, are not green', async ({ page, client, js, jsm, visit }) => {
  await jsm.streams.add({ name: 'MISSED', subjects: ['missed.>'], retention: RetentionPolicy.Workqueue });
  await jsm.consumers.add('MISSED', { ...WORKER, filter_subject: 'missed.mail' });
  await jsm.streams.add({ name: 'LATER' });
  await jsm.consumers.add('LATER', { ...WORKER, metadata: { 'millrace.order_by': 'subject' } });
  for (const subject of ['missed.mail', 'missed.mail', 'LATER', 'LATER']) await js.publish(subject);
  await takeJob(client, 'MISSED', '+ACK');
  await jsm.consumers.update('MISSED', 'w', { filter_subject: 'missed.mial' });
  await takeJob(client, 'LATER', '-NAK {"delay":600000000000}');
  const worker = client.subscribe('_INBOX.later');
  client.publish('$JS.API.CONSUMER.MSG.NEXT.LATER.w', '', { reply: worker.getSubject() });
  await visit('consumers');
  await page.getByRole('row', { name: /MISSED.*1 job without a consumer/ }).waitFor();
  await page.getByRole('row', { name: /LATER.*keys blocked/ }).waitFor();
  worker.unsubscribe();
});

scene('a notice says if nothing was created, changed or kept', async ({ page, jsm, visit }) => {
  await jsm.streams.add({ name: 'TWICE' });
  await jsm.consumers.add('TWICE', { durable_name: 'plain', ack_policy: WORKER.ack_policy });
  await jsm.consumers.add('TWICE', { ...WORKER, backoff: [60e9], max_deliver: 3 });
  await jsm.streams.add({ name: 'UNHEARD', retention: RetentionPolicy.Interest });
  await visit('streams');
  await openDialog(page, page, 'New stream …');
  await answer(page, 'Create', { Name: 'TWICE' });
  await sees(page, 'TWICE exists already');
  await visit('streams/$G/TWICE');
  await openDialog(page, page, 'New consumer …');
  await answer(page, 'Create', { Name: 'plain' });
  await sees(page, 'plain exists already');
  await openDialog(page, page, 'Edit …');
  await answer(page, 'Save');
  await sees(page, 'TWICE stays as it was');
  await visit('consumers/$G/TWICE/w');
  await button(page, 'Reset …').waitFor();
  await openDialog(page, page, 'Edit …');
  await answer(page, 'Save', { 'Ack wait': '5m' });
  await sees(page, 'w stays as it was: the ack wait is 1m and not 5m');
  await visit('streams/$G/UNHEARD');
  await openDialog(page, page, 'Publish …');
  await answer(page, 'Publish', { Subject: 'UNHEARD' });
  await sees(page, 'Not kept');
});

scene('a lost answer is no failure, and the second click stores nothing more', async ({ page, jsm, visit }) => {
  await jsm.streams.add({ name: 'ONCE' });
  await visit('streams/$G/ONCE');
  const loseAnswer = async (route: Route): Promise<void> => {
    await route.fetch();
    await route.abort();
  };
  await page.route('**/do/publish', loseAnswer, { times: 1 });
  await openDialog(page, page, 'Publish …');
  await answer(page, 'Publish', { Subject: 'ONCE', Payload: 'pay' });
  await warns(page, 'may or may not have been done');
  assert.equal((await jsm.streams.info('ONCE')).state.messages, 1);
  await answer(page, 'Publish');
  await sees(page, 'Stored as message 1');
  await openDialog(page, page, 'Publish …');
  await answer(page, 'Publish', { Subject: 'ONCE', Payload: 'pay' });
  await sees(page, 'Stored as message 2');
});

async function search(page: Page, words: string): Promise<void> {
  await page.getByLabel('Name', { exact: true }).fill(words);
  await button(page, 'Search').click();
}

scene('objects are found by any name, with any metadata, and in mirrors of mirrors', async (s) => {
  const { page, js, jsm, visit } = s;
  const store = await js.views.os('papers');
  const names = [...Array.from({ length: 49 }, (_, i) => `A${i}`), 'Möller.pdf', 'Müller.pdf', 'résumé.pdf'];
  await Promise.all(names.map((name) => store.putBlob({ name }, Buffer.from('x'))));
  await store.putBlob({ name: 'wordy', metadata: { notes: 'n'.repeat(20_000) } }, Buffer.from('content'));
  await (await js.views.kv('first')).put('colour', 'red');
  for (const [name, origin] of [
    ['OBJ_shadow', 'OBJ_papers'],
    ['KV_second', 'KV_first'],
    ['KV_third', 'KV_second'],
  ] as const) {
    await jsm.streams.add({ name, mirror: { name: origin } });
    const { last_seq: last } = (await jsm.streams.info(origin)).state;
    await waitFor('the mirror', async () => (await jsm.streams.info(name)).state.last_seq === last);
  }
  await visit('buckets/$G/third');
  await item(page, /colour.*red/).waitFor();
  await visit('objects/$G/shadow');
  await button(page, 'Load more').click();
  await sees(page, ', 53 objects by name');
  await search(page, 'résumé');
  await sees(page, ', 1 object by name');
  await item(page, 'résumé.pdf').waitFor();
  await search(page, 'wordy');
  await item(page, 'wordy').locator('summary').click();
  const [saved] = await Promise.all([page.waitForEvent('download'), button(page, 'Download').click()]);
  assert.equal(await text(await saved.createReadStream()), 'content');
});

scene('connections are sorted by the rates that they show, and found by their address', async ({ page, client }) => {
  const login = { servers: client.getServer(), user: 'ops', pass: 'secret' };
  const [before, now] = await Promise.all([connect({ ...login, name: 'before' }), connect({ ...login, name: 'now' })]);
  for (let i = 0; i < 50_000; i++) before.publish('noise');
  await before.flush();
  const ticking = setInterval(() => {
    now.publish('noise');
  }, 50);
  try {
    await button(page, 'In').click();
    await sees(page, 'by in');
    await page.getByRole('row', { name: /^before .* 0\/s 0\/s/ }).waitFor();
    const first = page.locator('tbody tr:first-child', { hasText: /^now/ });
    const [address] = /127\.0\.0\.1:\d+/.exec(await first.innerText())!;
    await page.getByRole('searchbox').fill(` ${address} `);
    await sees(page, '1 of 1,');
    await first.waitFor();
  } finally {
    clearInterval(ticking);
    await Promise.all([before.close(), now.close()]);
  }
});

scene("subjects follow a purge, and a key's history follows a put", async ({ page, js, jsm, visit }) => {
  await jsm.streams.add({ name: 'SWEPT' });
  await js.publish('SWEPT');
  await (await js.views.kv('followed', { history: 5 })).put('theme', 'light');
  await visit('streams/$G/SWEPT');
  await sees(page, '1 of 1 subject');
  await openDialog(page, page, 'Purge …');
  await answer(page, 'Delete messages', { 'Name of the stream': 'SWEPT' });
  await shows(page, 'Messages', '0');
  // The subjects would be counted again after a while in any case.
  await page.getByText('No subjects').waitFor({ timeout: SUBJECTS_REFRESH_MS / 2 });

  await visit('buckets/$G/followed');
  await item(page, 'light').locator('summary').click();
  await openDialog(page, page, 'Put a key …');
  await answer(page, 'Put', { Key: 'theme', Value: 'dark' });
  await insist(page, 'Put');
  await item(page.getByRole('region', { name: 'History' }), 'dark').waitFor();
});

scene('dead letters are found in a new stream, and going back closes a dialog', async (s) => {
  const { page, client, js, jsm, visit } = s;
  const holder = { subjects: ['gone.>'], metadata: { 'millrace.accept_dead_letters': 'true' } };
  await jsm.streams.add({ name: 'GONE_OLD', ...holder });
  await jsm.streams.add({ name: 'MOVED' });
  await jsm.consumers.add('MOVED', { ...WORKER, metadata: { 'millrace.dead_letter': 'gone' } });
  await visit('consumers/$G/MOVED/w');
  await sees(page, 'No dead letters.');
  await jsm.streams.update('GONE_OLD', { subjects: ['elsewhere'] });
  await jsm.streams.add({ name: 'GONE_NEW', ...holder });
  await js.publish('MOVED', 'hopeless');
  await takeJob(client, 'MOVED', '+TERM');
  await item(page.getByRole('region', { name: 'Dead letters' }), 'hopeless').waitFor();

  await follow(page, 'GONE_NEW');
  await openDialog(page, page, 'Purge …');
  await page.goBack();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
});
