/**
 * A workload that asks a stream whose messages don't change, in every way that the API offers. Through all faults and
 * from every replica, an answer is either exact or says that the stream is unavailable.
 */
import type { Client } from '../clients/client.ts';
import { api, ATTEMPT_MS, type ConsumerInfo, fetch, NS_PER_MS, settledMembers, tryApi } from '../clients/jetstream.ts';
import type { Message } from '../clients/message-reader.ts';
import { matchesPattern } from '../models/subject-patterns.ts';
import type { Stage, Workload } from '../stage.ts';
import { PublishHistory } from './publish-history.ts';

const MESSAGES = 36;
const FILTERS = ['lib.>', 'lib.a.*', 'lib.*.1', 'lib.b.2', 'lib.c.>', 'lib.none.*'];
const DISJOINT_FILTERS = [
  ['lib.a.*', 'lib.b.*'],
  ['lib.a.1', 'lib.c.3', 'lib.b.0'],
  ...FILTERS.map((filter) => [filter]),
  [],
];
const BRIEF_MS = 100;
const NO_MESSAGE = 10_037;

interface Book {
  readonly seq: number;
  readonly subject: string;
  readonly payload: string;
  readonly time: string;
}

export const library: Workload = async (stage) => {
  const reader = new Reader(stage, await fill(stage));
  const asking = stage.repeat('reading the library', 150, () => reader.ask());
  return async () => {
    await asking();
    await stage.eventually('the library is read', () => reader.consume());
  };
};

/** Returns the messages that are left after some were deleted, one subject was purged, and others had too many. */
async function fill(stage: Stage): Promise<Book[]> {
  const { random, operator } = stage;
  const [publishes, keptPerSubject] = [new PublishHistory(stage, 'LIB'), random.pick([-1, 2, 100])];
  const compression = random.pick(['none', 's2']);
  await stage.addStream('LIB', {
    subjects: ['lib.>'],
    allow_direct: true,
    max_msgs_per_subject: keptPerSubject,
    compression,
  });
  const call = <T>(name: string, body: object) => stage.eventually(name, () => api<T>(operator.admin, name, body));
  let books: Book[] = [];
  while (publishes.count < MESSAGES) {
    const subject = `lib.${random.pick(['a', 'b', 'c'])}.${random.below(4)}`;
    const { seq, payload } = await publishes.publish(operator.admin, subject, random.pick([0, 0, 1500]));
    if (seq === undefined) continue;
    const { message } = await call<{ message: { time: string } }>('STREAM.MSG.GET.LIB', { seq });
    books.push({ seq, subject, payload, time: message.time });
    const same = books.filter((book) => book.subject === subject);
    if (keptPerSubject > 0 && same.length > keptPerSubject) books = books.filter((book) => book !== same[0]);
  }
  const deleted = random.shuffled(books).slice(0, 4);
  for (const { seq } of deleted) await call('STREAM.MSG.DELETE.LIB', { seq, no_erase: true });
  await call('STREAM.PURGE.LIB', { filter: 'lib.*.3' });
  await stage.eventually('LIB is settled', () => settledMembers(operator.admin, 'LIB'));
  // Followers may learn of a commit a heartbeat late.
  await stage.world.sleep(300);
  return books.filter((book) => !deleted.includes(book) && !book.subject.endsWith('.3'));
}

class Reader {
  readonly #stage: Stage;
  readonly #books: readonly Book[];
  readonly #clients: readonly Client[];
  #client: Client;
  #consumers = 0;

  constructor(stage: Stage, books: readonly Book[]) {
    this.#stage = stage;
    this.#books = books;
    this.#clients = stage.world.nodes.map((node) => stage.client('librarian', { node }));
    this.#client = this.#clients[0]!;
  }

  ask(): Promise<unknown> {
    this.#client = this.#stage.random.pick(this.#clients);
    const dice = this.#stage.random.below(6);
    if (dice === 5) return this.#renew();
    if (dice < 2) return this.#get();
    if (dice === 2) return this.#getMany();
    return dice === 3 ? this.#list() : this.consume();
  }

  /** Reads with a new consumer. Resolves with true if that has delivered all that it should. */
  async consume(): Promise<boolean> {
    const { world, random } = this.#stage;
    const filters = random.pick(DISJOINT_FILTERS);
    const [matching, start] = [this.#matching(filters), random.pick(this.#books)];
    const from = matching.filter(({ seq }) => seq >= start.seq);
    const [policy, expected] = random.pick<[object, Book[]]>([
      [{ deliver_policy: 'all', replay_policy: random.pick(['instant', 'original']) }, matching],
      [{ deliver_policy: 'last' }, matching.slice(-1)],
      [{ deliver_policy: 'new' }, []],
      [
        { deliver_policy: filters.length > 0 ? 'last_per_subject' : 'all' },
        filters.length > 0 ? lastOfEach(matching) : matching,
      ],
      [{ deliver_policy: 'by_start_sequence', opt_start_seq: start.seq }, from],
      [{ deliver_policy: 'by_start_time', opt_start_time: start.time }, from],
    ]);
    const name = `reader${++this.#consumers}`;
    const consumer = `LIB.${name}`;
    const config = {
      ...{ name, filter_subjects: filters, inactive_threshold: 3000 * NS_PER_MS, ...policy },
      ...{ ack_policy: random.pick(['none', 'all', 'explicit']), headers_only: random.chance(0.2) },
      ...(random.chance(0.3) && { mem_storage: true, num_replicas: 1 }),
    };
    const request = { stream_name: 'LIB', config };
    const created = await tryApi<ConsumerInfo>(this.#client, `CONSUMER.CREATE.${consumer}`, request);
    if (created.kind === 'refused') this.#expect(config, created.error?.code ?? 503, 503);
    if (created.kind !== 'done') return false;
    this.#expect(config, created.value.num_pending, expected.length);
    const batch = random.pick([3, MESSAGES]);
    const got = await fetch(world, this.#client, { consumer, batch, expiresMs: 200 });
    // A delivery may be lost on its way, so each one is judged by its number.
    for (const { seq, consumerSeq, attempt, payload } of got) {
      const book = expected.find((each) => each.seq === seq);
      this.#expect(config, payload, config.headers_only ? book && '' : book?.payload);
      if (attempt === 1) this.#expect(config, consumerSeq >= expected.indexOf(book!) + 1, true);
    }
    if (random.chance(0.3))
      await api(this.#client, `CONSUMER.PAUSE.${consumer}`, { pause_until: '2100-01-01T00:00:00Z' });
    if (random.chance(0.3)) await api(this.#client, `CONSUMER.RESET.${consumer}`, {});
    if (random.chance(0.2)) await api(this.#client, `CONSUMER.${random.pick(['LIST', 'NAMES'])}.LIB`, {});
    if (random.chance(0.6)) await api(this.#client, `CONSUMER.DELETE.${consumer}`);
    return got.length === Math.min(batch, expected.length);
  }

  /** Creates a consumer again at about the time at which it ends for lack of use. Either order is fine. */
  async #renew(): Promise<void> {
    const { world, random } = this.#stage;
    const config = { name: `brief${++this.#consumers}`, ack_policy: 'none', inactive_threshold: BRIEF_MS * NS_PER_MS };
    for (let round = 0; round < 3; round++) {
      const outcome = await tryApi(this.#client, `CONSUMER.CREATE.LIB.${config.name}`, { stream_name: 'LIB', config });
      if (outcome.kind === 'refused') this.#expect(config, outcome.error?.code ?? 503, 503);
      await world.sleep(BRIEF_MS - 20 * random.next());
    }
  }

  async #get(): Promise<void> {
    const { random, firstSeq } = this.#stage;
    const [filter, seq, start] = [
      random.pick(FILTERS),
      firstSeq + random.below(MESSAGES + 1),
      random.pick(this.#books),
    ];
    const matching = this.#matching([filter]);
    const [request, expected] = random.pick<[object, Book | undefined]>([
      [{ seq }, this.#books.find((book) => book.seq === seq)],
      [{ last_by_subj: filter }, matching.at(-1)],
      [{ seq, next_by_subj: filter }, matching.find((book) => book.seq >= seq)],
      [{ start_time: start.time, next_by_subj: filter }, matching.find((book) => book.seq >= start.seq)],
    ]);
    if (random.chance(0.5)) {
      const answer = await this.#client.request('$JS.API.DIRECT.GET.LIB', JSON.stringify(request), {
        timeoutMs: ATTEMPT_MS,
      });
      if (answer?.status === 0) this.#expect(request, answer.payload, expected?.payload);
      if (answer?.status === 404) this.#expect(request, undefined, expected?.payload);
      return;
    }
    const outcome = await tryApi<{ message: { data: string } }>(this.#client, 'STREAM.MSG.GET.LIB', request);
    if (outcome.kind === 'done') this.#expect(request, atob(outcome.value.message.data), expected?.payload);
    if (outcome.kind === 'refused' && outcome.error?.err_code === NO_MESSAGE)
      this.#expect(request, undefined, expected?.payload);
  }

  async #getMany(): Promise<void> {
    const { world, random } = this.#stage;
    const [filter, { seq }, batch] = [random.pick(FILTERS), random.pick(this.#books), random.pick([2, MESSAGES])];
    const matching = this.#matching([filter]);
    const [request, expected] = random.pick<[object, Book[]]>([
      [{ seq, next_by_subj: filter, batch }, matching.filter((book) => book.seq >= seq).slice(0, batch)],
      [{ multi_last: [filter] }, lastOfEach(matching)],
      [{ multi_last: [filter], up_to_seq: seq }, lastOfEach(matching.filter((book) => book.seq <= seq))],
    ]);
    const [client, answers] = [this.#client, [] as Message[]];
    const reply = client.newInbox();
    const unsubscribe = client.subscribe(reply, (answer) => answers.push(answer));
    client.publish('$JS.API.DIRECT.GET.LIB', JSON.stringify(request), { reply });
    await world.sleep(100);
    unsubscribe();
    const payloads = answers.filter(({ status }) => status === 0).map(({ payload }) => payload);
    const isWhole = [204, 404].includes(answers.at(-1)?.status ?? 0);
    if (isWhole)
      this.#expect(
        request,
        payloads,
        expected.map(({ payload }) => payload),
      );
  }

  async #list(): Promise<void> {
    const request = { subjects_filter: this.#stage.random.pick(FILTERS), deleted_details: true };
    const info = await api<{ state: Record<string, unknown>; cluster?: { leader?: string } }>(
      this.#client,
      'STREAM.INFO.LIB',
      request,
    );
    if (info?.cluster?.leader === undefined) return;
    const counts = new Map<string, number>();
    for (const { subject } of this.#matching([request.subjects_filter]))
      counts.set(subject, (counts.get(subject) ?? 0) + 1);
    const { subjects = {}, deleted = [], messages, first_seq, first_ts } = info.state;
    const [first] = this.#books;
    const gaps = Array.from({ length: this.#stage.firstSeq + MESSAGES - first!.seq }, (_, at) => first!.seq + at);
    this.#expect(request, Object.entries(subjects as object).sort(), [...counts].sort());
    this.#expect(
      request,
      deleted,
      gaps.filter((seq) => !this.#books.some((book) => book.seq === seq)),
    );
    this.#expect(request, [messages, first_seq, first_ts], [this.#books.length, first!.seq, first!.time]);
  }

  #matching(filters: readonly string[]): Book[] {
    return this.#books.filter(
      ({ subject }) => filters.length === 0 || filters.some((each) => matchesPattern(each, subject)),
    );
  }

  #expect(request: object, found: unknown, expected: unknown): void {
    const shown = (value: unknown): string => JSON.stringify(value ?? null).replace(/x{20,}/g, '…');
    const { history } = this.#stage;
    history.count('answers of the library');
    const isEqual = JSON.stringify(found) === JSON.stringify(expected);
    history.check(isEqual, () => `LIB answers ${shown(request)} with ${shown(found)}, not ${shown(expected)}`);
  }
}

function lastOfEach(books: readonly Book[]): Book[] {
  return books.filter((book) => books.findLast(({ subject }) => subject === book.subject) === book);
}
