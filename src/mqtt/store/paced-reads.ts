/**
 * Limits how many reads from its streams the MQTT broker runs at once, so that their results fit into a share of the
 * memory budget. A few bytes from each of many devices can ask for a megabyte each. The size of a result is not known
 * in advance, so it is estimated from the latest ones.
 */
import type { MemoryShare } from '../../base/memory/memory-budget.ts';
import { pause } from '../../base/runtime.ts';
import { Semaphore } from '../../base/concurrency/semaphore.ts';
import type { BrokerContext } from '../context.ts';
import { READ_POLL_MS } from '../time-limits.ts';

/** Part of the share that the reads in progress are expected to bring. */
const AT_ONCE_PART = 1 / 8;
const FIRST_EXPECTED_BYTES = 2 ** 20;
/** After a large result, the expectation falls by this factor with each smaller one. */
const DECAY = 7 / 8;

export interface ReadPace {
  readonly share: MemoryShare;
  readonly maxAtOnce: number;
  /** True while the share has no room for further results of this size. */
  readonly mustWait: (bytes: number) => boolean;
}

export class PacedReads {
  readonly #context: Pick<BrokerContext, 'runtime'>;
  readonly #pace: ReadPace;
  readonly #reads: Semaphore;
  #expectedBytes = FIRST_EXPECTED_BYTES;

  constructor(context: Pick<BrokerContext, 'runtime'>, pace: ReadPace) {
    this.#context = context;
    this.#pace = pace;
    this.#reads = new Semaphore(this.#atOnce());
  }

  /** The caller must charge or drop the result at once. */
  run<T>(read: () => Promise<T>, bytesOf: (result: T) => number): Promise<T> {
    return this.#reads.run(async () => {
      while (this.#pace.mustWait(this.#expectedBytes)) await pause(this.#context.runtime, READ_POLL_MS);
      const result = await read();
      this.#expectedBytes = Math.max(1, bytesOf(result), this.#expectedBytes * DECAY);
      this.#reads.atOnce = this.#atOnce();
      return result;
    });
  }

  #atOnce(): number {
    const { share, maxAtOnce } = this.#pace;
    return Math.max(1, Math.min(maxAtOnce, (share.fullBytes * AT_ONCE_PART) / this.#expectedBytes));
  }
}

/** Paces reads of messages for devices. */
export function readsForOutput(context: BrokerContext, maxAtOnce: number): PacedReads {
  const budget = context.memoryBudget;
  const mustWait = (bytes: number): boolean => budget.outputMustWait(bytes);
  return new PacedReads(context, { share: budget.shares.output, maxAtOnce, mustWait });
}

export function payloadBytes(messages: readonly ({ readonly payload: Buffer } | undefined)[]): number {
  return messages.reduce((sum, message) => sum + (message?.payload.length ?? 0), 0);
}
