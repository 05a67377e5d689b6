/**
 * Decides how long a reader may stay behind while the share for output is nearly used up.
 *
 * For the length of the write deadline, the clients that publish to it wait, which loses nothing. After that they are only
 * stalled briefly, and if the share is then used up, the reader is closed as soon as one write to it is slow.
 *
 * A paused connection's acks and PINGs wait too, so a worker's finished jobs would count as failed, and a client with a
 * short keep-alive would reconnect. Such a client never waits, and a reader gets no time at its expense.
 */
import { waitUntil } from '../../base/concurrency/wait-until.ts';
import { BACKLOG_BYTES } from '../../base/memory/memory-budget.ts';
import type { Runtime } from '../../base/runtime.ts';
import { SHORT_WRITE_DEADLINE_MS, STALL_MS } from '../../base/time-limits.ts';
import type { ProtocolWriter } from '../../protocol/index.ts';
import type { ClientInput } from '../../router/index.ts';
import type { ClientMemory } from './client-memory.ts';

interface Reader {
  readonly limits: { readonly writeDeadlineMs: number };
  readonly closed: boolean;
}

interface Context {
  readonly runtime: Runtime;
  readonly memory: ClientMemory;
}

export class ReaderPatience {
  readonly #writer: ProtocolWriter;
  readonly #reader: Reader;
  readonly #context: Context;
  /** When the reader was first seen behind in a shortage, since its output was last empty. */
  #sinceMs = -Infinity;
  /** Defined while clients wait for this reader. */
  #relief: Promise<unknown> | undefined;

  constructor(writer: ProtocolWriter, reader: Reader, context: Context) {
    this.#writer = writer;
    this.#reader = reader;
    this.#context = context;
  }

  /**
   * Call this at ticks, and at deliveries with the input of the publishing client, which it may pause. Returns false if the
   * reader must be closed.
   */
  review(client?: ClientInput): boolean {
    if (!this.#isBehind) return true;
    const { runtime, memory } = this.#context;
    const { output, unparsed } = memory.budget.shares;
    const nowMs = runtime.monotonicMs();
    if (nowMs - this.#sinceMs > this.#writer.busyMs) this.#sinceMs = nowMs;
    if (!this.#hasTimeLeft || client?.isTimeCritical === true)
      return !output.isUsedUp || this.#writer.writingMs(nowMs) < SHORT_WRITE_DEADLINE_MS;
    // Paused clients hold input, and would be closed if that overdrew its share.
    if (!unparsed.isLow) client?.waitFor((this.#relief ??= this.#awaitRelief()));
    return true;
  }

  get #isBehind(): boolean {
    const { pendingBytes, busyMs } = this.#writer;
    const isShort = this.#context.memory.budget.shares.output.isNearlyUsedUp;
    return isShort && pendingBytes > BACKLOG_BYTES && busyMs >= STALL_MS && !this.#reader.closed;
  }

  get #hasTimeLeft(): boolean {
    return this.#context.runtime.monotonicMs() - this.#sinceMs < this.#reader.limits.writeDeadlineMs;
  }

  async #awaitRelief(): Promise<void> {
    const { runtime, memory } = this.#context;
    const isRelieved = (): boolean => {
      memory.inputHeldBack();
      return !this.#isBehind || !this.#hasTimeLeft;
    };
    await waitUntil(runtime, isRelieved, { pollMs: STALL_MS });
    this.#relief = undefined;
  }
}
