/**
 * Follows the results that arrive at this node for one stream, so that no ack ends a job whose result is not stored.
 * Asynchronous workers send the ack without waiting for the result's answer, and acks take a faster way to the leader.
 *
 * So an ack waits for the result of its own delivery, and for nothing else. It is then dropped unless the result is
 * stored or needless. That also holds for an ack that arrives after a refusal, unless the job's stream has answered
 * that the consumer takes no results: its worker may then have published without the header.
 */
import { JOB_FINISHED, TAKES_NO_RESULTS } from '../../base/api/api-errors.ts';
import { Cache } from '../../base/collections/cache.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import type { AckKind } from '../../consumer/index.ts';
import {
  BATCH_COMMIT,
  BATCH_ID,
  BATCH_SEQUENCE,
  EXPECTED_JOB,
  PublishHeaders,
  type SubmissionException,
} from '../../stream/index.ts';
import type { GroupId } from '../../raft/index.ts';
import type { Publication } from '../../router/index.ts';
import { UNCOMMITTED_RESULTS_MS } from '../time-limits.ts';

/** A shorter header block can neither name a job nor belong to a batch. */
const MIN_HEADERS_BYTES = 52;
const MAX_REPLY_BYTES = 1024;
/** An early ack follows its result closely, so only the latest failures on a node matter. */
const MAX_FAILED = 16_384;
const MAX_ACKS_PER_JOB = 4;
const HEADERS = new PublishHeaders();

type Release = (mayPass: boolean) => void;
/** `done`: the result is stored or needless. `unwanted`: its consumer takes no results. */
type Fate = 'done' | 'failed' | 'unwanted';

/** One result, or all results of an atomic batch. */
interface Sent {
  /** The keys of the deliveries: see `#keyOf`. */
  readonly jobs: string[];
  readonly acks: [AckKind, Release][];
  /** Defined for a batch until its commit is answered. */
  batch?: { readonly id: string; readonly timeout: Timer } | undefined;
}

/** A message whose answer concerns `sent`. Only success of the last one is success of the whole. */
export interface WatchedPublish {
  /** The message's position in its submission. */
  ordinal: number;
  readonly sent: Sent;
  readonly isInBatch: boolean;
  readonly isLast: boolean;
}

/** The deliveries whose results have failed, in all streams of a node. */
export function newFailedResults(): Cache<string, true> {
  return new Cache(MAX_FAILED);
}

export interface SentResultsOptions {
  readonly runtime: Runtime;
  readonly group: GroupId;
  readonly failedResults: Cache<string, true>;
  /** Gets the reply subject that each result names. */
  readonly onResult: (job: string) => void;
}

export class SentResults {
  readonly #runtime: Runtime;
  readonly #onResult: (job: string) => void;
  /** The latest unanswered result of each delivery. */
  readonly #open = new Map<string, Sent>();
  readonly #batches = new Map<string, Sent>();
  readonly #group: GroupId;
  readonly #failed: Cache<string, true>;
  #hasFailed = false;

  constructor({ runtime, group, failedResults, onResult }: SentResultsOptions) {
    this.#runtime = runtime;
    this.#group = group;
    this.#failed = failedResults;
    this.#onResult = onResult;
  }

  get isEmpty(): boolean {
    return this.#open.size === 0 && !this.#hasFailed;
  }

  /** False if the publish needs no `watch`. */
  static mayConcern({ headersStart, headersEnd }: Publication): boolean {
    return headersEnd - headersStart >= MIN_HEADERS_BYTES;
  }

  /** The caller passes the returned value to `answered`, with the other watched publishes of the same submission. */
  watch({ buffer, headersStart, headersEnd }: Publication): WatchedPublish | undefined {
    HEADERS.scan(buffer, headersStart, headersEnd);
    const job = HEADERS.text(EXPECTED_JOB);
    const isResult = job !== '' && job.length <= MAX_REPLY_BYTES;
    const id = isResult || this.#batches.size > 0 ? HEADERS.text(BATCH_ID) : '';
    const isLast = id === '' || HEADERS.has(BATCH_COMMIT);
    // An earlier batch with this id keeps its own fate, whether it waits for its answer or was given up.
    if (id !== '' && HEADERS.has(BATCH_SEQUENCE) && HEADERS.sequence(BATCH_SEQUENCE) === 1) this.#batches.delete(id);
    HEADERS.clear();
    let sent = this.#batches.get(id);
    if (isResult) {
      sent ??= isLast ? { jobs: [], acks: [] } : this.#beginBatch(id);
      const key = this.#keyOf(job);
      sent.jobs.push(key);
      this.#open.set(key, sent);
      this.#onResult(job);
    }
    return sent && { ordinal: 0, sent, isInBatch: id !== '', isLast };
  }

  /** The result of this delivery went to another stream, which is certain to refuse it. */
  misdirected(job: string): void {
    this.#noteFailure(this.#keyOf(job));
  }

  #beginBatch(id: string): Sent {
    const timeout = this.#runtime.after(UNCOMMITTED_RESULTS_MS, () => {
      this.#end(sent, 'failed');
    });
    timeout.unref?.();
    const sent: Sent = { jobs: [], acks: [], batch: { id, timeout } };
    this.#batches.set(id, sent);
    return sent;
  }

  /** `exceptions`: those of the submission. Undefined: it was refused, or its outcome is unknown. */
  answered(watched: readonly WatchedPublish[], exceptions: readonly SubmissionException[] | undefined): void {
    let next = 0;
    for (const { ordinal, sent, isInBatch, isLast } of watched) {
      let fate: Fate = exceptions === undefined ? 'failed' : 'done';
      for (let each; (each = exceptions?.[next]) !== undefined && each.ordinal <= ordinal; next++)
        if (each.ordinal === ordinal && fate === 'done') fate = fateOf(each, isInBatch);
      if (fate !== 'done' || isLast) this.#end(sent, fate);
    }
  }

  /** True if an ack with the subject `job` must go through `hold`. A term or a nak waits too, but is not dropped. */
  concerns(job: string, kind: AckKind): boolean {
    const key = this.#keyOf(job);
    if (claimsSuccess(kind)) return this.#open.has(key) || this.#failed.has(key);
    return (kind === 'term' || kind === 'nak') && this.#open.has(key);
  }

  /** Calls `release` once the result of this delivery is answered, which may be at once. */
  hold(job: string, kind: AckKind, release: Release): void {
    const sent = this.#open.get(this.#keyOf(job));
    if (sent !== undefined && sent.acks.length < MAX_ACKS_PER_JOB * sent.jobs.length) sent.acks.push([kind, release]);
    else release(false);
  }

  #end(sent: Sent, fate: Fate): void {
    if (sent.batch !== undefined) {
      sent.batch.timeout.cancel();
      if (this.#batches.get(sent.batch.id) === sent) this.#batches.delete(sent.batch.id);
      sent.batch = undefined;
    }
    for (const key of sent.jobs) {
      if (this.#open.get(key) === sent) this.#open.delete(key);
      if (fate === 'failed') this.#noteFailure(key);
      else this.#failed.delete(key);
    }
    for (const [kind, release] of sent.acks.splice(0)) release(fate === 'done' || !claimsSuccess(kind));
  }

  #noteFailure(key: string): void {
    this.#failed.set(key, true);
    this.#hasFailed = true;
  }

  /**
   * Identifies a delivery by its reply subject without the last token and the digit before it. That digit may be a hop
   * tag (consumer/acks/hop-tag.ts), which a leaf link takes from the ack's subject, but not from the result's header.
   */
  #keyOf(reply: string): string {
    return `${this.#group} ${reply.slice(0, reply.lastIndexOf('.') - 1)}`;
  }
}

function claimsSuccess(kind: AckKind): boolean {
  return kind === 'ack' || kind === 'next';
}

function fateOf({ stored, reply }: SubmissionException, isInBatch: boolean): Fate {
  if (stored || reply === '') return 'done';
  if (reply === undefined) return 'failed';
  const { type, error } = JSON.parse(reply) as { type?: string; error?: { err_code: number; description: string } };
  // The notices of a fast batch have a type, and don't tell whether this message is stored.
  if (error === undefined) return type === undefined ? 'done' : 'failed';
  // A batch is refused as a whole if one of its jobs is finished, and the others then have no result.
  if (error.err_code === JOB_FINISHED.errCode && !isInBatch) return 'done';
  return error.description === TAKES_NO_RESULTS.description ? 'unwanted' : 'failed';
}
