/** Tests the retries of the dead-letter sender, with a target that answers when the test says so. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { TimestampUs } from '../../src/base/brand.ts';
import { DeadLetterSender } from '../../src/consumer/dead/dead-letter-sender.ts';
import { LONGEST_LETTER_PAUSE_MS } from '../../src/consumer/time-limits.ts';
import type { DeadLetterResult } from '../../src/consumer/types.ts';
import { encodeMessage, type ConsumerHost } from '../../src/stream/index.ts';
import { readMessage } from '../../src/stream/messages/message-format.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';
import { Random } from '../sim/random.ts';

const JOB = encodeMessage({ subject: Buffer.from('job'), headers: Buffer.alloc(0), payload: Buffer.from('x') });

class Queue {
  /** Dead messages whose letters are not stored yet. */
  readonly dead = new Set<number>();
  /** The batch that waits for the target's answer. */
  inFlight: { readonly seqs: number[]; readonly resolve: (results: DeadLetterResult[]) => void } | undefined;
  readonly #runtime = new ManualRuntime();
  readonly #sender = new DeadLetterSender(
    {
      name: 'work',
      createdUs: 0 as TimestampUs,
      prefix: () => 'dead',
      isDead: (seq) => this.dead.has(seq),
      roundOf: () => 0,
      stored: (seq) => this.dead.delete(seq),
      failed: () => undefined,
    },
    {
      config: { name: 'JOBS' } as ConsumerHost['config'],
      runtime: this.#runtime,
      identity: () => Promise.resolve('identity'),
      read: (_seq, into) => (readMessage(JOB, 0, JOB.length, into) ? 'message' : 'lost'),
      readBarrier: () => Promise.resolve(),
    },
    {
      store: ({ letters }) =>
        new Promise((resolve) => (this.inFlight = { seqs: letters.map(({ seq }) => seq), resolve })),
    },
  );

  async die(seq: number): Promise<void> {
    this.dead.add(seq);
    this.#sender.add([{ seq, deliveries: 1, reason: 'term' }]);
    await settle();
  }

  /** Answers the batch in flight, if there is one, and returns its sequences. */
  async answer(kind: DeadLetterResult['kind']): Promise<number[]> {
    const { seqs = [], resolve } = this.inFlight ?? {};
    this.inFlight = undefined;
    resolve?.(seqs.map(() => ({ kind, problem: 'no leader' })));
    await settle();
    return seqs;
  }

  async endPause(): Promise<void> {
    this.#runtime.advance(LONGEST_LETTER_PAUSE_MS);
    await settle();
  }
}

/** Lets the sender run until it waits for an answer or a pause. It takes one turn for each batch. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 3; turn++) await nextTurn();
}

test('a failed dead letter is sent again if its pause ends while the retry of another one is in flight', async () => {
  const queue = new Queue();
  await queue.die(1);
  assert.deepEqual(await queue.answer('unknown'), [1]);
  await queue.die(2);
  await queue.endPause();
  assert.deepEqual(await queue.answer('unknown'), [2]);
  // The first pause ended before letter 2 failed, so this round has only letter 1.
  assert.deepEqual(queue.inFlight?.seqs, [1]);
  await queue.endPause();
  assert.deepEqual(await queue.answer('stored'), [1]);
  assert.deepEqual(await queue.answer('stored'), [2]);
  assert.equal(queue.dead.size, 0);
});

test('a failed dead letter is sent once for each pause', async () => {
  const queue = new Queue();
  await queue.die(1);
  for (const kind of ['refused', 'unknown', 'refused'] as const) {
    assert.deepEqual(await queue.answer(kind), [1]);
    assert.equal(queue.inFlight, undefined);
    await queue.endPause();
  }
});

test('all dead letters are stored once the target works, after any order of deaths, answers and pauses', async () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new Random(seed);
    const queue = new Queue();
    for (let step = 1; step <= 20; step++) {
      const event = random.pick(['death', 'answer', 'pause'] as const);
      if (event === 'death') await queue.die(step);
      else if (event === 'pause') await queue.endPause();
      else await queue.answer(random.pick(['stored', 'refused', 'unknown'] as const));
    }
    await queue.endPause();
    while (queue.inFlight !== undefined) await queue.answer('stored');
    assert.deepEqual([...queue.dead], [], `seed ${seed}`);
  }
});
