/** Tests the reading of a log whose configuration is not known. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimestampUs } from '../../src/base/brand.ts';
import type { Entry } from '../../src/raft/index.ts';
import { RECORD_HEADER_BYTES } from '../../src/storage/format/index.ts';
import {
  allocateBatch,
  ENTRY_OPERATION,
  entryWith,
  RECORD_MESSAGES_START,
} from '../../src/stream/entries/entry-format.ts';
import { LoggedMessages, storedMessageBytes, writeMessagePrefix } from '../../src/stream/index.ts';

function batch(timeUs: number, subjects: string): Buffer {
  const bytes = storedMessageBytes(1, 0, 0);
  const record = allocateBatch(timeUs as TimestampUs, subjects.length, subjects.length * bytes);
  for (let at = 0; at < subjects.length; at++) {
    const start = RECORD_MESSAGES_START + at * bytes;
    record.write(subjects[at]!, writeMessagePrefix(record, start, { subject: 1, headers: 0, payload: 0 }));
  }
  return record;
}

test('every message of a log is kept, whatever its operations have removed', () => {
  const purge = entryWith(ENTRY_OPERATION, 15 as TimestampUs, Buffer.from('{"op":"purge"}'));
  const logged = new LoggedMessages();
  const records = [batch(10, 'aa'), purge, batch(20, 'b')];
  logged.apply(records.map((record) => ({ body: record.subarray(RECORD_HEADER_BYTES) }) as Entry));
  const found = Array.from(logged.messages(), ({ seq, timestampUs, buffer, subjectStart, headersStart }) => {
    return `${seq} ${timestampUs} ${buffer.toString('latin1', subjectStart, headersStart)}`;
  });
  assert.deepEqual(found, ['1 10 a', '2 10 a', '3 20 b']);
});
