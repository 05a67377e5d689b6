/** Tests scheduled messages: stored messages that produce other messages at given times. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { subjectFilter, type StreamConfig } from '../../src/stream/index.ts';
import {
  checkpoint,
  headersOf,
  openFixture,
  readAll,
  sortedPages,
  START_US,
  type Fixture,
  THREE,
} from './stream-fixture.ts';
import { pass } from './timed.ts';

const CONFIG: Partial<StreamConfig> = {
  subjects: ['s.>'],
  allowMsgSchedules: true,
  allowMsgTtl: true,
  allowRollupHdrs: true,
};
const at = (ms: number): string => new Date(START_US / 1000 + ms).toISOString();
const headerLines = (fixture: Fixture, seq: number): string[] => headersOf(fixture, seq).trim().split('\r\n').slice(1);

test('an @at schedule produces its message at that time, and is removed', async () => {
  const fixture = await openFixture(CONFIG);
  await fixture.publish(
    's.at',
    {
      'Nats-Schedule': `@at ${at(5000)}`,
      'Nats-Schedule-Target': 's.t',
      'Nats-Schedule-TTL': '10s',
      'Nats-Schedule-Rollup': 'sub',
      A: 'b',
      'Nats-Msg-Id': 'x',
      'Nats-Expected-Stream': 'S',
    },
    'body',
  );
  await pass(fixture, 4900);
  assert.deepEqual(readAll(fixture.stream), ['1 s.at body']);
  assert.ok(headerLines(fixture, 1).includes('Nats-Rollup: sub'));
  await pass(fixture, 200);
  assert.deepEqual(readAll(fixture.stream), ['2 s.t body']);
  assert.deepEqual(headerLines(fixture, 2), [
    'A: b',
    'Nats-Scheduler: s.at',
    'Nats-Schedule-Next: purge',
    'Nats-TTL: 10s',
    'Nats-Rollup: sub',
  ]);
});

test('a due schedule fires while new schedules arrive in every turn', async () => {
  const fixture = await openFixture(CONFIG);
  const plan = (subject: string, ms: number): void => {
    const headers = { 'Nats-Schedule': `@at ${at(ms)}`, 'Nats-Schedule-Target': 's.t' };
    fixture.submit([{ subject, headers, payload: subject }]);
  };
  plan('s.second', 6);
  plan('s.first', 5);
  for (let turn = 0; turn < 30; turn++) {
    plan(`s.later.${turn}`, 86_400_000);
    await fixture.group.run();
    fixture.runtime.advance(0.5);
  }
  const products = readAll(fixture.stream).filter((line) => line.includes(' s.t '));
  assert.deepEqual(
    products.map((line) => line.split(' ')[2]),
    ['s.first', 's.second'],
  );
});

test('a repeating schedule stays, and its messages name the next time', async () => {
  const fixture = await openFixture(CONFIG);
  await fixture.publish('s.every', { 'Nats-Schedule': '@every 2s', 'Nats-Schedule-Target': 's.t' }, 'x');
  await pass(fixture, 4200);
  assert.deepEqual(readAll(fixture.stream), ['1 s.every x', '2 s.t x', '3 s.t x']);
  assert.deepEqual(headerLines(fixture, 2).at(-1), `Nats-Schedule-Next: ${at(4000).replace('.000', '')}`);
});

test('a schedule copies the last message of its source subject, or its own payload if there is none', async () => {
  const fixture = await openFixture(CONFIG);
  const headers = {
    'Nats-Schedule': '@every 1s',
    'Nats-Schedule-Target': 's.t',
    'Nats-Schedule-Source': 's.src',
    Z: 'z',
  };
  await fixture.publish('s.every', headers, 'own');
  await pass(fixture, 1200);
  await fixture.publish('s.src', { Q: 'q', 'Nats-TTL': '9', 'Nats-Msg-Id': 'i' }, 'source');
  await pass(fixture, 1000);
  assert.deepEqual(readAll(fixture.stream).slice(1), ['2 s.t own', '3 s.src source', '4 s.t source']);
  assert.deepEqual(headerLines(fixture, 4).slice(0, 2), ['Q: q', 'Nats-Scheduler: s.every']);
});

test('a schedule ends when its message is deleted, purged, replaced or cancelled by a header', async () => {
  const fixture = await openFixture(CONFIG);
  const every = { 'Nats-Schedule': '@every 1s', 'Nats-Schedule-Target': 's.t' };
  for (const subject of ['s.1', 's.2', 's.3', 's.4']) await fixture.publish(subject, every);
  const done = [
    fixture.stream.execute({ op: 'deleteMessage', seq: 1, erase: false }),
    fixture.stream.execute({ op: 'purge', filter: 's.2', seq: undefined, keep: undefined }),
  ];
  await fixture.group.run();
  await Promise.all(done);
  await fixture.publish('s.3', {}, 'plain');
  await fixture.publish('s.t', { 'Nats-Scheduler': 's.4', 'Nats-Schedule-Next': 'purge' }, 'last');
  await pass(fixture, 3000);
  assert.deepEqual(readAll(fixture.stream), ['3 s.3 ', '5 s.3 plain', '6 s.t last']);
});

test('a schedule continues after a restart, and fires once for all the times that it missed', async () => {
  const fixture = await openFixture(CONFIG, THREE);
  await fixture.publish('s.every', { 'Nats-Schedule': '@every 10s', 'Nats-Schedule-Target': 's.t' });
  await pass(fixture, 10_500);
  const pages = new Map<string, Buffer>();
  await checkpoint(fixture.machine, pages);
  await fixture.group.depose();
  await fixture.machine.restore({ appliedIndex: fixture.group.status.lastApplied, pages: sortedPages(pages) });
  await pass(fixture, 64_500, 10_000);
  assert.equal(fixture.stream.state().lastSeq, 2);
  await fixture.group.reelect();
  await pass(fixture, 500);
  assert.equal(fixture.stream.state().lastSeq, 3);
  await pass(fixture, 4000);
  assert.equal(fixture.stream.state().lastSeq, 3);
  await pass(fixture, 1000);
  assert.equal(fixture.stream.state().lastSeq, 4);
});

test('a daily schedule that was due while the stream had no leader fires as soon as there is one', async () => {
  const fixture = await openFixture(CONFIG, THREE);
  const due = new Date(START_US / 1000 + 5000);
  const daily = `${due.getUTCSeconds()} ${due.getUTCMinutes()} ${due.getUTCHours()} * * *`;
  await fixture.publish('s.daily', { 'Nats-Schedule': daily, 'Nats-Schedule-Target': 's.t' }, 'x');
  await pass(fixture, 1000);
  await fixture.group.depose();
  await pass(fixture, 3_600_000, 600_000);
  await fixture.group.reelect();
  await pass(fixture, 500);
  assert.deepEqual(readAll(fixture.stream), ['1 s.daily x', '2 s.t x']);
  assert.ok(headerLines(fixture, 2).includes(`Nats-Schedule-Next: ${at(5000 + 86_400_000).replace('.000', '')}`));
  await pass(fixture, 60_000, 10_000);
  assert.equal(fixture.stream.state().lastSeq, 2);
});

test('after the clock is set back, intervals still fire, and a daily schedule does not repeat', async () => {
  const fixture = await openFixture(CONFIG);
  const due = new Date(START_US / 1000 + 5000);
  const daily = `${due.getUTCSeconds()} ${due.getUTCMinutes()} ${due.getUTCHours()} * * *`;
  await fixture.publish('s.daily', { 'Nats-Schedule': daily, 'Nats-Schedule-Target': 's.day' });
  await fixture.publish('s.every', { 'Nats-Schedule': '@every 10s', 'Nats-Schedule-Target': 's.t' });
  await fixture.publish('s.cron', { 'Nats-Schedule': '*/10 * * * * *', 'Nats-Schedule-Target': 's.c' });
  const counts = async (): Promise<number[]> => {
    const found = new Map(
      (await fixture.stream.subjectCounts(subjectFilter(['s.>'])!, { offset: 0, limit: 100 })).page,
    );
    return ['s.day', 's.t', 's.c'].map((subject) => found.get(subject) ?? 0);
  };
  await pass(fixture, 20_500);
  assert.deepEqual(await counts(), [1, 2, 2]);
  fixture.runtime.wallAheadMs = -3_600_000;
  await fixture.publish('s.new', { 'Nats-Schedule': '@every 10s', 'Nats-Schedule-Target': 's.later' });
  await pass(fixture, 60_000);
  const [day, every, cron] = await counts();
  assert.equal(day, 1);
  assert.ok(every! >= 7 && every! <= 8, `${every}`);
  assert.ok(cron! >= 7 && cron! <= 8, `${cron}`);
  const later = [...(await fixture.stream.subjectCounts(subjectFilter(['s.later'])!, { offset: 0, limit: 1 })).page];
  assert.ok(later[0]![1] >= 5, `${later[0]![1]}`);
});

test('after the clock is set forward, schedules that are then due fire at once', async () => {
  const fixture = await openFixture(CONFIG);
  await fixture.publish('s.at', { 'Nats-Schedule': `@at ${at(3_600_000)}`, 'Nats-Schedule-Target': 's.t' }, 'x');
  await pass(fixture, 1000);
  fixture.runtime.wallAheadMs = 3_600_000;
  await pass(fixture, 1500);
  assert.deepEqual(readAll(fixture.stream), ['2 s.t x']);
});

test('an @at schedule whose time has already passed fires at once', async () => {
  const fixture = await openFixture(CONFIG);
  await fixture.publish('s.at', { 'Nats-Schedule': '@at 2020-01-01T00:00:00Z', 'Nats-Schedule-Target': 's.t' }, 'x');
  await pass(fixture, 500);
  assert.deepEqual(readAll(fixture.stream), ['2 s.t x']);
});

test('if two leaders fire a schedule for the same time, it produces one message', async () => {
  const fixture = await openFixture(CONFIG);
  await fixture.publish('s.every', { 'Nats-Schedule': '@every 1s', 'Nats-Schedule-Target': 's.t' });
  await pass(fixture, 500);
  fixture.runtime.advance(600);
  for (let turn = 0; turn < 100 && fixture.group.pending.length === 0; turn++) await Promise.resolve();
  const [body] = fixture.group.pending;
  assert.ok(body);
  fixture.group.proposeForeign(body);
  await pass(fixture, 250);
  assert.equal(fixture.stream.state().lastSeq, 2);
});

test('a schedule with an unknown time zone is refused', async () => {
  const fixture = await openFixture(CONFIG);
  const headers = { 'Nats-Schedule': '@daily', 'Nats-Schedule-Target': 's.t', 'Nats-Schedule-Time-Zone': 'Foo/Bar' };
  const reply = (await fixture.publish('s.x', headers)) as { error?: { err_code: number } };
  assert.equal(reply.error?.err_code, 10223);
});

test('a schedule on the target of another one stays, until it has fired or a client replaces it', async () => {
  const fixture = await openFixture(CONFIG);
  const schedule = (subject: string, ms: number, target: string): Promise<unknown> =>
    fixture.publish(subject, { 'Nats-Schedule': `@at ${at(ms)}`, 'Nats-Schedule-Target': target }, subject);
  await schedule('s.kept', 3000, 's.out');
  await schedule('s.replaced', 3000, 's.out');
  await schedule('s.a', 1000, 's.kept');
  await schedule('s.b', 1500, 's.replaced');
  await pass(fixture, 2000);
  await fixture.publish('s.replaced', {}, 'plain');
  await pass(fixture, 2000);
  assert.deepEqual(readAll(fixture.stream), [
    '2 s.replaced s.replaced',
    '5 s.kept s.a',
    '6 s.replaced s.b',
    '7 s.replaced plain',
    '8 s.out s.kept',
  ]);
});
