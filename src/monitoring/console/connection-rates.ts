/** Measures the traffic rates of this server's connections between two looks at their list, which is sorted by them. */
import type { ConnectionFacts } from '../connection-facts.ts';
import { MAX_RATE_AGE_MS, VIEW_FRESH_MS } from '../time-limits.ts';

/** Messages and bytes per second. */
export interface TrafficRates {
  readonly inRate: number;
  readonly outRate: number;
  readonly inByteRate: number;
  readonly outByteRate: number;
}

interface Counted extends Pick<ConnectionFacts, 'inMsgs' | 'outMsgs' | 'inBytes' | 'outBytes'> {
  readonly atMs: number;
  readonly rates: TrafficRates | undefined;
}

export class ConnectionRates {
  readonly #counted = new Map<number, Counted>();
  #prunedMs = 0;

  /** Undefined: the connection was not looked at lately. */
  of({ cid, inMsgs, outMsgs, inBytes, outBytes }: ConnectionFacts, atMs: number): TrafficRates | undefined {
    if (atMs - this.#prunedMs > MAX_RATE_AGE_MS) this.#prune(atMs);
    const before = this.#counted.get(cid);
    const elapsedMs = atMs - (before?.atMs ?? -Infinity);
    if (elapsedMs < VIEW_FRESH_MS) return before?.rates;
    const rates =
      before === undefined || elapsedMs > MAX_RATE_AGE_MS
        ? undefined
        : {
            inRate: ((inMsgs - before.inMsgs) * 1000) / elapsedMs,
            outRate: ((outMsgs - before.outMsgs) * 1000) / elapsedMs,
            inByteRate: ((inBytes - before.inBytes) * 1000) / elapsedMs,
            outByteRate: ((outBytes - before.outBytes) * 1000) / elapsedMs,
          };
    this.#counted.set(cid, { inMsgs, outMsgs, inBytes, outBytes, atMs, rates });
    return rates;
  }

  #prune(nowMs: number): void {
    this.#prunedMs = nowMs;
    for (const [cid, { atMs }] of this.#counted) if (nowMs - atMs > MAX_RATE_AGE_MS) this.#counted.delete(cid);
  }
}
