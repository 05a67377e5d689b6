/**
 * Examines all streams and consumers for a Prometheus scrape. It computes sums over all of them, and chooses a limited
 * number that get their own series: first those with conditions, then the busiest. It yields to other work in between.
 */
import type { LocatedCondition } from '../../base/api/condition.ts';
import type { Runtime } from '../../base/runtime.ts';
import { SliceClock } from '../../base/concurrency/slices.ts';
import { WITHHELD } from '../../base/text/withheld.ts';
import { STUCK_AFTER_S } from '../time-limits.ts';
import type { ConsumerLoad, OriginLoad, ReplicaLoad, ReplicaRole, StreamLoad } from '../loads.ts';
import type { MonitoringSources } from '../sources.ts';
import { ConditionList, stuckSeconds } from '../conditions/index.ts';
import { Watch, type Track } from '../watch.ts';

const MAX_STREAMS = 1_000;
const MAX_CONSUMERS = 1_000;
/** A scrape names at most this many leaderless streams, and as many unreplicated ones. */
const MAX_NAMED = 100;
/**
 * Limits for the text of the series. They leave room for everything else in a scrape of 1 MiB, however long the names
 * are. The consumers also get the room that the streams don't use.
 */
const MAX_STREAM_BYTES = 450 * 1024;
const MAX_CONSUMER_BYTES = 400 * 1024;
const MAX_NAMED_BYTES = 25 * 1024;
const MAX_CONDITION_BYTES = 50 * 1024;
/** Estimated length of a series: the metric's name, a value, and the characters between them. */
const SERIES_BYTES = 56;
const SERIES_PER_STREAM = 5;
const SERIES_PER_CONSUMER = 5;
const SERIES_FOR_DROPS = 2;
const SERIES_FOR_ORDER = 3;
const SERIES_FOR_DEAD_LETTERS = 4;
/** If less than this is left, the search for more series that fit ends. */
const SMALL_REST_BYTES = 2 * 1024;
const MAX_ORIGINS = 20;
/** Estimated length for the names of origins and their labels. */
const ORIGIN_BYTES = 3 * (SERIES_BYTES + 56);
/**
 * Streams and consumers that had series in the last scrape are preferred by this factor, because each change creates
 * new series in Prometheus.
 */
const INCUMBENT_WEIGHT = 2;
/** Added to the weight of a stream or consumer with a condition, so that it comes before the busiest. */
const TROUBLE = 1e12;

type Labels = Readonly<Record<string, string>>;
export type Labelled<Row> = readonly [labels: Labels, row: Row];

export interface Survey {
  readonly streams: readonly Labelled<ReplicaLoad>[];
  readonly consumers: readonly Labelled<ConsumerItem>[];
  /** Labels of the streams without a leader. */
  readonly leaderless: readonly Labels[];
  /** Labels of the streams whose only replica is on this server. */
  readonly unreplicated: readonly Labels[];
  /** Labels of the conditions, worst first. */
  readonly conditions: readonly Labels[];
  readonly totals: Totals;
}

export interface Totals {
  /** Streams with a replica on this server, and their size. */
  hosted: number;
  readonly bytes: Record<'file' | 'memory', number>;
  readonly reservedBytes: Record<'file' | 'memory', number>;
  readonly roles: Record<ReplicaRole, number>;
  /** Streams without a leader in the whole cluster. */
  leaderless: number;
  /** Streams led by this server that have an offline or lagging replica. */
  degraded: number;
  /** Replicas on this server that `/healthz` would report. */
  unhealthy: number;
  /** Consumers led by this server. */
  consumers: number;
  stuckConsumers: number;
  streamsWithoutSeries: number;
  consumersWithoutSeries: number;
}

interface Candidate<T> {
  readonly item: T;
  readonly track: Track;
  /** Candidates with the highest weight come first. */
  readonly weight: number;
  readonly size: number;
}

interface Choice<Row> {
  readonly rows: readonly Row[];
  readonly unusedBytes: number;
}

interface ConsumerItem {
  readonly stream: StreamLoad;
  readonly load: ConsumerLoad;
  readonly stuckSeconds: number;
}

type HostedStream = StreamLoad & { readonly replica: ReplicaLoad };

export class Surveyor {
  readonly #watch = new Watch();
  readonly #runtime: Runtime;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  async survey(loads: MonitoringSources, nowMs: number): Promise<Survey> {
    const totals = noTotals();
    // Only the chosen ones are described again: to keep all descriptions until then would make the collector copy them.
    const streams: Candidate<number>[] = [];
    const consumers: Candidate<ConsumerItem>[] = [];
    const leaderless: Labels[] = [];
    const unreplicated: Labels[] = [];
    const list = new ConditionList(loads);
    const slice = new SliceClock(this.#runtime);
    this.#watch.begin(nowMs);
    for (const stream of loads.streams()) {
      if (slice.isOver()) await slice.next();
      if (stream.leader === undefined) {
        totals.leaderless++;
        if (leaderless.length < MAX_NAMED) leaderless.push(streamLabels(stream));
      }
      if (stream.isHere && stream.members.length === 1 && unreplicated.length < MAX_NAMED)
        unreplicated.push(streamLabels(stream));
      if (isUnhealthy(stream)) totals.unhealthy++;
      const isInTrouble = list.addStream(stream);
      if (!hasReplica(stream)) continue;
      addStream(totals, stream);
      const own = this.#watch.stream(stream.id, stream.replica.lastSeq);
      streams.push({ item: stream.id, track: own, weight: weightOf(own, isInTrouble), size: stream.replica.bytes });
      for (const load of stream.replica.consumers()) {
        if (slice.isOver()) await slice.next();
        const track = this.#watch.consumer(own, load);
        const weight = weightOf(track, list.addConsumer(stream, load));
        const item = { stream, load, stuckSeconds: Math.floor(stuckSeconds(load, loads.nowUs())) };
        totals.consumers++;
        if (item.stuckSeconds >= STUCK_AFTER_S) totals.stuckConsumers++;
        if (load.isLasting) consumers.push({ item, track, weight, size: load.pending });
      }
    }
    this.#watch.end();
    const shownStreams = choose(streams, MAX_STREAMS, MAX_STREAM_BYTES, ({ item }) => {
      const stream = loads.stream(item);
      if (stream?.replica === undefined) return undefined;
      const labels = streamLabels(stream);
      return { row: [labels, stream.replica] as const, bytes: streamBytes(labels, stream.replica) };
    });
    await slice.next();
    const shownConsumers = choose(
      consumers,
      MAX_CONSUMERS,
      MAX_CONSUMER_BYTES + shownStreams.unusedBytes,
      ({ item }) => {
        const labels = { ...streamLabels(item.stream), consumer: item.load.name };
        return { row: [labels, item] as const, bytes: consumerBytes(labels, item.load) };
      },
    );
    totals.streamsWithoutSeries = streams.length - shownStreams.rows.length;
    totals.consumersWithoutSeries = consumers.length - shownConsumers.rows.length;
    return {
      streams: shownStreams.rows,
      consumers: shownConsumers.rows,
      leaderless: withinBytes(leaderless, MAX_NAMED_BYTES),
      unreplicated: withinBytes(unreplicated, MAX_NAMED_BYTES),
      conditions: withinBytes(list.end().conditions.map(conditionLabels), MAX_CONDITION_BYTES),
      totals,
    };
  }
}

function weightOf({ rate, isShown }: Track, isInTrouble: boolean): number {
  return (isShown ? rate * INCUMBENT_WEIGHT : rate) + (isInTrouble ? TROUBLE : 0);
}

/**
 * Returns a limited number of origins: first those that fail, then those that lag most. If there are several connections
 * to one origin, only the worst counts.
 */
export function worstOrigins(origins: readonly OriginLoad[]): readonly OriginLoad[] {
  const worst = new Map<string, OriginLoad>();
  for (const origin of origins.toSorted((a, b) => Number(isFailing(b)) - Number(isFailing(a)) || b.lag - a.lag)) {
    const key = `${origin.name} ${origin.api}`;
    const known = worst.get(key) ?? origin;
    worst.set(key, { ...known, lag: Math.max(known.lag, origin.lag) });
  }
  return [...worst.values()].slice(0, MAX_ORIGINS);
}

export function isFailing({ error, silentMs }: OriginLoad): boolean {
  return error !== undefined || silentMs === undefined;
}

export function isTroubled({ isOffline, keepsUp }: ReplicaLoad['followers'][number]): boolean {
  return isOffline || !keepsUp;
}

function isUnhealthy({ isHere, replica }: StreamLoad): boolean {
  return isHere && (replica === undefined || replica.problem !== undefined);
}

function hasReplica(stream: StreamLoad): stream is HostedStream {
  return stream.replica !== undefined;
}

function addStream(totals: Totals, { storage, replica }: HostedStream): void {
  totals.hosted++;
  totals.bytes[storage] += replica.bytes;
  totals.reservedBytes[storage] += replica.maxBytes;
  totals.roles[replica.role]++;
  if (replica.followers.some(isTroubled)) totals.degraded++;
}

function noTotals(): Totals {
  return {
    hosted: 0,
    bytes: { file: 0, memory: 0 },
    reservedBytes: { file: 0, memory: 0 },
    roles: { leader: 0, follower: 0, candidate: 0 },
    leaderless: 0,
    degraded: 0,
    unhealthy: 0,
    consumers: 0,
    stuckConsumers: 0,
    streamsWithoutSeries: 0,
    consumersWithoutSeries: 0,
  };
}

function streamLabels({ account, name }: StreamLoad): Labels {
  return { account, stream: name };
}

function conditionLabels({ code, severity, account = '', stream = '', consumer = '' }: LocatedCondition): Labels {
  return { code, severity, account, stream, consumer };
}

function seriesBytes(labels: Labels, count: number): number {
  // JSON escapes at least as much as Prometheus does. It adds braces, and quotes around each name.
  const jsonOnly = 2 + 2 * Object.keys(labels).length;
  return (Buffer.byteLength(JSON.stringify(labels)) - jsonOnly + SERIES_BYTES) * count;
}

function consumerBytes(labels: Labels, load: ConsumerLoad): number {
  const { jobs, dropped, oldestOpenSeconds, oldestUndeliveredSeconds, heldSeconds } = load;
  const ages = [oldestOpenSeconds, oldestUndeliveredSeconds, heldSeconds].filter((age) => age !== undefined).length;
  const plain = SERIES_PER_CONSUMER + ages + (dropped ? SERIES_FOR_DROPS : 0);
  if (jobs === undefined) return seriesBytes(labels, plain);
  const { order, deadLetters } = jobs;
  const ofJobs = 1 + (order ? SERIES_FOR_ORDER : 0) + (deadLetters ? SERIES_FOR_DEAD_LETTERS : 0);
  const ofKey = order?.fullestKeyMessages !== undefined ? seriesBytes({ ...labels, key: WITHHELD }, 1) : 0;
  return seriesBytes(labels, plain + ofJobs) + ofKey;
}

function streamBytes(labels: Labels, replica: ReplicaLoad): number {
  const { maxBytes, maxMessages, refusesWhenFull, followers, origins } = replica;
  const limits = Math.sign(maxBytes) + Math.sign(maxMessages) + Number(refusesWhenFull);
  const drops = replica.dropped ? SERIES_FOR_DROPS : 0;
  const troubled = followers.filter(isTroubled).length;
  const origin = Math.min(origins.length, MAX_ORIGINS);
  const names = origins.reduce((max, { name, api }) => Math.max(max, Buffer.byteLength(name + api)), 0);
  return (
    seriesBytes(labels, SERIES_PER_STREAM + limits + drops + 2 * troubled + 3 * origin) +
    origin * (ORIGIN_BYTES + 3 * names)
  );
}

/**
 * Returns all candidates in their order if there is room for them, otherwise those with the highest weight.
 * `rowOf` returns undefined if there is nothing to show any more.
 */
function choose<T, Row>(
  candidates: readonly Candidate<T>[],
  maxRows: number,
  maxBytes: number,
  rowOf: (candidate: Candidate<T>) => { readonly row: Row; readonly bytes: number } | undefined,
): Choice<Row> {
  const take = (from: readonly Candidate<T>[]): Choice<Row> => {
    const rows: Row[] = [];
    let left = maxBytes;
    for (const candidate of from) {
      if (rows.length === maxRows || left < SMALL_REST_BYTES) continue;
      const shown = rowOf(candidate);
      if (shown === undefined || shown.bytes > left) continue;
      left -= shown.bytes;
      rows.push(shown.row);
      candidate.track.isShown = true;
    }
    return { rows, unusedBytes: left };
  };
  for (const { track } of candidates) track.isShown = false;
  const all = candidates.length <= maxRows ? take(candidates) : undefined;
  if (all?.rows.length === candidates.length) return all;
  return take(firstCandidates(candidates, maxRows));
}

/**
 * Returns at most `count` candidates, those with the highest weight first, and among equal ones the largest. Sorting
 * thousands of them to use a few would take longer than everything else in a scrape.
 */
function firstCandidates<T>(candidates: readonly Candidate<T>[], count: number): readonly Candidate<T>[] {
  const byWeight = partition(candidates, count, ({ weight }) => weight);
  const left = count - byWeight.above.length;
  const bySize = partition(byWeight.tied, left, ({ size }) => size);
  return [
    ...byWeight.above.sort((a, b) => b.weight - a.weight || b.size - a.size),
    ...bySize.above.sort((a, b) => b.size - a.size),
    ...bySize.tied.slice(0, left - bySize.above.length),
  ];
}

/** Finds the `count`-th highest value, and returns the items above it and those that have it. */
function partition<T>(
  items: readonly T[],
  count: number,
  valueOf: (item: T) => number,
): { readonly above: T[]; readonly tied: T[] } {
  const values = Float64Array.from(items, valueOf).sort();
  const limit = values[Math.max(0, values.length - count)] ?? 0;
  const above: T[] = [];
  const tied: T[] = [];
  for (const item of items) {
    const value = valueOf(item);
    if (value > limit) above.push(item);
    else if (value === limit) tied.push(item);
  }
  return { above, tied };
}

function withinBytes(labels: readonly Labels[], maxBytes: number): readonly Labels[] {
  let left = maxBytes;
  return labels.filter((label) => (left -= seriesBytes(label, 1)) >= 0);
}
