/** Keeps totals over the streams of one account, so that a request needn't pass over thousands of them. */
import type { StreamAssignment, StreamKind } from '../types.ts';

interface Totals extends Omit<StreamKind, 'streams' | 'reservedBytes'> {
  streams: number;
  /** A limit may be so large that a sum of numbers would lose the others. */
  reservedBytes: bigint;
}

export class AccountStreams {
  readonly byName = new Map<string, StreamAssignment>();
  readonly #kinds = new Map<string, Totals>();
  /** The names of mirrors, by the name of their origin. */
  readonly #mirrors = new Map<string, Set<string>>();

  kinds(): readonly StreamKind[] {
    return Array.from(this.#kinds.values(), (kind) => ({ ...kind, reservedBytes: Number(kind.reservedBytes) }));
  }

  /** Sorted by name. */
  mirrorsOf(origin: string): readonly StreamAssignment[] {
    return [...(this.#mirrors.get(origin) ?? [])].sort().map((name) => this.byName.get(name)!);
  }

  /** `previous` undefined: the stream is new. `current` undefined: it is deleted. */
  change(previous: StreamAssignment | undefined, current: StreamAssignment | undefined): void {
    if (previous !== undefined) this.#count(previous, -1);
    if (current !== undefined) this.#count(current, 1);
    if (current !== undefined) this.byName.set(current.name, current);
    else this.byName.delete(previous!.name);
  }

  #count({ name, storage, config }: StreamAssignment, change: 1 | -1): void {
    const { numReplicas: replicas = 1, maxBytes = 0, restoring: isRestoring = false, mirror } = config;
    const key = `${storage} ${replicas} ${isRestoring}`;
    const totals = this.#kinds.get(key) ?? { storage, replicas, isRestoring, streams: 0, reservedBytes: 0n };
    totals.streams += change;
    totals.reservedBytes += BigInt(change * Math.max(0, maxBytes));
    if (totals.streams > 0) this.#kinds.set(key, totals);
    else this.#kinds.delete(key);

    // An external origin is another stream than the one that has its name here.
    if (mirror === undefined || mirror.external?.api) return;
    const mirrors = this.#mirrors.get(mirror.name) ?? new Set();
    if (change > 0) mirrors.add(name);
    else mirrors.delete(name);
    if (mirrors.size > 0) this.#mirrors.set(mirror.name, mirrors);
    else this.#mirrors.delete(mirror.name);
  }
}
