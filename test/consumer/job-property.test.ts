/** Tests a job queue in random histories of prefetching workers, edits, resets, restores, expiry and leader changes. */
import assert from 'node:assert/strict';
import type { Seq } from '../../src/base/brand.ts';
import { withWorker } from '../../src/base/worker-header.ts';
import type { ConsumerConfig, DeadLetterBatch, DeadLetterResult } from '../../src/consumer/index.ts';
import { WorkerLimits } from '../../src/consumer/pull/worker-limits.ts';
import { Custody } from '../../src/consumer/state/custody.ts';
import { ReplicatedConsumer } from '../../src/consumer/state/replicated-state.ts';
import { test } from '../harness/computing-test.ts';
import { faulty, withFaulty } from '../sim/bug-search.ts';
import { Random } from '../sim/random.ts';
import { consumerConfig } from './configs.ts';
import { FakeGroup } from './fake-group.ts';
import type { Sent } from './fake-outlet.ts';
import { JobPromises, type Attempt } from './job-promises.ts';
import { MS_NS, place } from './scenario.ts';

const RUNS = Number(process.env['SIM_SEEDS'] ?? 10);
const ACTIONS = 120;
const SETTLING_ROUNDS = 1000;
const WORKERS = ['w1', 'w2', 'w3'];
const FILTERS = [[], ['jobs.a.*'], ['jobs.b.*'], ['jobs.a.*', 'jobs.c.*']];

class JobHistory {
  readonly #random: Random;
  readonly #group: FakeGroup;
  readonly #promises: JobPromises;
  readonly #maxDeliver: number;
  #config: ConsumerConfig;
  /** Attempts that workers have got and not answered. */
  #buffered: Attempt[] = [];
  /** Sequences of the jobs with a stored dead letter. */
  readonly #letters = new Set<number>();
  #takesLetters = true;
  #pulls = 0;

  constructor(seed: number) {
    this.#random = new Random(seed * 104_729);
    const deadLetters = { store: (batch: DeadLetterBatch) => Promise.resolve(this.#storeLetters(batch)) };
    this.#group = new FakeGroup({ replicas: 3, seed, stream: { retention: 'workqueue' }, deadLetters });
    this.#maxDeliver = this.#random.pick([2, 3, 50]);
    this.#config = this.#drawConfig();
    this.#promises = new JobPromises(this.#config, (seq) => !this.#isLive(seq) || this.#isDead(seq));
  }

  async run(): Promise<void> {
    await this.#group.create(this.#config);
    for (let count = 0; count < ACTIONS; count++) {
      await this.#act();
      await this.#pass(this.#random.pick([0, 0, 3, 15]));
      this.#checkReplicas();
    }
    await this.#settle();
  }

  #drawConfig(): ConsumerConfig {
    const random = this.#random;
    const maxPerKey = random.pick([undefined, 1, 3]);
    const order = {
      by: { kind: 'tokens', positions: [3] },
      window: random.pick([3, 1000]),
      ...(maxPerKey && { maxPerKey }),
    } as const;
    const jobs = {
      deadLetter: { prefix: 'dead', onMaxDeliver: true, onTerm: true, onExpired: true },
      nakDelaysMs: [],
      maxDelayed: random.pick([0, 2]),
      releaseAfterDisconnectMs: 0,
      ...(random.chance(0.7) && { order }),
      ...(random.chance(0.7) && { maxPerWorker: random.pick([1, 3]) }),
      ...(random.chance(0.2) && { rate: { count: 5, periodMs: 50 } }),
    } as const;
    const limits = {
      ackWaitMs: random.pick([30, 80, 400]),
      maxAckPending: random.pick([5, 1000]),
      maxDeliver: this.#maxDeliver,
    };
    return consumerConfig({ ...limits, filterSubjects: random.pick(FILTERS), jobs });
  }

  async #act(): Promise<void> {
    const random = this.#random;
    const group = this.#group;
    const dice = random.integer(0, 100);
    if (dice < 12) this.#store(random.integer(1, 10));
    else if (dice < 38) this.#pull(random.pick(WORKERS));
    else if (dice < 72) this.#answer();
    else if (dice < 75) this.#expire(random.integer(1, this.#promises.count + 2));
    else if (dice < 78) this.#takesLetters = !this.#takesLetters;
    else if (dice < 81) this.#failOver(true);
    else if (dice < 84) await this.#handOver();
    else if (dice < 88) await group.restart((group.leaderAt + random.integer(1, 3)) % 3);
    else if (dice < 91) await this.#widen();
    else if (dice < 96) await this.#edit(this.#drawConfig());
    else if (dice < 99) await this.#restore();
    else await this.#reset();
  }

  // ---- clients --------------------------------------------------------------------------------------------------

  #store(count: number): void {
    const subjects = Array.from(
      { length: count },
      () => `jobs.${this.#random.pick(['a', 'b', 'c'])}.k${this.#random.integer(0, 6)}`,
    );
    for (const subject of subjects) this.#promises.stored(subject);
    this.#group.store(...subjects);
  }

  #pull(worker: string): void {
    this.#group.pull({ batch: 20, expires: 40 * MS_NS }, `${worker}.${++this.#pulls}`, 'C', withWorker('', worker));
  }

  #answer(): void {
    const [attempt] = this.#buffered.splice(this.#random.integer(0, this.#buffered.length), 1);
    if (attempt === undefined) return;
    const delayMs = this.#random.pick([Infinity, Infinity, 0, 20, 200]);
    const end = this.#random.pick(['+ACK', '+ACK', '+TERM why']);
    this.#send(attempt, delayMs === Infinity ? end : `-NAK {"delay":${delayMs * MS_NS}}`, delayMs);
    if (delayMs > 0 && this.#random.chance(0.3)) this.#group.ack(attempt.reply, '+WPI');
  }

  #send(attempt: Attempt, payload: string, delayMs: number): void {
    this.#promises.answered(attempt, this.#group.time.nowMs, delayMs);
    this.#group.ack(attempt.reply, payload);
  }

  #storeLetters({ letters }: DeadLetterBatch): DeadLetterResult[] {
    if (!this.#takesLetters) return letters.map(() => ({ kind: 'refused', problem: 'full' }));
    for (const { seq } of letters) this.#letters.add(seq);
    return letters.map(() => ({ kind: 'stored' }));
  }

  /** Does what the stream does with a message that has reached its age. It keeps a message that no consumer wants. */
  #expire(seq: number): void {
    if (this.#isLive(seq)) this.#group.consumers.expiryGuard?.()?.(seq);
  }

  // ---- operators and faults -------------------------------------------------------------------------------------

  #failOver(isCrash: boolean): void {
    const { outlet, time } = this.#group;
    this.#group.failOver({ lose: true });
    this.#observe(outlet.take());
    if (isCrash) this.#promises.crashed(time.nowMs);
  }

  async #handOver(): Promise<void> {
    await this.#during(this.#group.consumers.beforeHandover());
    this.#failOver(false);
  }

  /** Pauses the consumer around the change, so that it is clear which configuration a delivery was made under. */
  async #atRest(change: () => Promise<unknown>): Promise<void> {
    const { consumers } = this.#group;
    await this.#during(consumers.pause('C', (this.#group.leader.runtime.wallUs() + 1e9) as never));
    await this.#pass(8);
    await change();
    await this.#during(consumers.pause('C', undefined));
  }

  #edit(config: ConsumerConfig): Promise<void> {
    return this.#atRest(async () => {
      this.#config = config;
      this.#promises.edited(config);
      await this.#during(this.#group.consumers.create(config, 'update'));
    });
  }

  /** Removes the filter while workers still answer. */
  async #widen(): Promise<void> {
    this.#config = { ...this.#config, filterSubjects: [] };
    const editing = this.#group.consumers.create(this.#config, 'update');
    await this.#pass(this.#random.integer(0, 3));
    this.#answer();
    await this.#during(editing);
    this.#promises.edited(this.#config);
  }

  #restore(): Promise<void> {
    return this.#atRest(async () => {
      const { consumers } = this.#group;
      const archived = consumers.archived('C')!;
      await this.#during(consumers.delete('C'));
      await this.#during(consumers.restoreArchived(archived));
      this.#promises.restored();
    });
  }

  #reset(): Promise<void> {
    return this.#atRest(async () => {
      await this.#during(this.#group.consumers.reset('C', 1));
      this.#promises.reset();
      this.#buffered = [];
    });
  }

  // ---- observing ------------------------------------------------------------------------------------------------

  async #during(operation: Promise<unknown>): Promise<void> {
    const progress = { isDone: false };
    const done = operation.finally(() => (progress.isDone = true));
    while (!progress.isDone) await this.#pass(1);
    await done;
  }

  /** Lets time pass in steps of 1 ms, so that each delivery is checked at the time it was made. */
  async #pass(ms: number): Promise<void> {
    for (let passed = 0; passed <= ms; passed++) this.#observe(await this.#group.run(passed === 0 ? 0 : 1));
  }

  #observe(sent: readonly Sent[]): void {
    for (const one of sent.filter(({ kind }) => kind === 'message')) {
      const { seq, attempts: number } = place(one);
      const attempt = { seq, number, worker: one.to.split('.')[0]!, reply: one.reply, atMs: this.#group.time.nowMs };
      this.#promises.delivered(attempt);
      this.#buffered.push(attempt);
    }
  }

  #isLive(seq: number): boolean {
    return this.#group.leader.stream.isLive(seq as Seq);
  }

  #isDead(seq: number): boolean {
    return this.#group.consumers.archived('C')?.state.jobs?.dead.some((dead) => dead.seq === seq) === true;
  }

  #checkReplicas(): void {
    const { replicas, consumers: leader } = this.#group;
    for (const { consumers } of replicas) {
      assert.deepEqual(consumers.archived('C')!.state, leader.archived('C')!.state);
      assert.equal(consumers.digest(), leader.digest());
    }
    const { state } = leader.archived('C')!;
    for (const { streamSeq } of state.pending)
      assert.ok(streamSeq > state.floorStreamSeq, `the floor passed ${streamSeq}`);
    assert.ok(state.floorStreamSeq <= state.deliveredStreamSeq);
  }

  /** Acks everything. Each job must then be finished or have a dead letter, and the counts must have been right. */
  async #settle(): Promise<void> {
    this.#takesLetters = true;
    await this.#edit({ ...this.#drawConfig(), filterSubjects: [] });
    const { stream } = this.#group.leader;
    for (let round = 0; round < SETTLING_ROUNDS && stream.state().messages > 0; round++) {
      await this.#pass(10);
      const { numPending, numAckPending, jobs } = this.#group.info();
      const left = numPending + numAckPending + jobs!.numDead;
      assert.ok(left <= stream.state().messages, `the consumer counts ${left} of ${stream.state().messages} jobs`);
      for (const worker of WORKERS) this.#pull(worker);
      for (const attempt of this.#buffered.splice(0)) this.#send(attempt, '+ACK', Infinity);
      if (numPending + numAckPending === 0) await this.#group.run(500);
    }
    assert.equal(stream.state().messages, 0);
    assert.equal(this.#group.info().numPending, 0);
    for (let seq = 1; seq <= this.#promises.count; seq++)
      assert.ok(this.#promises.isFinished(seq) || this.#letters.has(seq), `${seq} is lost`);
  }
}

const only = process.env['SIM_SEED'];
const seeds = only === undefined ? Array.from({ length: RUNS }, (_, at) => at + 1) : [Number(only)];

for (const seed of seeds) {
  test(`a job queue keeps its limits, delays and order, and loses no job (SIM_SEED=${seed})`, () =>
    new JobHistory(seed).run());
}

const PLANTED = [
  { what: 'workers without limits', bug: faulty(WorkerLimits, { judge: () => 'serve' }), finding: /limit|not alone/ },
  {
    what: 'a leader that forgets workers and delays',
    bug: faulty(Custody, { clone: () => new Custody() }),
    finding: /limit|not alone|early/,
  },
  {
    what: 'a rewind that finds running jobs again',
    bug: faulty(ReplicatedConsumer, {
      *trackedAhead() {
        yield* [];
      },
    }),
    finding: /pending already|two hands|counts/,
  },
];

for (const { what, bug, finding } of PLANTED) {
  test(`the histories reveal a planted bug: ${what}`, () =>
    withFaulty(bug, () =>
      assert.rejects(async () => {
        for (let seed = 1; seed <= 50; seed++) await new JobHistory(seed).run();
      }, finding),
    ));
}
