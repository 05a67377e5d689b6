import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../harness/properties.ts';
import { sampleCount } from '../harness/seeds.ts';
import {
  headersIn,
  headerValue,
  withHeader,
  withOnlyHeader,
  withoutHeaders,
} from '../../src/base/headers/header-block.ts';
import type { Seq, TimestampUs } from '../../src/base/brand.ts';
import { deadLetterOf } from '../../src/consumer/dead/dead-letter.ts';
import { mirroredHeaders } from '../../src/sourcing/header-lines.ts';
import { PublishHeaders, ROLLUP } from '../../src/stream/messages/publish-headers.ts';

const SEEDED = { seed: 1, numRuns: sampleCount(500) };
const PIECES = [
  'NATS/1.0',
  '\r\n',
  '\n',
  '\r',
  ':',
  ' ',
  'X: 1',
  'Nats-Rollup',
  'Nats-Rollup: all',
  'Nats-Expected-Stream: S',
];
/** Header blocks as no client library writes them. */
const oddBlocks = fc.array(fc.constantFrom(...PIECES), { maxLength: 12 }).map((pieces) => Buffer.from(pieces.join('')));

function obeyed(block: Buffer): PublishHeaders {
  const headers = new PublishHeaders();
  headers.scan(block, 0, block.length);
  return headers;
}

test('a header ends with CR LF or a bare LF, and the status of the version line is no header', () => {
  const block = Buffer.from('NATS/1.0 409 Reason: none\r\nA:  1 \nB:\r\nno colon\r\n: no name\r\nA: 2:3\r\n\r\n');
  assert.deepEqual(headersIn(block), [
    ['A', '1 '],
    ['B', ''],
    ['A', '2:3'],
  ]);
  assert.deepEqual(
    ['A', 'B', 'a'].map((name) => headerValue(block, name)),
    ['1', '', undefined],
  );
});

test('a stream does not obey a header that was removed, however the publisher wrote the block', async () => {
  await fc.assert(
    fc.property(oddBlocks, (block) => {
      assert.equal(obeyed(withoutHeaders(block, (header) => header.isNamed('Nats-Rollup'))).has(ROLLUP), false);
      assert.equal(headerValue(mirroredHeaders(block, 0, block.length), 'Nats-Expected-Stream'), undefined);
    }),
    SEEDED,
  );
});

test('a header that the server adds is found, and a publisher can neither forge nor hide one that the server sets', async () => {
  await fc.assert(
    fc.property(oddBlocks, (block) => {
      assert.deepEqual(headersIn(withHeader(block, 'Added: yes')).at(-1), ['Added', 'yes']);
      const set = withOnlyHeader(block, 'Nats-Rollup', 'sub');
      assert.equal(obeyed(set).text(ROLLUP), 'sub');
      // Some client libraries end lines only at CR LF, and stop at the first blank line.
      const lines = set.toString().split('\r\n\r\n')[0]!.split('\r\n');
      assert.deepEqual(
        lines.filter((line) => line.startsWith('Nats-Rollup:')),
        ['Nats-Rollup: sub'],
      );
    }),
    SEEDED,
  );
});

test("no header of a job steers the stream that takes the job's dead letter", async () => {
  await fc.assert(
    fc.property(oddBlocks, (block) => {
      const buffer = Buffer.concat([Buffer.from('j'), block]);
      const [seq, timestampUs, end] = [1 as Seq, 1 as TimestampUs, buffer.length];
      const job = { buffer, start: 0, subjectStart: 0, headersStart: 1, payloadStart: end, end, seq, timestampUs };
      const source = { stream: 'JOBS', consumer: 'w', idPrefix: 'o', holdsDeadLetters: false };
      const letter = deadLetterOf(job, { seq, deliveries: 1, reason: 'max_deliver' }, source, 'dead');
      assert.ok(typeof letter !== 'string');
      const steering = headersIn(letter.subarray(letter.indexOf('NATS/1.0'))).filter(([name]) =>
        name.startsWith('Nats-'),
      );
      assert.deepEqual(steering, [['Nats-Msg-Id', 'o.1']]);
    }),
    SEEDED,
  );
});
