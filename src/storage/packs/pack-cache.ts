/** Owns the packs that were read last, shared by all groups of a node and limited in bytes. */
import type { Pack } from '../keys.ts';
import type { OpenPack } from './pack-format.ts';

export class PackCache {
  readonly #maxBytes: number;
  /** Oldest first. */
  readonly #packs = new Map<Pack, OpenPack>();
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get(pack: Pack): OpenPack | undefined {
    return this.#packs.get(pack);
  }

  /** The newest pack is kept until the next is added, whatever its size. */
  add(pack: Pack, open: OpenPack): void {
    for (const oldest of this.#packs.keys()) {
      if (this.#bytes + open.bytes <= this.#maxBytes) break;
      this.forget(oldest);
    }
    this.#packs.set(pack, open);
    this.#bytes += open.bytes;
  }

  forget(pack: Pack): void {
    this.#bytes -= this.#packs.get(pack)?.bytes ?? 0;
    this.#packs.delete(pack);
  }
}
