/**
 * Publishes to a stream that is compared with a model: messages with all kinds of headers, atomic batches and
 * schedules. It repeats failed publishes where that is safe, and shows every answer to the checkers.
 */
import { ACCOUNT_RESOURCES_EXCEEDED } from '../../../../src/base/api/api-errors.ts';
import { encodeMessage, type SubmissionException, type SubmissionOutcome } from '../../../../src/stream/index.ts';
import { flagShortage } from '../../../../src/stream/messages/shortage-flag.ts';
import type { Client } from '../../clients/client.ts';
import type { Replica } from '../../inspector.ts';
import type { PublishOutcome } from '../../models/checkers.ts';
import { headerBlock, type SentMessage } from '../../models/reference-stream.ts';
import type { Stage } from '../../stage.ts';
import type { WatchedStream } from './watched-stream.ts';

/** The subjects of messages and of schedules, after the name of the stream. */
const TOPICS = ['a', 'b', 'k.1', 'k.2', 'k.3'];
const SCHEDULE_TOPICS = ['at.1', 'at.2', 'at.3'];
const TIMEOUT_MS = 700;
const MAX_TRIES = 8;
/** Error code: the leader was deposed before it proposed the message, which is certainly not stored. */
const UNAVAILABLE = 10008;
/** Error code: the leader is short of memory. It has proposed the message only if that may remove others. */
const NO_CAPACITY = 10023;
/** Size of large messages. Removing one makes the stream rewrite its record. */
const LARGE_BYTES = 5000;
/** So many publishes of a stream with limits are marked as if its account were full. */
const SHORTAGE_CHANCE = 0.05;

export class Publisher {
  /** Number of publishes that wait for an answer or will be repeated. */
  open = 0;
  readonly #stage: Stage;
  readonly #stream: WatchedStream;
  readonly #hasDailyJobs: boolean;
  readonly #leader: () => Replica | undefined;
  /** First due time of daily scheduled messages, by payload. */
  readonly #jobs = new Map<string, number>();
  #messages = 0;

  constructor(
    stage: Stage,
    stream: WatchedStream,
    options: { readonly hasDailyJobs: boolean; readonly leader: () => Replica | undefined },
  ) {
    this.#stage = stage;
    this.#stream = stream;
    this.#hasDailyJobs = options.hasDailyJobs;
    this.#leader = options.leader;
  }

  /** False for a mirror, and for a stream that only has sources. */
  get mayPublish(): boolean {
    const { mirror, subjects } = this.#stream.reference.config;
    return mirror === undefined && subjects.length > 0;
  }

  /** Whether each due schedule has fired, even if it became due without a leader. All but the daily ones are due soon. */
  get haveJobsRun(): boolean {
    const { messages, schedules } = this.#stream.reference.model;
    return [...schedules].every(([seq, firedUs]) => {
      const { payload, timestampUs } = messages.get(seq)!;
      const dueUs = this.#jobs.get(payload);
      if (dueUs === undefined) return firedUs > 0 || timestampUs > this.#stage.world.time.wallUs;
      // A schedule that was stored after its time of day is first due tomorrow.
      return dueUs < timestampUs || dueUs > this.#stage.world.time.wallUs || firedUs >= dueUs;
    });
  }

  /** Publishes a batch. `keyed`: of small messages with ids of their own, which may serve as their keys. */
  publish(count: number, kind: 'any' | 'keyed' = 'any'): void {
    if (!this.mayPublish) return;
    const batch = Array.from({ length: count }, () => (kind === 'any' ? this.#compose() : this.#composeKeyed()));
    this.#announce(batch);
    this.#submit(batch, 1);
  }

  /** Publishes a small message over a connection, once. Returns its payload. The log shows whether it is stored. */
  publishThrough(client: Client): string {
    const hasId = this.#stage.random.chance(0.5);
    const { id, subject, headers } = this.#composeKeyed();
    // A stream with sources has messages of other publishers with the same number.
    const payload = `${id} of ${client.name}`;
    this.#announce([{ id, subject, payload, headers: hasId ? headers : {} }]);
    this.open++;
    void client.request(subject, payload, hasId ? { headers } : {}).then(() => this.open--);
    return payload;
  }

  /** Publishes an atomic batch without repeating it. The answer to the last message counts for all. */
  publishAtomic({ instance }: Replica): void {
    const { random } = this.#stage;
    const { allowRollupHdrs } = this.#stream.config;
    const count = random.integer(1, 5);
    const batch = Array.from({ length: count }, (_, at): SentMessage => {
      const id = `m${++this.#messages}`;
      const headers: Record<string, string> = { 'Nats-Batch-Id': 'batch', 'Nats-Batch-Sequence': `${at + 1}` };
      if (at === count - 1) headers['Nats-Batch-Commit'] = '1';
      if (at === 0 && allowRollupHdrs && random.chance(0.2)) headers['Nats-Rollup'] = random.pick(['sub', 'all']);
      if (random.chance(0.4)) headers['Nats-Msg-Id'] = random.chance(0.2) ? `id${random.integer(0, 5)}` : id;
      return { id, subject: this.#subject(), headers, payload: `${id} batch` };
    });
    this.#announce(batch);
    const settle = (outcome: SubmissionOutcome): void => {
      const reply = outcome.kind === 'applied' ? outcome.exceptions.at(-1)?.reply : undefined;
      if (reply === undefined) return;
      const { error, seq } = JSON.parse(reply) as { error?: { err_code: number }; seq: number };
      if (error?.err_code === UNAVAILABLE || error?.err_code === NO_CAPACITY) return;
      this.#acknowledged(batch, (at) =>
        error === undefined
          ? { kind: 'stored', seq: seq - count + 1 + at }
          : { kind: 'error', errCode: error.err_code },
      );
    };
    instance.submit({ messages: this.#encode(batch), count, settle });
  }

  // ---- messages ------------------------------------------------------------------------------------------------

  #subject(topics = TOPICS): string {
    return `${this.#stream.name}.${this.#stage.random.pick(topics)}`;
  }

  #compose(): SentMessage {
    const { random } = this.#stage;
    const { retention, allowRollupHdrs, allowMsgTtl, allowMsgSchedules } = this.#stream.config;
    const { model } = this.#stream.reference;
    const guess = (right: number): string => String(random.chance(0.7) ? right : Math.max(1, right - 1));
    const id = `m${++this.#messages}`;
    if (allowMsgSchedules && random.chance(0.15)) return this.#composeSchedule(id);
    const subject = this.#subject();
    const headers: Record<string, string> = {};
    // A few ids are used for several messages, to create duplicates.
    if (random.chance(0.5)) headers['Nats-Msg-Id'] = random.chance(0.1) ? `id${random.integer(0, 5)}` : id;
    if (random.chance(0.1)) headers['Nats-Expected-Last-Sequence'] = guess(model.lastSeq);
    if (retention === 'limits' && random.chance(0.1)) {
      headers['Nats-Expected-Last-Subject-Sequence'] = guess(model.matching((each) => each === subject).at(-1) ?? 0);
    }
    if (allowRollupHdrs && random.chance(0.04)) headers['Nats-Rollup'] = random.pick(['sub', 'all']);
    if (allowMsgTtl && random.chance(0.4)) headers['Nats-TTL'] = random.pick(['1', '1s', '2', '3600', 'never']);
    const fill = 'x'.repeat(random.chance(0.1) ? LARGE_BYTES : random.integer(0, 40));
    return { id, subject, headers, payload: `${id} ${fill}` };
  }

  #composeKeyed(): SentMessage {
    const id = `m${++this.#messages}`;
    return { id, subject: this.#subject(), headers: { 'Nats-Msg-Id': id }, payload: `${id} ` };
  }

  #composeSchedule(id: string): SentMessage {
    const { random, world } = this.#stage;
    const { wallUs } = world.time;
    const common = { 'Nats-Schedule-Target': this.#subject(), 'Nats-Rollup': 'sub' };
    const subject = this.#subject(SCHEDULE_TOPICS);
    if (this.#hasDailyJobs) {
      const due = new Date(Math.ceil(wallUs / 1e6 + random.integer(0, 3)) * 1000);
      const daily = `${due.getUTCSeconds()} ${due.getUTCMinutes()} ${due.getUTCHours()} * * *`;
      this.#jobs.set(`${id} job`, due.getTime() * 1000);
      return { id, subject, headers: { 'Nats-Schedule': daily, ...common }, payload: `${id} job` };
    }
    const at = new Date(wallUs / 1000 + random.integer(-500, 1500)).toISOString();
    const headers = {
      'Nats-Schedule': random.pick([`@at ${at}`, '@every 1s', '* * * * * *']),
      ...(random.chance(0.3) && { 'Nats-Schedule-TTL': '1' }),
      ...(random.chance(0.3) && { 'Nats-Schedule-Rollup': 'sub' }),
      ...common,
    };
    return { id, subject, headers, payload: `${id} ` };
  }

  // ---- attempts and answers ------------------------------------------------------------------------------------

  #announce(batch: readonly SentMessage[]): void {
    for (const message of batch) {
      this.#stream.publishes.sending(message.id);
      this.#stream.reference.sending(message);
    }
  }

  #encode(batch: readonly SentMessage[]): Buffer {
    const { allowRollupHdrs, maxMsgsPerSubject } = this.#stream.config;
    const isShort = (allowRollupHdrs || maxMsgsPerSubject > 0) && this.#stage.random.chance(SHORTAGE_CHANCE);
    return isShort ? flagShortage(encode(batch), ACCOUNT_RESOURCES_EXCEEDED) : encode(batch);
  }

  #submit(batch: readonly SentMessage[], tries: number): void {
    const { world, history } = this.#stage;
    const leader = this.#leader();
    this.open++;
    if (leader === undefined) {
      this.#later(batch, tries, 'refused');
      return;
    }
    let isSettled = false;
    const settle = (outcome: SubmissionOutcome): void => {
      if (isSettled) return;
      isSettled = true;
      timeout.cancel();
      history.note(this.#stream.name, `${batch[0]!.id}+${batch.length} ${outcome.kind}`);
      if (outcome.kind === 'applied') this.#applied(batch, outcome, tries);
      else this.#later(batch, tries, outcome.kind);
    };
    const timeout = world.time.schedule(TIMEOUT_MS, () => {
      settle({ kind: 'unknown' });
    });
    leader.process.whenAwake(() => {
      leader.instance.submit({ messages: this.#encode(batch), count: batch.length, settle });
    });
  }

  #applied(
    batch: readonly SentMessage[],
    outcome: Extract<SubmissionOutcome, { kind: 'applied' }>,
    tries: number,
  ): void {
    this.open--;
    let seq: number = outcome.firstSeq;
    this.#acknowledged(
      batch,
      (at) => {
        const exception = outcome.exceptions.find(({ ordinal }) => ordinal === at);
        if (exception === undefined) return { kind: 'stored', seq: seq++ };
        if (exception.stored) seq++;
        return outcomeOf(exception);
      },
      tries,
    );
  }

  #acknowledged(batch: readonly SentMessage[], outcomeAt: (at: number) => PublishOutcome, tries = 1): void {
    const { publishes, reads } = this.#stream;
    for (const [at, { id }] of batch.entries()) {
      const outcome = outcomeAt(at);
      const mayBeUnproposed = outcome.kind === 'error' && outcome.errCode === NO_CAPACITY;
      if (!mayBeUnproposed || (tries === 1 && publishes.isCommitted(id))) publishes.acknowledged(id, outcome);
      else if (tries === 1) publishes.refused(id);
      this.#stage.history.count('modelled publishes');
    }
    reads.knows(publishes.acknowledgedSeq);
  }

  /** Repeats messages later. Messages that may be stored are repeated only if they have an id. */
  #later(batch: readonly SentMessage[], tries: number, why: 'refused' | 'unknown'): void {
    const { world, random } = this.#stage;
    const again = why === 'refused' ? batch : batch.filter(({ headers, id }) => headers['Nats-Msg-Id'] === id);
    if (again.length > 0 && tries < MAX_TRIES) {
      world.time.schedule(random.integer(5, 100), () => {
        this.open--;
        this.#submit(again, tries + 1);
      });
      return;
    }
    this.open--;
    if (why === 'refused' && tries === 1) for (const { id } of batch) this.#stream.publishes.refused(id);
  }
}

function encode(batch: readonly SentMessage[]): Buffer {
  const encoded = batch.map(({ subject, headers, payload }) =>
    encodeMessage({
      subject: Buffer.from(subject),
      headers: Buffer.from(headerBlock(headers)),
      payload: Buffer.from(payload),
    }),
  );
  return Buffer.concat(encoded);
}

function outcomeOf({ reply }: SubmissionException): PublishOutcome {
  const parsed = JSON.parse(reply!) as { error?: { err_code: number }; seq: number };
  return parsed.error ? { kind: 'error', errCode: parsed.error.err_code } : { kind: 'duplicate', seq: parsed.seq };
}
