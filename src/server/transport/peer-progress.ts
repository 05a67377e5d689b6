/**
 * Distinguishes a peer that reads slowly from one that reads nothing. On a slow line a single write can take minutes, and
 * a PING can wait as long in the kernel's buffer. So every byte counts as progress that has had to wait for the peer, in
 * either place. Bytes that pass at once say nothing, because the peer's kernel takes them even if its program hangs.
 */
import type { Duplex } from 'node:stream';
import { acceptedBytes, askUnacknowledgedBytes, isFull } from '../../base/platform/send-queue.ts';
import { socketBelow } from '../../base/bytes/translating-stream.ts';
import { FULL_SOCKET_MS } from '../time-limits.ts';

/** Asking the kernel is expensive, and a dead peer's PONG is awaited for minutes. */
const SAMPLES_PER_PING = 4;

export interface PongWait {
  /** When the oldest PING without an answer was written. */
  readonly sinceMs: number;
  readonly pingIntervalMs: number;
}

/** Positions in the socket's output, when the kernel was last asked. */
interface Sample {
  readonly accepted: number;
  readonly acknowledgedAtMost: number;
  /** True if bytes from before the previous sample were still waiting. */
  readonly hasBacklog: boolean;
}

export class PeerProgress {
  /** When the peer was last seen to take bytes, or when a PING began to wait behind them. */
  lastMs = -Infinity;
  readonly #socket: Duplex;
  readonly #ask: typeof askUnacknowledgedBytes;
  #observedMs = 0;
  #writingMs = 0;
  /** Undefined unless the socket was full. */
  #acceptedBytes: number | undefined;
  #sample: Sample | undefined;

  constructor(stream: Duplex, ask = askUnacknowledgedBytes) {
    this.#socket = socketBelow(stream);
    this.#ask = ask;
  }

  /** Call this at each tick. `writingMs`: the age of the current write, or 0. */
  observe(nowMs: number, writingMs: number, pongWait?: PongWait): void {
    const accepted = writingMs > 0 && isFull(this.#socket) ? acceptedBytes(this.#socket) : undefined;
    const hasWriteEnded = this.#writingMs >= FULL_SOCKET_MS && writingMs <= nowMs - this.#observedMs;
    const isBlocked = accepted !== undefined && writingMs >= FULL_SOCKET_MS;
    if (writingMs === 0 && pongWait === undefined) this.#sample = undefined;
    if (hasWriteEnded || (this.#acceptedBytes !== undefined && accepted !== this.#acceptedBytes)) this.lastMs = nowMs;
    else if (isBlocked) this.#askKernel();
    else if (pongWait !== undefined && this.#isSampleDue(nowMs, pongWait)) this.#askKernel(pongWait);
    this.#acceptedBytes = accepted;
    this.#writingMs = writingMs;
    this.#observedMs = nowMs;
  }

  /** All connections are due in the same tick, so that they share one read of the kernel's table. */
  #isSampleDue(nowMs: number, { pingIntervalMs }: PongWait): boolean {
    const periodMs = pingIntervalMs / SAMPLES_PER_PING;
    return Math.floor(nowMs / periodMs) > Math.floor(this.#observedMs / periodMs);
  }

  /** Linux accepts more bytes only when a third of its buffer is free, and behind a proxy that buffer has megabytes. */
  #askKernel(pongWait?: PongWait): void {
    const accepted = acceptedBytes(this.#socket);
    this.#ask(this.#socket, (waiting) => {
      // A connection's first PING is followed early by the second. Behind a backlog, it needs the whole time too.
      if (pongWait !== undefined && waiting > 0) this.lastMs = Math.max(this.lastMs, pongWait.sinceMs);
      // The kernel has counted at some time between the question and the answer, while writes went on.
      const [atLeast, atMost] = [accepted - waiting, acceptedBytes(this.#socket) - waiting];
      const before = this.#sample;
      const hasBacklog = before !== undefined && atMost < before.accepted;
      this.#sample = { accepted, acknowledgedAtMost: atMost, hasBacklog };
      if (before === undefined || atLeast <= before.acknowledgedAtMost) return;
      if (hasBacklog || before.hasBacklog) this.lastMs = this.#observedMs;
    });
  }
}
