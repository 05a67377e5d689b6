import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import fc from '../harness/properties.ts';
import type { Seq, TimestampUs } from '../../src/base/brand.ts';
import {
  emptySequencedBatch,
  emptyStoredMessage,
  SequencedBatchWriter,
  type StreamConfig,
} from '../../src/stream/index.ts';
import { plainSource } from '../harness/stream-config.ts';
import { sampleCount } from '../harness/seeds.ts';
import { baseConfig, checkpoint, openFixture, readAll, sortedPages, START_US, type Fixture } from './stream-fixture.ts';

interface Placed {
  readonly seq: number;
  readonly timeUs: number;
  readonly subject: string;
  readonly id?: string;
}

/** Stores the messages with their given sequences, in as many batches as they need. */
async function storeSequenced({ stream, group }: Fixture, messages: readonly Placed[]): Promise<number> {
  const writer = new SequencedBatchWriter();
  const batches: Promise<Seq>[] = [];
  for (const { seq, timeUs, subject, id } of messages) {
    if (!writer.accepts(seq as Seq, 100)) batches.push(stream.storeSequenced(writer.take()));
    writer.add(seq as Seq, timeUs as TimestampUs, {
      subject: Buffer.from(subject),
      headers: Buffer.from(id === undefined ? '' : `NATS/1.0\r\nNats-Msg-Id: ${id}\r\n\r\n`),
      payload: Buffer.from(`p${seq}`),
    });
  }
  batches.push(stream.storeSequenced(writer.take()));
  await group.run();
  return Math.max(...(await Promise.all(batches)));
}

function timeOf({ stream }: Fixture, seq: number): number {
  const message = emptyStoredMessage();
  assert.equal(
    stream.read(seq as Seq, message, () => undefined),
    'message',
  );
  return message.timestampUs;
}

const at = (ms: number): number => START_US + ms * 1000;

test('messages copied from another stream keep their sequences and times, and the gaps count as deleted', async () => {
  const fixture = await openFixture({ restoring: true });
  const last = await storeSequenced(fixture, [
    { seq: 4, timeUs: at(0), subject: 'a' },
    { seq: 5, timeUs: at(7), subject: 'b' },
    { seq: 9, timeUs: at(20), subject: 'a' },
    { seq: 5000, timeUs: at(5_000_000), subject: 'c' },
  ]);
  const { stream } = fixture;
  assert.equal(last, 5000);
  assert.deepEqual(readAll(stream), ['4 a p4', '5 b p5', '9 a p9', '5000 c p5000']);
  assert.deepEqual(
    [4, 5, 9, 5000].map((seq) => timeOf(fixture, seq)),
    [at(0), at(7), at(20), at(5_000_000)],
  );
  const { messages, firstSeq, lastSeq, numDeleted, firstTimestampUs, lastTimestampUs } = stream.state();
  assert.deepEqual(
    { messages, firstSeq, lastSeq, numDeleted, firstTimestampUs, lastTimestampUs },
    {
      messages: 4,
      firstSeq: 4,
      lastSeq: 5000,
      numDeleted: 4993,
      firstTimestampUs: at(0),
      lastTimestampUs: at(5_000_000),
    },
  );
  assert.equal(stream.isLive(7 as Seq), false);
});

test('looking up a time within a copied batch finds the next message', async () => {
  const fixture = await openFixture({ restoring: true });
  await storeSequenced(fixture, [
    { seq: 1, timeUs: at(0), subject: 'a' },
    { seq: 2, timeUs: at(10), subject: 'a' },
    { seq: 3, timeUs: at(20), subject: 'a' },
  ]);
  const found = [0, 1, 10, 11, 20, 21].map((ms) => fixture.stream.seqAtTime(at(ms) as TimestampUs));
  assert.deepEqual(found, [1, 2, 2, 3, 3, 4]);
});

test('a batch that is copied twice, or overlaps stored messages, stores each message once', async () => {
  const fixture = await openFixture({ restoring: true });
  const messages = [1, 2, 3, 4].map((seq) => ({ seq, timeUs: at(seq), subject: 'a' }));
  await storeSequenced(fixture, messages.slice(0, 3));
  await storeSequenced(fixture, messages.slice(0, 3));
  await storeSequenced(fixture, messages.slice(1));
  assert.deepEqual(readAll(fixture.stream), ['1 a p1', '2 a p2', '3 a p3', '4 a p4']);
  assert.equal(timeOf(fixture, 4), at(4));
});

test('a stream that is neither a mirror nor being restored ignores copied messages', async () => {
  const fixture = await openFixture();
  await fixture.publish('a');
  const last = await storeSequenced(
    fixture,
    [1, 2, 3].map((seq) => ({ seq, timeUs: at(seq), subject: 'b' })),
  );
  assert.equal(last, 1);
  assert.equal(readAll(fixture.stream).length, 1);
  assert.deepEqual(await fixture.publish('a'), { stream: 'S', seq: 2 });
});

test('an empty copied batch can raise the next sequence, but not lower it', async () => {
  const { stream, group, publish } = await openFixture({ restoring: true });
  for (const next of [10, 3]) {
    const stored = stream.storeSequenced(emptySequencedBatch(next as Seq));
    await group.run();
    assert.equal(await stored, 9);
  }
  assert.deepEqual(await publish('a'), { stream: 'S', seq: 10 });
});

test("copied messages are subject to the stream's limits, and expire by their original times", async () => {
  const fixture = await openFixture({ restoring: true, maxMsgs: 3, maxAgeMs: 1000 });
  const messages = [1, 2, 3, 4, 5].map((seq) => ({ seq, timeUs: at(seq * 400), subject: 'a' }));
  await storeSequenced(fixture, messages);
  assert.deepEqual(readAll(fixture.stream), ['3 a p3', '4 a p4', '5 a p5']);
  for (let ms = 0; ms < 2_700; ms += 300) {
    fixture.runtime.advance(300);
    await fixture.group.run();
    // The leader schedules the next expiry only after the last one has completed.
    await setImmediate();
  }
  assert.deepEqual(readAll(fixture.stream), ['5 a p5']);
});

test('a stream with messages copied from another one is the same after a restore from its checkpoint', async () => {
  const gaps = fc.array(fc.tuple(fc.integer({ min: 1, max: 90 }), fc.nat(5_000_000), fc.constantFrom('a', 'b', 'c')), {
    minLength: 1,
    maxLength: 60,
  });
  await fc.assert(
    fc.property(gaps, async (steps) => {
      const live = await openFixture({ restoring: true });
      let seq = 0;
      let timeUs = START_US;
      const messages = steps.map(([gap, pause, subject]) => ({
        seq: (seq += gap),
        timeUs: (timeUs += pause),
        subject,
      }));
      await storeSequenced(live, messages);
      const pages = new Map<string, Buffer>();
      await checkpoint(live.machine, pages);
      const restored = await openFixture({ restoring: true });
      await restored.group.continueLog(live.group);
      const appliedIndex = live.group.status.lastApplied;
      await restored.machine.restore({ appliedIndex, pages: sortedPages(pages) });
      assert.deepEqual(restored.stream.state(), live.stream.state());
      assert.deepEqual(readAll(restored.stream), readAll(live.stream));
      assert.equal(restored.machine.digest(), live.machine.digest());
      for (const message of messages) assert.equal(timeOf(restored, message.seq), message.timeUs);
    }),
    { numRuns: sampleCount(60) },
  );
});

const MIRROR = plainSource('O');

/** Ends the mirror or the restore. */
async function becomeNormal({ stream, group }: Fixture, changes: Partial<StreamConfig> = {}): Promise<void> {
  const config = { ...baseConfig, ...changes };
  const configured = stream.execute({ op: 'configure', config, revision: 2 });
  await group.run();
  await configured;
}

test('a mirror that becomes a normal stream remembers only the message ids within its duplicate window', async () => {
  const fixture = await openFixture({ mirror: MIRROR, subjects: [], duplicateWindowMs: 1000 });
  fixture.runtime.advance(5000);
  await storeSequenced(fixture, [
    { seq: 1, timeUs: at(100), subject: 'a', id: 'early' },
    { seq: 2, timeUs: at(4500), subject: 'a', id: 'late' },
    // The origin had a shorter window.
    { seq: 3, timeUs: at(4900), subject: 'a', id: 'late' },
  ]);
  const { publish } = fixture;
  await becomeNormal(fixture, { duplicateWindowMs: 1000 });
  assert.deepEqual(await publish('a', { 'Nats-Msg-Id': 'late' }), { stream: 'S', seq: 2, duplicate: true });
  assert.deepEqual(await publish('a', { 'Nats-Msg-Id': 'early' }), { stream: 'S', seq: 4 });
});

for (const { what, before } of [
  { what: 'a mirror becomes a normal stream', before: { mirror: MIRROR, subjects: [] } },
  { what: 'a stream was restored', before: { restoring: true as const } },
]) {
  test(`after ${what}, new messages are not older than the copied ones, on any node`, async () => {
    const fixture = await openFixture(before);
    const aheadMs = 3_600_000;
    await storeSequenced(fixture, [{ seq: 1, timeUs: at(aheadMs), subject: 'a' }]);
    await becomeNormal(fixture);
    const pages = new Map<string, Buffer>();
    await checkpoint(fixture.machine, pages);
    const other = await openFixture(before);
    await other.group.continueLog(fixture.group);
    await other.machine.restore({ appliedIndex: fixture.group.status.lastApplied, pages: sortedPages(pages) });
    for (const each of [fixture, other]) {
      each.runtime.advance(1000);
      assert.deepEqual(await each.publish('a'), { stream: 'S', seq: 2 });
      assert.equal(timeOf(each, 2), at(aheadMs + 900));
      assert.equal(each.stream.seqAtTime(at(aheadMs + 1) as TimestampUs), 2);
    }
  });
}
