/** Tests reading a stream in order. */
import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { test } from 'node:test';
import type { Seq } from '../../src/base/brand.ts';
import { emptyStoredMessage, subjectFilter, type CursorStep, type StreamCursor } from '../../src/stream/index.ts';
import { checkpoint, describe, openFixture, sortedPages, THREE, nthEntry, type Fixture } from './stream-fixture.ts';

function drain(cursor: StreamCursor): [string[], CursorStep] {
  const found: string[] = [];
  for (;;) {
    const step = cursor.advance();
    if (step !== 'message') return [found, step];
    found.push(describe(cursor.view));
  }
}

function open(fixture: Fixture, position = 1, subjects: string[] = [], onReady = (): void => undefined) {
  const filter = subjectFilter(subjects);
  return fixture.stream.openCursor({ position: position as Seq, filter, onReady });
}

test('a cursor at the end of a stream continues with messages published later', async () => {
  const fixture = await openFixture();
  const cursor = open(fixture);
  assert.deepEqual(drain(cursor), [[], 'end']);
  await fixture.publish('a', {}, '1');
  assert.deepEqual(drain(cursor), [['1 a 1'], 'end']);
  await fixture.publish('a', {}, '2');
  assert.deepEqual(drain(cursor), [['2 a 2'], 'end']);
});

test('a cursor at the end of a stream keeps no record in memory', async () => {
  const fixture = await openFixture();
  await fixture.publish('a');
  const cursor = open(fixture);
  drain(cursor);
  assert.equal(cursor.view.buffer.length, 0);
});

test('a cursor skips messages that are removed while it reads', async () => {
  const fixture = await openFixture();
  fixture.submit([1, 2, 3, 4].map((i) => ({ subject: 'a', payload: `${i}` })));
  await fixture.group.run();
  for (const payload of ['5', '6']) await fixture.publish('a', {}, payload);
  const cursor = open(fixture);
  assert.equal(cursor.advance(), 'message');
  for (const seq of [2, 3, 5]) {
    const result = fixture.stream.execute({ op: 'deleteMessage', seq, erase: false });
    await fixture.group.run();
    await result;
  }
  assert.equal(cursor.countPending(), 2);
  assert.deepEqual(drain(cursor), [['4 a 4', '6 a 6'], 'end']);
});

test('a cursor waits while a record is read from disk, and other cursors continue meanwhile', async () => {
  const fixture = await openFixture();
  await fixture.publish('a', {}, '1');
  await fixture.publish('b', {}, '2');
  fixture.group.coldRecords.add(nthEntry(1));
  let ready = 0;
  const cursor = open(fixture, 1, [], () => ready++);
  assert.equal(cursor.advance(), 'wait');
  assert.deepEqual(drain(open(fixture, 2)), [['2 b 2'], 'end']);
  const into = emptyStoredMessage();
  assert.equal(
    fixture.stream.read(1 as Seq, into, () => ready++),
    'wait',
  );
  await setImmediate();
  assert.equal(ready, 2);
  assert.equal(
    fixture.stream.read(1 as Seq, into, () => ready++),
    'message',
  );
  assert.deepEqual(drain(cursor), [['1 a 1', '2 b 2'], 'end']);
});

test('a cursor reports a damaged record as lost, and continues after it', async () => {
  const fixture = await openFixture();
  fixture.submit([{ subject: 'a' }, { subject: 'a' }]);
  await fixture.group.run();
  await fixture.publish('b', {}, '3');
  fixture.group.corruptRecords.add(nthEntry(1));
  const cursor = open(fixture);
  assert.equal(cursor.advance(), 'wait');
  await setImmediate();
  assert.equal(cursor.advance(), 'lost');
  assert.equal(cursor.position, 3);
  assert.deepEqual(drain(cursor), [['3 b 3'], 'end']);
});

test('if other replicas have a damaged record too, a cursor waits until it is repaired', async () => {
  const fixture = await openFixture({}, THREE);
  await fixture.publish('a', {}, '1');
  const index = fixture.group.status.lastApplied;
  fixture.group.corruptRecords.add(index);
  const cursor = open(fixture);
  assert.equal(cursor.advance(), 'wait');
  await setImmediate();
  for (let attempt = 0; attempt < 100; attempt++) {
    assert.deepEqual([cursor.advance(), cursor.position, cursor.unreadSeq], ['unavailable', 1, 1]);
    fixture.runtime.advance(1000);
    assert.equal(cursor.advance(), 'wait');
    await setImmediate();
  }
  fixture.group.corruptRecords.clear();
  fixture.group.coldRecords.add(index);
  fixture.runtime.advance(1000);
  assert.equal(cursor.advance(), 'wait');
  await setImmediate();
  assert.deepEqual(drain(cursor), [['1 a 1'], 'end']);
});

test('a cursor with a filter reads only records that contain a matching message', async () => {
  const fixture = await openFixture();
  for (const subject of ['a', 'b.1', 'a', 'b.2', 'a']) await fixture.publish(subject);
  for (const index of [1, 3, 5]) fixture.group.corruptRecords.add(nthEntry(index));
  assert.deepEqual(drain(open(fixture, 1, ['b.*'])), [['2 b.1 ', '4 b.2 '], 'end']);
  assert.deepEqual(drain(open(fixture, 3, ['b.1', 'b.2'])), [['4 b.2 '], 'end']);
});

test('a search for a few subjects skips other messages, and a long one for many pauses so that other tasks can run', async () => {
  const fixture = await openFixture();
  const batch = Array.from({ length: 10_000 }, (_, i) => ({ subject: `a.${i % 2}` }));
  for (let i = 0; i < 6; i++) {
    fixture.submit(batch);
    await fixture.group.run();
  }
  await fixture.publish('z.1', {}, 'found');
  assert.deepEqual(drain(open(fixture, 1, ['z.*', 'y.*'])), [['60001 z.1 found'], 'end']);
  fixture.submit(Array.from({ length: 2000 }, (_, i) => ({ subject: `y.${i}` })));
  await fixture.group.run();
  let ready = 0;
  const cursor = open(fixture, 1, ['z.*', 'y.*'], () => ready++);
  let waits = 0;
  for (; cursor.advance() === 'wait'; waits++) fixture.runtime.advance(0);
  assert.ok(waits >= 1 && waits <= 4, `${waits} pauses`);
  assert.deepEqual([ready, cursor.view.seq], [waits, 60_001]);
});

test('a rejected message in a batch does not shift the sequences of the messages after it', async () => {
  const fixture = await openFixture();
  const wrong = { subject: 'x', headers: { 'Nats-Expected-Stream': 'T' } };
  fixture.submit([wrong, { subject: 'a', payload: '1' }, wrong, wrong, { subject: 'b', payload: '2' }]);
  await fixture.group.run();
  assert.deepEqual(drain(open(fixture)), [['1 a 1', '2 b 2'], 'end']);
  const into = emptyStoredMessage();
  assert.equal(
    fixture.stream.read(2 as Seq, into, () => undefined),
    'message',
  );
  assert.equal(describe(into), '2 b 2');
});

test("a cursor continues after the stream's state was replaced by a checkpoint", async () => {
  const source = await openFixture();
  for (const payload of ['1', '2', '3']) await source.publish('a', {}, payload);
  const pages = new Map<string, Buffer>();
  await checkpoint(source.machine, pages);
  const fixture = await openFixture();
  const cursor = open(fixture, 2, ['a']);
  assert.deepEqual(drain(cursor), [[], 'end']);
  cursor.seek(2 as Seq);
  await fixture.group.continueLog(source.group);
  await fixture.machine.restore({ appliedIndex: nthEntry(3), pages: sortedPages(pages) });
  assert.deepEqual(drain(cursor), [['2 a 2', '3 a 3'], 'end']);
  assert.equal(cursor.countPending(), 0);
});
