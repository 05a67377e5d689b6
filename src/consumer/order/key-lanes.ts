/**
 * Owns which messages hold each key, and which wait for it. A key has a lane only while a message holds it or waits for
 * it. Every operation but `summary` and `blocked` takes constant time, however many messages wait.
 */
import { RedeliveryQueue } from '../delivery/redelivery.ts';

interface Lane {
  readonly key: string;
  /** Messages that are pending or dead. Above the limit only if they were delivered before it was set. */
  holders: number;
  /** The waiting messages: their number, and the ends of their list, in stream order. */
  waiting: number;
  first: Place | undefined;
  last: Place | undefined;
}

/** A message in a lane. Only waiting messages are linked. */
interface Place {
  readonly seq: number;
  readonly lane: Lane;
  holds: boolean;
  previous: Place | undefined;
  next: Place | undefined;
}

export interface LanesSummary {
  /** Number of deferred messages that wait only for a client. The other numbers leave them out. */
  readonly free: number;
  /** Number of keys for which messages wait. */
  readonly blocked: number;
  /** The key for which most messages wait, and their number. */
  readonly fullest: { readonly key: string; readonly count: number } | undefined;
}

export interface BlockedKey {
  readonly key: string;
  readonly waiting: number;
  /** The message that holds the key; 0 if none does. */
  readonly holderSeq: number;
}

export class KeyLanes {
  /** The first waiting message of each lane with room for another holder. Keys take turns in this queue. */
  readonly free = new RedeliveryQueue();
  readonly #lanes = new Map<string, Lane>();
  readonly #places = new Map<number, Place>();
  readonly #maxHolders: number;

  constructor(maxHolders: number) {
    this.#maxHolders = maxHolders;
  }

  /** True if a new message of `key` must wait. */
  isBusy(key: string): boolean {
    const lane = this.#lanes.get(key);
    return lane !== undefined && (lane.waiting > 0 || lane.holders >= this.#maxHolders);
  }

  /** Message `seq` holds `key`, for which no message waits yet. */
  hold(seq: number, key: string): void {
    const lane = this.#laneOf(key);
    lane.holders++;
    this.#places.set(seq, { seq, lane, holds: true, previous: undefined, next: undefined });
  }

  /** Message `seq` waits for `key`, after all messages that wait for it already. */
  wait(seq: number, key: string): void {
    const lane = this.#laneOf(key);
    const place: Place = { seq, lane, holds: false, previous: lane.last, next: undefined };
    if (lane.last === undefined) lane.first = place;
    else lane.last.next = place;
    lane.last = place;
    lane.waiting++;
    this.#places.set(seq, place);
    if (lane.first === place) this.#offer(lane);
  }

  /** Message `seq`, the next one of `free`, holds its key now. */
  promote(seq: number): void {
    const place = this.#places.get(seq)!;
    this.free.take(seq);
    unlink(place);
    place.holds = true;
    place.lane.holders++;
    this.#offer(place.lane);
  }

  /** Message `seq` neither holds its key nor waits for it any more. Returns false if it did neither before. */
  leave(seq: number): boolean {
    const place = this.#places.get(seq);
    if (place === undefined) return false;
    const { lane } = place;
    this.#places.delete(seq);
    if (place.holds) {
      lane.holders--;
    } else {
      unlink(place);
      this.free.delete(seq);
    }
    if (lane.holders + lane.waiting === 0) this.#lanes.delete(lane.key);
    else this.#offer(lane);
    return true;
  }

  summary(): LanesSummary {
    let blocked = 0;
    let fullest: LanesSummary['fullest'];
    for (const { key, holders, waiting } of this.#lanes.values()) {
      const count = holders < this.#maxHolders ? waiting - 1 : waiting;
      if (count > 0) blocked++;
      if (count > (fullest?.count ?? 0)) fullest = { key, count };
    }
    return { free: this.free.size, blocked, fullest };
  }

  /** Returns the `limit` keys for which most messages wait, fullest first. */
  blocked(limit: number): BlockedKey[] {
    const fullest: Lane[] = [];
    for (const lane of this.#lanes.values()) {
      if (lane.waiting <= (fullest[limit - 1]?.waiting ?? 0)) continue;
      fullest.splice(fullest.findLastIndex(({ waiting }) => waiting >= lane.waiting) + 1, 0, lane);
      if (fullest.length > limit) fullest.pop();
    }
    const holders = new Map(fullest.map((lane) => [lane, 0]));
    for (const { seq, lane, holds } of this.#places.values()) if (holds && holders.has(lane)) holders.set(lane, seq);
    return Array.from(holders, ([{ key, waiting }, holderSeq]) => ({ key, waiting, holderSeq }));
  }

  #offer({ holders, first }: Lane): void {
    if (first !== undefined && holders < this.#maxHolders) this.free.push(first.seq);
  }

  #laneOf(key: string): Lane {
    let lane = this.#lanes.get(key);
    if (lane === undefined) {
      lane = { key, holders: 0, waiting: 0, first: undefined, last: undefined };
      this.#lanes.set(key, lane);
    }
    return lane;
  }
}

function unlink(place: Place): void {
  const { lane, previous, next } = place;
  if (previous === undefined) lane.first = next;
  else previous.next = next;
  if (next === undefined) lane.last = previous;
  else next.previous = previous;
  place.previous = place.next = undefined;
  lane.waiting--;
}
