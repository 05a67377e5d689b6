/** Tests order by key in random histories, from the view of workers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Seq } from '../../src/base/brand.ts';
import { Dispatcher } from '../../src/consumer/core/dispatcher.ts';
import type { ArchivedConsumerState, ConsumerConfig, JobSettings } from '../../src/consumer/index.ts';
import { seedsUpTo, THIRD_TIER } from '../harness/seeds.ts';
import { Random } from '../sim/random.ts';
import { consumerConfig } from './configs.ts';
import { ConsumerGroup, type ConsumerGroupOptions } from './consumer-group.ts';
import type { Sent } from './fake-outlet.ts';
import { MS_NS, place } from './scenario.ts';

const RUNS = 8;
const MOST_PLANTED_SEEDS = 200;
const ACTIONS = 60;
const ACK_WAIT_MS = 60;
/** An edit takes a few commits, during which the time of a delivery is not observed. */
const UNOBSERVED_MS = 3;
const SETTLING_ROUNDS = 2000;
const DEAD_LETTER = { prefix: 'dlq', onMaxDeliver: true, onTerm: true };

/** One random history of a consumer with order by key. No stream takes its dead letters, so they hold their keys. */
class OrderedLife {
  readonly #random: Random;
  readonly #options: ConsumerGroupOptions;
  #group!: ConsumerGroup;
  readonly #keyCount: number;
  #config: ConsumerConfig;
  /** The key of each message, by its sequence less one. */
  readonly #keys: string[] = [];
  /** Until when the worker that has a message may keep it. */
  readonly #heldUntilMs = new Map<number, number>();
  readonly #ended = new Set<number>();
  readonly #outstanding: { readonly seq: number; readonly reply: string }[] = [];
  #pulls = 0;

  constructor(seed: number) {
    const random = new Random(seed * 7919);
    this.#random = random;
    this.#keyCount = random.pick([3, 40, 40]);
    const retention = random.pick(['limits', 'interest', 'workqueue'] as const);
    this.#options = { replicas: 3, seed, stream: { retention } };
    const limits = { maxDeliver: random.pick([-1, -1, 3]), maxAckPending: random.pick([4, 1000, 1000]) };
    this.#config = consumerConfig({ ackWaitMs: ACK_WAIT_MS, ...limits, jobs: this.#drawJobs() });
  }

  async run(): Promise<void> {
    this.#group = await ConsumerGroup.open(this.#options);
    await this.#group.create(this.#config);
    for (let count = 0; count < ACTIONS; count++) {
      await this.#act();
      this.#checkReplicas();
    }
    await this.#settle();
  }

  #drawJobs(): JobSettings {
    const random = this.#random;
    return {
      ...(random.chance(0.3) && { deadLetter: DEAD_LETTER }),
      nakDelaysMs: random.pick([[], [5, 20]]),
      maxDelayed: random.pick([0, 2]),
      releaseAfterDisconnectMs: 0,
      order: { by: { kind: 'subject' }, window: random.pick([2, 1000, 1000]) },
    };
  }

  async #act(): Promise<void> {
    const random = this.#random;
    const group = this.#group;
    const dice = random.integer(0, 100);
    if (dice < 10) await this.#store(random.integer(1, 12));
    else if (dice < 25) this.#pull(random.integer(1, 4));
    else if (dice < 60) this.#answer();
    else if (dice < 64) await group.remove(random.integer(1, this.#keys.length + 2));
    else if (dice < 66) await group.removeBelow(random.integer(1, this.#keys.length + 2));
    else if (dice < 70) await this.#failOver(random.chance(0.7));
    else if (dice < 75) await group.restart((group.leaderAt + random.integer(1, 3)) % 3);
    else if (dice < 78) await this.#configure(this.#drawJobs());
    else if (dice < 84) await this.#rushAndFail();
    await this.#pass(dice < 84 ? 0 : random.integer(1, 40));
  }

  /** Keeps workers busy, and lets the leader fail right after a delivery. */
  async #rushAndFail(): Promise<void> {
    await this.#store(50);
    for (let round = 0; round < 12; round++) {
      await this.#pass(2);
      this.#ackAll();
      for (let worker = 0; worker < 3; worker++) this.#pull(1);
    }
    await this.#pass(0);
    await this.#failOver(true);
  }

  /** The former leader may send messages while it commits its last entries. */
  async #failOver(lose: boolean): Promise<void> {
    const { outlet } = this.#group;
    await this.#group.failOver({ lose });
    this.#observe(outlet.take());
  }

  async #configure(jobs: JobSettings | undefined): Promise<void> {
    await this.#pass(UNOBSERVED_MS);
    this.#config = { ...this.#config, jobs };
    await this.#group.create(this.#config);
  }

  async #store(count: number): Promise<void> {
    const keys = Array.from({ length: count }, () => `k${this.#random.integer(0, this.#keyCount)}`);
    this.#keys.push(...keys);
    await this.#group.store(...keys);
  }

  #pull(batch: number): void {
    this.#group.pull({ batch, expires: 5 * MS_NS }, `inbox${++this.#pulls}`);
  }

  #answer(): void {
    const [delivery] = this.#outstanding.splice(this.#random.integer(0, this.#outstanding.length + 1), 1);
    if (delivery === undefined) return;
    const payload = this.#random.pick(['+ACK', '+ACK', '+TERM', '-NAK']);
    if (payload !== '-NAK') this.#ended.add(delivery.seq);
    this.#heldUntilMs.delete(delivery.seq);
    this.#group.ack(delivery.reply, payload);
  }

  #ackAll(): void {
    for (const { seq, reply } of this.#outstanding.splice(0)) {
      this.#ended.add(seq);
      this.#group.ack(reply, '+ACK');
    }
  }

  /** Lets time pass in steps of 1 ms, so that each delivery is checked at the time it was made. */
  async #pass(ms: number): Promise<void> {
    for (let passed = 0; passed <= ms; passed++) this.#observe(await this.#group.run(passed === 0 ? 0 : 1));
  }

  #observe(sent: readonly Sent[]): void {
    for (const one of sent) if (one.kind === 'message') this.#received(place(one).seq, one.reply);
  }

  #received(seq: number, reply: string): void {
    const { nowMs } = this.#group.time;
    const earlyMs = (this.#heldUntilMs.get(seq) ?? 0) - nowMs;
    assert.ok(earlyMs <= 0, `${seq} is in two hands for ${earlyMs} ms`);
    this.#heldUntilMs.set(seq, nowMs + ACK_WAIT_MS - UNOBSERVED_MS);
    this.#outstanding.push({ seq, reply });
    if (this.#config.jobs === undefined) return;
    const { pending, jobs } = this.#committed;
    const open = new Set([...pending.map(({ streamSeq }) => streamSeq), ...(jobs?.deferred ?? [])]);
    for (const dead of jobs?.dead ?? []) open.add(dead.seq);
    for (let earlier = 1; earlier < seq; earlier++) {
      if (this.#keys[earlier - 1] !== this.#keys[seq - 1]) continue;
      assert.ok(!open.has(earlier), `${seq} came before the end of ${earlier} was committed`);
      assert.ok(this.#mayBeOver(earlier), `${seq} has passed ${earlier}`);
    }
  }

  #mayBeOver(seq: number): boolean {
    return this.#ended.has(seq) || this.#config.maxDeliver > 0 || !this.#group.leader.stream.isLive(seq as Seq);
  }

  get #followerAt(): number {
    return (this.#group.leaderAt + 1) % 3;
  }

  get #committed(): ArchivedConsumerState {
    return this.#group.replicas[this.#followerAt]!.consumers.archived('C')!.state;
  }

  #checkReplicas(): void {
    const state = this.#committed;
    const { stream } = this.#group.leader;
    for (const { consumers } of this.#group.replicas) {
      assert.deepEqual(consumers.archived('C')!.state, state);
      assert.equal(consumers.registry.digest, this.#group.consumers.registry.digest);
    }
    for (const { streamSeq, consumerSeq } of state.pending) {
      assert.ok(
        streamSeq > state.floorStreamSeq && consumerSeq > state.floorConsumerSeq,
        `the floor passed ${streamSeq}`,
      );
    }
    for (const seq of state.jobs?.deferred ?? []) assert.ok(seq > state.floorStreamSeq && stream.isLive(seq as Seq));
    for (const { seq } of state.jobs?.dead ?? []) assert.ok(stream.isLive(seq as Seq));
  }

  /** Ends the dead letters, in some runs the order too, and acks everything. No message may be left. */
  async #settle(): Promise<void> {
    const { nakDelaysMs, maxDelayed, releaseAfterDisconnectMs, order } = this.#drawJobs();
    const ordered = { nakDelaysMs, maxDelayed, releaseAfterDisconnectMs, order: order! };
    await this.#configure(this.#random.chance(0.7) ? ordered : undefined);
    for (let round = 0; round < SETTLING_ROUNDS && this.#left > 0; round++) {
      this.#pull(50);
      await this.#pass(5);
      this.#ackAll();
    }
    await this.#pass(10);
    this.#checkReplicas();
    assert.equal(this.#left, 0);
    for (let seq = 1; seq <= this.#keys.length; seq++) assert.ok(this.#mayBeOver(seq), `${seq} was never acked`);
  }

  get #left(): number {
    const { numPending, numAckPending, jobs } = this.#group.info();
    return numPending + numAckPending + (jobs?.numDead ?? 0);
  }
}

test('each key keeps its order, and no message is in two hands, in any history of workers, edits and leader changes', async (t) => {
  for (const seed of seedsUpTo(RUNS)) await t.test(`SIM_SEED=${seed}`, () => new OrderedLife(seed).run());
});

test(
  'the histories reveal a planted bug: a message that is sent before its delivery is recorded',
  THIRD_TIER,
  async (t) => {
    t.mock.getter(Dispatcher.prototype, 'recordsFirst', () => false);
    await assert.rejects(async () => {
      for (let seed = 1; seed <= MOST_PLANTED_SEEDS; seed++) await new OrderedLife(seed).run();
    }, /in two hands|was committed/);
  },
);
