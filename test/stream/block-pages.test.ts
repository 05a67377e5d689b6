/** Tests the pages of blocks: their columns, what stays in memory, and the format of earlier versions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../harness/properties.ts';
import { sampleCount, SECOND_TIER } from '../harness/seeds.ts';
import type { Seq } from '../../src/base/brand.ts';
import type { LogIndex } from '../../src/raft/index.ts';
import { Erasures } from '../../src/stream/removal/erasures.ts';
import { BlockSubjects } from '../../src/stream/store/block-subjects.ts';
import { MAX_BYTES_PER_NUMBER, readRuns, writeRuns } from '../../src/stream/store/number-runs.ts';
import { Random } from '../sim/random.ts';
import { inFormerFormat } from './former-pages.ts';
import { checkpoint, openFixture, readAll, sortedPages } from './stream-fixture.ts';

const SEEDED = { seed: 1, numRuns: sampleCount(200) };

test('a column of any safe integers is read as it was written', async () => {
  const number = fc.oneof(fc.nat(3), fc.nat(100), fc.maxSafeNat());
  await fc.assert(
    fc.property(fc.array(number, { maxLength: 50 }), (numbers) => {
      const encoded = Buffer.alloc(numbers.length * MAX_BYTES_PER_NUMBER);
      const end = writeRuns(encoded, 0, Float64Array.from(numbers), numbers.length);
      const decoded = new Float64Array(numbers.length);
      readRuns(encoded.subarray(0, end), 0, decoded, numbers.length);
      assert.deepEqual([...decoded], numbers);
    }),
    SEEDED,
  );
});

test('words come back from their runs, also after the largest steps up and down', async () => {
  const word = fc.oneof(fc.nat(3), fc.nat(100), fc.integer({ min: 0, max: 2 ** 32 - 1 }));
  await fc.assert(
    fc.property(fc.array(word, { maxLength: 50 }), (numbers) => {
      const encoded = Buffer.alloc(numbers.length * MAX_BYTES_PER_NUMBER);
      const end = writeRuns(encoded, 0, Uint32Array.from(numbers), numbers.length);
      const decoded = new Uint32Array(numbers.length);
      readRuns(encoded.subarray(0, end), 0, decoded, numbers.length);
      assert.deepEqual([...decoded], numbers);
    }),
    SEEDED,
  );
});

test('the summary of a block admits each of its subjects and few others, in at most a byte per message', () => {
  const random = new Random(2);
  for (const range of [1, 17, 5000, 5_000_000]) {
    const ids = Uint32Array.from({ length: 2048 }, () => 100 + 2 * random.below(range));
    const summary = new BlockSubjects(ids, ids.length);
    assert.ok(ids.every((id) => summary.mayHold(id)));
    assert.ok(ids.filter((id) => summary.mayHold(id + 1)).length < ids.length / 20, `${range} subjects`);
    assert.ok(summary.bytes <= ids.length);
  }
});

test('each message of a batch has a time of its own, so a start just after one time skips only that message', async () => {
  const { submit, group, stream } = await openFixture();
  submit([{ subject: 'a' }, { subject: 'a' }, { subject: 'a' }]);
  submit([{ subject: 'a' }]);
  await group.run();
  const after = (seq: number): number => stream.seqAtTime((stream.timeOf(seq as Seq) + 1) as never);
  assert.deepEqual([1, 2, 3, 4].map(after), [2, 3, 4, 5]);
});

test('a checkpoint in the format of an earlier version is restored with the same messages', SECOND_TIER, async () => {
  const random = new Random(4);
  const source = await openFixture({ retention: 'interest', allowMsgTtl: true, maxMsgsPerSubject: 40 });
  source.consumerMachine.interest = (subject) => subject !== 's.0';
  const headers = [{}, {}, { 'Nats-TTL': '1h' }, { 'Nats-Expected-Stream': 'other' }];
  for (let entry = 0; entry < 1500; entry++) {
    source.submit(
      Array.from({ length: random.integer(1, 6) }, () => ({
        subject: `s.${random.below(30)}`,
        headers: random.pick(headers),
        payload: 'p'.repeat(random.below(20)),
      })),
    );
    await source.group.run();
  }
  const pages = new Map<string, Buffer>();
  await checkpoint(source.machine, pages);
  await source.group.compact();
  const former = new Map<string, Buffer>();
  for await (const [key, value] of inFormerFormat(sortedPages(pages))) {
    assert.ok(key[0]! < 0x80, 'earlier versions refuse pages that they do not know');
    former.set(key.toString('latin1'), value);
  }
  const target = await openFixture();
  await target.group.continueLog(source.group);
  await target.machine.restore({ appliedIndex: source.group.status.lastApplied, pages: sortedPages(former) });
  assert.deepEqual(readAll(target.stream), readAll(source.stream));
  assert.deepEqual(target.stream.state(), source.stream.state());
  assert.equal(target.machine.digest(), source.machine.digest());
});

test('the list of erasures stays short, and still covers every erased entry for a replica that has missed it', () => {
  const erasures = new Erasures();
  const entryOf = (at: number): number => (at * 7919) % 10_000;
  for (let at = 1; at <= 2000; at++) erasures.add(at as LogIndex, entryOf(at) as LogIndex);
  assert.equal(erasures.all.length, 512);
  for (let at = 1; at <= 2000; at++) {
    assert.ok(erasures.all.some((each) => each.at >= at && each.first <= entryOf(at) && entryOf(at) <= each.last));
  }
});
