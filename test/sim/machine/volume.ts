/**
 * The content of a simulated disk, and what a power cut leaves of it. Of a file's unsynced pages, any may survive. The
 * unsynced names of a directory survive together or not at all.
 */
import type { Random } from '../random.ts';
import type { IndexContent } from './index-content.ts';

export const PAGE = 4096;
const ZEROS = Buffer.alloc(1024 * 1024);

/** Pages never change, so that the cache and the disk can share them. Undefined: a page of zeros. */
type Pages = (Buffer | undefined)[];

export class File {
  length = 0;
  #pages: Pages = [];
  #durableLength = 0;
  readonly #durablePages: Pages = [];
  readonly #dirty = new Set<number>();

  /** Writes the first `length` bytes of `parts`. */
  write(parts: readonly Buffer[], offset: number, length: number): void {
    const isZeros = parts.length === 1 && parts[0]!.equals(ZEROS.subarray(0, length));
    const bytes = isZeros ? ZEROS.subarray(0, length) : Buffer.concat(parts, length);
    const end = offset + bytes.length;
    for (let page = Math.floor(offset / PAGE); page * PAGE < end; page++) {
      const [start, former] = [page * PAGE, this.#pages[page]];
      if (isZeros && former === undefined) continue;
      this.#dirty.add(page);
      if (start >= offset && start + PAGE <= end) {
        this.#pages[page] = bytes.subarray(start - offset, start - offset + PAGE);
      } else {
        const merged = Buffer.from(former ?? ZEROS.subarray(0, PAGE));
        bytes.copy(merged, Math.max(0, offset - start), Math.max(0, start - offset));
        this.#pages[page] = merged;
      }
    }
    this.length = Math.max(this.length, end);
  }

  /** Returns the number of bytes read. */
  read(into: Buffer, offset: number): number {
    const bytes = Math.max(0, Math.min(into.length, this.length - offset));
    for (let done = 0; done < bytes;) {
      const within = (offset + done) % PAGE;
      const page = this.#pages[Math.floor((offset + done) / PAGE)] ?? ZEROS;
      done += page.copy(into, done, within, Math.min(PAGE, within + bytes - done));
    }
    return bytes;
  }

  content(): Buffer {
    const content = Buffer.allocUnsafe(this.length);
    this.read(content, 0);
    return content;
  }

  includes(text: string): boolean {
    return this.#pages.some((page) => page !== undefined) && this.content().includes(text);
  }

  truncate(length: number): void {
    if (length < this.length) {
      const pages = Math.ceil(length / PAGE);
      const rest = ZEROS.subarray(0, pages * PAGE - length);
      this.write([rest], length, rest.length);
      for (let page = pages; page < this.#pages.length; page++) this.#dirty.add(page);
      this.#pages.length = Math.min(this.#pages.length, pages);
    }
    this.length = length;
  }

  /** Begins a sync of the bytes [from, to) as they are now. They are durable when the returned function is called. */
  beginSync(from = 0, to = Infinity): () => void {
    const length = to === Infinity ? this.length : undefined;
    const dirty = [...this.#dirty].filter((page) => (page + 1) * PAGE > from && page * PAGE < to);
    const pages = dirty.map((page) => this.#pages[page]);
    return () => {
      for (const [at, page] of dirty.entries()) {
        // A later sync may have ended first.
        if (!this.#dirty.has(page)) continue;
        this.#durablePages[page] = pages[at];
        if (this.#pages[page] === pages[at]) this.#dirty.delete(page);
      }
      this.#durableLength = Math.min(this.length, Math.max(this.#durableLength, length ?? to));
    };
  }

  copy(): File {
    const copy = new File();
    copy.length = this.length;
    copy.#pages = [...this.#pages];
    copy.#durableLength = this.length;
    copy.#durablePages.push(...this.#pages);
    return copy;
  }

  /** Whether a power cut would leave the bytes [from, to) as they are now. */
  isDurable(from: number, to: number): boolean {
    for (let page = Math.floor(from / PAGE); page * PAGE < to; page++) if (this.#dirty.has(page)) return false;
    return to <= Math.max(this.#durableLength, this.#durablePages.length * PAGE);
  }

  /** Unlike `copy`, it leaves unsynced what is unsynced. */
  clone(): File {
    const clone = new File();
    clone.length = this.length;
    clone.#pages = [...this.#pages];
    clone.#durableLength = this.#durableLength;
    clone.#durablePages.push(...this.#durablePages);
    for (const page of this.#dirty) clone.#dirty.add(page);
    return clone;
  }

  /** Each unsynced page survives with the chance `keptShare`. */
  losePower(random: Random, keptShare = 0.5): void {
    for (const page of this.#dirty) if (random.chance(keptShare)) this.#durablePages[page] = this.#pages[page];
    const length = random.chance(keptShare) ? this.length : this.#durableLength;
    this.#pages = [...this.#durablePages];
    this.length = Math.max(length, this.#pages.length * PAGE);
    this.truncate(length);
    this.beginSync()();
  }
}

export class Directory {
  names = new Map<string, File | Directory>();
  #durableNames = new Map<string, File | Directory>();
  /** The database that lives in this directory. */
  index: IndexContent | undefined;

  get bytes(): number {
    let bytes = this.index?.bytes ?? 0;
    for (const each of this.names.values()) bytes += each instanceof File ? each.length : each.bytes;
    return bytes;
  }

  sync(): void {
    this.#durableNames = new Map(this.names);
  }

  /** The paths below this directory whose content includes `text`. */
  search(text: string, path = ''): string[] {
    const found = this.index?.includes(text) === true ? [path] : [];
    for (const [name, each] of this.names) {
      if (each instanceof Directory) found.push(...each.search(text, `${path}/${name}`));
      else if (each.includes(text)) found.push(`${path}/${name}`);
    }
    return found;
  }

  copy(): Directory {
    const copy = new Directory();
    copy.index = this.index?.copy();
    for (const [name, each] of this.names) copy.names.set(name, each.copy());
    copy.sync();
    return copy;
  }

  /** Whether a power cut would leave `file` under this name. */
  hasDurably(name: string, file: File): boolean {
    return this.#durableNames.get(name) === file;
  }

  /** See `File.clone`. */
  clone(): Directory {
    const clone = new Directory();
    const clones = new Map([...this.names.values(), ...this.#durableNames.values()].map((each) => [each, each]));
    for (const each of clones.keys()) clones.set(each, each.clone());
    clone.index = this.index?.copy();
    for (const [name, each] of this.names) clone.names.set(name, clones.get(each)!);
    for (const [name, each] of this.#durableNames) clone.#durableNames.set(name, clones.get(each)!);
    return clone;
  }

  losePower(random: Random, keptShare = 0.5): void {
    if (random.chance(1 - keptShare)) this.names = this.#durableNames;
    this.sync();
    this.index?.losePower(random, keptShare);
    for (const each of this.names.values()) each.losePower(random, keptShare);
  }
}

export interface FileWrite {
  readonly path: string;
  readonly buffers: readonly Buffer[];
  /** Returns whether a power cut would leave the whole write, and the file's name. */
  readonly isDurable: () => boolean;
}

/** A fault of reads. Whether it lasts is up to its owner, who removes it from `Volume.readFaults`. */
export interface ReadFault {
  /** Undefined: all of every file whose path has this `ending`. */
  readonly place?: { readonly file: File; readonly from: number; readonly to: number };
  readonly ending?: string;
  /** `error`: EIO. `hang`: the read ends when the fault does. `wrong`: the bytes on the disk are right, but not those read. */
  readonly kind: 'error' | 'hang' | 'wrong';
}

/** The calls that a sick disk holds up. `syncs`: the system's cache still serves reads and plain writes. */
export type DiskCalls = 'all' | 'syncs';

export class Volume {
  readonly root: Directory;
  /** Equal for a disk and its snapshots. */
  id = Symbol('disk');
  /** True if a fault has changed or removed synced data. */
  isDamaged = false;
  /** So small that the log's segments are small too, and are cleaned within a run. */
  totalBytes = 96 * 1024 * 1024;
  /** Space that other programs have taken. */
  foreignBytes = 0;
  /** The writes to the batch log so far, their size, and the reads of open files. */
  writes = 0;
  writtenBytes = 0;
  reads = 0;
  /** Mean duration of a sync. */
  syncMs = 1;
  /** Added to each call that needs no sync. */
  slowCallMs = 0;
  /** While this is set, no sync ends, and with `all` no other asynchronous call either. */
  stall: { readonly of: DiskCalls; readonly ended: Promise<void> } | undefined;
  /** Lets the next sync report a failure, after it has made the data durable or without that. */
  failingSync: 'applied' | 'lost' | undefined;
  readonly readFaults = new Set<ReadFault>();
  /** Called for each look-up in the index, and each page of a listing. True makes that read fail. */
  failsIndexRead: (() => boolean) | undefined;
  /** Number of reads that have met a fault. */
  faultyReads = 0;
  /** Returns how much later than usual the process hears of the end of a sync, or of another call. */
  extraMs: ((after: 'sync' | 'call') => number) | undefined;
  /** Called after each complete write to a file, and after each removal. */
  onWrite: ((write: FileWrite) => void) | undefined;
  onRemoval: (() => void) | undefined;

  constructor(root = new Directory()) {
    this.root = root;
  }

  /** A snapshot of everything written so far, as if the process had been killed at this moment. */
  copy(): Volume {
    const { id, isDamaged, syncMs } = this;
    return Object.assign(new Volume(this.root.copy()), { id, isDamaged, syncMs });
  }

  /** Returns the volume that a power cut would leave now. This volume stays as it is. */
  afterPowerCut(random: Random, keptShare: number): Volume {
    const left = new Volume(this.root.clone());
    left.root.losePower(random, keptShare);
    return left;
  }

  /** The fault that a read of the bytes [from, to) meets. */
  faultOfRead(path: string, file: File, from: number, to: number): ReadFault | undefined {
    for (const fault of this.readFaults) {
      const { place, ending = '' } = fault;
      if (place === undefined ? path.endsWith(ending) : place.file === file && from < place.to && place.from < to)
        return fault;
    }
    return undefined;
  }

  get freeBytes(): number {
    return Math.max(0, this.totalBytes - this.foreignBytes - this.root.bytes);
  }
}
