/**
 * Sends the dead letters of one consumer from the stream's leader, one batch at a time, until the target stream has
 * stored each. A dead letter that fails waits for a retry, and doesn't hold up later ones.
 *
 * The sender keeps a small record for each dead message, and drops it when the copy is stored or the message is found
 * to be gone. The replicated state has the same messages, so the next leader starts from there.
 */
import type { Seq, TimestampUs } from '../../base/brand.ts';
import { UnavailableError } from '../../base/errors.ts';
import type { Timer } from '../../base/runtime.ts';
import { shortHash } from '../../base/text/short-hash.ts';
import { nextSlice } from '../../base/concurrency/slices.ts';
import { emptyStoredMessage, type ConsumerHost } from '../../stream/index.ts';
import { FIRST_LETTER_PAUSE_MS, LONGEST_LETTER_PAUSE_MS } from '../time-limits.ts';
import type {
  DeadLetter,
  DeadLetterBatch,
  DeadLetterCounts,
  DeadLetterPort,
  DeadLetterResult,
  DeadMessage,
} from '../types.ts';
import { deadLetterOf, type DeadLetterSource } from './dead-letter.ts';

const MAX_BATCH_LETTERS = 256;
/** A batch ends with the dead letter that reaches this size. */
const MAX_BATCH_BYTES = 1024 * 1024;
/** A round of retries ends when this much has failed. The next one continues there. */
const MAX_FAILED_BYTES = 16 * MAX_BATCH_BYTES;

/** The consumer, as its sender sees it. */
export interface DeadLetterOwner {
  readonly name: string;
  readonly createdUs: TimestampUs;
  /** The current subject prefix of the copies; undefined if the consumer has dead letters no longer. */
  prefix(): string | undefined;
  isDead(seq: number): boolean;
  /** See `ReplicatedConsumer.roundOf`. */
  roundOf(seq: number): number;
  /** The target has stored the copy of this message. */
  stored(seq: number): void;
  /** The copy of this message failed. Called at most once in each pause. */
  failed(seq: number, problem: string): void;
}

type SenderStream = Pick<ConsumerHost, 'config' | 'runtime' | 'identity' | 'read' | 'readBarrier'>;

interface Unsent {
  readonly dead: DeadMessage;
  readonly round: number;
  /** True if an earlier attempt or leader may have stored the copy. */
  mayBeStored: boolean;
}

export class DeadLetterSender {
  readonly #owner: DeadLetterOwner;
  readonly #stream: SenderStream;
  readonly #port: DeadLetterPort;
  /** Dead messages without an attempt, oldest first. */
  readonly #fresh = new Set<Unsent>();
  /** Dead messages whose last attempt failed, in the order of those attempts. */
  readonly #failed = new Set<Unsent>();
  /** Number of messages in `#failed` that are tried again before the next pause. */
  #retries = 0;
  /** Cost of the failures in this round of retries. */
  #failedBytes = 0;
  #pauseMs = FIRST_LETTER_PAUSE_MS;
  #pause: Timer | undefined;
  #isSending = false;
  #closed = false;
  #sent = 0;
  #failures = 0;
  #problem: string | undefined;

  constructor(owner: DeadLetterOwner, stream: SenderStream, port: DeadLetterPort) {
    this.#owner = owner;
    this.#stream = stream;
    this.#port = port;
  }

  get counts(): DeadLetterCounts {
    return { sent: this.#sent, failed: this.#failures, problem: this.#problem };
  }

  /** Starts again from the dead messages of the replicated state, whose copies may have been sent before. */
  resume(messages: readonly DeadMessage[]): void {
    this.#fresh.clear();
    this.#failed.clear();
    this.#keep(messages, true);
    if (messages.length > 0) this.#start();
  }

  /** Sends the copies of messages that have just died. */
  add(messages: readonly DeadMessage[]): void {
    this.#keep(messages, false);
    this.#start();
  }

  #keep(messages: readonly DeadMessage[], mayBeStored: boolean): void {
    for (const dead of messages) this.#fresh.add({ dead, round: this.#owner.roundOf(dead.seq), mayBeStored });
  }

  /** False if the message has its dead letter, has left the stream, or is offered again after a reset. */
  #isWanted({ dead: { seq }, round }: Unsent): boolean {
    return this.#owner.isDead(seq) && this.#owner.roundOf(seq) === round;
  }

  close(): void {
    this.#closed = true;
    this.#pause?.cancel();
  }

  #start(): void {
    if (this.#isSending) return;
    this.#isSending = true;
    this.#sendAll().catch((error: unknown) => {
      // This node no longer leads the stream. The next leader sends the rest.
      if (!(error instanceof UnavailableError)) throw error;
    });
  }

  async #sendAll(): Promise<void> {
    for (;;) {
      await nextSlice(this.#stream.runtime);
      if (this.#closed) return;
      if (this.#fresh.size === 0 && this.#retries === 0) break;
      if (this.#retries > 0) await this.#retry();
      if (this.#fresh.size > 0) await this.#sendBatch(this.#fresh, MAX_BATCH_LETTERS);
    }
    this.#isSending = false;
    if (this.#failed.size > 0) return;
    this.#problem = undefined;
    this.#pauseMs = FIRST_LETTER_PAUSE_MS;
  }

  /** A round tries every failed dead letter, because the cause may be gone for any one of them. */
  async #retry(): Promise<void> {
    const taken = await this.#sendBatch(this.#failed, Math.min(this.#retries, MAX_BATCH_LETTERS));
    if (taken === 0 || this.#failedBytes >= MAX_FAILED_BYTES) this.#retries = 0;
  }

  /** Sends up to `maxCount` dead letters from the head of `queue`. Resolves with the number that it took from there. */
  async #sendBatch(queue: Set<Unsent>, maxCount: number): Promise<number> {
    const [{ round } = { round: 0 }] = queue;
    const source = await this.#source(round);
    const batch = new Map<Unsent, DeadLetter>();
    let taken = 0;
    let bytes = 0;
    for (const unsent of queue) {
      if (taken === maxCount || bytes >= MAX_BATCH_BYTES || unsent.round !== round) break;
      taken++;
      queue.delete(unsent);
      // Count it now: a pause that ends while this batch is in flight starts a round of the other failed letters.
      if (queue === this.#failed && this.#retries > 0) this.#retries--;
      const message = await this.#copy(unsent, source);
      if (typeof message === 'string') this.#fail(unsent, message);
      if (!Buffer.isBuffer(message)) continue;
      batch.set(unsent, { seq: unsent.dead.seq, message });
      bytes += message.length;
    }
    if (batch.size > 0 && !this.#closed) await this.#store(source.idPrefix, batch);
    return taken;
  }

  async #store(idPrefix: string, batch: ReadonlyMap<Unsent, DeadLetter>): Promise<void> {
    const all = [...batch.keys()];
    const sinceUs = all.some(({ mayBeStored }) => mayBeStored) ? (0 as TimestampUs) : this.#stream.runtime.wallUs();
    const results = await this.#storeIfLeader({ idPrefix, sinceUs, letters: [...batch.values()] });
    for (const [at, result] of results.entries()) {
      const unsent = all[at]!;
      if (result.kind === 'unknown') unsent.mayBeStored = true;
      if (result.kind === 'stored') this.#succeed(unsent);
      else this.#fail(unsent, result.problem);
      if (result.kind !== 'stored') this.#failedBytes += batch.get(unsent)!.message.length;
    }
    // The target's search for earlier copies costs as much as a full batch. A target without a leader ends the round.
    if (sinceUs === 0 && results.every(({ kind }) => kind !== 'stored')) this.#failedBytes += MAX_BATCH_BYTES;
    if (results.every(({ kind }) => kind === 'unknown')) this.#failedBytes = MAX_FAILED_BYTES;
  }

  /** A leader that was deposed without noticing can't know which copies its successor has stored. */
  async #storeIfLeader(batch: DeadLetterBatch): Promise<readonly DeadLetterResult[]> {
    try {
      await this.#stream.readBarrier();
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      return batch.letters.map(() => ({ kind: 'refused', problem: error.message }));
    }
    return this.#port.store(batch);
  }

  /** A stream or consumer that is created again under its name gives its dead letters other ids, and so does a reset. */
  async #source(round: number): Promise<DeadLetterSource> {
    const { name: consumer, createdUs } = this.#owner;
    const stream = this.#stream.config.name;
    const identity = shortHash(`${await this.#stream.identity()} ${createdUs}${round === 0 ? '' : ` ${round}`}`);
    return {
      stream,
      consumer,
      idPrefix: `${stream}.${identity}.${consumer}`,
      holdsDeadLetters: this.#stream.config.acceptsDeadLetters === true,
    };
  }

  /** Resolves with the dead letter, with the reason why there is none, or with undefined if none is needed any more. */
  async #copy(unsent: Unsent, source: DeadLetterSource): Promise<Buffer | string | undefined> {
    const { dead } = unsent;
    const message = emptyStoredMessage();
    for (;;) {
      const prefix = this.#owner.prefix();
      if (this.#closed || prefix === undefined || !this.#isWanted(unsent)) return undefined;
      const loaded: PromiseWithResolvers<void> = Promise.withResolvers();
      switch (this.#stream.read(dead.seq as Seq, message, loaded.resolve)) {
        case 'message':
          return deadLetterOf(message, dead, source, prefix);
        case 'gone':
          return undefined;
        case 'unavailable':
        case 'lost':
          return 'the message can not be read';
        case 'wait':
          await loaded.promise;
      }
    }
  }

  #succeed(unsent: Unsent): void {
    if (this.#closed) return;
    this.#sent++;
    if (this.#isWanted(unsent)) this.#owner.stored(unsent.dead.seq);
  }

  #fail(unsent: Unsent, problem: string): void {
    if (this.#closed) return;
    this.#failures++;
    this.#problem = problem;
    this.#failed.add(unsent);
    if (this.#pause !== undefined) return;
    this.#pause = this.#stream.runtime.after(this.#pauseMs, () => {
      this.#pause = undefined;
      this.#retries = this.#failed.size;
      this.#failedBytes = 0;
      this.#start();
    });
    this.#pauseMs = Math.min(this.#pauseMs * 2, LONGEST_LETTER_PAUSE_MS);
    this.#owner.failed(unsent.dead.seq, problem);
  }
}
