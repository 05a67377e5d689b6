/**
 * Owns simulating the Raft group of a stream without a cluster: the test decides when proposed entries are committed
 * and applied.
 */
import type { NodeId } from '../../src/base/brand.ts';
import { pointAtBody, RECORD_HEADER_BYTES, sealRecord } from '../../src/storage/format/record.ts';
import type {
  BodySpan,
  Entry,
  GroupHandle,
  GroupId,
  GroupStatus,
  LogIndex,
  PageReader,
  StateMachine,
  Term,
} from '../../src/raft/index.ts';

const GROUP = 7 as GroupId;

export class FakeGroup implements GroupHandle {
  readonly id = GROUP;
  readonly entries = new Map<LogIndex, Entry>();
  /** Entries whose records are only on disk: reading one does not complete at once. */
  readonly coldRecords = new Set<LogIndex>();
  readonly corruptRecords = new Set<LogIndex>();
  /** Entries that were read from disk, in order. */
  readonly reads: LogIndex[] = [];
  /** Entries proposed but not applied yet, oldest first. */
  readonly pending: Entry[] = [];
  /** While this many proposals are pending, `canPropose` is false. */
  maxInFlight = Infinity;
  /** An entry of this size may be proposed beside a pending one. */
  overlapBytes = Infinity;
  startedAfterMemoryLoss = false;
  /** The pages of the current state's last durable checkpoint, by key as latin1. */
  #pages = new Map<string, Buffer>();
  #machine: StateMachine | undefined;
  #status: GroupStatus;
  #nextIndex = 1;

  constructor() {
    this.#status = {
      role: 'leader',
      term: 1 as Term,
      leader: 'n1' as NodeId,
      ready: true,
      commitIndex: 0 as LogIndex,
      lastApplied: 0 as LogIndex,
      voters: ['n1' as NodeId],
      learners: [],
      caughtUp: true,
      current: true,
      repairing: false,
      peers: [],
    };
  }

  attach(machine: StateMachine): void {
    this.#machine = machine;
    this.#keepPagesOf(machine);
    machine.statusChanged(this.#status);
  }

  get status(): GroupStatus {
    return this.#status;
  }

  get canPropose(): boolean {
    return this.#status.role === 'leader' && this.pending.length < this.maxInFlight;
  }

  canProposeBeside(bytes: number): boolean {
    return bytes >= this.overlapBytes && this.pending.length === 1;
  }

  propose(record: Buffer): LogIndex | undefined {
    if (this.#status.role !== 'leader') return undefined;
    const index = this.#nextIndex++ as LogIndex;
    const term = this.#status.term;
    this.pending.push(sealRecord(record, { kind: 'normal', group: GROUP, index, term, previousChecksum: 0 }));
    return index;
  }

  /** Commits and applies all pending entries, and those that are proposed as a result. */
  run(): void {
    while (this.pending.length > 0) this.commit(this.pending.splice(0));
  }

  commit(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.entries.set(entry.index, entry);
      this.#nextIndex = Math.max(this.#nextIndex, entry.index + 1);
    }
    const lastApplied = entries.at(-1)?.index ?? this.#status.lastApplied;
    this.#machine?.apply(entries);
    this.#status = { ...this.#status, commitIndex: lastApplied, lastApplied };
    this.#machine?.canProposeAgain();
  }

  /** Continues the log of another group. The machine must get the state from a checkpoint. */
  continueLog({ entries }: FakeGroup): void {
    for (const [index, entry] of entries) {
      this.entries.set(index, entry);
      this.#nextIndex = Math.max(this.#nextIndex, index + 1);
    }
  }

  /** Creates an entry of another leader that takes the index of the oldest pending one. */
  replacePending(record: Buffer): Entry {
    const { index } = this.pending[0]!;
    const term = (this.#status.term + 1) as Term;
    this.pending.length = 0;
    return sealRecord(record, { kind: 'normal', group: GROUP, index, term, previousChecksum: 0 });
  }

  changeStatus(change: Partial<GroupStatus>): void {
    this.#status = { ...this.#status, ...change };
    this.#machine?.statusChanged(this.#status);
  }

  readBarrier(): Promise<void> {
    return Promise.resolve();
  }

  hasReadLease(): boolean {
    return true;
  }

  hasLease(): boolean {
    return true;
  }

  readRecord(index: LogIndex): Promise<Buffer> {
    this.reads.push(index);
    const entry = this.entries.get(index);
    if (entry === undefined || this.corruptRecords.has(index)) return Promise.reject(new Error(`no record ${index}`));
    return Promise.resolve(entry.record);
  }

  cachedRecord(index: LogIndex): Buffer | undefined {
    if (this.coldRecords.has(index) || this.corruptRecords.has(index)) return undefined;
    return this.entries.get(index)?.record;
  }

  findCachedBody(index: LogIndex, into: BodySpan): boolean {
    const record = this.cachedRecord(index);
    if (record !== undefined) pointAtBody(record, into);
    return record !== undefined;
  }

  packOf(): undefined {
    return undefined;
  }

  pageReader(): PageReader {
    const pages = this.#pages;
    return (key) => pages.get(key.toString('latin1'));
  }

  /** Trims and deletes the records of all applied entries as far as the last checkpoint allows, as a group does. */
  compact(): void {
    const { records } = this.#machine!;
    for (const [index, entry] of this.entries) {
      const answer = records!.needed(index);
      const [first] = answer.entries;
      if (first?.index !== index) {
        this.entries.delete(index);
        continue;
      }
      const record = Buffer.concat([entry.record.subarray(0, RECORD_HEADER_BYTES), answer.trim(entry)]);
      this.entries.set(index, { ...entry, record, body: record.subarray(RECORD_HEADER_BYTES) });
    }
  }

  /** Tests take checkpoints and restore them by calling the machine. This notes the pages as they pass. */
  #keepPagesOf(machine: StateMachine): void {
    const writePages = machine.writePages.bind(machine);
    const endCheckpoint = machine.endCheckpoint.bind(machine);
    const restore = machine.restore.bind(machine);
    const written = new Map<string, Buffer | undefined>();
    machine.writePages = (sink, maxBytes) => {
      const change = (key: Buffer, value?: Buffer): void => {
        written.set(key.toString('latin1'), value && Buffer.from(value));
        if (value === undefined) sink.delete(key);
        else sink.put(key, value);
      };
      return writePages({ put: change, delete: change }, maxBytes);
    };
    machine.endCheckpoint = (durable) => {
      for (const [key, value] of durable ? written : []) {
        if (value === undefined) this.#pages.delete(key);
        else this.#pages.set(key, value);
      }
      written.clear();
      endCheckpoint(durable);
    };
    machine.restore = ({ appliedIndex, pages }) => {
      const kept = (this.#pages = new Map());
      async function* noted(): typeof pages {
        for await (const page of pages) {
          kept.set(page[0].toString('latin1'), page[1]);
          yield page;
        }
      }
      return restore({ appliedIndex, pages: noted() });
    };
  }

  persistentWritten(): Promise<void> {
    return Promise.resolve();
  }

  transferLeadership(): Promise<boolean> {
    return Promise.resolve(false);
  }

  changeMembership(): Promise<void> {
    return Promise.resolve();
  }
}
