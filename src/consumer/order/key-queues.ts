/**
 * Tracks which messages hold each key of a consumer with order by key, and which wait for it. A key has a queue only
 * while a message holds it or waits for it. Every operation but `summary` and `blocked` takes constant time, however
 * many messages wait.
 */
import { invariant } from '../../base/errors.ts';
import { RedeliveryQueue } from '../delivery/redelivery.ts';

interface KeyQueue {
  readonly key: string;
  /** Messages that are pending or dead. Above the limit only if they were delivered before it was set. */
  holders: number;
  /** The waiting messages: their number, and the ends of their list, in stream order. */
  waiting: number;
  first: QueuedMessage | undefined;
  last: QueuedMessage | undefined;
}

/** A message in a queue. Only waiting messages are linked. */
interface QueuedMessage {
  readonly seq: number;
  readonly keyQueue: KeyQueue;
  holds: boolean;
  previous: QueuedMessage | undefined;
  next: QueuedMessage | undefined;
}

export interface KeyQueuesSummary {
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

export class KeyQueues {
  /** The first waiting message of each queue with room for another holder. Keys alternate in this queue. */
  readonly free = new RedeliveryQueue();
  readonly #keyQueues = new Map<string, KeyQueue>();
  readonly #queuedBySeq = new Map<number, QueuedMessage>();
  readonly #maxHolders: number;

  constructor(maxHolders: number) {
    this.#maxHolders = maxHolders;
  }

  keyOf(seq: number): string | undefined {
    return this.#queuedBySeq.get(seq)?.keyQueue.key;
  }

  /** True if a new message of `key` must wait. */
  isBusy(key: string): boolean {
    const keyQueue = this.#keyQueues.get(key);
    return keyQueue !== undefined && (keyQueue.waiting > 0 || keyQueue.holders >= this.#maxHolders);
  }

  /** Message `seq` holds `key`, for which no message waits yet. */
  hold(seq: number, key: string): void {
    const keyQueue = this.#queueOf(key);
    keyQueue.holders++;
    this.#queuedBySeq.set(seq, { seq, keyQueue, holds: true, previous: undefined, next: undefined });
  }

  /** Like `hold`, for a message that is delivered now, and so must respect the limit and the order. */
  take(seq: number, key: string): void {
    const { holders, waiting } = this.#queueOf(key);
    invariant(waiting === 0, 'a new message must not overtake others of its key');
    invariant(holders < this.#maxHolders, 'a new message must find its key free');
    this.hold(seq, key);
  }

  /** Message `seq` waits for `key`, after all messages that wait for it already. */
  wait(seq: number, key: string): void {
    const keyQueue = this.#queueOf(key);
    const queued: QueuedMessage = { seq, keyQueue, holds: false, previous: keyQueue.last, next: undefined };
    if (keyQueue.last === undefined) keyQueue.first = queued;
    else keyQueue.last.next = queued;
    keyQueue.last = queued;
    keyQueue.waiting++;
    this.#queuedBySeq.set(seq, queued);
    if (keyQueue.first === queued) this.#offer(keyQueue);
  }

  /** Message `seq`, the next one of `free`, holds its key now. */
  promote(seq: number): void {
    const queued = this.#queuedBySeq.get(seq)!;
    invariant(queued.keyQueue.first === queued, 'the messages of a key must be delivered in order');
    invariant(queued.keyQueue.holders < this.#maxHolders, 'a key must not exceed its limit of holders');
    this.free.take(seq);
    unlink(queued);
    queued.holds = true;
    queued.keyQueue.holders++;
    this.#offer(queued.keyQueue);
  }

  /** Message `seq` neither holds its key nor waits for it any more. Returns false if it did neither before. */
  leave(seq: number): boolean {
    const queued = this.#queuedBySeq.get(seq);
    if (queued === undefined) return false;
    const { keyQueue } = queued;
    this.#queuedBySeq.delete(seq);
    if (queued.holds) {
      keyQueue.holders--;
    } else {
      unlink(queued);
      this.free.delete(seq);
    }
    invariant(
      (keyQueue.waiting === 0) === (keyQueue.first === undefined),
      'a key must count the messages that wait for it',
    );
    if (keyQueue.holders + keyQueue.waiting === 0) this.#keyQueues.delete(keyQueue.key);
    else this.#offer(keyQueue);
    return true;
  }

  summary(): KeyQueuesSummary {
    let blocked = 0;
    let fullest: KeyQueuesSummary['fullest'];
    for (const { key, holders, waiting } of this.#keyQueues.values()) {
      const count = holders < this.#maxHolders ? waiting - 1 : waiting;
      if (count > 0) blocked++;
      if (count > (fullest?.count ?? 0)) fullest = { key, count };
    }
    return { free: this.free.size, blocked, fullest };
  }

  /** Returns the `limit` keys for which most messages wait, fullest first. */
  blocked(limit: number): BlockedKey[] {
    const fullest: KeyQueue[] = [];
    for (const keyQueue of this.#keyQueues.values()) {
      if (keyQueue.waiting <= (fullest[limit - 1]?.waiting ?? 0)) continue;
      fullest.splice(fullest.findLastIndex(({ waiting }) => waiting >= keyQueue.waiting) + 1, 0, keyQueue);
      if (fullest.length > limit) fullest.pop();
    }
    const holders = new Map(fullest.map((keyQueue) => [keyQueue, 0]));
    for (const { seq, keyQueue, holds } of this.#queuedBySeq.values())
      if (holds && holders.has(keyQueue)) holders.set(keyQueue, seq);
    return Array.from(holders, ([{ key, waiting }, holderSeq]) => ({ key, waiting, holderSeq }));
  }

  #offer({ holders, first }: KeyQueue): void {
    if (first !== undefined && holders < this.#maxHolders) this.free.push(first.seq);
  }

  #queueOf(key: string): KeyQueue {
    let keyQueue = this.#keyQueues.get(key);
    if (keyQueue === undefined) {
      keyQueue = { key, holders: 0, waiting: 0, first: undefined, last: undefined };
      this.#keyQueues.set(key, keyQueue);
    }
    return keyQueue;
  }
}

function unlink(queued: QueuedMessage): void {
  const { keyQueue, previous, next } = queued;
  if (previous === undefined) keyQueue.first = next;
  else previous.next = next;
  if (next === undefined) keyQueue.last = previous;
  else next.previous = previous;
  queued.previous = queued.next = undefined;
  keyQueue.waiting--;
}
