/**
 * A state machine for tests. It keeps the body of every applied entry, several per checkpoint page, and counts the
 * calls that it gets.
 */
import { crc32c } from '../../src/base/bytes/checksum.ts';
import { allocateRecord, RECORD_HEADER_BYTES } from '../../src/storage/format/index.ts';
import { IndexRanges } from '../../src/storage/index.ts';
import type {
  Entry,
  GroupHandle,
  GroupStatus,
  KeptRecords,
  LogIndex,
  PageSink,
  PersistentPages,
  StateMachine,
} from '../../src/raft/index.ts';

const BODIES_PER_PAGE = 8;

export function recordOf(text: string): Buffer {
  const body = Buffer.from(text, 'utf8');
  const record = allocateRecord(body.length);
  body.copy(record, RECORD_HEADER_BYTES);
  return record;
}

/** In a memory group, bodies with this prefix survive the loss of all memory. */
export const PERSISTENT = 'persistentPages';

export class CountingMachine implements StateMachine {
  readonly group: GroupHandle;
  bodies: string[] = [];
  indexes: LogIndex[] = [];
  restored = 0;
  checkpoints = 0;
  status: GroupStatus | undefined;
  closed = false;
  followersMayLag = (): boolean => false;
  /** A restore does not end before this promise resolves. */
  restoreGate: Promise<void> = Promise.resolve();
  isRestoring = false;
  /** Entries whose records are no longer needed. Tests add to it. */
  readonly dead = new Set<LogIndex>();
  /** Index of each body's entry; 0 for a body from the persistent pages. */
  #bodyIndexes: LogIndex[] = [];
  #digest = 0;
  #durablePages = 0;
  /** The number of bodies in the persistent pages that were returned last. */
  #persistent = 0;
  #frozen: { readonly pages: Map<number, string>; readonly digest: number; readonly indexes: string } | undefined;

  constructor(group: GroupHandle) {
    this.group = group;
  }

  apply(entries: readonly Entry[]): undefined {
    if (this.isRestoring) throw new Error(`entry ${entries[0]!.index} came while the machine was being restored`);
    for (const entry of entries) {
      this.bodies.push(entry.body.toString('utf8'));
      this.indexes.push(entry.index);
      this.#bodyIndexes.push(entry.index);
      this.#digest = crc32c(entry.body, this.#digest);
    }
  }

  /** Damages the state, as a software or memory error would. */
  corrupt(bits = 1): void {
    this.#digest = (this.#digest ^ bits) >>> 0;
  }

  statusChanged(status: GroupStatus): void {
    this.status = status;
  }

  canProposeAgain(): void {
    // Tests do not wait for this call before they propose.
  }

  digest(): number {
    return this.#digest;
  }

  beginCheckpoint(): void {
    const pages = new Map<number, string>();
    for (let page = this.#durablePages; page * BODIES_PER_PAGE < this.bodies.length; page++) {
      pages.set(page, JSON.stringify(this.bodies.slice(page * BODIES_PER_PAGE, (page + 1) * BODIES_PER_PAGE)));
    }
    this.#frozen = { pages, digest: this.#digest, indexes: JSON.stringify(this.#bodyIndexes) };
  }

  writePages(sink: PageSink, maxBytes: number): boolean {
    let bytes = 0;
    const { pages, digest, indexes } = this.#frozen!;
    for (const [page, text] of pages) {
      if (bytes >= maxBytes) return false;
      sink.put(keyOf(page), Buffer.from(text, 'utf8'));
      pages.delete(page);
      bytes += text.length;
    }
    sink.put(Buffer.from('indexes'), Buffer.from(indexes));
    sink.put(Buffer.from('digest'), Buffer.from(String(digest), 'utf8'));
    return true;
  }

  endCheckpoint(durable: boolean): void {
    if (!durable) return;
    this.checkpoints++;
    this.#durablePages = Math.max(0, Math.floor(this.bodies.length / BODIES_PER_PAGE) - 1);
  }

  readonly records: KeptRecords = {
    releasedBytes: 0,
    indexBytes: 0,
    erasures: [],
    takeReleased: () => IndexRanges.from([...this.dead].map((index) => [index, index])),
    needed: () => ({
      through: Infinity,
      entries: this.#bodyIndexes
        .map((index, at) => ({ index, bytes: this.bodies[at]!.length, shouldCompress: false }))
        .filter(({ index }) => index > 0 && !this.dead.has(index)),
      trim: ({ body }) => body,
    }),
  };

  takePersistentPages(): PersistentPages | undefined {
    const bodies = this.bodies.filter((body) => body.startsWith(PERSISTENT));
    if (bodies.length === this.#persistent) return undefined;
    this.#persistent = bodies.length;
    const digest = Buffer.from(String(bodies.length), 'utf8');
    return {
      isWhole: true,
      pages: [
        [Buffer.from('digest'), digest],
        [keyOf(0), Buffer.from(JSON.stringify(bodies), 'utf8')],
      ],
    };
  }

  async restore(checkpoint: {
    readonly appliedIndex: LogIndex;
    readonly pages: AsyncIterable<readonly [Buffer, Buffer]>;
  }): Promise<void> {
    const bodies: string[] = [];
    let indexes: LogIndex[] | undefined;
    if (this.isRestoring) throw new Error('two restores overlap');
    this.isRestoring = true;
    this.#digest = 0;
    try {
      for await (const [key, value] of checkpoint.pages) {
        if (key.toString('latin1') === 'digest') this.#digest = Number(value.toString('utf8'));
        else if (key.toString('latin1') === 'indexes') indexes = JSON.parse(String(value)) as LogIndex[];
        else bodies.push(...(JSON.parse(value.toString('utf8')) as string[]));
      }
      await this.restoreGate;
    } finally {
      this.isRestoring = false;
    }
    this.bodies = bodies;
    this.indexes = [];
    this.#bodyIndexes = indexes ?? bodies.map(() => 0 as LogIndex);
    this.#durablePages = 0;
    this.#persistent = 0;
    this.restored++;
  }

  close(): void {
    this.closed = true;
  }
}

function keyOf(page: number): Buffer {
  const key = Buffer.alloc(5, 'p');
  key.writeUInt32BE(page, 1);
  return key;
}
