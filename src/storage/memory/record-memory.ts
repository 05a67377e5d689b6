/** Creates the record cache, the pack cache and the memory arena that all groups of a node share. */
import { Cache } from '../../base/collections/cache.ts';
import { cacheBytes } from '../../base/platform/memory-limit.ts';
import { MemoryArena } from './memory-arena.ts';
import type { PackCache } from '../packs/pack-store.ts';
import { RecordCache } from './record-cache.ts';

/** Recent records of file groups, so that consumers at the end of a stream need no disk access. */
const RECORD_CACHE_BYTES = cacheBytes(48);
/** The packs that were read last. The cache must hold what all readers have loaded ahead. */
const PACK_CACHE_BYTES = cacheBytes(24);

export class RecordMemory {
  readonly records: RecordCache;
  readonly packs: PackCache;
  readonly arena: MemoryArena;

  constructor({ recordBytes = RECORD_CACHE_BYTES, packBytes = PACK_CACHE_BYTES, arena = new MemoryArena() } = {}) {
    this.arena = arena;
    this.records = new RecordCache(recordBytes);
    this.packs = new Cache(packBytes, { sizeOf: ({ bytes }) => bytes });
  }
}
