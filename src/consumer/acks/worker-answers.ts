/**
 * Tracks how workers answer a consumer's deliveries: which workers let messages time out, and whether those messages
 * had to wait in the client's buffer.
 */
import { Cache } from '../../base/collections/cache.ts';
import type { ReplicatedConsumer } from '../state/replicated-state.ts';

/** Workers come and go, so each of the two records below keeps only the latest ones. */
const MAX_WORKERS = 4096;

export class WorkerAnswers {
  /** Messages that timed out while their worker was still answering earlier ones. */
  timedOutInBuffer = 0;
  readonly #state: ReplicatedConsumer;
  /** Workers that have let a message time out, and answered none since. */
  #silent: Cache<string, true> | undefined;
  /** The latest answer of each worker that had further messages then. */
  #latest: Cache<string, { consumerSeq: number; atMs: number }> | undefined;

  constructor(state: ReplicatedConsumer) {
    this.#state = state;
  }

  isSilent(worker: string): boolean {
    return this.#silent?.has(worker) === true;
  }

  /** The worker of message `seq` has ended its attempt. Call it before that changes the state. */
  answered(seq: number, consumerSeq: number, nowMs: () => number): void {
    const { custody } = this.#state;
    const worker = custody?.holderOf(seq);
    if (worker === undefined) return;
    this.#silent?.delete(worker);
    if (custody?.heldBy(worker).size === 1) this.#latest?.delete(worker);
    else (this.#latest ??= new Cache(MAX_WORKERS)).set(worker, { consumerSeq, atMs: nowMs() });
  }

  /** The ack wait of the pending message at position `at` has ended. Call it before that changes the state. */
  timedOut(at: number): void {
    const { custody, pending } = this.#state;
    const worker = custody?.holderOf(pending.seqAt(at));
    if (worker === undefined) return;
    (this.#silent ??= new Cache(MAX_WORKERS)).set(worker, true);
    const latest = this.#latest?.get(worker);
    if (latest === undefined || pending.attemptsAt(at) > 1) return;
    if (latest.consumerSeq < pending.firstDeliveryAt(at) && latest.atMs > pending.deliveredMsAt(at))
      this.timedOutInBuffer++;
  }
}
