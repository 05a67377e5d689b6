/**
 * Owns the disk from the view of one process. Writes take time: a synced write is first in the cache and later on the
 * disk, so that a crash can happen in between. Pending writes of a dead process never complete. Writes may overlap,
 * and take effect in their order, as the batch log guarantees.
 */
import type { DiskBatch, KeyRange, KeyValueDisk } from '../../../src/storage/index.ts';
import type { Random } from '../random.ts';
import type { VirtualTime } from '../virtual-time.ts';

/** How long each half of a write takes. */
export interface DiskPace {
  readonly minMs: number;
  readonly maxMs: number;
}

interface Surroundings {
  readonly pace: () => DiskPace;
  readonly time: VirtualTime;
  readonly random: Random;
  readonly life: { isOver(): boolean };
}

export class ProcessDisk implements KeyValueDisk {
  /** Far below that of a real disk, so that the small batches of a simulation overlap. */
  readonly overlapBytes = 1;
  readonly #disk: KeyValueDisk;
  readonly #surroundings: Surroundings;
  /** The latest write. */
  #last: Promise<void> | undefined;

  constructor(disk: KeyValueDisk, surroundings: Surroundings) {
    this.#disk = disk;
    this.#surroundings = surroundings;
  }

  async get(key: Buffer): Promise<Buffer | undefined> {
    await this.#alive();
    return this.#disk.get(key);
  }

  getNow(key: Buffer): Buffer | undefined {
    return this.#disk.getNow(key);
  }

  async *entries(range: KeyRange): AsyncIterable<readonly [Buffer, Buffer]> {
    await this.#alive();
    for await (const entry of this.#disk.entries(range)) {
      await this.#alive();
      yield entry;
    }
  }

  async *keys(range: KeyRange): AsyncIterable<Buffer> {
    await this.#alive();
    for await (const key of this.#disk.keys(range)) {
      await this.#alive();
      yield key;
    }
  }

  batch(): DiskBatch {
    return this.#disk.batch();
  }

  write(batch: DiskBatch, sync: boolean): Promise<void> {
    // The batch reaches the cache after the end of the write before it, whose sync would otherwise cover both.
    const cached = this.#writeAfter(this.#last, batch, false);
    return (this.#last = sync ? cached.then(() => this.#writeAfter(undefined, this.#disk.batch(), true)) : cached);
  }

  async #writeAfter(before: Promise<void> | undefined, batch: DiskBatch, sync: boolean): Promise<void> {
    await this.#pause();
    await before;
    await this.#alive();
    await this.#disk.write(batch, sync);
    await this.#alive();
  }

  async close(): Promise<void> {
    await this.#alive();
    await this.#disk.close();
  }

  async #pause(): Promise<void> {
    const { time, random } = this.#surroundings;
    const pace = this.#surroundings.pace();
    await new Promise<void>((resolve) => {
      time.schedule(pace.minMs + random.next() * (pace.maxMs - pace.minMs), resolve);
    });
    await this.#alive();
  }

  async #alive(): Promise<void> {
    if (this.#surroundings.life.isOver()) await new Promise<never>(() => undefined);
  }
}
