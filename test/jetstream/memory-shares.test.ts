/** Tests how publishes and answers divide their shares of the memory budget, and the limits on the size of requests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { decodeRequest, int, list, subjectText } from '../../src/base/api/api-decoder.ts';
import { MemoryBudget } from '../../src/base/memory/memory-budget.ts';
import { pageOf } from '../../src/api/call.ts';
import { AnswerQueue } from '../../src/jetstream/requests/answer-queue.ts';
import { SenderQuota } from '../../src/jetstream/sender-quota.ts';
import type { Publisher } from '../../src/router/types.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const MIB = 2 ** 20;

function sender(connectionId: number): Publisher & { pauses: number } {
  const publisher = { connectionId, pauses: 0, pause: () => publisher.pauses++, resume: () => publisher.pauses-- };
  return publisher as unknown as Publisher & { pauses: number };
}

test('all shares shrink under pressure, and when their sum exceeds what kept memory leaves', () => {
  const budget = new MemoryBudget(256 * MIB);
  const { output, publishes } = budget.shares;
  const limits = [publishes.limitBytes];
  output.charge(50 * MIB);
  limits.push(publishes.limitBytes);
  budget.kept.charge(100 * MIB);
  limits.push(publishes.limitBytes);
  output.release(50 * MIB);
  budget.pressure = 'high';
  assert.deepEqual([...limits, publishes.limitBytes], [16 * MIB, 16 * MIB, 4 * MIB, 8 * MIB]);
});

test('the largest sender is paused first, then all, and only then are messages refused', () => {
  const quota = new SenderQuota(new MemoryBudget(256 * MIB).shares.publishes);
  const [flood, modest, late] = [sender(1), sender(2), sender(3)];
  quota.charge(flood, 9 * MIB);
  quota.charge(modest, 1000);
  assert.deepEqual([flood.pauses, modest.pauses], [1, 0]);
  quota.charge(late, 8 * MIB);
  quota.charge(modest, 1000);
  assert.deepEqual([modest.pauses, quota.isOverdrawn], [1, false]);
  quota.release(modest, 2000);
  assert.equal(modest.pauses, 0, 'a sender that holds nothing is always read');
  quota.charge(late, 8 * MIB);
  assert.deepEqual([late.pauses, quota.isOverdrawn], [1, true]);
  quota.release(late, 16 * MIB);
  quota.release(flood, 4 * MIB);
  assert.equal(flood.pauses, 1);
  quota.release(flood, MIB);
  assert.deepEqual([flood.pauses, late.pauses], [0, 0]);
});

test('answers are prepared a few at a time, clients are served round-robin, and one that does not read is passed over', async () => {
  const runtime = new ManualRuntime();
  const share = new MemoryBudget(256 * MIB).shares.answers;
  const answerQueue = new AnswerQueue(share, runtime);
  const started: string[] = [];
  const finishers: (() => void)[] = [];
  let isDeaf = true;
  for (const key of ['deaf', 'a', 'a', 'a', 'a', 'b']) {
    const receiver = { key, mustWait: () => key === 'deaf' && isDeaf };
    void answerQueue.run(receiver, 6 * MIB, () => {
      started.push(key);
      return new Promise<void>((resolve) => finishers.push(resolve));
    });
  }
  const finishOne = async (): Promise<void> => {
    finishers.shift()!();
    await nextTurn();
    await nextTurn();
  };
  assert.deepEqual(started, ['a', 'a']);
  for (let count = 0; count < 5; count++) await finishOne();
  assert.deepEqual(started, ['a', 'a', 'a', 'b', 'a']);
  isDeaf = false;
  runtime.advance(5);
  await nextTurn();
  await finishOne();
  assert.deepEqual([started.at(-1), share.heldBytes], ['deaf', 0]);
});

test('a request with a huge subject, too many tokens or too many values is refused with its cause', () => {
  const schema = { rootType: 'Request', fields: { subjects: list(subjectText), numbers: list(int) } };
  const errorOf = (body: object): string | undefined => {
    const result = decodeRequest(Buffer.from(JSON.stringify(body)), schema, true);
    return result.ok ? undefined : result.error;
  };
  const deep = `a${'.a'.repeat(8191)}`;
  assert.equal(errorOf({ subjects: new Array(8).fill(deep) }), undefined);
  assert.equal(errorOf({ subjects: ['a', `${deep}.a`] }), 'subjects.1 is longer than 16384 bytes');
  assert.equal(errorOf({ subjects: new Array(9).fill(deep) }), 'the subjects have more than 65536 tokens');
  assert.equal(errorOf({ numbers: new Array(100_000).fill(0) }), 'more than 100000 values');
});

test('a page of large configurations ends early, and reports its length as the limit', () => {
  const listed = (bytes: number) => pageOf(new Array<{ config: string }>(200).fill({ config: 'x'.repeat(bytes) }), 256);
  const sizes = [1000, MIB / 8, 2 * MIB].map(listed).map(({ page, limit }) => `${page.length} of ${limit}`);
  assert.deepEqual(sizes, ['200 of 256', '8 of 8', '1 of 1']);
});

test('as the share fills, a sender may start fewer of its waiting gets, but one can always start', () => {
  const quota = new SenderQuota(new MemoryBudget(256 * MIB).shares.publishes);
  const [flood, modest] = [sender(1), sender(2)];
  const mayStart = (): boolean[] => [quota.mayStart(flood), quota.mayStart(modest)];
  quota.charge(flood, 9 * MIB);
  quota.start(flood, 1000);
  assert.deepEqual(mayStart(), [true, true]);
  quota.charge(flood, 8 * MIB);
  assert.deepEqual(mayStart(), [false, true]);
  quota.charge(flood, 8 * MIB);
  assert.deepEqual(mayStart(), [false, false]);
  quota.finish(flood, 1000);
  assert.deepEqual(mayStart(), [true, true]);
});
