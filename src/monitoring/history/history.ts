/**
 * Samples this node, and the streams and consumers that it leads, for the console's charts. Memory and work don't grow
 * with their number: only the recently active ones have a series, and a sweep that finds them advances a bounded
 * distance per interval.
 */
import type { Logger } from '../../base/logger.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import { SliceClock } from '../../base/concurrency/slices.ts';
import type { ConsumerProgress } from '../../consumer/index.ts';
import type { LoadSources, ReplicaLoad } from '../loads.ts';
import type { TrafficTotals } from '../sources.ts';
import { SAMPLE_INTERVAL_MS, MAX_SAMPLE_PAUSE_MS } from '../time-limits.ts';
import { SeriesTable, type Charted, type TrackedSeries } from './series-table.ts';
import { type Line, type Sample, Series } from './series.ts';

const MAX_STREAMS = 128;
const MAX_CONSUMERS = 256;
/** Streams and consumers that the sweep visits in one interval. */
const SWEPT_PER_INTERVAL = 1000;
/** Sampling pauses this many times as long as it took, up to a limit. Counting a backlog can be slow. */
const PAUSE_FACTOR = 20;
/** Leaves a gap in the chart. */
const UNKNOWN_BACKLOG: readonly number[] = [NaN, NaN];

export interface HistoryParts {
  readonly runtime: Pick<Runtime, 'after' | 'defer' | 'monotonicMs' | 'wallUs'>;
  readonly logger: Logger;
  readonly loads: Pick<LoadSources, 'replicas' | 'ledReplica' | 'nodes' | 'streams' | 'metaLeader'>;
  readonly traffic: () => Pick<TrafficTotals, 'inClientMsgs' | 'outClientMsgs'>;
  /** False while the console is switched off. */
  readonly isWanted: () => boolean;
}

export class History {
  readonly #parts: HistoryParts;
  readonly #node = new Series();
  readonly #serversUp = new Series();
  readonly #streams = new SeriesTable(MAX_STREAMS);
  readonly #consumers = new SeriesTable(MAX_CONSUMERS);
  readonly #beganMs: number;
  #state: 'new' | 'running' | 'stopped' = 'new';
  #timer: Timer | undefined;
  /** The slot being sampled, and the latest one that is complete. */
  #slot = 0;
  #completeSlot = 0;
  #sweep: Iterator<void> | undefined;
  /** Unprocessed messages and outstanding acks of all consumers, as the last complete sweep counted them. */
  #backlog = UNKNOWN_BACKLOG;

  constructor(parts: HistoryParts) {
    this.#parts = parts;
    this.#beganMs = parts.runtime.monotonicMs();
  }

  /** Does nothing after the first call, and after `stop`. */
  start(): void {
    if (this.#state !== 'new') return;
    this.#state = 'running';
    this.#schedule(0);
  }

  stop(): void {
    this.#state = 'stopped';
    this.#timer?.cancel();
  }

  /** Returns the lines of messages in, messages out, unprocessed messages and outstanding acks. */
  ofNode(): Line[] {
    return this.#node.lines(this.#completeSlot);
  }

  /** Returns how many servers of the cluster were up at each sample, including this one. */
  serversUp(): Line {
    return this.#serversUp.lines(this.#completeSlot)[0] ?? [];
  }

  get isWanted(): boolean {
    return this.#parts.isWanted();
  }

  /**
   * Returns the lines of a stream (stored per second, messages) or a consumer (delivered per second, unprocessed,
   * outstanding acks). If this node leads it and has no series for it, one begins now.
   */
  of(charted: Charted): Line[] {
    const table = charted.consumer === '' ? this.#streams : this.#consumers;
    const nowUs = this.#parts.runtime.wallUs();
    const sample = this.#read(charted);
    if (sample !== undefined) this.#record(table.demand(charted, nowUs), sample);
    const tracked = table.get(charted);
    if (tracked === undefined) return [];
    tracked.usedUs = nowUs;
    return tracked.series.lines(this.#completeSlot);
  }

  /** Samples at the first start of a slot that is at least `pauseMs` away. */
  #schedule(pauseMs: number): void {
    if (this.#state !== 'running') return;
    const { runtime, logger, isWanted } = this.#parts;
    const ageMs = runtime.monotonicMs() - this.#beganMs;
    const slot = Math.max(this.#slot + 1, Math.ceil((ageMs + pauseMs) / SAMPLE_INTERVAL_MS));
    this.#timer = runtime.after(slot * SAMPLE_INTERVAL_MS - ageMs, () => {
      const startMs = runtime.monotonicMs();
      this.#slot = Math.max(slot, Math.floor((startMs - this.#beganMs) / SAMPLE_INTERVAL_MS));
      void (isWanted() ? this.#sample() : Promise.resolve())
        .catch((error: unknown) => {
          this.#sweep = undefined;
          logger.warn({ error }, 'console.historyFailed');
        })
        .then(() => {
          this.#completeSlot = this.#slot;
          this.#schedule(Math.min(MAX_SAMPLE_PAUSE_MS, (runtime.monotonicMs() - startMs) * PAUSE_FACTOR));
        });
    });
  }

  async #sample(): Promise<void> {
    const slice = new SliceClock(this.#parts.runtime);
    for (const tracked of [...this.#streams.all(), ...this.#consumers.all()]) {
      if (slice.isOver()) await slice.next();
      this.#record(tracked, this.#read(tracked.charted));
    }
    for (let swept = 0; swept < SWEPT_PER_INTERVAL; swept++) {
      if (slice.isOver()) await slice.next();
      this.#sweep ??= this.#sweepAll();
      if (this.#sweep.next().done !== true) continue;
      this.#sweep = undefined;
      break;
    }
    const { inClientMsgs, outClientMsgs } = this.#parts.traffic();
    const sample = { counters: [inClientMsgs, outClientMsgs], gauges: this.#backlog };
    const nowMs = this.#parts.runtime.monotonicMs();
    this.#node.record(this.#slot, nowMs, sample);
    const serversUp = this.#parts.loads.nodes().filter(({ isUp }) => isUp).length;
    this.#serversUp.record(this.#slot, nowMs, { counters: [], gauges: [serversUp] });
  }

  /** Offers a series to each stream and consumer, and adds up the backlog. Yields after each of them. */
  *#sweepAll(): Generator<void> {
    let [unprocessed, outstanding] = [0, 0];
    // Without a meta leader, this server may not know of all streams.
    const meta = this.#parts.loads.metaLeader();
    let isComplete = meta === undefined || meta.name !== undefined;
    for (const stream of this.#parts.loads.replicas()) {
      if (stream.leads) {
        const { account, name } = stream;
        this.#offer(this.#streams, { account, stream: name, consumer: '' }, streamSample(stream));
        for (const progress of stream.progress()) {
          unprocessed += progress.numPending;
          outstanding += progress.numAckPending;
          this.#offer(this.#consumers, { account, stream: name, consumer: progress.name }, consumerSample(progress));
          yield;
        }
      } else if (!stream.hasLeader && stream.consumerCount > 0) {
        // Only leaders count, so no server adds these consumers to the cluster's sum.
        isComplete = false;
      }
      yield;
    }
    if (isComplete && (yield* this.#findUnreachable())) isComplete = false;
    this.#backlog = isComplete ? [unprocessed, outstanding] : UNKNOWN_BACKLOG;
  }

  /** Returns whether a stream has all its replicas on servers that are down. No other server knows its consumers. */
  *#findUnreachable(): Generator<void, boolean> {
    const { loads } = this.#parts;
    const down = new Set(loads.nodes().flatMap(({ name, isUp }) => (isUp ? [] : [name])));
    if (down.size === 0) return false;
    for (const { members } of loads.streams()) {
      if (members.every((member) => down.has(member))) return true;
      yield;
    }
    return false;
  }

  #offer(table: SeriesTable, charted: Charted, sample: ActiveSample): void {
    this.#record(table.offer(charted, { activeUs: sample.activeUs, nowUs: this.#parts.runtime.wallUs() }), sample);
  }

  /** Undefined: the stream or consumer was deleted, or another node leads it. */
  #read({ account, stream, consumer }: Charted): ActiveSample | undefined {
    const led = this.#parts.loads.ledReplica(account, stream);
    if (led === undefined || consumer === '') return led && streamSample(led);
    const [progress] = led.progress(consumer);
    return progress && consumerSample(progress);
  }

  #record(tracked: TrackedSeries | undefined, sample: ActiveSample | undefined): void {
    if (tracked === undefined) return;
    if (sample === undefined) {
      tracked.series.interrupt();
      return;
    }
    tracked.usedUs = Math.max(tracked.usedUs, sample.activeUs);
    tracked.series.record(this.#slot, this.#parts.runtime.monotonicMs(), sample);
  }
}

interface ActiveSample extends Sample {
  readonly activeUs: number;
}

function streamSample({ lastSeq, messages, activeUs }: ReplicaLoad): ActiveSample {
  return { counters: [lastSeq], gauges: [messages], activeUs };
}

function consumerSample({ deliveries, numPending, numAckPending, activeUs }: ConsumerProgress): ActiveSample {
  return { counters: [deliveries], gauges: [numPending, numAckPending], activeUs };
}
