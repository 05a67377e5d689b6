/** The input that was read from a connection while it waits for the window of another node, in the order of its reads. */
import type { MemoryShare } from '../../base/memory/memory-budget.ts';
import { NO_BYTES } from '../../protocol/index.ts';

/** As much as would fit into the link to another node, with the buffers of its sockets and that node's backlog. */
const MAX_BURST_BYTES = 32 * 1024 * 1024;
/** Shorter reads are joined, so that a peer which sends byte by byte can't make the list long. */
const SHORT_READ_BYTES = 2048;

export class HeldBurst {
  readonly #share: MemoryShare;
  readonly #chunks: Buffer[] = [];
  #bytes = 0;

  constructor(share: MemoryShare) {
    this.#share = share;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get isFull(): boolean {
    return this.#bytes >= MAX_BURST_BYTES;
  }

  /** Copies `chunk`. */
  add(chunk: Buffer): void {
    const before = (this.#chunks.at(-1)?.length ?? Infinity) < SHORT_READ_BYTES ? this.#chunks.pop()! : NO_BYTES;
    const copy = Buffer.allocUnsafeSlow(before.length + chunk.length);
    chunk.copy(copy, before.copy(copy));
    this.#chunks.push(copy);
    this.#bytes += chunk.length;
    this.#share.charge(chunk.length);
  }

  /** Removes the oldest read. There must be one. */
  take(): Buffer {
    const chunk = this.#chunks.shift()!;
    this.#bytes -= chunk.length;
    this.#share.release(chunk.length);
    return chunk;
  }

  clear(): void {
    this.#share.release(this.#bytes);
    this.#chunks.length = this.#bytes = 0;
  }
}
