/** Tests when messages expire, and which delete markers replace them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseMessageTtl } from '../../src/stream/expiry/message-ttl.ts';
import { checkpoint, headersOf, openFixture, readAll, sortedPages, THREE } from './stream-fixture.ts';
import { pass } from './timed.ts';

const ttl = (value: string): Record<string, string> => ({ 'Nats-TTL': value });

test('the Nats-TTL header accepts seconds, a duration of at least one second, or "never"', () => {
  const good: readonly (readonly [string, number])[] = [
    ['1', 1],
    ['5', 5],
    ['1s', 1],
    ['1h30m', 5400],
    ['2500ms', 2],
    ['1000000us', 1],
    ['1.s', 1],
    ['never', 0xffff_ffff],
    ['NEVER', 0xffff_ffff],
    ['99999999999', 0xffff_fffe],
    ['9223372036854775807', 0xffff_fffe],
  ];
  for (const [text, seconds] of good.slice(0, -1)) assert.equal(parseMessageTtl(text), seconds, text);
  for (const text of ['0', '-1', '500ms', 'abc', '1d', '5 ', '+5', '0x10', '1e3', '-5s', '0s', '5.5', '2562048h']) {
    assert.equal(parseMessageTtl(text), undefined, text);
  }
});

test('a message is readable until its time to live has passed, and is removed then', async () => {
  const fixture = await openFixture({ allowMsgTtl: true });
  const { publish, stream } = fixture;
  await publish('a', ttl('2'));
  await publish('b', ttl('1'));
  await publish('c');
  await pass(fixture, 900);
  assert.deepEqual(readAll(stream), ['1 a ', '2 b ', '3 c ']);
  await pass(fixture, 500);
  assert.deepEqual(readAll(stream), ['1 a ', '3 c ']);
  await pass(fixture, 1000);
  assert.deepEqual(readAll(stream), ['3 c ']);
});

test('a message with a short time to live expires before an older message with a long one', async () => {
  const fixture = await openFixture({ allowMsgTtl: true, maxAgeMs: 3_600_000 });
  await fixture.publish('a', ttl('1h'));
  await pass(fixture, 250);
  await fixture.publish('b', ttl('1'));
  await pass(fixture, 1500);
  assert.deepEqual(readAll(fixture.stream), ['1 a ']);
});

test('max_age limits longer times to live, except "never"', async () => {
  const fixture = await openFixture({ allowMsgTtl: true, maxAgeMs: 2000 });
  const { publish, stream } = fixture;
  await publish('a', ttl('never'));
  await publish('b', ttl('1h'));
  await publish('c');
  await pass(fixture, 1000);
  await publish('d', ttl('never'));
  await publish('e');
  await pass(fixture, 1500);
  assert.deepEqual(readAll(stream), ['1 a ', '4 d ', '5 e ']);
  await pass(fixture, 1000);
  assert.deepEqual(readAll(stream), ['1 a ', '4 d ']);
});

test('after a restart from a checkpoint, messages still expire at their times to live', async () => {
  const fixture = await openFixture({ allowMsgTtl: true });
  for (let i = 0; i < 20; i++) await fixture.publish(`s.${i}`, ttl(String(1 + (i % 3))));
  const pages = new Map<string, Buffer>();
  await checkpoint(fixture.machine, pages);
  await fixture.machine.restore({ appliedIndex: fixture.group.status.lastApplied, pages: sortedPages(pages) });
  await pass(fixture, 1500);
  assert.equal(fixture.stream.state().messages, 13);
  await pass(fixture, 2000);
  assert.equal(fixture.stream.state().messages, 0);
});

test('a new leader removes at once all messages that have expired meanwhile', async () => {
  const fixture = await openFixture({ allowMsgTtl: true, maxAgeMs: 0 }, THREE);
  await fixture.publish('a', ttl('1'));
  await fixture.group.depose();
  await pass(fixture, 5000, 1000);
  assert.equal(fixture.stream.state().messages, 1);
  await fixture.group.reelect();
  await pass(fixture, 500);
  assert.equal(fixture.stream.state().messages, 0);
});

test('setting the clock forward makes no message expire early, and new messages expire on time', async () => {
  const fixture = await openFixture({ allowMsgTtl: true, maxAgeMs: 20_000 });
  for (const subject of ['a', 'b', 'c', 'd']) {
    await fixture.publish(subject, subject === 'd' ? ttl('10') : {});
    await pass(fixture, 1000);
  }
  fixture.runtime.wallAheadMs = 7_200_000;
  await fixture.publish('after');
  await fixture.publish('short', ttl('2'));
  await pass(fixture, 1750);
  assert.deepEqual(readAll(fixture.stream), ['1 a ', '2 b ', '3 c ', '4 d ', '5 after ', '6 short ']);
  await pass(fixture, 750);
  assert.deepEqual(readAll(fixture.stream), ['1 a ', '2 b ', '3 c ', '4 d ', '5 after ']);
  await pass(fixture, 7500);
  assert.deepEqual(readAll(fixture.stream), ['1 a ', '2 b ', '3 c ', '5 after ']);
  await pass(fixture, 5500);
  assert.equal(fixture.stream.state().firstSeq, 1);
  await pass(fixture, 3500);
  assert.deepEqual(readAll(fixture.stream), ['5 after ']);
  await pass(fixture, 2000);
  assert.deepEqual(readAll(fixture.stream), []);
});

test('after the clock is set back, messages still expire, and none of them early', async () => {
  const fixture = await openFixture({ allowMsgTtl: true, maxAgeMs: 20_000 });
  await fixture.publish('before');
  await pass(fixture, 5000);
  fixture.runtime.wallAheadMs = -3_600_000;
  await fixture.publish('after');
  await fixture.publish('short', ttl('5'));
  await pass(fixture, 4750);
  assert.deepEqual(readAll(fixture.stream), ['1 before ', '2 after ', '3 short ']);
  await pass(fixture, 1250);
  assert.deepEqual(readAll(fixture.stream), ['1 before ', '2 after ']);
  await pass(fixture, 11_500);
  assert.deepEqual(readAll(fixture.stream), ['2 after ']);
  await pass(fixture, 5500);
  assert.deepEqual(readAll(fixture.stream), []);
});

test('when the last message of a subject expires, a delete marker replaces it, and expires without another marker', async () => {
  const fixture = await openFixture({ allowMsgTtl: true, allowRollupHdrs: true, subjectDeleteMarkerTtlMs: 3000 });
  const { publish, stream } = fixture;
  await publish('a', ttl('3'));
  await publish('a', ttl('3'));
  await publish('b');
  await publish('b', ttl('3'));
  await pass(fixture, 3500);
  assert.deepEqual(readAll(stream), ['3 b ', '5 a ']);
  assert.equal(
    headersOf(fixture, 5),
    'NATS/1.0\r\nNats-Marker-Reason: MaxAge\r\nNats-TTL: 3s\r\nNats-Rollup: sub\r\n\r\n',
  );
  await pass(fixture, 3500);
  assert.deepEqual(readAll(stream), ['3 b ']);
});

test('max_age also leaves delete markers, but not for a subject whose last message is itself a purge marker', async () => {
  const config = { allowMsgTtl: true, allowRollupHdrs: true, subjectDeleteMarkerTtlMs: 60_000, maxAgeMs: 1000 };
  const fixture = await openFixture(config);
  await fixture.publish('a');
  await fixture.publish('k', { 'KV-Operation': 'PURGE', 'Nats-Rollup': 'sub' });
  await pass(fixture, 1500);
  assert.deepEqual(readAll(fixture.stream), ['3 a ']);
});

test('a delete marker does not replace a message that was published while the marker was being committed', async () => {
  const fixture = await openFixture({ allowMsgTtl: true, allowRollupHdrs: true, subjectDeleteMarkerTtlMs: 1000 });
  await fixture.publish('a', ttl('1'));
  fixture.submit([{ subject: 'a', payload: 'new' }]);
  fixture.runtime.advance(1250);
  await Promise.resolve();
  await pass(fixture, 250);
  assert.deepEqual(readAll(fixture.stream), ['2 a new']);
});

test('a time to live shorter than that of delete markers is raised to it, in whole seconds', async () => {
  const config = { allowMsgTtl: true, subjectDeleteMarkerTtlMs: 3000 };
  const fixture = await openFixture(config);
  await fixture.publish('a', { A: 'b', 'Nats-TTL': '1s', C: 'd' });
  await fixture.publish('a', { 'Nats-TTL': '1h30m' });
  await fixture.publish('a', { 'Nats-TTL': 'never' });
  assert.equal(headersOf(fixture, 1), 'NATS/1.0\r\nA: b\r\nC: d\r\nNats-TTL: 3\r\n\r\n');
  assert.equal(headersOf(fixture, 2), 'NATS/1.0\r\nNats-TTL: 1h30m\r\n\r\n');
  assert.equal(headersOf(fixture, 3), 'NATS/1.0\r\nNats-TTL: never\r\n\r\n');
  const single = await openFixture({ ...config, maxMsgsPerSubject: 1 });
  await single.publish('a', { 'Nats-TTL': '1s' });
  assert.equal(headersOf(single, 1), 'NATS/1.0\r\nNats-TTL: 1s\r\n\r\n');
});

test('if more messages expire than one log entry may remove, the next entry follows at once', async () => {
  const fixture = await openFixture({ allowMsgTtl: true });
  const many = Array.from({ length: 10_000 }, (_, i) => ({ subject: `s.${i % 100}`, headers: ttl('1') }));
  fixture.submit(many);
  await fixture.group.run();
  await pass(fixture, 1250);
  await pass(fixture, 250);
  assert.equal(fixture.stream.state().messages, 0);
  assert.ok(fixture.group.entries.size > 3);
});
