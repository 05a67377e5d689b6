/**
 * Keeps answers for clients whose connections were closed because this node is stopping. A client reconnects to another
 * node and subscribes again, and then gets its answers there.
 */
import { waitUntil } from '../../base/concurrency/wait-until.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import type { Message } from '../../protocol/index.ts';
import type { AccountSubjects } from '../account-subjects.ts';
import { LATE_REPLY_MS, LATE_REPLY_POLL_MS } from '../time-limits.ts';
import { StandIn, type AbsentClient } from './stand-in.ts';

const MAX_BYTES = 64 * 1024 * 1024;
const MAX_SHARE_OF_MEMORY = 1 / 16;
/** The memory that a reply needs in addition to its bytes. */
const OVERHEAD_BYTES = 500;

interface LateReply {
  readonly account: AccountSubjects;
  readonly message: Message;
  readonly bytes: number;
  readonly untilMs: number;
}

export class LateReplies {
  readonly #runtime: Runtime;
  /** Returns false if there is no receiver. */
  readonly #publish: (account: AccountSubjects, message: Message) => boolean;
  readonly #maxBytes: number;
  /** Oldest first. */
  #kept: LateReply[] = [];
  #keptBytes = 0;
  /** The stand-ins for absent clients, with the time until which each listens. */
  readonly #standIns = new Map<StandIn, number>();
  /** Deadline of the reply that is being published again right now. */
  #untilMs: number | undefined;
  #retryDue = false;
  #expiry: Timer | undefined;

  constructor(
    { runtime, memoryLimitBytes = Infinity }: { readonly runtime: Runtime; readonly memoryLimitBytes?: number },
    publish: (account: AccountSubjects, message: Message) => boolean,
  ) {
    this.#runtime = runtime;
    this.#maxBytes = Math.min(MAX_BYTES, memoryLimitBytes * MAX_SHARE_OF_MEMORY);
    this.#publish = publish;
  }

  /** Receives answers in place of a client whose connection is being closed, until the client is back. */
  standInFor(client: AbsentClient, returnsWithinMs = LATE_REPLY_MS): StandIn {
    const untilMs = this.#runtime.monotonicMs() + returnsWithinMs;
    const standIn = new StandIn(client, (message) => {
      this.keep(client.account, message, untilMs);
    });
    this.#standIns.set(standIn, untilMs);
    this.#expireLater();
    return standIn;
  }

  /** Keeps a copy of an answer that has no receiver. Drops it if too many are kept. */
  keep(account: AccountSubjects, message: Message, wantedUntilMs = this.#runtime.monotonicMs() + LATE_REPLY_MS): void {
    const bytes = OVERHEAD_BYTES + message.subjectEnd - message.subjectStart + message.bodyBytes;
    if (this.#keptBytes + bytes > this.#maxBytes) return;
    this.#keptBytes += bytes;
    const untilMs = this.#untilMs ?? wantedUntilMs;
    this.#kept.push({ account, message: message.copy(), bytes, untilMs });
    this.#expireLater();
  }

  /** Call this when a client has left. It may have been away before, and an earlier stand-in still misses answers. */
  clientLeft(): void {
    for (const standIn of this.#standIns.keys()) standIn.listenAgain();
  }

  /** Call this when clients have subscribed to something, at this node or another. */
  interestChanged(): void {
    if (this.#retryDue || this.#kept.length + this.#standIns.size === 0) return;
    this.#retryDue = true;
    this.#runtime.defer(() => {
      this.#retryDue = false;
      for (const standIn of this.#standIns.keys()) standIn.stepBack();
      this.#retry();
    });
  }

  /** Resolves once each expected answer was delivered, or its time is over. */
  async settled(): Promise<void> {
    await waitUntil(this.#runtime, () => this.#isSettled(), { pollMs: LATE_REPLY_POLL_MS });
  }

  #isSettled(): boolean {
    this.#expire();
    return this.#kept.length === 0 && ![...this.#standIns.keys()].some(({ isAwaiting }) => isAwaiting);
  }

  #retry(): void {
    this.#expire();
    const kept = this.#kept;
    this.#kept = [];
    this.#keptBytes = 0;
    for (const { account, message, untilMs } of kept) {
      // If a stand-in receives the answer, it keeps it only until the same deadline.
      this.#untilMs = untilMs;
      if (!this.#publish(account, message)) this.keep(account, message);
    }
    this.#untilMs = undefined;
  }

  #expireLater(): void {
    if (this.#expiry !== undefined) return;
    this.#expiry = this.#runtime.after(LATE_REPLY_MS, () => {
      this.#expiry = undefined;
      this.#expire();
      if (this.#kept.length + this.#standIns.size > 0) this.#expireLater();
    });
  }

  #expire(): void {
    const nowMs = this.#runtime.monotonicMs();
    const kept = this.#kept.filter(({ untilMs }) => untilMs > nowMs);
    if (kept.length < this.#kept.length) {
      this.#kept = kept;
      this.#keptBytes = kept.reduce((sum, { bytes }) => sum + bytes, 0);
    }
    for (const [standIn, untilMs] of this.#standIns) {
      if (untilMs > nowMs) continue;
      standIn.close();
      this.#standIns.delete(standIn);
    }
  }
}
