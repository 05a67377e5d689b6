/**
 * Distinguishes a peer that reads slowly from one that reads nothing. On a slow line a single write can take minutes, so
 * every byte that leaves a full socket counts as progress. Bytes that enter a socket with room say nothing about the peer.
 */
import type { Duplex } from 'node:stream';
import { acceptedBytes, askUnacknowledgedBytes } from '../../base/platform/send-queue.ts';
import { socketBelow } from '../../base/translating-stream.ts';
import { FULL_SOCKET_MS } from '../time-limits.ts';

export class PeerProgress {
  /** When the peer was last seen to take bytes. */
  lastMs = -Infinity;
  readonly #socket: Duplex;
  #observedMs = 0;
  #writingMs = 0;
  #acceptedBytes: number | undefined;
  #unacknowledgedBytes = 0;

  constructor(stream: Duplex) {
    this.#socket = socketBelow(stream);
  }

  /** Call this at each tick. `writingMs`: the age of the current write, or 0. */
  observe(nowMs: number, writingMs: number): void {
    const accepted = writingMs === 0 ? undefined : acceptedBytes(this.#socket);
    const hasWriteEnded = this.#writingMs >= FULL_SOCKET_MS && writingMs <= nowMs - this.#observedMs;
    if (hasWriteEnded || (this.#acceptedBytes !== undefined && accepted !== this.#acceptedBytes)) this.lastMs = nowMs;
    else if (accepted !== undefined && writingMs >= FULL_SOCKET_MS) this.#askKernel();
    this.#acceptedBytes = accepted;
    this.#writingMs = writingMs;
    this.#observedMs = nowMs;
  }

  /** Linux accepts more bytes only when a third of its buffer is free, and behind a proxy that buffer has megabytes. */
  #askKernel(): void {
    askUnacknowledgedBytes(this.#socket, (bytes) => {
      if (bytes < this.#unacknowledgedBytes) this.lastMs = this.#observedMs;
      this.#unacknowledgedBytes = bytes;
    });
  }
}
