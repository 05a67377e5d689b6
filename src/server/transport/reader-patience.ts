/**
 * Decides how long a reader may stay behind while the share for output is nearly used up.
 *
 * For the length of the write deadline, the clients that publish to it wait, which loses nothing. After that they are only
 * stalled briefly, and if the share is then used up, the reader is closed as soon as one write to it is slow.
 *
 * A paused connection's acks and PINGs wait too, so a worker's finished jobs would count as failed, and a client with a
 * short keep-alive would reconnect and lose its unsent messages. So a client waits in *full* only if that is known to be
 * safe for it. Any other client's wait is *brief*: only while the share is used up, and within the short write deadline.
 */
import { waitUntil } from '../../base/concurrency/wait-until.ts';
import { BACKLOG_BYTES } from '../../base/memory/memory-budget.ts';
import type { Runtime } from '../../base/runtime.ts';
import { SHORT_WRITE_DEADLINE_MS, STALL_MS } from '../../base/time-limits.ts';
import type { ProtocolWriter } from '../../protocol/index.ts';
import type { ClientInput, Relief } from '../../router/index.ts';
import type { ClientMemory } from './client-memory.ts';

interface Reader {
  readonly limits: { readonly writeDeadlineMs: number };
  readonly closed: boolean;
}

interface Context {
  readonly runtime: Runtime;
  readonly memory: ClientMemory;
}

type Wait = 'full' | 'brief';

export class ReaderPatience {
  readonly #writer: ProtocolWriter;
  readonly #reader: Reader;
  readonly #context: Context;
  /** When the reader was first seen behind in a shortage, since its output was last empty. */
  #sinceMs = -Infinity;
  /** Defined while clients wait for this reader. */
  readonly #reliefs: Record<Wait, Promise<Relief> | undefined> = { full: undefined, brief: undefined };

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
    const isBrief = client !== undefined && client.safePauseMs <= this.#reader.limits.writeDeadlineMs;
    const wait = isBrief || !memory.mayClientsWait ? 'brief' : 'full';
    if (!this.#hasTimeLeft(wait)) return !output.isUsedUp || !this.#isWriteSlow;
    // Paused clients hold input, and would be closed if that overdrew its share.
    if (!unparsed.isLow) client?.waitFor((this.#reliefs[wait] ??= this.#awaitRelief(wait)));
    return true;
  }

  get #isBehind(): boolean {
    const { pendingBytes, busyMs } = this.#writer;
    const isShort = this.#context.memory.budget.shares.output.isNearlyUsedUp;
    return isShort && pendingBytes > BACKLOG_BYTES && busyMs >= STALL_MS && !this.#reader.closed;
  }

  get #isWriteSlow(): boolean {
    return this.#writer.writingMs(this.#context.runtime.monotonicMs()) >= SHORT_WRITE_DEADLINE_MS;
  }

  #hasTimeLeft(wait: Wait): boolean {
    const { runtime, memory } = this.#context;
    const behindMs = runtime.monotonicMs() - this.#sinceMs;
    if (wait === 'full') return memory.mayClientsWait && behindMs < this.#reader.limits.writeDeadlineMs;
    return memory.budget.shares.output.isUsedUp && behindMs < SHORT_WRITE_DEADLINE_MS && !this.#isWriteSlow;
  }

  async #awaitRelief(wait: Wait): Promise<Relief> {
    const { runtime, memory } = this.#context;
    const isRelieved = (): boolean => {
      memory.inputHeldBack();
      return !this.#isBehind || !this.#hasTimeLeft(wait);
    };
    await waitUntil(runtime, isRelieved, { pollMs: STALL_MS });
    this.#reliefs[wait] = undefined;
    return { wasInVain: wait === 'full' && (this.#reader.closed || this.#isBehind) };
  }
}
