/**
 * The stored content of a simulated LevelDB index. Like LevelDB, it may lose any of its unsynced batches in a power
 * cut, also an earlier one without the later ones, and it keeps replaced values in its files until they are compacted.
 */
import type { KeyRange } from '../../../src/storage/index.ts';
import { SortedKeys } from '../../../src/storage/memory/sorted-keys.ts';
import type { Random } from '../random.ts';

/** The key is latin1, so that the order of strings is that of the bytes. `value` undefined deletes it. */
export type IndexChange = readonly [key: string, value: Buffer | undefined];

export class IndexContent {
  bytes = 0;
  #values = new Map<string, Buffer>();
  readonly #sorted = new SortedKeys();
  readonly #durable = new Map<string, Buffer>();
  #unsynced: (readonly IndexChange[])[] = [];
  #replaced: (readonly [key: string, value: Buffer])[] = [];

  get(key: Buffer): Buffer | undefined {
    const value = this.#values.get(key.toString('latin1'));
    return value && Buffer.from(value);
  }

  /** The first `limit` entries as they are now. Their values must not be changed. */
  entries(range: KeyRange, limit = Infinity): (readonly [key: string, value: Buffer])[] {
    const found: (readonly [string, Buffer])[] = [];
    const to = range.to.toString('latin1');
    for (let keys = this.#sorted.from(range.from.toString('latin1')); keys.length > 0;) {
      for (const key of keys) {
        if (key >= to || found.length === limit) return found;
        found.push([key, this.#values.get(key)!]);
      }
      keys = this.#sorted.from(`${keys.at(-1)!}\0`);
    }
    return found;
  }

  write(changes: readonly IndexChange[]): void {
    this.#unsynced.push(changes);
    for (const [key, value] of changes) this.#change(key, value);
  }

  /** Begins a sync of the batches so far. They are durable when the returned function is called. */
  beginSync(): () => void {
    const last = this.#unsynced.at(-1);
    return () => {
      this.#keep(this.#unsynced.splice(0, last === undefined ? 0 : this.#unsynced.indexOf(last) + 1));
    };
  }

  /** Drops the replaced values in `range`. Default: all. */
  compact(range?: KeyRange): void {
    const [from, to] = [range?.from.toString('latin1') ?? '', range?.to.toString('latin1')];
    this.#replaced = this.#replaced.filter(([key]) => key < from || (to !== undefined && key >= to));
  }

  includes(text: string): boolean {
    return [...this.#values, ...this.#replaced].some(([, value]) => value.includes(text));
  }

  copy(): IndexContent {
    const copy = new IndexContent();
    for (const [key, value] of this.#values) copy.#change(key, value);
    for (const [key, value] of this.#durable) copy.#durable.set(key, value);
    copy.#unsynced = [...this.#unsynced];
    return copy;
  }

  /** A copy of what is durable, with the replaced values that its files would still have. */
  flushed(): IndexContent {
    const copy = new IndexContent();
    for (const [key, value] of this.#durable) {
      copy.#change(key, value);
      copy.#durable.set(key, value);
    }
    copy.#replaced = [...this.#replaced];
    return copy;
  }

  losePower(random: Random, keptShare: number): void {
    this.#keep(this.#unsynced.filter(() => random.chance(keptShare)));
    this.#unsynced = [];
    this.#values = new Map();
    this.#sorted.clear();
    this.bytes = 0;
    for (const [key, value] of this.#durable) this.#change(key, value);
  }

  #keep(batches: readonly (readonly IndexChange[])[]): void {
    for (const [key, value] of batches.flat()) {
      if (value === undefined) this.#durable.delete(key);
      else this.#durable.set(key, value);
    }
  }

  #change(key: string, value: Buffer | undefined): void {
    const former = this.#values.get(key);
    if (former !== undefined) this.#replaced.push([key, former]);
    this.bytes += (value?.length ?? 0) - (former?.length ?? 0);
    if (value !== undefined) {
      if (former === undefined) this.#sorted.add(key);
      this.#values.set(key, value);
    } else if (this.#values.delete(key)) {
      this.#sorted.delete(key);
    }
  }
}
