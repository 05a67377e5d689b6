/** Owns what the clients of a chaos run have seen, and the figures that follow from it. */

/** Events that should follow each other closely. */
export class Pulse {
  longestPauseMs = 0;
  lastMs: number | undefined;

  beat(nowMs: number): void {
    this.longestPauseMs = Math.max(this.longestPauseMs, nowMs - (this.lastMs ?? nowMs));
    this.lastMs = nowMs;
  }
}

export interface Figures {
  readonly acknowledged: number;
  /** Acknowledged messages that a replica lacks at the end, or has with other content. */
  readonly lost: number;
  /** Messages that are stored twice, although each has its `Nats-Msg-Id`. */
  readonly doubled: number;
  /** Reads of the bucket's leader that returned less than a client had seen before they began. */
  readonly stale: number;
  /** Stored messages that no worker got. */
  readonly undelivered: number;
  /** Deliveries to a worker that had already been told that its ack of the message was recorded. */
  readonly repeated: number;
  readonly publishPauseMs: number;
  readonly deliveryPauseMs: number;
}

export class History {
  readonly publishes = new Pulse();
  readonly deliveries = new Pulse();
  readonly #acknowledged = new Set<number>();
  readonly #delivered = new Set<number>();
  /** The worker whose ack of each message was confirmed. */
  readonly #confirmed = new Map<number, string>();
  readonly #revisions = new Map<string, number>();
  #stale = 0;
  #repeated = 0;

  acknowledged(id: number, nowMs: number): void {
    this.#acknowledged.add(id);
    this.publishes.beat(nowMs);
  }

  /** A delivery to another worker may have been under way for long, in a frozen node. Only one connection has an order. */
  delivered(id: number, worker: string, nowMs: number): void {
    if (this.#confirmed.get(id) === worker) this.#repeated++;
    this.#delivered.add(id);
    this.deliveries.beat(nowMs);
  }

  confirmed(id: number, worker: string): void {
    this.#confirmed.set(id, worker);
  }

  /** The highest revision of the key that a write or a read has returned. */
  revisionOf(key: string): number {
    return this.#revisions.get(key) ?? 0;
  }

  /** `knownBefore`: `revisionOf(key)` when a read began; 0 for a write. */
  sawRevision(key: string, revision: number, knownBefore: number): void {
    if (revision < knownBefore) this.#stale++;
    this.#revisions.set(key, Math.max(revision, this.revisionOf(key)));
  }

  lackedBy(ids: readonly number[]): number[] {
    const stored = new Set(ids);
    return [...this.#acknowledged].filter((id) => !stored.has(id));
  }

  undeliveredOf(ids: readonly number[]): number[] {
    return ids.filter((id) => !this.#delivered.has(id));
  }

  /** `replicas`: the ids of the intact messages of each replica that could be read. */
  figures(replicas: readonly (readonly number[])[]): Figures {
    const distinct = (find: (ids: readonly number[]) => number[]): number => new Set(replicas.flatMap(find)).size;
    return {
      acknowledged: this.#acknowledged.size,
      lost: replicas.length === 0 ? this.#acknowledged.size : distinct((ids) => this.lackedBy(ids)),
      doubled: distinct((ids) => ids.toSorted((a, b) => a - b).filter((id, at, sorted) => id === sorted[at - 1])),
      stale: this.#stale,
      undelivered: distinct((ids) => this.undeliveredOf(ids)),
      repeated: this.#repeated,
      publishPauseMs: this.publishes.longestPauseMs,
      deliveryPauseMs: this.deliveries.longestPauseMs,
    };
  }
}
