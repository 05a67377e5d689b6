/** Tests reading ahead for cursors that go through a stream in order. */
import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { test } from 'node:test';
import type { Seq } from '../../src/base/brand.ts';
import { ReadBudget, subjectFilter, type StreamCursor } from '../../src/stream/index.ts';
import { openFixture, type Fixture, nthEntry } from './stream-fixture.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** A stream whose records are all only on disk, with one message each. */
async function coldStream(
  messages: number,
  options: { bytes?: number; reads?: ReadBudget; subject?: (number: number) => string } = {},
): Promise<Fixture> {
  const { bytes = 10, reads, subject = () => 'a' } = options;
  const fixture = await openFixture({}, reads && { reads });
  const payload = 'x'.repeat(bytes);
  for (let number = 1; number <= messages; number++) await fixture.publish(subject(number), {}, payload);
  for (const index of fixture.group.entries.keys()) fixture.group.coldRecords.add(index);
  return fixture;
}

function open({ stream }: Fixture, position = 1, subjects: string[] = []): StreamCursor {
  const filter = subjectFilter(subjects);
  return stream.openCursor({ position: position as Seq, filter, onReady: () => undefined });
}

/** Reads up to `count` messages, and completes disk reads after each step. */
async function read(cursor: StreamCursor, count: number): Promise<{ waits: number; seqs: number[] }> {
  let waits = 0;
  const seqs: number[] = [];
  while (seqs.length < count) {
    const step = cursor.advance();
    if (step === 'message') seqs.push(cursor.view.seq);
    else if (step === 'end') break;
    else waits++;
    await setImmediate();
  }
  return { waits, seqs };
}

function upTo(count: number, from = 1): number[] {
  return Array.from({ length: count }, (_, at) => from + at);
}

test('a cursor that reads in order waits for the disk only at first, and gets every message once', async () => {
  const fixture = await coldStream(1000);
  const { waits, seqs } = await read(open(fixture), 1001);
  assert.deepEqual(seqs, upTo(1000));
  assert.equal(waits, 2);
  assert.deepEqual(fixture.group.reads, upTo(1000).map(nthEntry));
});

test('several cursors at the same position share the records read ahead', async () => {
  const fixture = await coldStream(300);
  const cursors = [open(fixture), open(fixture), open(fixture)];
  for (let message = 0; message < 300; message++) for (const cursor of cursors) await read(cursor, 1);
  // The first few records are left out: there, one cursor starts before the others.
  const shared = fixture.group.reads.filter((index) => index > nthEntry(10));
  assert.deepEqual(shared, upTo(290, 11).map(nthEntry));
});

test('reading single messages at scattered positions reads nothing ahead', async () => {
  const fixture = await coldStream(10);
  for (const position of [3, 7, 1, 8, 2]) await read(open(fixture, position), 1);
  const wanderer = open(fixture, 5);
  await read(wanderer, 1);
  wanderer.seek(10 as Seq);
  await read(wanderer, 1);
  wanderer.seek(4 as Seq);
  await read(wanderer, 1);
  assert.deepEqual(fixture.group.reads, [3, 7, 1, 8, 2, 5, 10, 4].map(nthEntry));
});

test('only matching records are read ahead for a filter that skips some', async () => {
  const fixture = await coldStream(100, { subject: (number) => (number % 10 < 3 ? `a.${number}` : 'b') });
  const { waits, seqs } = await read(open(fixture, 1, ['a.*']), 1000);
  assert.deepEqual(
    seqs,
    upTo(100).filter((seq) => seq % 10 < 3),
  );
  assert.deepEqual(fixture.group.reads, seqs.map(nthEntry));
  assert.equal(waits, 5);
});

test('records are read ahead for a literal subject, also if each message is put back once', async () => {
  const fixture = await coldStream(2100, { subject: (number) => `a.${number % 3}` });
  const cursor = open(fixture, 1, ['a.0']);
  const expected = upTo(2100).filter((seq) => seq % 3 === 0);
  let waits = 0;
  for (const seq of expected) {
    waits += (await read(cursor, 1)).waits;
    cursor.seek(cursor.view.seq);
    assert.deepEqual(await read(cursor, 1), { waits: 0, seqs: [seq] });
  }
  assert.equal(waits, 5);
  assert.deepEqual(fixture.group.reads, expected.map(nthEntry));
});

test('records that a filter loaded serve the next reader, as far as they fit with their overhead', async () => {
  const fixture = await coldStream(2000, { reads: new ReadBudget({ loadedBytes: MIB / 2 }) });
  await read(open(fixture, 1, ['a']), 2000);
  assert.equal((await read(open(fixture, 1501, ['a']), 500)).waits, 0);
  assert.equal((await read(open(fixture, 900, ['a']), 1)).waits, 1);
});

test('a changed filter releases the records read ahead, and gets its own', async () => {
  const reads = new ReadBudget({ aheadBytes: MIB });
  const fixture = await coldStream(100, { subject: (number) => `a.${number % 2}`, reads });
  const cursor = open(fixture, 1, ['a.0']);
  await read(cursor, 10);
  cursor.setFilter(subjectFilter(['a.1']));
  assert.ok(reads.takeAhead(MIB, 0), 'everything was given back');
  reads.giveBackAhead(MIB);
  assert.deepEqual(await read(cursor, 100), { waits: 5, seqs: upTo(80, 21).filter((seq) => seq % 2 === 1) });
});

test('records are read ahead for a filter that matches every record', async () => {
  const fixture = await coldStream(100, { subject: (number) => `a.${number}` });
  const { waits, seqs } = await read(open(fixture, 1, ['a.*']), 1000);
  assert.deepEqual(seqs, upTo(100));
  assert.equal(waits, 5);
});

test('a cursor that jumps to another position releases the records read ahead for it', async () => {
  const reads = new ReadBudget({ aheadBytes: MIB });
  const fixture = await coldStream(100, { bytes: 20 * KIB, reads });
  const cursor = open(fixture);
  await read(cursor, 10);
  for (const position of [50, 3, 70]) {
    cursor.seek(position as Seq);
    assert.deepEqual((await read(cursor, 5)).seqs, upTo(5, position));
  }
  cursor.close();
  assert.ok(reads.takeAhead(MIB, 0), 'everything was given back');
});

test('reading ahead stays within the limits per cursor and for all cursors together', async () => {
  const alone = await coldStream(500, { bytes: 100 * KIB });
  const cursor = open(alone);
  for (let message = 1; message <= 100; message++) {
    await read(cursor, 1);
    const ahead = alone.group.reads.length - message;
    assert.ok(ahead * 100 * KIB <= 2 * MIB, `${ahead} records ahead at ${message}`);
  }
  const reads = new ReadBudget({ aheadBytes: 500 * KIB });
  const shared = await coldStream(500, { bytes: 100 * KIB, reads });
  const cursors = [1, 101, 201, 301].map((position) => open(shared, position));
  for (let message = 1; message <= 50; message++) {
    for (const each of cursors) await read(each, 1);
    const ahead = shared.group.reads.length - message * cursors.length;
    assert.ok(ahead <= 4, `${ahead} records ahead at ${message}`);
  }
});

test('a closed cursor releases its records, including those still being read from disk', async () => {
  const reads = new ReadBudget({ aheadBytes: MIB });
  const fixture = await coldStream(20, { reads });
  const cursor = open(fixture);
  await read(cursor, 1);
  // The second wait starts the reading ahead, and no record has been read yet.
  assert.equal(cursor.advance(), 'wait');
  assert.ok(fixture.group.reads.length > 10);
  cursor.close();
  await setImmediate();
  assert.ok(reads.takeAhead(MIB, 0));
  fixture.group.reads.length = 0;
  await read(open(fixture, 10), 1);
  assert.deepEqual(fixture.group.reads, [nthEntry(10)]);
});

test('an idle cursor gives up its memory for reading ahead to an active one', async () => {
  const reads = new ReadBudget({ aheadBytes: 110 * KIB });
  const fixture = await coldStream(200, { bytes: 50 * KIB, reads });
  const still = open(fixture);
  await read(still, 5);
  const moving = open(fixture, 101);
  assert.equal((await read(moving, 20)).waits, 20);
  fixture.runtime.advance(1000);
  assert.ok((await read(moving, 20)).waits <= 2);
  assert.deepEqual((await read(still, 20)).seqs, upTo(20, 6));
});

test('a damaged record is reported as lost only when the cursor reaches it', async () => {
  const fixture = await coldStream(10);
  const damaged = [...fixture.group.entries.keys()][4]!;
  fixture.group.corruptRecords.add(damaged);
  const cursor = open(fixture);
  const { seqs } = await read(cursor, 4);
  assert.deepEqual(seqs, upTo(4));
  let step = cursor.advance();
  while (step === 'wait') {
    await setImmediate();
    step = cursor.advance();
  }
  assert.equal(step, 'lost');
  assert.deepEqual((await read(cursor, 100)).seqs, upTo(5, 6));
});

test('messages deleted after they were read ahead are skipped', async () => {
  const fixture = await coldStream(50);
  const cursor = open(fixture);
  await read(cursor, 5);
  const purge = fixture.stream.execute({ op: 'purge', filter: undefined, seq: 31, keep: undefined });
  await fixture.group.run();
  await purge;
  const { seqs } = await read(cursor, 100);
  assert.deepEqual(seqs, upTo(20, 31));
});
