/**
 * A workload with a pipeline of two stages, whose workers finish each job by its result. They also die, stall beyond
 * the ack wait, repeat results, and ack without waiting for an answer. No result has a message id.
 *
 * The checker knows only what the clients have sent and what they read at the end. Each job must have exactly one last
 * result or one dead letter, and the results of a key must have the order of its jobs.
 */
import type { Client } from '../clients/client.ts';
import { ATTEMPT_MS, type Delivery, fetch, isWorkedOff, NS_PER_MS } from '../clients/jetstream.ts';
import { outcomeOf, storedPayloads } from '../clients/jetstream.ts';
import type { Stage, Workload } from '../stage.ts';
import { PublishHistory } from './publish-history.ts';

const STEPS = [
  { consumer: 'FLOW.first', from: 'raw', to: 'half' },
  { consumer: 'FLOW.second', from: 'half', to: 'done' },
] as const;
type Step = (typeof STEPS)[number];

const KEYS = 6;
const ACK_WAIT_MS = 200;
const MAX_MESSAGE_BYTES = 512;
const JOB_FINISHED = 10_071;
const DEAD = { subjects: ['failed.>'], metadata: { 'millrace.accept_dead_letters': 'true' } };

/** What the workers were told. A result is `<step> <payload of the job>`. */
interface Answers {
  readonly stored: Set<string>;
  /** The results whose job was said to be finished. */
  readonly needless: Set<string>;
}

export const results: Workload = async (stage) => {
  const { random, operator } = stage;
  const retention = random.pick(['workqueue', 'workqueue', 'interest', 'limits']);
  await stage.addStream('FLOW', {
    subjects: ['flow.>'],
    retention,
    allow_atomic: true,
    max_msg_size: MAX_MESSAGE_BYTES,
  });
  await stage.addStream('FAILED', DEAD);
  const answers: Answers = { stored: new Set(), needless: new Set() };
  const isOrdered = random.chance(0.7);
  for (const step of STEPS) {
    const metadata = {
      'millrace.results': `flow.${step.to}.*`,
      'millrace.dead_letter': 'failed',
      ...(isOrdered && { 'millrace.order_by': 'tokens:3' }),
      ...(random.chance(0.3) && { 'millrace.max_per_worker': '2' }),
    };
    const attempts = { ack_wait: ACK_WAIT_MS * NS_PER_MS, max_deliver: random.pick([-1, 3]) };
    await stage.addConsumer(step.consumer, { filter_subject: `flow.${step.from}.*`, ...attempts, metadata });
    for (let count = 0; count < 2; count++) void new Worker(stage, step, answers).run();
  }
  // An interest stream keeps the last results only for a consumer.
  await stage.addConsumer('FLOW.keeper', { filter_subject: 'flow.done.*' });
  const [publishes, client] = [new PublishHistory(stage, 'FLOW'), stage.client('publisher')];
  const publish = () => publishes.publish(client, `flow.raw.${random.below(KEYS)}`);
  const published = stage.repeat(client.name, 150, () =>
    Promise.all(Array.from({ length: random.pick([1, 4]) }, publish)),
  );
  return async () => {
    await published();
    await stage.eventually('FLOW stores a new job', async () => (await publish()).seq);
    const read = (stream: string) => storedPayloads(operator.admin, stream).catch(() => undefined);
    for (const { consumer } of STEPS)
      await stage.eventually(`${consumer} is worked off`, () => isWorkedOff(operator.admin, consumer));
    // A dead job is no longer pending while it waits for its letter.
    const ends = await stage.eventually('each job of FLOW has a result or a dead letter', async () => {
      const [stored, letters] = [await read('FLOW'), await read('FAILED')];
      if (stored === undefined || letters === undefined) return undefined;
      const ended = new Set([...stored.filter((each) => each.startsWith('done ')), ...letters].map(jobOf));
      return publishes.acknowledged().every(({ payload }) => ended.has(payload)) && { stored, letters };
    });
    checkEnds(stage, { publishes, answers, isOrdered, ...ends });
  };
};

/** The payload of the first job, from which a job, result or dead letter stems. */
function jobOf(payload: string): string {
  return payload.slice(payload.indexOf('<'));
}

interface Ends {
  readonly publishes: PublishHistory;
  readonly answers: Answers;
  readonly isOrdered: boolean;
  readonly stored: readonly string[];
  readonly letters: readonly string[];
}

function checkEnds({ history }: Stage, { publishes, answers, isOrdered, stored, letters }: Ends): void {
  const done = stored.filter((payload) => payload.startsWith('done '));
  for (const [job, ends] of Map.groupBy([...done, ...letters], jobOf))
    history.check(ends.length === 1, () => `${job} has ended more than once: ${ends.join(', ')}`);
  history.check(new Set(stored).size === stored.length, () => 'FLOW has a result more than once');
  // A letter of the first step has the job's own payload, and one of the second step that of the first result.
  const made = new Set([...stored, ...letters, ...done.map((payload) => `half ${jobOf(payload)}`)]);
  for (const result of answers.stored) history.check(made.has(result), () => `${result} was confirmed, and is lost`);
  for (const result of answers.needless) {
    const hasLetter = letters.some((letter) => jobOf(letter) === jobOf(result));
    history.check(made.has(result) || hasLetter, () => `the job of ${result} was said to be finished, and is not`);
  }
  const lastSeqs = new Map<string, number>();
  for (const payload of isOrdered ? done : []) {
    const { id, subject, seq = 0 } = publishes.find(jobOf(payload));
    history.check(seq > (lastSeqs.get(subject) ?? 0), () => `the result of ${id} follows that of a later job`);
    lastSeqs.set(subject, seq);
  }
  history.count('pipelines checked');
}

class Worker {
  readonly #stage: Stage;
  readonly #step: Step;
  readonly #answers: Answers;
  readonly #client: Client;
  #batches = 0;

  constructor(stage: Stage, step: Step, answers: Answers) {
    this.#stage = stage;
    this.#step = step;
    this.#answers = answers;
    this.#client = stage.client('worker');
  }

  async run(): Promise<never> {
    const { world, random } = this.#stage;
    const received = (job: Delivery): void => void this.#handle(job);
    for (;;) {
      const batch = random.pick([1, 10]);
      await fetch(world, this.#client, { consumer: this.#step.consumer, batch, expiresMs: 1500, received });
      await world.sleep(5);
    }
  }

  async #handle(job: Delivery): Promise<void> {
    const { world, random, faultsAreOver } = this.#stage;
    const client = this.#client;
    const ways = ['plain', 'early', 'early', 'batch', 'twice', 'late', 'silent', 'refused', 'nak', 'term'] as const;
    const way = faultsAreOver ? 'plain' : random.pick(ways);
    await world.sleep(way === 'late' ? ACK_WAIT_MS * (1 + 2 * random.next()) : 10 * random.next());
    // From here on, the result and the answer to its job leave on the same connection.
    if (way === 'silent' || !client.isConnected) return;
    if (way === 'term' && random.chance(0.3)) client.publish(job.reply, '+TERM');
    const sending = this.#send(job, way);
    if (way === 'early' || way === 'batch' || way === 'refused') client.publish(job.reply, '+ACK');
    if (way === 'nak') client.publish(job.reply, '-NAK');
    if (way === 'twice') await this.#send(job, way);
    await sending;
  }

  async #send(job: Delivery, way: string): Promise<void> {
    const { history } = this.#stage;
    const { to } = this.#step;
    const result = `${to} ${jobOf(job.payload)}`;
    const batch = { 'Nats-Batch-Id': `${this.#client.name}-${++this.#batches}`, 'Nats-Batch-Sequence': 1 };
    const subject = `flow.${to}.${job.subject.split('.')[2]!}`;
    let headers: Record<string, string | number> = { 'Nats-Expected-Job': job.reply };
    if (way === 'batch') {
      this.#client.publish(subject, result, { headers: { ...headers, ...batch } });
      headers = { ...batch, 'Nats-Batch-Sequence': 2, 'Nats-Batch-Commit': 'eob' };
    }
    const payload = way === 'refused' ? result.padEnd(MAX_MESSAGE_BYTES) : result;
    const outcome = outcomeOf(await this.#client.request(subject, payload, { headers, timeoutMs: ATTEMPT_MS }));
    history.count(`results ${outcome.kind}`);
    if (outcome.kind === 'refused' && outcome.error?.err_code === JOB_FINISHED) this.#answers.needless.add(result);
    if (outcome.kind !== 'done') return;
    history.check(!this.#answers.stored.has(result), () => `${result} was confirmed more than once`);
    this.#answers.stored.add(result);
  }
}
