/** Measures how far the transfer of a checkpoint is, at either end, and estimates how long the rest will take. */
import type { CopyProgress } from '../../../base/api/copy-progress.ts';
import type { Runtime } from '../../../base/runtime.ts';

export class CopyMeter {
  bytes = 0;
  readonly #runtime: Pick<Runtime, 'monotonicMs'>;
  readonly #startMs: number;
  #remainingBytes: number | undefined;

  constructor(runtime: Pick<Runtime, 'monotonicMs'>) {
    this.#runtime = runtime;
    this.#startMs = runtime.monotonicMs();
  }

  /** A chunk has passed. `remainingBytes` is the sender's estimate of what follows it. */
  add(bytes: number, remainingBytes: number): void {
    this.bytes += bytes;
    this.#remainingBytes = remainingBytes;
  }

  get progress(): CopyProgress {
    const [bytes, remainingBytes] = [this.bytes, this.#remainingBytes];
    if (remainingBytes === undefined || bytes === 0) return { bytes, rest: undefined };
    const ms = ((this.#runtime.monotonicMs() - this.#startMs) * remainingBytes) / bytes;
    return { bytes, rest: { bytes: remainingBytes, ms: Math.ceil(ms) } };
  }
}
