/**
 * Simulates files and a database that lose power. Of unsynced data, any pages of a file and any batches of the database
 * may survive, even later ones without earlier ones.
 */
import { Readable } from 'node:stream';
import { MemoryDisk } from '../../src/storage/memory/memory-disk.ts';
import type { DiskBatch, KeyRange } from '../../src/storage/index.ts';
import type { SegmentFile, SegmentFiles } from '../../src/storage/log/segment-files.ts';
import type { IndexDatabase } from '../../src/storage/log/value-index.ts';

const PAGE = 4096;

type Chance = () => number;
type Range = readonly [start: number, end: number];

class Platter {
  durable: Buffer = Buffer.alloc(0);
  /** The content as a running process reads it. */
  seen: Buffer = Buffer.alloc(0);
  /** Ranges of the writes without sync that have ended. */
  readonly unsynced: Range[] = [];

  /** Only these ranges become durable: a synced write does nothing for another one that is in flight. */
  sync(ranges: readonly Range[]): void {
    const length = Math.max(this.durable.length, ...ranges.map(([, end]) => end));
    this.durable = Buffer.concat([this.durable], length);
    for (const [start, end] of ranges) this.seen.copy(this.durable, start, start, end);
  }

  write(bytes: Buffer, offset: number): void {
    const length = Math.max(this.seen.length, offset + bytes.length);
    this.seen = Buffer.concat([this.seen, Buffer.alloc(length - this.seen.length)]);
    bytes.copy(this.seen, offset);
  }

  crash(chance: Chance): void {
    const kept = Buffer.alloc(chance() < 0.5 ? this.seen.length : this.durable.length);
    this.durable.copy(kept);
    for (let at = 0; at < kept.length; at += PAGE) if (chance() < 0.5) this.seen.copy(kept, at, at, at + PAGE);
    this.durable = kept;
    this.seen = Buffer.from(kept);
  }
}

/** The files, which survive the processes that open them. */
export class FaultyFiles {
  readonly platters = new Map<number, Platter>();
  #power = { on: true };

  /** Awaited before a write reaches the cache, and before it ends. */
  delay: (write: { readonly bytes: Buffer; readonly offset: number }) => Promise<void> | undefined = () => undefined;

  get bytes(): number {
    let bytes = 0;
    for (const { seen } of this.platters.values()) bytes += seen.length;
    return bytes;
  }

  /** Ends the process. What it has written stays in the cache. */
  kill(): void {
    this.#power.on = false;
    this.#power = { on: true };
  }

  crash(chance: Chance): void {
    this.kill();
    for (const platter of this.platters.values()) platter.crash(chance);
  }

  mount(): SegmentFiles {
    const { platters } = this;
    const alive = aliveWith(this.#power);
    return {
      list: async () => {
        await alive();
        const found = [...platters].map(([segment, { seen }]) => ({ segment, bytes: seen.length }));
        return found.sort((a, b) => a.segment - b.segment);
      },
      create: async (segment) => {
        await alive();
        const platter = new Platter();
        platters.set(segment, platter);
        return fileOn(platter, alive, this);
      },
      open: async (segment) => {
        await alive();
        const platter = platters.get(segment);
        return platter && fileOn(platter, alive, this);
      },
      truncate: async (segment, bytes) => {
        await alive();
        const platter = platters.get(segment)!;
        platter.seen = platter.seen.subarray(0, bytes);
        platter.durable = Buffer.from(platter.seen);
      },
      remove: async (segment) => {
        await alive();
        platters.delete(segment);
      },
    };
  }
}

/**
 * Each call takes a turn of the event loop. After the power was off, it never resolves, because that process no longer
 * exists.
 */
function aliveWith(power: { readonly on: boolean }): () => Promise<void> {
  return async () => {
    await new Promise((resolve) => setImmediate(resolve));
    if (!power.on) await new Promise<never>(() => undefined);
  };
}

function fileOn(platter: Platter, alive: () => Promise<void>, files: FaultyFiles): SegmentFile {
  return {
    write: async (buffers, offset, sync) => {
      const bytes = Buffer.concat(buffers);
      const range: Range = [offset, offset + bytes.length];
      const earlier = [...platter.unsynced];
      await files.delay({ bytes, offset });
      await alive();
      platter.write(bytes, offset);
      await files.delay({ bytes, offset });
      await alive();
      if (sync) platter.sync([...earlier, range]);
      else platter.unsynced.push(range);
    },
    sync: async () => {
      const earlier = [...platter.unsynced];
      await alive();
      platter.sync(earlier);
    },
    read: async (offset, bytes) => {
      await alive();
      return Buffer.from(platter.seen.subarray(offset, offset + bytes));
    },
    close: () => Promise.resolve(),
  };
}

type Changes = (readonly [key: Buffer, value: Buffer | undefined])[];

class Batch implements DiskBatch {
  readonly changes: Changes = [];

  put(key: Buffer, value: Buffer): void {
    this.changes.push([Buffer.from(key), Buffer.from(value)]);
  }

  delete(key: Buffer): void {
    this.changes.push([Buffer.from(key), undefined]);
  }
}

/** The database, which survives the processes that open it. */
export class FaultyDatabase {
  #durable: Changes[] = [];
  #unsynced: Changes[] = [];
  #power = { on: true };
  /** Number of keys that `getMany` was asked for. */
  lookups = 0;

  mount(): IndexDatabase {
    const memory = new MemoryDisk();
    const alive = aliveWith(this.#power);
    const apply = (changes: Changes): void => {
      for (const [key, value] of changes) {
        if (value === undefined) memory.delete(key);
        else memory.put(key, value);
      }
    };
    for (const changes of this.#durable) apply(changes);
    const sync = (count: number): void => {
      this.#durable.push(...this.#unsynced.splice(0, count));
    };
    return {
      get: async (key) => {
        await alive();
        return memory.get(key);
      },
      getNow: (key) => memory.getNow(key),
      copyTo: () => Promise.resolve(),
      verify: () => Readable.from([]),
      size: () => Promise.resolve(0),
      getMany: async (keys) => {
        await alive();
        this.lookups += keys.length;
        return Promise.all(keys.map((key) => memory.get(key)));
      },
      entries: (range: KeyRange) => memory.entries(range),
      keys: (range: KeyRange) => memory.keys(range),
      batch: () => new Batch(),
      write: async (batch, synced) => {
        await alive();
        if (!(batch instanceof Batch)) throw new Error('a batch goes to the database that made it');
        const { changes } = batch;
        apply(changes);
        this.#unsynced.push(changes);
        if (synced) sync(this.#unsynced.length);
      },
      flush: async () => {
        const count = this.#unsynced.length;
        const batches = this.#unsynced.slice(0, count);
        await alive();
        this.#unsynced = this.#unsynced.filter((each) => !batches.includes(each));
        this.#durable.push(...batches);
      },
      compact: alive,
      close: () => Promise.resolve(),
    };
  }

  crash(chance: Chance): void {
    this.#power.on = false;
    this.#power = { on: true };
    this.#durable.push(...this.#unsynced.filter(() => chance() < 0.5));
    this.#unsynced = [];
  }
}
