/**
 * Lets a reader wait while the page of a block comes from the disk. Blocks read their pages synchronously, which is fast
 * from the system's cache, but would stop the whole node for as long as a disk takes.
 */
import type { Runtime } from '../../base/runtime.ts';
import type { PageDisk } from '../../raft/index.ts';
import { WARM_PAGE_MS } from '../../storage/index.ts';
import type { Block } from '../store/block.ts';
import { BLOCK_PAGES } from '../store/page-prefixes.ts';
import { pageKey } from '../store/page-tracker.ts';

export class BlockWarmer {
  readonly #disk: PageDisk;
  readonly #runtime: Runtime;
  /** When a block's page was last read, or the readers that wait for it. */
  readonly #blocks = new WeakMap<Block, number | Set<() => void>>();

  constructor(disk: PageDisk, runtime: Runtime) {
    this.#disk = disk;
    this.#runtime = runtime;
  }

  /** Returns true if the page must not be read now, and then calls `onReady` when the reader should ask again. */
  turnsAway(block: Block, onReady: () => void): boolean {
    if (this.#disk.gate.turnsAway(onReady)) return true;
    const known = this.#blocks.get(block) ?? -Infinity;
    const nowMs = this.#runtime.monotonicMs();
    if (typeof known !== 'number') {
      known.add(onReady);
      return true;
    }
    const isCold = nowMs - known > WARM_PAGE_MS;
    if (isCold) void this.#warm(block, new Set([onReady]));
    else this.#blocks.set(block, nowMs);
    return isCold;
  }

  async #warm(block: Block, readers: Set<() => void>): Promise<void> {
    this.#blocks.set(block, readers);
    await this.#disk.warm(pageKey(BLOCK_PAGES, block.id));
    this.#blocks.set(block, this.#runtime.monotonicMs());
    for (const onReady of readers) onReady();
  }
}
