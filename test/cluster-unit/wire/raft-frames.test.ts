/** Tests Raft's frames, and the hand-written coder of appends against the generated code. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeByHand, isAppend } from '../../../src/cluster/wire/appends.ts';
import { millrace, unlessMalformed } from '../../../src/cluster/wire/coding.ts';
import { decodeGenerated, decodeRaft, encodeGenerated, encodeRaft } from '../../../src/cluster/wire/raft-frames.ts';
import type { Entry, GroupId, PeerMessage } from '../../../src/raft/index.ts';
import fc from '../../harness/properties.ts';
import { sampleCount } from '../../harness/seeds.ts';
import { entriesAfter, groupMessage, link, NOTICES, NOTICES_WITH_RECORDS } from './raft-samples.ts';

const someMessages = fc.array(groupMessage, { minLength: 1, maxLength: 8 });
const codedByHand = fc.oneof(
  { weight: 4, arbitrary: fc.array(groupMessage.filter(isAppend), { minLength: 1, maxLength: 4 }) },
  {
    weight: 1,
    arbitrary: fc.oneof(fc.nat(1), fc.maxSafeNat()).map((counter) => ({ kind: 'journal', counter }) as const),
  },
);

function appendFrame(entries: readonly Entry[]): Buffer {
  const message = {
    kind: 'appendEntries',
    ...link,
    term: 3,
    prevLogIndex: 4,
    prevLogTerm: 2,
    leaderCommit: 4,
    entries,
    readContext: 0,
    digestIndex: 0,
    digest: 0,
    hibernate: false,
    repaired: 0,
    transfersOver: true,
  } as unknown as PeerMessage;
  return encodeRaft([{ group: 7 as GroupId, message }]);
}

test('any messages and all notices decode to what was encoded', async () => {
  await fc.assert(
    fc.property(someMessages, (messages) => {
      assert.deepEqual(decodeRaft(encodeRaft(messages), link), messages);
    }),
  );
  for (const notice of [...NOTICES, ...NOTICES_WITH_RECORDS])
    assert.deepEqual(decodeRaft(encodeRaft(notice), link), notice);
});

test('the decoder throws on no input', async () => {
  await fc.assert(
    fc.property(
      fc.array(groupMessage, { minLength: 1, maxLength: 3 }),
      fc.array(fc.tuple(fc.nat(), fc.nat(255))),
      (messages, edits) => {
        const frame = encodeRaft(messages);
        for (const [at, byte] of edits) frame[at % frame.length] = byte;
        decodeRaft(frame, link);
      },
    ),
  );
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      decodeRaft(Buffer.from(bytes), link);
    }),
  );
});

test('a frame with a damaged record, a record of another group, or entries out of order is refused', () => {
  const [first, second] = entriesAfter(4, 2, 7, [Buffer.from('one'), Buffer.from('two')]);
  const damaged = appendFrame([first!]);
  damaged[damaged.length - 1]! ^= 1;
  assert.equal(decodeRaft(damaged, link), 'record');
  assert.equal(decodeRaft(appendFrame(entriesAfter(4, 2, 8, [Buffer.from('x')])), link), 'record');
  assert.equal(decodeRaft(appendFrame([second!]), link), 'order');
  const [later] = entriesAfter(4, 3, 7, [Buffer.from('of a later term')]);
  assert.equal(decodeRaft(appendFrame([later!, second!]), link), 'order');
  assert.equal(decodeRaft(appendFrame(entriesAfter(4, 1, 7, [Buffer.from('old')])), link), 'order');
});

test('decoding copies small records, so that they do not keep the frame in memory, but not large ones', () => {
  const entries = entriesAfter(4, 2, 7, [Buffer.alloc(10), Buffer.alloc(100_000)]);
  const frame = appendFrame(entries);
  const decoded = decodeRaft(frame, link);
  assert.ok(typeof decoded !== 'string' && !('kind' in decoded));
  const { message } = decoded[0]!;
  assert.ok(message.kind === 'appendEntries');
  assert.notEqual(message.entries[0]!.record.buffer, frame.buffer);
  assert.equal(message.entries[1]!.record.buffer, frame.buffer);
});

test('the coder of appends writes the bytes of the generated code, with the writer of protobufjs as well', async () => {
  await fc.assert(
    fc.property(codedByHand, (sent) => {
      const frame = encodeByHand(sent)!;
      assert.deepEqual(frame, encodeGenerated(sent));
      assert.deepEqual(frame, millrace.RaftFrame.encode(millrace.RaftFrame.decode(frame)).finish());
      assert.deepEqual(decodeGenerated(frame, link), sent);
    }),
    { numRuns: sampleCount(300) },
  );
});

test('the coder of appends and the generated code read any damaged frame alike, or both refuse it', async () => {
  const edits = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 2 });
  await fc.assert(
    fc.property(codedByHand, edits, fc.option(fc.nat()), (sent, changes, cut) => {
      const whole = encodeByHand(sent)!;
      for (const [at, byte] of changes) whole[at % whole.length] = byte;
      const frame = whole.subarray(0, cut === null ? whole.length : cut % whole.length);
      const decoded = decodeRaft(frame, link);
      assert.deepEqual(
        typeof decoded === 'string' ? undefined : decoded,
        unlessMalformed(() => decodeGenerated(frame, link)),
      );
    }),
    { numRuns: sampleCount(1000) },
  );
});

test('a field of a later version is skipped, and a message of an unknown kind refused', () => {
  const [group, term, laterField] = [
    [0x08, 7],
    [0x10, 3],
    [0x78, 1],
  ] as const;
  const frameOf = (...fields: readonly number[]): Buffer => Buffer.from([0x0a, fields.length, ...fields]);
  const heartbeat = decodeRaft(frameOf(...group, ...term, 0x2a, 2, 0x08, 4), link);
  assert.notEqual(typeof heartbeat, 'string');
  assert.deepEqual(decodeRaft(frameOf(...group, ...term, 0x2a, 4, 0x08, 4, ...laterField), link), heartbeat);
  assert.equal(decodeRaft(frameOf(...group, ...term, 0x7a, 0), link), 'kind');
  assert.equal(decodeRaft(Buffer.from([0x7a, 0]), link), 'kind');
});

test('a notice that is cut short, has an unknown purpose, or has a number beyond 2^53 is refused', () => {
  for (const notice of [...NOTICES, ...NOTICES_WITH_RECORDS]) {
    const frame = encodeRaft(notice);
    for (let bytes = 0; bytes < frame.length; bytes++)
      assert.equal(typeof decodeRaft(frame.subarray(0, bytes), link), 'string', notice.kind);
  }
  const encoded = (fields: object): Buffer => millrace.RaftFrame.encode(fields).finish() as Buffer;
  assert.equal(decodeRaft(encoded({ digest: { purpose: 9, index: 1 } }), link), 'kind');
  assert.equal(decodeRaft(encoded({ journal: { counter: 2 ** 53 } }), link), 'number');
  assert.equal(decodeRaft(encoded({ messages: [{ term: 2 ** 53, appendEntries: {} }] }), link), 'number');
  assert.equal(
    decodeRaft(encoded({ messages: [{ installSnapshotReply: { missing: [{ last: 1 }] } }] }), link),
    'range',
  );
});
