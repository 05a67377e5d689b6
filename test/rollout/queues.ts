/**
 * Durable consumers with slow workers, each for one step of a rollout. The model has two rules. When a consumer reports
 * no backlog, a worker of its present epoch has acked each job. And a consumer that was neither reset nor recreated
 * delivers each job once.
 */
import type { ConsumerInfo, ConsumerMessages, JsMsg } from '@nats-io/jetstream';
import { nanos } from '@nats-io/transport-node';
import type { Application } from './application.ts';
import { JOBS, type Operator } from './operator.ts';
import type { Outages } from './outages.ts';
import { since } from './period.ts';
import type { NodeName, QueuePlan, RenewedQueuePlan, SteadyQueuePlan } from './plan.ts';
import type { Excuse, Verdict } from './verdict.ts';

/** Longer than any step, so that only a lost ack or delivery makes a job come again. */
const ACK_WAIT_MS = 90_000;
/** A delivery or an ack may be lost with its worker's connection, and the step has to wait for the next delivery. */
const ACK_WAIT_AFTER_MOVE_MS = 1000;

export interface Surroundings {
  readonly operator: Operator;
  readonly verdict: Verdict;
  readonly applicationAt: (node: NodeName) => Application;
}

export function queueOf(name: string, plan: QueuePlan, surroundings: Surroundings): SteadyQueue | RenewedQueue {
  return plan.kind === 'steady'
    ? new SteadyQueue(name, plan, surroundings)
    : new RenewedQueue(name, plan, surroundings);
}

/** The parts that both kinds share: the consumer, its jobs, and one worker at a time. */
abstract class Queue<Plan extends QueuePlan> {
  protected readonly name: string;
  protected readonly plan: Plan;
  protected readonly surroundings: Surroundings;
  /** The jobs that a worker of the consumer's present epoch has acked. */
  protected readonly acked = new Set<number>();
  /** The deliveries that the first worker has not answered yet. */
  protected readonly slow: JsMsg[] = [];
  protected readonly published: number[] = [];
  /** Called for each delivery. */
  protected work: (job: JsMsg) => void = () => undefined;
  #messages: ConsumerMessages | undefined;

  constructor(name: string, plan: Plan, surroundings: Surroundings) {
    this.name = name;
    this.plan = plan;
    this.surroundings = surroundings;
  }

  protected get title(): string {
    return `consumer ${this.name} ${JSON.stringify(this.plan)}`;
  }

  protected async create(ackPolicy: RenewedQueuePlan['ackPolicy'], ackWaitMs: number): Promise<void> {
    const { consumers } = await this.surroundings.operator.manager();
    const config = { durable_name: this.name, filter_subject: `jobs.${this.name}` };
    await consumers.add(JOBS, { ...config, ack_policy: ackPolicy, ack_wait: nanos(ackWaitMs) });
  }

  /** Resolves with the job's sequence. */
  protected async publish(): Promise<number> {
    const seq = await this.surroundings.operator.publish(`jobs.${this.name}`, 'job');
    this.published.push(seq);
    return seq;
  }

  /** Publishes the first jobs, and resolves when the first worker has acked all but the slow ones. */
  protected async workUntilSlow(): Promise<void> {
    const { jobs, slowJobs, worker } = this.plan;
    const published = await Promise.all(Array.from({ length: jobs }, () => this.publish()));
    const slow = new Set(published.sort((a, b) => a - b).slice(-slowJobs));
    this.work = (job) => {
      if (slow.delete(job.seq)) this.slow.push(job);
      else this.ack(job);
    };
    await this.startWorker(worker);
    await this.until('its slow jobs', () => slow.size === 0);
  }

  protected async startWorker(node: NodeName): Promise<void> {
    const application = this.surroundings.applicationAt(node);
    const { consumers } = application.clientFor(this.title);
    const consumer = await application.call(this.title, () => consumers.get(JOBS, this.name));
    const messages = await consumer.consume({
      callback: (job) => {
        this.delivered(job);
      },
    });
    this.#messages = application.observe(this.title, messages);
  }

  protected async stopWorker(): Promise<void> {
    await this.#messages?.close();
  }

  protected delivered(job: JsMsg): void {
    this.work(job);
  }

  protected ack(job: JsMsg): void {
    this.acked.add(job.seq);
    job.ack();
  }

  /** Resolves when the first worker's answers have arrived: a call waits for the earlier acks of its connection. */
  protected async awaitAnswers(): Promise<void> {
    const application = this.surroundings.applicationAt(this.plan.worker);
    await application.call(this.title, () => application.clientFor(this.title).consumers.get(JOBS, this.name));
  }

  protected async until(what: string, holds: (info: ConsumerInfo) => boolean): Promise<void> {
    const { consumers } = await this.surroundings.operator.manager();
    const probe = async (): Promise<boolean> => holds(await consumers.info(JOBS, this.name));
    await this.surroundings.verdict.waitFor(`${what}, of ${this.title}`, probe);
  }

  /** Waits until the consumer reports no backlog, and then looks for jobs that no worker has finished. */
  protected async judgeBacklog(): Promise<void> {
    await this.until('the end of the backlog', (info) => info.num_pending + info.num_ack_pending === 0);
    await this.stopWorker();
    const { verdict } = this.surroundings;
    verdict.checked.add(`${this.plan.kind} consumer`);
    const lost = this.published.filter((seq) => !this.acked.has(seq));
    if (lost.length === 0) return;
    verdict.find(
      'lost job',
      `${lost.length} of ${this.published.length} count as done without an ack, in ${this.title}`,
    );
  }
}

class SteadyQueue extends Queue<SteadyQueuePlan> {
  readonly #createdMs = Date.now();
  readonly #seen = new Set<number>();
  readonly #repeated = new Set<number>();
  /** The jobs that were published or acked while the worker moved to another node. */
  readonly #inMove = new Set<number>();

  get #application(): Application {
    return this.surroundings.applicationAt(this.plan.worker);
  }

  async prepare(): Promise<void> {
    await this.create('explicit', ACK_WAIT_MS);
    await this.workUntilSlow();
    await this.awaitAnswers();
  }

  /** Answers a slow job after each new one, so that acks meet the handover. */
  async duringOperation(): Promise<void> {
    for (let i = 0; i < this.plan.laterJobs; i++) {
      const { isMoving } = this.#application;
      const seq = await this.publish();
      if (isMoving) this.#inMove.add(seq);
      if (this.slow.length > 1) this.ack(this.slow.pop()!);
    }
  }

  async judge(outages: Outages): Promise<void> {
    for (const job of this.slow) this.ack(job);
    if (this.#application.losesNode) await this.#shortenAckWait();
    await this.judgeBacklog();
    if (this.#repeated.size === 0) return;
    const text = `${this.#repeated.size} came again, in ${this.title}`;
    this.surroundings.verdict.findUnless(await this.#excuseForRepeats(outages), 'repeated job', text);
  }

  protected override delivered(job: JsMsg): void {
    if (this.#seen.has(job.seq) || job.redelivered) this.#repeated.add(job.seq);
    this.#seen.add(job.seq);
    super.delivered(job);
  }

  protected override ack(job: JsMsg): void {
    if (this.#application.isMoving && !this.acked.has(job.seq)) this.#inMove.add(job.seq);
    super.ack(job);
  }

  /** Only the jobs of the move may become overdue by this, so it waits for the acks of the others. */
  async #shortenAckWait(): Promise<void> {
    const { operator, verdict } = this.surroundings;
    await verdict.waitFor(`the jobs after the move, of ${this.title}`, () =>
      this.published.every((seq) => this.acked.has(seq) || this.#inMove.has(seq)),
    );
    await this.awaitAnswers();
    const { consumers } = await operator.manager();
    await consumers.update(JOBS, this.name, { ack_wait: nanos(ACK_WAIT_AFTER_MOVE_MS) });
  }

  async #excuseForRepeats(outages: Outages): Promise<Excuse | undefined> {
    if ([...this.#repeated].every((seq) => this.#inMove.has(seq))) return 'repeatAfterMove';
    const isHit = await outages.haveHit({ stream: JOBS, node: this.plan.worker }, since(this.#createdMs));
    return isHit ? 'repeatAfterOutage' : undefined;
  }
}

class RenewedQueue extends Queue<RenewedQueuePlan> {
  /** The deliveries that an early successor keeps through the operation. */
  readonly #held = new Map<number, JsMsg>();

  async prepare(): Promise<void> {
    const { kind, ackPolicy, jobs, slowJobs, worker, successor, successorAt } = this.plan;
    await this.create(ackPolicy, ACK_WAIT_MS);
    await this.workUntilSlow();
    // With nothing in flight at the renewal, each later delivery belongs to the second epoch.
    await this.until('the first acks', (info) => info.num_ack_pending === slowJobs);
    const keepsPulling = kind === 'reset' && successorAt === 'before' && successor === worker;
    if (!keepsPulling) {
      await this.stopWorker();
      await this.until('the end of the pulls', (info) => info.num_waiting === 0);
    }
    this.acked.clear();
    this.work = (job) => this.#held.set(job.seq, job);
    await this.#renew();
    if (successorAt === 'before') {
      if (!keepsPulling) await this.startWorker(successor);
      await this.until(
        'all jobs again',
        (info) => this.#held.size === jobs || info.num_pending + info.num_ack_pending === 0,
      );
    }
    this.#answerLate('before');
  }

  async duringOperation(): Promise<void> {
    await this.publish();
    this.#answerLate('during');
    for (let i = 0; i < this.plan.laterJobs; i++) await this.publish();
  }

  async judge(): Promise<void> {
    this.#answerLate('after');
    this.work = (job) => {
      this.ack(job);
    };
    // The successor gives up what it has held, so an ack of the first epoch is all that could have finished those jobs.
    // It finishes the slow ones: no server can tell an answer that was sent just now from the successor's own.
    for (const job of this.#held.values()) {
      if (this.slow.some(({ seq }) => seq === job.seq)) this.ack(job);
      else job.nak();
    }
    if (this.plan.successorAt === 'after') {
      await this.awaitAnswers();
      await this.startWorker(this.plan.successor);
    }
    await this.judgeBacklog();
  }

  async #renew(): Promise<void> {
    const { consumers } = await this.surroundings.operator.manager();
    if (this.plan.kind === 'reset') {
      await consumers.reset(JOBS, this.name, 1);
    } else {
      await consumers.delete(JOBS, this.name);
      await this.create(this.plan.ackPolicy, ACK_WAIT_MS);
    }
  }

  #answerLate(moment: RenewedQueuePlan['lateAnswerAt']): void {
    if (moment === this.plan.lateAnswerAt) for (const job of this.slow) job[this.plan.lateAnswer]();
  }
}
