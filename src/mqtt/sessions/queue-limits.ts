/**
 * Limits the queues of MQTT sessions and shared subscriptions, by dropping the oldest messages. Each queue has a limit
 * in bytes, and may be given one in messages. A connected client never loses messages to the limit on their number, but
 * is disconnected if it falls behind by too many bytes. The queues of absent clients also have a limit together, at
 * which the longest are shortened first.
 */
import { REASON } from '../core/index.ts';
import type { BrokerContext } from '../context.ts';
import type { ConsumerInfo } from '../store/consumers.ts';
import { MESSAGES, type StreamInfo } from '../store/streams.ts';
import { lengthOf, Queues } from './queues.ts';
import type { Sessions, SessionStores } from './sessions.ts';

/** The default limit of one queue, as a part of the stream's capacity. */
const QUEUE_PART = 1 / 4;
/** The part for all absent clients. It grows to `max` if a single queue is allowed more. */
const ABSENT_PART = { usual: 1 / 2, max: 3 / 4 };
/** A queue is cut to this part of its limit, so that it need not be measured again at once. */
const CUT_PART = 3 / 4;
/** The limits are looked up again after this many stored bytes, because an operator may have edited the stream. */
const RECHECK_BYTES = 64 * 1024;
const MAX_ROUNDS = 12;
const QUEUES_AT_ONCE = 16;

export interface QueueEnvironment {
  /** The most that the stream of the queues may hold, as far as this node knows without a request. */
  readonly storageBytes: () => number;
  readonly maxPayloadBytes: () => number;
}

type Unit = 'bytes' | 'messages';

/** Queues with the same filters, longest first. Each is the end of the first, so they take only its space. */
type QueueGroup = readonly [ConsumerInfo, ...ConsumerInfo[]];

export class QueueLimits {
  readonly #context: BrokerContext;
  readonly #stores: SessionStores;
  readonly #sessions: Sessions;
  readonly #environment: QueueEnvironment;
  readonly #queues: Queues;
  /** The stream's own limits at the last sweep. */
  #streamLimits: Record<Unit, number> = { bytes: Infinity, messages: Infinity };
  /** This node has stored so many bytes since the last sweep began. */
  #storedBytes = 0;
  #recheckAtBytes = 0;

  constructor(context: BrokerContext, stores: SessionStores, sessions: Sessions, environment: QueueEnvironment) {
    this.#context = context;
    this.#stores = stores;
    this.#sessions = sessions;
    this.#environment = environment;
    this.#queues = new Queues(context, stores);
  }

  get #availableBytes(): number {
    return Math.min(this.#environment.storageBytes(), this.#streamLimits.bytes);
  }

  get #maxBytes(): number {
    return this.#context.options().maxQueuedBytes ?? this.#availableBytes * QUEUE_PART;
  }

  /** An operator who has lifted the limit of each queue would rather refuse messages than drop any. */
  get #maxAbsentBytes(): number {
    const [capacity, ofOne] = [this.#availableBytes, this.#maxBytes];
    return ofOne === Infinity
      ? Infinity
      : Math.min(Math.max(capacity * ABSENT_PART.usual, ofOne), capacity * ABSENT_PART.max);
  }

  /** Counts a message that this node stores for sessions. True: the queues should be checked now. */
  mayOverflowWith(bytes: number): boolean {
    this.#storedBytes += bytes;
    if (this.#storedBytes <= this.#recheckAtBytes) return false;
    const dueBytes = Math.min(this.#maxBytes, this.#maxAbsentBytes / 2) * (1 - CUT_PART);
    this.#recheckAtBytes = Math.min(dueBytes, this.#storedBytes + RECHECK_BYTES);
    return this.#storedBytes > dueBytes;
  }

  beginSweep(): void {
    this.#storedBytes = this.#recheckAtBytes = 0;
  }

  /** Takes the facts about the stream that holds all queues. @throws {StoreError} */
  async enforce({ config, state }: StreamInfo): Promise<void> {
    this.#streamLimits = { bytes: limitOf(config.max_bytes), messages: limitOf(config.max_msgs) };
    await this.#limitEach(state);
    const max = { bytes: this.#maxAbsentBytes, messages: this.#streamLimits.messages * ABSENT_PART.usual };
    for (const unit of ['bytes', 'messages'] as const)
      if (state[unit] > max[unit]) await this.#limitAbsent(unit, max[unit]);
  }

  async #limitEach(state: StreamInfo['state']): Promise<void> {
    const maxBytes = this.#maxBytes;
    // Listing the consumers is costly, so it is done only if a queue can be too long.
    const mayExceed = state.messages > this.#context.options().maxQueuedMessages || state.bytes > maxBytes;
    const infos = mayExceed ? await this.#list() : [];
    this.#queues.keepOnly(infos);
    for (const info of infos) {
      const mayBeTooLarge =
        state.bytes > maxBytes && this.#queues.maxBytes(info, this.#environment.maxPayloadBytes()) > maxBytes;
      if (mayBeTooLarge || this.#isTooLong(info)) await this.#cut(info.name, mayBeTooLarge);
    }
  }

  async #list(): Promise<ConsumerInfo[]> {
    const infos: ConsumerInfo[] = [];
    for await (const info of this.#stores.consumers.list()) if (lengthOf(info) > 0) infos.push(info);
    return infos;
  }

  #isTooLong(info: ConsumerInfo): boolean {
    return info.push_bound !== true && lengthOf(info) > this.#context.options().maxQueuedMessages;
  }

  async #cut(name: string, mayBeTooLarge: boolean): Promise<void> {
    const { consumers } = this.#stores;
    const maxBytes = this.#maxBytes;
    const info = await consumers.info(name);
    if (info === undefined) return;
    const size = mayBeTooLarge ? await this.#queues.measure(info, maxBytes * CUT_PART) : undefined;
    const fitting = size !== undefined && size.bytes > maxBytes ? size.fitting : Infinity;
    if (fitting === Infinity && !this.#isTooLong(info)) return;
    if (info.push_bound === true) await this.#disconnectReaders(consumers.keyOf(name));
    const present = info.push_bound === true ? await consumers.info(name) : info;
    const kept = Math.min(fitting, this.#context.options().maxQueuedMessages);
    if (present !== undefined) await this.#queues.trim(present, kept);
  }

  async #disconnectReaders(key: string): Promise<void> {
    const { directory } = this.#stores;
    await directory.sync();
    const readers = [...directory.entries].filter(
      ([, entry]) => entry.connected && (entry.key === key || entry.shares.includes(key)),
    );
    await Promise.all(readers.map(([hash]) => this.#sessions.evict(hash, REASON.quotaExceeded)));
  }

  /**
   * Cuts the longest queues of absent clients to a common level. A message frees its space only when it has left every
   * queue, so where filters overlap the first cut is too small, and each further one is twice as deep. No cut goes below
   * an equal share of the capacity.
   */
  async #limitAbsent(unit: Unit, max: number): Promise<void> {
    const target = max * CUT_PART;
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const { state } = await this.#stores.streams.info(MESSAGES);
      if (state[unit] <= max) return;
      const groups = groupsOf((await this.#list()).filter((info) => info.push_bound !== true));
      const sizes =
        unit === 'bytes'
          ? await inBatches(groups, ([longest]) => this.#queues.bytesOf(longest))
          : groups.map(([longest]) => lengthOf(longest));
      const sum = sizes.reduce((total, size) => total + size, 0);
      if (sum <= max) return;
      const excess = (Math.min(sum, state[unit]) - target) * 2 ** round;
      const level = Math.floor(Math.max(commonLevel(sizes, excess), target / groups.length));
      const tooLong = groups.filter((_, at) => sizes[at]! > level);
      await inBatches(tooLong, async (group) => {
        const kept = unit === 'bytes' ? (await this.#queues.measure(group[0], level)).fitting : level;
        await inBatches(group, ({ name }) => this.#trimIfAbsent(name, kept));
      });
    }
  }

  async #trimIfAbsent(name: string, kept: number): Promise<void> {
    const info = await this.#stores.consumers.info(name);
    if (info !== undefined && info.push_bound !== true && lengthOf(info) > kept) await this.#queues.trim(info, kept);
  }
}

function limitOf(setting = -1): number {
  return setting > 0 ? setting : Infinity;
}

function groupsOf(infos: readonly ConsumerInfo[]): QueueGroup[] {
  const longestFirst = infos.toSorted((a, b) => lengthOf(b) - lengthOf(a));
  const groups = Map.groupBy(longestFirst, ({ config }) => (config.filter_subjects ?? []).toSorted().join(' '));
  return [...groups.values()] as [ConsumerInfo, ...ConsumerInfo[]][];
}

async function inBatches<T, R>(items: readonly T[], task: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let at = 0; at < items.length; at += QUEUES_AT_ONCE)
    results.push(...(await Promise.all(items.slice(at, at + QUEUES_AT_ONCE).map(task))));
  return results;
}

/** Returns the highest level such that cutting every size down to it removes `excess` in all. */
export function commonLevel(sizes: readonly number[], excess: number): number {
  const descending = sizes.toSorted((a, b) => b - a);
  let sum = 0;
  for (const [at, size] of descending.entries()) {
    sum += size;
    const level = (sum - excess) / (at + 1);
    if (level >= (descending[at + 1] ?? 0)) return level;
  }
  return 0;
}
