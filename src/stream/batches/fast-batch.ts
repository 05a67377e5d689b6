/** Tracks one fast batch of publishes on the leader, and builds the acknowledgements for its client. */
import { FAST_BATCH_UNKNOWN } from '../../base/api/api-errors.ts';
import type { Seq } from '../../base/brand.ts';
import type { PublishReplies } from '../publish/publish-replies.ts';
import type { SubmissionException, SubmissionOutcome } from '../types.ts';

/** Maximum number of messages per acknowledgement, divided among the open fast batches of a stream. */
const MAX_FLOW = 500;

/** A message of the batch on its way to the log, or the end of the batch. */
export interface FastItem {
  readonly seq: number;
  /** Replies that the client gets before the result of this message. */
  readonly lead: readonly string[];
  /** The message in stored form, copied; undefined if the batch ends here without another message. */
  readonly message: Buffer | undefined;
  readonly isLast: boolean;
  readonly respond: (replies: readonly string[]) => void;
}

export interface FastPing {
  /** All messages up to this one have arrived or are lost; 0 if that is unknown. */
  readonly seq: number;
  readonly lead: readonly string[];
  readonly respond: (replies: readonly string[]) => void;
}

export class FastBatch {
  readonly id: string;
  readonly gapOk: boolean;
  /** Messages that arrived while others of the batch were being stored, in order. */
  waiting: FastItem[] = [];
  waitingBytes = 0;
  readonly pings: FastPing[] = [];
  isInFlight = false;
  /** True once the batch has ended: no further message is stored for it. */
  isOver = false;
  deadlineMs = 0;
  /** Highest message number of the batch that has arrived. */
  arrived = 0;
  readonly #flow: number;
  readonly #replies: PublishReplies;
  readonly #openBatches: () => number;
  #acked = 0;
  #every: number;
  #lastStored = 0;
  #isBegun = false;

  constructor(options: {
    readonly id: string;
    readonly gapOk: boolean;
    readonly flow: number;
    readonly replies: PublishReplies;
    /** True if no other fast batch of the stream is open. */
    readonly isOnly: boolean;
    /** Returns the number of open fast batches of the stream. */
    readonly openBatches: () => number;
  }) {
    this.id = options.id;
    this.gapOk = options.gapOk;
    this.#flow = options.flow;
    this.#replies = options.replies;
    this.#openBatches = options.openBatches;
    this.#every = options.isOnly ? Math.min(MAX_FLOW, options.flow) : 1;
  }

  /** The latest acknowledgement: the last message covered, and the number of messages until the next one. */
  get ack(): string {
    return `{"type":"ack","seq":${this.#acked},"msgs":${this.#every}}`;
  }

  /** Reply for a gap: message `seq` arrived where an earlier one was expected. */
  gap(seq: number): string {
    return `{"type":"gap","last_seq":${this.arrived + 1},"seq":${seq}}`;
  }

  /** All messages up to `seq` are settled. Returns true if an acknowledgement is due. */
  advance(seq: number): boolean {
    const steps = Math.floor((seq - this.#acked) / this.#every);
    if (steps <= 0) return false;
    this.#acked += steps * this.#every;
    const share = Math.floor(MAX_FLOW / Math.max(1, this.#openBatches()));
    const target = Math.max(1, Math.min(this.#flow, share));
    if (this.#every < target) this.#every = Math.min(this.#every * 2, target);
    else if (this.#every > target) this.#every = Math.max(this.#every >>> 1, target);
    return true;
  }

  answerPing({ seq, lead, respond }: FastPing): void {
    if (seq > 0) this.advance(seq);
    respond(this.isOver ? [] : [...lead, this.ack]);
  }

  /** Sends the results of messages whose entry was applied, in order. */
  settle(run: readonly FastItem[], { firstSeq, exceptions }: Extract<SubmissionOutcome, { kind: 'applied' }>): void {
    let seq = firstSeq;
    let next = 0;
    run.forEach((item, at) => {
      const exception = exceptions[next]?.ordinal === at ? exceptions[next++] : undefined;
      if (exception === undefined || exception.stored) {
        this.#lastStored = seq;
        seq = (seq + 1) as Seq;
      }
      // If an earlier message ended the batch, the later ones were not stored.
      if (this.isOver) item.respond([this.#replies.error(FAST_BATCH_UNKNOWN)]);
      else item.respond([...item.lead, ...this.#repliesTo(item, exception)]);
    });
  }

  /** Ends the batch with `count` messages and returns the final reply. */
  end(count: number): string {
    this.isOver = true;
    return this.#replies.batch(this.#lastStored, this.id, count);
  }

  #repliesTo(item: FastItem, exception: SubmissionException | undefined): string[] {
    const error = exception === undefined || exception.stored ? undefined : errorOf(exception.reply);
    if (error !== undefined) return this.#refused(item, error, exception!.reply!);
    this.#isBegun = true;
    const isDue = this.advance(item.seq);
    const wasStored = exception === undefined || exception.stored;
    const replies = isDue && !(item.isLast && wasStored) ? [this.ack] : [];
    if (item.isLast) replies.push(this.end(item.seq));
    return replies;
  }

  #refused({ seq, isLast }: FastItem, error: object, reply: string): string[] {
    if (!this.gapOk && !this.#isBegun) {
      this.isOver = true;
      return [reply];
    }
    const respond = `{"type":"err","seq":${seq},"error":${JSON.stringify(error)}}`;
    return isLast || !this.gapOk ? [respond, this.end(seq - 1)] : [respond];
  }
}

/** The error in the reply; undefined if the message is a duplicate, which is not refused. */
function errorOf(reply: string | undefined): object | undefined {
  return (JSON.parse(reply ?? '{}') as { readonly error?: object }).error;
}
