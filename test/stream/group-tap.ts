/**
 * Sits between a real Raft group and its stream in tests. It shows tests the entries that pass, and lets them decide
 * what the group alone would: which records are in memory or readable, and which checkpoint the stream reads its pages
 * from.
 */
import { type Entry, type GroupHandle, type LogIndex, type StateMachine } from '../../src/raft/index.ts';
import { allocateRecord, pointAtBody, RECORD_HEADER_BYTES } from '../../src/storage/format/index.ts';
import { setEntryRules } from '../../src/stream/entries/entry-format.ts';
import { afterApplying } from '../harness/after-applying.ts';
import { StreamAudit } from '../harness/stream-audit.ts';

export class GroupTap {
  readonly handle: GroupHandle;
  /** The entries that the stream has applied, or has got in a checkpoint. */
  readonly entries = new Map<LogIndex, Entry>();
  /** Entries whose records are only on disk: reading one does not complete at once. */
  readonly coldRecords = new Set<LogIndex>();
  readonly corruptRecords = new Set<LogIndex>();
  /** Entries that were read from disk, in order. */
  readonly reads: LogIndex[] = [];
  /** A read from disk waits for this. */
  disk: Promise<void> | undefined;
  /** Replaces the level and the flag in the header of each proposal, as if an earlier release had written it. */
  stampedRules: number | undefined;
  /** The records that this member has proposed in its term, by their indexes, until they are applied. */
  readonly #proposed = new Map<LogIndex, Buffer>();
  /** Records that are served in place of the group's own. */
  readonly #copies = new Map<LogIndex, Buffer>();
  /** Entries that only take the places of adopted ones. The stream doesn't get them. */
  readonly #fillers = new Set<LogIndex>();
  /** The pages of the current state's last durable checkpoint, by key as latin1. */
  #pages = new Map<string, Buffer>();
  readonly #readStored: GroupHandle['readRecord'];

  /** Call it before the stream is created, and `watch` afterwards. */
  constructor(handle: GroupHandle) {
    this.handle = handle;
    this.#readStored = handle.readRecord.bind(handle);
    this.#tapRecords();
    const propose = handle.propose.bind(handle);
    handle.propose = (record) => {
      if (this.stampedRules !== undefined) setEntryRules(record, this.stampedRules);
      const index = propose(record);
      if (index !== undefined) this.#proposed.set(index, record);
      return index;
    };
    handle.pageReader = () => {
      const pages = this.#pages;
      return (key) => pages.get(key.toString('latin1'));
    };
  }

  /** The bodies of the proposals that are not applied yet, oldest first. */
  get pending(): Buffer[] {
    return Array.from(this.#proposed.values(), (record) => record.subarray(RECORD_HEADER_BYTES));
  }

  watch(machine: StateMachine): void {
    const apply = machine.apply.bind(machine);
    const statusChanged = machine.statusChanged.bind(machine);
    const audit = new StreamAudit(machine);
    machine.apply = (entries) => {
      for (const { index } of entries) this.#proposed.delete(index);
      const fresh = entries.filter(({ index }) => !this.#fillers.delete(index));
      for (const entry of fresh) this.entries.set(entry.index, entry);
      return afterApplying(fresh.length > 0 ? apply(fresh) : undefined, () => {
        audit.applied(fresh.length);
      });
    };
    machine.statusChanged = (status) => {
      if (status.role !== 'leader') this.#proposed.clear();
      statusChanged(status);
    };
    // Tests read records without waiting, and compare replicas after each commit.
    machine.expectsReads = () => true;
    machine.followersMayLag = () => false;
    this.#keepPagesOf(machine);
  }

  /** Proposes an entry past the stream, which applies it as it would the entry of another leader. */
  proposeForeign(body: Buffer): LogIndex {
    const record = allocateRecord(body.length);
    body.copy(record, RECORD_HEADER_BYTES);
    return this.handle.propose(record)!;
  }

  /** Takes over the records of `source`. After the next commit, the log continues behind them. */
  adopt(source: GroupTap): void {
    const through = source.handle.status.lastApplied;
    for (const [index, entry] of source.entries) {
      this.entries.set(index, entry);
      this.#copies.set(index, entry.record);
    }
    for (let index = this.handle.status.lastApplied; index < through;) {
      index = this.proposeForeign(Buffer.alloc(0));
      this.#fillers.add(index);
    }
  }

  /** Replaces `entries` by those that the stream still needs, as the group has stored them. */
  async readBack({ records }: StateMachine): Promise<void> {
    this.#copies.clear();
    for (const [index, entry] of this.entries) {
      const [first] = records!.needed(index).entries;
      if (first?.index !== index) {
        this.entries.delete(index);
        continue;
      }
      const record = await this.#readStored(index);
      this.entries.set(index, { ...entry, record, body: record.subarray(RECORD_HEADER_BYTES) });
      this.#copies.set(index, record);
    }
  }

  #tapRecords(): void {
    const { handle } = this;
    const cachedRecord = handle.cachedRecord.bind(handle);
    const findCachedBody = handle.findCachedBody.bind(handle);
    const isHidden = (index: LogIndex): boolean => this.coldRecords.has(index) || this.corruptRecords.has(index);
    handle.cachedRecord = (index) => (isHidden(index) ? undefined : (this.#copies.get(index) ?? cachedRecord(index)));
    handle.findCachedBody = (index, into) => {
      if (isHidden(index)) return false;
      const copy = this.#copies.get(index);
      if (copy !== undefined) pointAtBody(copy, into);
      return copy !== undefined || findCachedBody(index, into);
    };
    handle.obtainRecord = async (index) => {
      this.reads.push(index);
      if (this.corruptRecords.has(index)) return handle.status.voters.length > 1 ? 'unavailable' : 'lost';
      await this.disk;
      return this.#copies.get(index) ?? this.#readStored(index);
    };
  }

  /** Tests also take checkpoints and restore them by calling the stream. So the pages are noted as they pass. */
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
}
