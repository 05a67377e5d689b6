/**
 * The short form of the soak: streams and consumers live through hours on a simulated clock, in which as much goes as
 * comes. The bytes that this process retains, checkpoints included, must not grow.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConsumerConfig } from '../../../src/consumer/index.ts';
import { Leader } from '../../consumer/real-leader.ts';
import type { Publish } from '../../stream/stream-fixture.ts';
import { heapCensus, type Census } from './heap-census.ts';
import { slope, slopeError } from './slope.ts';

const MINUTE_MS = 60_000;
const WARM_UP_ROUNDS = 44;
const ROUNDS = 30;
const MAX_PERIODS = 4;
const MESSAGES_PER_ROUND = 24;
/** A round has five batches of 24 messages, two consumers, and a stream. */
const ALLOWED_BYTES_PER_ROUND = 3000;
const NO_BYTES = Buffer.alloc(0);

// One small buffer would keep a whole pool alive.
Buffer.poolSize = 0;

/** Lets minutes pass. Then the stream keeps a checkpoint, and of its log only what that needs. */
async function age(stream: Leader, minutes: number): Promise<void> {
  for (let minute = 0; minute < minutes; minute++) {
    stream.runtime.advance(MINUTE_MS);
    await stream.settled(Promise.resolve());
    await stream.group.run();
  }
  await stream.group.compact();
  stream.outlet.take();
}

class Application {
  readonly streams: readonly [events: Leader, jobs: Leader, bucket: Leader, counters: Leader];
  #serial = 0;

  static async start(): Promise<Application> {
    const events = await Leader.open({ maxAgeMs: MINUTE_MS, duplicateWindowMs: MINUTE_MS });
    const jobs = await Leader.open({ retention: 'workqueue' });
    const bucket = await Leader.open({
      subjects: ['b.>'],
      allowRollupHdrs: true,
      maxMsgsPerSubject: 1,
      maxMsgs: 60,
      allowMsgTtl: true,
      allowMsgSchedules: true,
    });
    const counters = await Leader.open({ maxMsgs: 48, allowMsgCounter: true });
    await jobs.settled(jobs.create({}));
    // It acks nothing, so its messages run out of attempts.
    await events.settled(events.create({ maxDeliver: 1, ackWaitMs: 1000 }));
    return new Application([events, jobs, bucket, counters]);
  }

  constructor(streams: Application['streams']) {
    this.streams = streams;
  }

  async round(): Promise<void> {
    const [events, jobs, bucket, counters] = this.streams;
    await events.publish(
      this.#batch((id) => ({ subject: `e.${'x'.repeat(id % 97)}${id}`, headers: { 'Nats-Msg-Id': `${id}` } })),
    );
    await events.pull('C', MESSAGES_PER_ROUND);
    await jobs.publish(this.#batch((id) => ({ subject: `j.${id}` })));
    await jobs.pull('C', MESSAGES_PER_ROUND);
    this.#ack(jobs);
    const due = new Date(bucket.runtime.wallUs() / 1000 + 1000).toISOString();
    const kinds = [{}, { 'Nats-TTL': '30' }, { 'Nats-Schedule': `@at ${due}`, 'Nats-Schedule-Target': 'b.fired' }];
    await bucket.publish(this.#batch((id) => ({ subject: `b.${id}`, headers: kinds[id % kinds.length]! })));
    await counters.publish(this.#batch((id) => ({ subject: `c.${id}`, headers: { 'Nats-Incr': '+1' } })));
    await this.#watch(bucket, { deliverPolicy: 'last_per_subject', filterSubjects: ['b.*'] });
    const scratch = await Leader.open();
    await scratch.publish(this.#batch((id) => ({ subject: `s.${id}` })));
    await this.#watch(scratch, {});
    scratch.machine.close();
    for (const stream of this.streams) await age(stream, 2);
  }

  #batch(make: (id: number) => Publish): Publish[] {
    return Array.from({ length: MESSAGES_PER_ROUND }, () => make(++this.#serial));
  }

  /** A client reads a little, and leaves its consumer behind. */
  async #watch(stream: Leader, config: Partial<ConsumerConfig>): Promise<void> {
    const name = `visitor${++this.#serial}`;
    await stream.settled(stream.create({ ...config, name, durableName: '', inactiveThresholdMs: 5000 }));
    await stream.pull(name, 3);
  }

  #ack(stream: Leader): void {
    for (const reply of stream.replies) {
      const subject = Buffer.from(reply);
      const tokens = { subject, start: '$JS.ACK.S.C.'.length, end: subject.length, open: false };
      stream.consumers.ack('C', { ...tokens, payload: NO_BYTES, payloadStart: 0, payloadEnd: 0, reply: '' });
    }
  }
}

test('a few outliers do not move the slope of a series', () => {
  assert.equal(slope([5, 7, 90, 11, 13, 15].map((y, x) => [x, y])), 2);
});

test('the error of a slope follows the scatter of the series, and not its growth', () => {
  assert.equal(slopeError([5, 105, 205, 305].map((y, x) => [x, y])), 0);
  assert.equal(slopeError([0, 5, 5, 0].map((y, x) => [x, y])), Math.sqrt(2.5));
});

test('memory and checkpoints do not grow with the messages, ids, subjects, consumers and streams that are gone', async () => {
  const application = await Application.start();
  const after = async (rounds: number): Promise<Census> => {
    for (let round = 0; round < rounds; round++) await application.round();
    return heapCensus();
  };
  let census = await after(WARM_UP_ROUNDS);
  let growth: (readonly [kind: string, bytes: number])[] = [];
  let perRound = Infinity;
  // A leak shows in every period. The compiler's own data grows in some, depending on when it gets the processor.
  for (let period = 0; period < MAX_PERIODS && perRound >= ALLOWED_BYTES_PER_ROUND; period++) {
    const before = census;
    census = await after(ROUNDS);
    growth = [...census].map(([kind, bytes]) => [kind, bytes - (before.get(kind) ?? 0)]);
    perRound = growth.reduce((sum, [, bytes]) => sum + bytes, 0) / ROUNDS;
  }
  const states = application.streams.map(({ stream }) => stream.state());
  assert.deepEqual(
    states.map(({ consumerCount }) => consumerCount),
    [1, 1, 0, 0],
  );
  assert.deepEqual(
    states.slice(0, 2).map(({ messages }) => messages),
    [0, 0],
  );
  assert.ok(states.every(({ lastSeq }) => lastSeq >= (WARM_UP_ROUNDS + ROUNDS) * MESSAGES_PER_ROUND));
  const most = growth.sort(([, a], [, b]) => b - a).slice(0, 10);
  assert.ok(perRound < ALLOWED_BYTES_PER_ROUND, `${perRound} bytes for each round, most in ${JSON.stringify(most)}`);
});
