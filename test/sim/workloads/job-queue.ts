/**
 * Owns the workload of a job queue with order by key, limited attempts and dead letters. Each job ends as done or as
 * exactly one dead letter, and no job begins before the previous one of its key has ended.
 */
import { ackConfirmed, type Delivery, fetch, NS_PER_MS, readStream, streamInfo } from '../clients/jetstream.ts';
import type { Stage, Workload } from '../stage.ts';
import { PublishHistory, type Published } from './publish-history.ts';

const CONSUMER = 'JOBS.work';
const MAX_DELIVER = 3;
const ACK_WAIT_MS = 1500;
const KEYS = 4;
/** Workers fail at each job whose sequence is a multiple of this. */
const POISON_EVERY = 7;

/** The workers' attempts and answers for one job. */
interface Handling {
  readonly firstSeenMs: number;
  readonly attempts: Set<number>;
  /** When a worker first sent an ack. */
  ackedMs?: number;
}

export const jobQueue: Workload = async (stage) => {
  const { random, world, operator } = stage;
  const publishes = new PublishHistory(stage, 'JOBS');
  await stage.addStream('JOBS', { subjects: ['jobs.*'], retention: 'workqueue' });
  const accepts = { 'millrace.accept_dead_letters': 'true' };
  await stage.addStream('DEAD', { subjects: ['dead.>'], discard: 'new', metadata: accepts });
  const metadata = {
    'millrace.order_by': 'tokens:2',
    'millrace.dead_letter': 'dead',
    'millrace.nak_delay': '50ms,200ms',
    ...(random.chance(0.5) && { 'millrace.release_after_disconnect': '500ms' }),
  };
  await stage.addConsumer(CONSUMER, { ack_wait: ACK_WAIT_MS * NS_PER_MS, max_deliver: MAX_DELIVER, metadata });
  const handled = new Map<Published, Handling>();
  for (let worker = 0; worker < 2; worker++) void work(stage, publishes, handled);
  const client = stage.client('publisher');
  const publish = () => publishes.publish(client, `jobs.${random.below(KEYS)}`);
  const published = stage.repeat(client.name, 400, () =>
    Promise.all(Array.from({ length: random.pick([1, 3]) }, publish)),
  );

  return async () => {
    await published();
    await stage.eventually('JOBS stores a new job', async () => (await publish()).seq);
    await stage.eventually(
      'JOBS is empty',
      async () => (await streamInfo(operator.admin, 'JOBS'))?.state.messages === 0,
    );
    const letters = await stage.eventually('DEAD is read', () => readStream(world, operator.admin, 'DEAD'));
    const dead = new Set(letters.map(({ payload }) => publishes.find(payload)));
    stage.history.check(dead.size === letters.length, () => 'a job has two dead letters');
    checkJobs(stage, publishes.acknowledged(), { handled, dead });
  };
};

async function work(stage: Stage, publishes: PublishHistory, handled: Map<Published, Handling>): Promise<never> {
  const { world, history, random } = stage;
  const client = stage.client('worker');
  const handle = async (delivery: Delivery): Promise<void> => {
    const { attempt, seq, reply } = delivery;
    const job = publishes.seen(delivery);
    const handling = handled.get(job) ?? { firstSeenMs: world.nowMs, attempts: new Set() };
    handled.set(job, handling);
    history.count('jobs');
    history.check(attempt <= MAX_DELIVER, () => `${job.id} got attempt ${attempt}`);
    history.check(!handling.attempts.has(attempt), () => `${job.id} got attempt ${attempt} twice`);
    handling.attempts.add(attempt);
    await world.sleep(30 * random.next());
    if (seq % POISON_EVERY === 0) {
      client.publish(reply, random.pick(['-NAK', '-NAK', '+TERM']));
      return;
    }
    handling.ackedMs ??= world.nowMs;
    if (random.chance(0.5)) client.publish(reply, '+ACK');
    else await ackConfirmed(client, delivery);
  };
  const received = (delivery: Delivery): void => void handle(delivery);
  for (;;) {
    await fetch(world, client, { consumer: CONSUMER, batch: random.pick([1, 10]), expiresMs: 1500, received });
    await world.sleep(20);
  }
}

function checkJobs(
  { history }: Stage,
  jobs: readonly Published[],
  { handled, dead }: { readonly handled: ReadonlyMap<Published, Handling>; readonly dead: ReadonlySet<Published> },
): void {
  const lastDone = new Map<string, Published>();
  for (const job of jobs.toSorted((a, b) => a.seq! - b.seq!)) {
    const { firstSeenMs = Infinity, ackedMs } = handled.get(job) ?? {};
    const before = lastDone.get(job.subject);
    const mayBegin = before === undefined || (handled.get(before)?.ackedMs ?? 0) <= firstSeenMs;
    history.check(mayBegin, () => `${job.id} began before ${before?.id} of the same key was done`);
    history.check(ackedMs !== undefined || dead.has(job), () => `${job.id} is neither done nor a dead letter`);
    // Workers can't tell when a dead letter has freed its key.
    if (dead.has(job)) history.count('dead letters');
    else lastDone.set(job.subject, job);
  }
}
