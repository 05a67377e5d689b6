/**
 * The measurements that the server takes while it runs: plain counters, cheap enough for the hot path, and two
 * histograms.
 */
import { monitorEventLoopDelay, type ELDHistogram } from 'node:perf_hooks';
import type { Histogram } from 'prom-client';
import type { HostMetrics } from '../raft/index.ts';
import { LOOP_DELAY_RESOLUTION_MS } from './time-limits.ts';

/** The server's measurements. Parts that measure something get this object. */
export class ServerMetrics implements HostMetrics {
  /** The exporter sets them. They get one value for each batch, and none for each message. */
  latencies: Readonly<Record<'fsync' | 'commit', Histogram>> | undefined;
  readonly #loopDelay: ELDHistogram;
  /** Counts since the start. */
  readonly counts = {
    leaderChanges: 0,
    elections: 0,
    writtenBytes: 0,
    snapshotSentBytes: 0,
    snapshotReceivedBytes: 0,
    scrubbedBytes: 0,
    foundDamage: 0,
    repairedRecords: 0,
    digestMismatches: 0,
  };

  /** `isScraped: false` saves the timer that measures the event loop. */
  constructor({ isScraped } = { isScraped: true }) {
    this.#loopDelay = monitorEventLoopDelay({ resolution: LOOP_DELAY_RESOLUTION_MS });
    if (isScraped) this.#loopDelay.enable();
  }

  wrote(seconds: number, bytes: number): void {
    this.latencies?.fsync.observe(seconds);
    this.counts.writtenBytes += bytes;
  }

  committed(seconds: number): void {
    this.latencies?.commit.observe(seconds);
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

  scrubbed(bytes: number): void {
    this.counts.scrubbedBytes += bytes;
  }

  damageFound(count: number): void {
    this.counts.foundDamage += count;
  }

  recordRepaired(count = 1): void {
    this.counts.repairedRecords += count;
  }

  digestMismatch(): void {
    this.counts.digestMismatches += 1;
  }

  /** Returns the delays of the event loop since the last call. */
  takeLoopDelay(): (readonly [quantile: string, seconds: number])[] {
    // The histogram measures whole intervals, of which only the part above the resolution is a delay. Without data it
    // returns NaN or 0.
    const delay = (nanoseconds: number): number =>
      Math.max(0, (Number.isFinite(nanoseconds) ? nanoseconds / 1e6 : 0) - LOOP_DELAY_RESOLUTION_MS) / 1000;
    const taken = [0.5, 0.99, 1].map(
      (share) => [String(share), delay(this.#loopDelay.percentile(100 * share))] as const,
    );
    this.#loopDelay.reset();
    return taken;
  }

  close(): void {
    this.#loopDelay.disable();
  }
}
