/**
 * Decides which workers of a job queue may get another message. A worker holds at most `max_per_worker` messages, and a
 * message's last attempt goes out alone: to a worker that holds nothing else, and gets nothing else until the attempt
 * has ended. If that worker dies, no other message can have been the cause.
 *
 * Workers that prefetch never run empty by themselves. So while a last attempt waits, the worker with the fewest
 * messages gets no new ones, and the others carry on.
 */
import { shortHash } from '../../base/text/short-hash.ts';
import { workerIn } from '../../base/delivery/worker-header.ts';
import type { WorkerAnswers } from '../acks/worker-answers.ts';
import type { Ledger } from '../state/ledger.ts';
import type { WaitingPull } from './waiting-pull.ts';

const MAX_WORKER_CHARS = 64;

/** `pass`: another worker comes first. `full`: the worker must end an attempt first. */
export type WorkerVerdict = 'serve' | 'pass' | 'full';

/** The worker of a pull request: its connection, or its inbox if the client's node did not name one. */
export function workerOf(headers: Buffer, inbox: string): string {
  const worker = workerIn(headers) || inbox;
  return worker.length <= MAX_WORKER_CHARS ? worker : shortHash(worker);
}

export class WorkerLimits {
  readonly #ledger: Ledger;
  readonly #answers: WorkerAnswers;
  /** The worker that gets the next last attempt; undefined if none waits. */
  #chosen: string | undefined;
  #isChosenIdle = false;

  constructor(ledger: Ledger, answers: WorkerAnswers) {
    this.#ledger = ledger;
    this.#answers = answers;
  }

  /** True if the next message must be a last attempt. Only the chosen worker is served then. */
  get servesLastAttempt(): boolean {
    return this.#isChosenIdle;
  }

  /**
   * Chooses the worker for a last attempt. Call it before each delivery. A silent worker may hang in an earlier
   * message, although it holds none any more, so it is chosen only if there is no other.
   */
  plan(requests: readonly WaitingPull[], canReceive: (request: WaitingPull) => boolean): void {
    this.#chosen = undefined;
    this.#isChosenIdle = false;
    if (this.#ledger.redelivery.alone.size === 0) return;
    let least = Infinity;
    for (const request of requests) {
      const held = this.#heldBy(request.worker);
      const cost = this.#answers.isSilent(request.worker) ? this.#ledger.state.pending.size + 1 + held : held;
      if (cost >= least || !canReceive(request)) continue;
      least = cost;
      this.#chosen = request.worker;
      this.#isChosenIdle = held === 0;
    }
  }

  judge({ worker }: WaitingPull): WorkerVerdict {
    if (this.#isChosenIdle) return worker === this.#chosen ? 'serve' : 'pass';
    const { custody, config, pending } = this.#ledger.state;
    const held = custody?.heldBy(worker);
    if (held === undefined || held.size === 0) return 'serve';
    if (worker === this.#chosen || held.size >= (config.jobs?.maxPerWorker ?? Infinity)) return 'full';
    const [first] = held;
    return this.#ledger.isLast(pending.attempts(first!)) ? 'full' : 'serve';
  }

  /**
   * How long a request may stay open after a message, if its worker is at its limit then. Some clients return a batch
   * only when it is complete, and can't ack before that, so the request must end well within the ack wait. Clients that
   * ask for heartbeats hand each message on as it arrives.
   */
  maxWaitMs(request: WaitingPull): number {
    const mayCollect = request.heartbeatMs === 0 && request.expiresAtMs !== Infinity;
    return mayCollect ? Math.ceil(this.#ledger.state.config.ackWaitMs / 3) : Infinity;
  }

  /** Number of messages that a request can still get before its worker answers. */
  capacityFor(request: WaitingPull): number {
    if (this.judge(request) === 'full') return 0;
    const maxPerWorker = this.#ledger.state.config.jobs?.maxPerWorker ?? Infinity;
    return Math.min(request.remaining, Math.max(0, maxPerWorker - this.#heldBy(request.worker)));
  }

  #heldBy(worker: string): number {
    return this.#ledger.state.custody?.heldBy(worker).size ?? 0;
  }
}
