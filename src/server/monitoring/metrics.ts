/**
 * Owns the measurements while the server runs: plain counters and buckets, cheap enough for the hot path.
 * monitoring/prometheus/ converts them to Prometheus text, and is loaded by the first scrape.
 */
import { monitorEventLoopDelay, type IntervalHistogram } from 'node:perf_hooks';
import type { HostMetrics } from '../../raft/index.ts';

/** Upper bounds of the buckets in seconds, from a write to the page cache to a failing disk. */
const LATENCY_BOUNDS_SECONDS = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10,
] as const;

/** Short enough to detect that one turn stalls, and long enough to cost almost nothing. */
const LOOP_DELAY_RESOLUTION_MS = 20;

export interface HistogramSnapshot {
  /** Upper bounds in ascending order, without the last one, infinity. */
  readonly bounds: readonly number[];
  /** For each bound, the number of observations up to it. The last one is the total. */
  readonly cumulative: readonly number[];
  readonly sum: number;
}

export class LatencyHistogram {
  readonly #counts = new Float64Array(LATENCY_BOUNDS_SECONDS.length + 1);
  #sum = 0;

  observe(seconds: number): void {
    let bucket = 0;
    while (bucket < LATENCY_BOUNDS_SECONDS.length && seconds > LATENCY_BOUNDS_SECONDS[bucket]!) bucket += 1;
    this.#counts[bucket]! += 1;
    this.#sum += seconds;
  }

  snapshot(): HistogramSnapshot {
    let total = 0;
    const cumulative = Array.from(this.#counts, (count) => (total += count));
    return { bounds: LATENCY_BOUNDS_SECONDS, cumulative, sum: this.#sum };
  }
}

/** Delays of the event loop since the last scrape, in seconds. */
export interface LoopDelay {
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
}

/** The server's measurements. Parts that measure something get this object. */
export class ServerMetrics implements HostMetrics {
  readonly fsync = new LatencyHistogram();
  readonly commit = new LatencyHistogram();
  readonly #loopDelay: IntervalHistogram;
  /** Counts since the start. */
  readonly counts = {
    leaderChanges: 0,
    elections: 0,
    writtenBytes: 0,
    snapshotSentBytes: 0,
    snapshotReceivedBytes: 0,
    repairedRecords: 0,
    digestMismatches: 0,
  };

  /** `isScraped: false` saves the timer that measures the event loop. */
  constructor({ isScraped } = { isScraped: true }) {
    this.#loopDelay = monitorEventLoopDelay({ resolution: LOOP_DELAY_RESOLUTION_MS });
    if (isScraped) this.#loopDelay.enable();
  }

  wrote(seconds: number, bytes: number): void {
    this.fsync.observe(seconds);
    this.counts.writtenBytes += bytes;
  }

  committed(seconds: number): void {
    this.commit.observe(seconds);
  }

  electionStarted(): void {
    this.counts.elections += 1;
  }

  leaderChanged(): void {
    this.counts.leaderChanges += 1;
  }

  snapshotSent(bytes: number): void {
    this.counts.snapshotSentBytes += bytes;
  }

  snapshotReceived(bytes: number): void {
    this.counts.snapshotReceivedBytes += bytes;
  }

  recordRepaired(): void {
    this.counts.repairedRecords += 1;
  }

  digestMismatch(): void {
    this.counts.digestMismatches += 1;
  }

  /** Returns the delays since the last call. */
  takeLoopDelay(): LoopDelay {
    // The histogram measures whole intervals, of which only the part above the resolution is a delay. Without data it
    // returns NaN or 0.
    const delay = (nanoseconds: number): number =>
      Math.max(0, (Number.isFinite(nanoseconds) ? nanoseconds / 1e6 : 0) - LOOP_DELAY_RESOLUTION_MS) / 1000;
    const taken = {
      p50: delay(this.#loopDelay.percentile(50)),
      p99: delay(this.#loopDelay.percentile(99)),
      max: delay(this.#loopDelay.max),
    };
    this.#loopDelay.reset();
    return taken;
  }

  close(): void {
    this.#loopDelay.disable();
  }
}
