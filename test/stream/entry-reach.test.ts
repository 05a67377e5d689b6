/** Tests for which pending entries a get under a read lease waits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimestampUs } from '../../src/base/brand.ts';
import type { Entry, LogIndex } from '../../src/raft/index.ts';
import { RECORD_HEADER_BYTES } from '../../src/storage/format/index.ts';
import * as format from '../../src/stream/entries/entry-format.ts';
import { lastEntryTouching } from '../../src/stream/entries/entry-reach.ts';
import { encodeMessage } from './stream-fixture.ts';

const TIME = 1 as TimestampUs;

function entryOf(record: Buffer): Entry {
  return { kind: 'normal', body: record.subarray(RECORD_HEADER_BYTES) } as Entry;
}

/** A message is its subject, and perhaps a header after a space. */
function batch(messages: readonly string[], kind: format.PublishEntryKind = format.ENTRY_BATCH): Entry {
  const parts = messages.map((message) => {
    const [subject, header] = message.split(' ');
    return encodeMessage(subject!, 'value', header === undefined ? '' : `NATS/1.0\r\n${header}\r\n\r\n`);
  });
  const stored = Buffer.concat(parts);
  const record = format.allocateBatch(TIME, messages.length, stored.length, kind);
  stored.copy(record, format.RECORD_MESSAGES_START);
  return entryOf(record);
}

const other = (kind: format.StreamEntryKind): Entry => entryOf(format.entryWith(kind, TIME, Buffer.alloc(8)));

/** The number of the entry that a get of `k.a` waits for, counted from 1; 0 for none. */
function awaited(...entries: (Entry | undefined)[]): number {
  const subject = { buffer: Buffer.from('GET.k.a reply'), start: 4, end: 7 };
  return lastEntryTouching(
    { entryAt: (index) => entries[index - 1] },
    0 as LogIndex,
    entries.length as LogIndex,
    subject,
  );
}

test('a get waits for the last batch with its subject, of any kind', () => {
  assert.equal(awaited(batch(['k.b', 'k.ab', 'k', 'j.a'])), 0);
  for (const kind of [format.ENTRY_BATCH, format.ENTRY_ATOMIC_BATCH, format.ENTRY_PREFIX_BATCH] as const) {
    assert.equal(awaited(batch(['k.a']), batch(['k.b', 'k.a', 'k.c'], kind), batch(['k.b'], kind)), 2);
  }
});

test('a get waits for the rollups and schedules that can remove other subjects', () => {
  for (const message of ['k.b Nats-Rollup:sub', 'k.b KV-Operation:DEL']) assert.equal(awaited(batch([message])), 0);
  for (const message of [
    'k.b Nats-Rollup:ALL',
    'k.* Nats-Rollup:sub',
    'k.b Nats-Scheduler:k.a',
    'k.* Nats-Schedule:@daily',
  ]) {
    assert.equal(awaited(batch([message]), batch(['k.b'])), 1, message);
  }
});

test("a get passes over consumers' entries, and waits for all entries if one of them can't be judged", () => {
  assert.equal(awaited(other(format.ENTRY_CONSUMER_OPERATION), other(format.ENTRY_CONSUMER_PROGRESS)), 0);
  const large = batch(new Array<string>(1000).fill('k.b'));
  for (const entry of [undefined, large, other(format.ENTRY_OPERATION), other(format.ENTRY_PRODUCED_BATCH)]) {
    assert.equal(awaited(entry, batch(['k.b'])), 2);
  }
});
