/**
 * A queue that loses jobs in every way that its settings allow: to limits, ages and rollups, with jobs that match no
 * consumer, and with schedules. Whatever it has stored is still there, or was acked, terminated, made a dead letter,
 * counted as dropped, or removed on purpose.
 *
 * The stream's own count lives in each replica's memory, so the books are checked for each entry on each replica.
 */
import assert from 'node:assert/strict';
import type { Seq } from '../../../src/base/brand.ts';
import { ConsumerRegistry } from '../../../src/consumer/consumer-registry.ts';
import type { LogIndex } from '../../../src/raft/index.ts';
import {
  ENTRY_CONSUMER_PROGRESS,
  ENTRY_OPERATION,
  entryKind,
  entryPayload,
} from '../../../src/stream/entries/entry-format.ts';
import { api, ATTEMPT_MS, fetch, NS_PER_MS, readStream, streamInfo } from '../clients/jetstream.ts';
import { headerOf } from '../clients/message-reader.ts';
import type { Replica } from '../inspector.ts';
import type { Stage, Workload } from '../stage.ts';

const CONSUMER = 'LEAKY.work';
const MAX_AGE_MS = 2000;

/** The messages that one replica held after an entry, and the drops that it had counted. */
interface Books {
  readonly live: readonly number[];
  readonly lastSeq: number;
  readonly dropped: number;
}

/** The effect of one entry on one replica. */
interface Change {
  readonly node: string;
  readonly index: LogIndex;
  readonly gone: readonly number[];
  /** The jobs in `gone` for which no worker had sent an ack or a termination. */
  readonly unfinished: readonly number[];
  /** Negative if the leader has taken back drops of jobs that were finished in time. */
  readonly counted: number;
}

class Auditor {
  readonly finished = new Set<number>();
  readonly #stage: Stage;
  readonly #kinds = new Map<LogIndex, 'progress' | 'request'>();
  readonly #books = new WeakMap<object, Books>();
  readonly #changes: Change[] = [];

  /** Call it before the stream is created. */
  constructor(stage: Stage) {
    this.#stage = stage;
    stage.inspector.watch('LEAKY', () => ({
      committed: ({ index, body }) => {
        const isOperation = entryKind(body) === ENTRY_OPERATION;
        if (entryKind(body) === ENTRY_CONSUMER_PROGRESS) this.#kinds.set(index, 'progress');
        else if (isOperation && /"op":"(purge|deleteMessage)"/.test(entryPayload(body).toString()))
          this.#kinds.set(index, 'request');
      },
      restored: (replica) => this.#books.set(replica.instance, booksOf(replica)),
      applied: this.#applied.bind(this),
    }));
  }

  #applied(replica: Replica, index: LogIndex): void {
    const before = this.#books.get(replica.instance) ?? { live: [], lastSeq: this.#stage.firstSeq - 1, dropped: 0 };
    const after = booksOf(replica);
    this.#books.set(replica.instance, after);
    const stored = Array.from({ length: after.lastSeq - before.lastSeq }, (_, at) => before.lastSeq + at + 1);
    const gone = [...before.live, ...stored].filter((seq) => !after.live.includes(seq));
    const unfinished = gone.filter((seq) => !this.finished.has(seq));
    this.#changes.push({ node: replica.node, index, gone, unfinished, counted: after.dropped - before.dropped });
  }

  /** `lettered`: the jobs that have a dead letter in the end. */
  check(lettered: ReadonlySet<number>): void {
    const { history } = this.#stage;
    const judged = new Map<LogIndex, Change>();
    /** Drops that were counted although a worker or a dead letter may have finished their jobs. */
    let doubtful = 0;
    for (const change of this.#changes.toSorted((a, b) => a.index - b.index)) {
      const { node, index, gone, unfinished, counted } = change;
      const what = `entry ${index} of LEAKY has removed [${gone.join()}] on ${node}, and counted ${counted} as dropped`;
      const first = judged.getOrInsert(index, change);
      history.check(first.counted === counted, () => `${what}, but ${first.counted} on ${first.node}`);
      if (first !== change) continue;
      const kind = this.#kinds.get(index);
      const lost = kind === 'request' ? [] : unfinished.filter((seq) => !lettered.has(seq));
      history.check(lost.length <= Math.max(0, counted), () => `${what}, so a job of [${lost.join()}] has vanished`);
      history.check(counted <= (kind === undefined ? gone.length : 0), () => `${what}, which is too many`);
      doubtful += counted - lost.length;
      history.check(doubtful >= 0, () => `${what}, which takes back the drop of an unfinished job`);
      if (lost.length > 0) history.count('entries that dropped jobs');
    }
  }
}

function booksOf({ instance, consumers }: Replica): Books {
  const { firstSeq, lastSeq } = instance.state();
  const live: number[] = [];
  for (let seq = instance.nextLive(firstSeq); seq <= lastSeq; seq = instance.nextLive((seq + 1) as Seq)) live.push(seq);
  assert(consumers.registry instanceof ConsumerRegistry);
  const ofConsumer = consumers.registry.get('work')?.replicated.dropped?.count ?? 0;
  return { live, lastSeq, dropped: ofConsumer + (instance.dropped?.count ?? 0) };
}

export const leakyQueue: Workload = async (stage) => {
  const { random, world, operator } = stage;
  const auditor = new Auditor(stage);
  await stage.addStream('LEAKED', { subjects: ['leaked.>'], metadata: { 'millrace.accept_dead_letters': 'true' } });
  await stage.addStream('LEAKY', {
    ...{ subjects: ['leaky.>'], retention: 'workqueue', allow_msg_schedules: true, allow_msg_ttl: true },
    ...{ max_age: MAX_AGE_MS * NS_PER_MS, duplicate_window: MAX_AGE_MS * NS_PER_MS },
    ...random.pick([{ max_msgs: 8 }, { max_bytes: 600 }, { max_msgs_per_subject: 3 }, {}]),
  });
  const reasons = random.pick([undefined, 'term', 'max_deliver,term,expired']);
  await stage.addConsumer(CONSUMER, {
    ...{ filter_subject: 'leaky.job.*', ack_wait: 300 * NS_PER_MS, max_deliver: 2 },
    metadata: reasons && { 'millrace.dead_letter': 'leaked', 'millrace.dead_letter_on': reasons },
  });
  const [publisher, worker] = [stage.client('publisher'), stage.client('worker')];
  // Nothing is sent twice, because a second schedule on a subject would replace the first.
  const publish = (subject: string, headers: Record<string, string> = {}) =>
    publisher.request(`leaky.${subject}`, 'job', { headers, timeoutMs: ATTEMPT_MS });
  const job = (headers?: Record<string, string>) => publish(`job.${random.below(2)}`, headers);
  let plans = 0;
  const plan = (when: string) =>
    publish(`plan.${++plans}`, { 'Nats-Schedule': when, 'Nats-Schedule-Target': 'leaky.job.0' });
  const deleteLast = async () => {
    const seq = (await streamInfo(publisher, 'LEAKY'))?.state.last_seq;
    return api(publisher, 'STREAM.MSG.DELETE.LEAKY', { seq, no_erase: true });
  };
  const rare = [
    () => job({ 'Nats-Rollup': 'all' }),
    () => job({ 'Nats-TTL': '1' }),
    () => plan('@every 1s'),
    () => plan('@at 2200-01-01T00:00:00Z'),
    () => api(publisher, 'STREAM.PURGE.LEAKY', { filter: 'leaky.job.1' }),
    () => api(publisher, `CONSUMER.RESET.${CONSUMER}`, {}),
    deleteLast,
  ];
  const step = () => (random.chance(0.15) ? random.pick(rare)() : random.chance(0.2) ? publish('typo') : job());
  const published = stage.repeat(publisher.name, 100, () =>
    Promise.all(Array.from({ length: random.pick([1, 4]) }, step)),
  );
  const worked = stage.repeat(worker.name, 250, async () => {
    for (const { seq, reply } of await fetch(world, worker, { consumer: CONSUMER, batch: 3, expiresMs: 100 })) {
      const answer = random.pick(['+ACK', '+ACK', '+TERM', '-NAK', '+WPI']);
      if (answer === '+ACK' || answer === '+TERM') auditor.finished.add(seq);
      worker.publish(reply, answer);
    }
  });

  return async () => {
    await published();
    await worked();
    await stage.eventually(
      'LEAKY is empty',
      async () => (await streamInfo(operator.admin, 'LEAKY'))?.state.messages === 0,
    );
    const letters = await stage.eventually('LEAKED is read', () => readStream(world, operator.admin, 'LEAKED'));
    auditor.check(new Set(letters.map((letter) => Number(headerOf(letter, 'Millrace-Dead-Sequence')))));
  };
};
