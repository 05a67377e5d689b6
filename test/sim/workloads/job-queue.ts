/**
 * Workloads with job queues that have limited attempts and dead letters. Each job ends as done or as exactly one dead
 * letter, which says where it came from and why. With order by key, no job begins before the previous one of its key
 * has ended.
 */
import { ackConfirmed, api, type Delivery, fetch, NS_PER_MS, readStream, streamInfo } from '../clients/jetstream.ts';
import { headerOf } from '../clients/message-reader.ts';
import type { Stage, Workload } from '../stage.ts';
import { LetterWatch } from './letter-watch.ts';
import { PublishHistory, type Published } from './publish-history.ts';

const CONSUMER = 'JOBS.work';
const MAX_DELIVER = 3;
const KEYS = 4;
const TARGET = { subjects: ['dead.>'], discard: 'new', metadata: { 'millrace.accept_dead_letters': 'true' } };

interface Settings {
  readonly meanPauseMs: number;
  readonly ackWaitMs: number;
  readonly isOrdered: boolean;
  /** Workers fail at each job whose sequence is a multiple of this. */
  readonly poisonEvery: number;
  /** The answers of a worker that fails. Empty: it stays silent. */
  readonly failures: readonly string[];
  /** Creates the stream for dead letters, at once or later. */
  readonly addTarget: (stage: Stage) => Promise<void>;
}

/** The workers' attempts and answers for one job. */
interface Handling {
  readonly firstSeenMs: number;
  readonly attempts: Set<number>;
  /** When a worker first sent an ack. */
  ackedMs?: number;
  isTerminated?: boolean;
}

interface Jobs {
  readonly publishes: PublishHistory;
  readonly handled: Map<Published, Handling>;
  readonly letterWatch: LetterWatch;
}

export const jobQueue = jobsWith({
  meanPauseMs: 400,
  ackWaitMs: 1500,
  isOrdered: true,
  poisonEvery: 7,
  failures: ['-NAK', '-NAK', '+TERM'],
  addTarget: (stage) => stage.addStream('DEAD', TARGET),
});

/** Many jobs fail. Their target is missing at first, then full, and its duplicate window is shorter than an election. */
export const deadLetters = jobsWith({
  meanPauseMs: 50,
  ackWaitMs: 100,
  isOrdered: false,
  poisonEvery: 2,
  failures: ['-NAK', '+TERM', ''],
  async addTarget(stage) {
    const { world, random, operator } = stage;
    const config = { ...TARGET, name: 'DEAD', num_replicas: 3, duplicate_window: 100 * NS_PER_MS };
    await world.sleep(random.integer(100, 500));
    await stage.addStream('DEAD', { ...config, max_msgs: 2 });
    await world.sleep(random.integer(0, 400));
    await stage.eventually('DEAD has room', () => api(operator.admin, 'STREAM.UPDATE.DEAD', config));
  },
});

function jobsWith(settings: Settings): Workload {
  return async (stage) => {
    const { random, world, operator } = stage;
    const publishes = new PublishHistory(stage, 'JOBS');
    const letterWatch = new LetterWatch(stage, { queue: 'JOBS', target: 'DEAD' });
    await stage.addStream('JOBS', { subjects: ['jobs.*'], retention: 'workqueue' });
    const metadata = {
      'millrace.dead_letter': 'dead',
      'millrace.nak_delay': '50ms,200ms',
      ...(settings.isOrdered && { 'millrace.order_by': 'tokens:2' }),
      ...(random.chance(0.5) && { 'millrace.release_after_disconnect': '500ms' }),
    };
    await stage.addConsumer(CONSUMER, { ack_wait: settings.ackWaitMs * NS_PER_MS, max_deliver: MAX_DELIVER, metadata });
    const handled = new Map<Published, Handling>();
    for (let worker = 0; worker < 2; worker++) void work(stage, settings, { publishes, handled, letterWatch });
    const client = stage.client('publisher');
    const publish = () => publishes.publish(client, `jobs.${random.below(KEYS)}`);
    const published = stage.repeat(client.name, settings.meanPauseMs, () =>
      Promise.all(Array.from({ length: random.pick([1, 3]) }, publish)),
    );
    await settings.addTarget(stage);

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
      for (const letter of letters) {
        const job = publishes.find(letter.payload);
        stage.history.check(isTruthful(letter, job, handled.get(job)), () => `a wrong dead letter: ${letter.headers}`);
      }
      checkJobs(stage, publishes.acknowledged(), { handled, dead, isOrdered: settings.isOrdered });
    };
  };
}

async function work(
  stage: Stage,
  { poisonEvery, failures }: Settings,
  { publishes, handled, letterWatch }: Jobs,
): Promise<never> {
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
    if (seq % poisonEvery === 0) {
      letterWatch.willFail(job);
      const failure = random.pick(failures);
      if (failure === '+TERM') handling.isTerminated = true;
      if (failure !== '') client.publish(reply, failure);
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

function isTruthful(letter: Delivery, job: Published, handling: Handling | undefined): boolean {
  const header = (name: string): string | undefined => headerOf(letter, `Millrace-Dead-${name}`);
  const hasReason =
    header('Reason') === 'term' ? handling?.isTerminated === true : header('Deliveries') === String(MAX_DELIVER);
  const hasOrigin = header('Sequence') === String(job.seq) && header('Subject') === job.subject;
  return hasReason && hasOrigin && letter.subject === `dead.${job.subject}`;
}

function checkJobs(
  { history }: Stage,
  jobs: readonly Published[],
  ends: {
    readonly handled: ReadonlyMap<Published, Handling>;
    readonly dead: ReadonlySet<Published>;
    readonly isOrdered: boolean;
  },
): void {
  const { handled, dead, isOrdered } = ends;
  const lastDone = new Map<string, Published>();
  for (const job of jobs.toSorted((a, b) => a.seq! - b.seq!)) {
    const { firstSeenMs = Infinity, ackedMs } = handled.get(job) ?? {};
    const before = lastDone.get(job.subject);
    const mayBegin = before === undefined || (handled.get(before)?.ackedMs ?? 0) <= firstSeenMs;
    history.check(mayBegin, () => `${job.id} began before ${before?.id} of the same key was done`);
    history.check(ackedMs !== undefined || dead.has(job), () => `${job.id} is neither done nor a dead letter`);
    // Workers can't tell when a dead letter has freed its key.
    if (dead.has(job)) history.count('dead letters');
    else if (isOrdered) lastDone.set(job.subject, job);
  }
}
