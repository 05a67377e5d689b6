/**
 * Reads groups straight from the disk, whether they are open or not, and changes only labels. A rescue needs that for the
 * groups that the catalogue doesn't know yet, and for entries that were never committed on this node.
 */
import { fallBackTo, reportIfBug } from '../../base/caught-bugs.ts';
import { StorageError, UnavailableError } from '../../base/errors.ts';
import { silentLogger } from '../../base/logger.ts';
import type { Runtime } from '../../base/runtime.ts';
import { nextSlice, runInSlices } from '../../base/concurrency/slices.ts';
import { makeMembership, openRecord } from '../../storage/format/index.ts';
import {
  type GroupInfo,
  GroupStorage,
  type NodeStorage,
  readGroupInfo,
  type RecordMemory,
  type RecoveredGroup,
  recoverGroup,
  UNREADABLE,
  type WriteBatch,
} from '../../storage/index.ts';
import { FORK_OF_EARLIER_PROCESS } from '../group/repair/fork-status.ts';
import type {
  Entry,
  GroupHandle,
  GroupId,
  GroupOptions,
  GroupStatus,
  LogCut,
  LogEnd,
  LogIndex,
  Standing,
  StateMachine,
  StoredGroups,
  Term,
} from '../types.ts';

const SLICE_BYTES = 512 * 1024;
const NO_MEMBERS = makeMembership({ voters: [] });
const NO_ENTRY = 0 as LogIndex;

export class DiskGroups implements StoredGroups {
  readonly #storage: NodeStorage;
  readonly #memory: RecordMemory;
  readonly #runtime: Runtime;
  readonly #write: (batch: WriteBatch) => Promise<void>;

  /** `write` commits a batch with a sync, when the disk is free for it. */
  constructor(
    storage: NodeStorage,
    memory: RecordMemory,
    runtime: Runtime,
    write: (batch: WriteBatch) => Promise<void>,
  ) {
    this.#write = write;
    this.#storage = storage;
    this.#memory = memory;
    this.#runtime = runtime;
  }

  describe(id: GroupId): Pick<GroupInfo, 'name' | 'storage' | 'label'> | undefined {
    return this.#storage.hasGroup(id) ? readGroupInfo(this.#storage.disk, id) : undefined;
  }

  label(labels: ReadonlyMap<GroupId, object>): Promise<void> {
    const batch = this.#storage.begin();
    for (const [id, label] of labels) {
      using storage = new GroupStorage(this.#storage, id, 'file', this.#memory);
      storage.putInfo(batch, { ...readGroupInfo(this.#storage.disk, id)!, label });
    }
    return this.#write(batch);
  }

  standing(id: GroupId): Promise<Standing> {
    return this.#reading(id, ({ state, repairing, isDamaged, cut }, { isForked, top }) => {
      const { index, term, checksum } = state.log.at(-1) ?? state.snapshot;
      const { voters } = state.memberships.at(-1)?.membership ?? state.snapshot.membership;
      return {
        condition: isDamaged || cut !== undefined ? 'damaged' : repairing ? 'behind' : 'whole',
        end: { index, term, checksum },
        pagesEnd: { index: NO_ENTRY, term: 0 as Term },
        term: state.hardState.term,
        voterSets: [voters],
        mayVote: false,
        mayCampaign: false,
        awaitsMajority: false,
        fork: isForked ? FORK_OF_EARLIER_PROCESS : undefined,
        ...(cut === 'unreadable' && { unread: { isLasting: false } }),
        ...(cut && { storedThrough: top }),
      };
    });
  }

  entryAt(id: GroupId, index: LogIndex): Promise<LogEnd | undefined> {
    return this.#reading(id, ({ state: { snapshot, log }, cut }) => {
      if (cut === 'unreadable' && index > snapshot.index + log.length) throw this.#unreadable(id);
      return [snapshot, ...log][index - snapshot.index];
    });
  }

  /** Returns what a start with these `others` would find now. */
  recover(id: GroupId, others: GroupOptions['others']): Promise<RecoveredGroup> {
    return this.#reading(id, (found) => found, others?.areMembers === true && others.nodes.length > 0);
  }

  async *entriesAfter(group: GroupId, after: number): AsyncIterable<Entry | LogIndex> {
    using storage = new GroupStorage(this.#storage, group, 'file', this.#memory);
    for await (const [index, record] of storage.recordsFrom((after + 1) as LogIndex)) {
      const entry = record === UNREADABLE ? index : openRecord(record, { group, index });
      if (typeof entry !== 'string') yield entry;
    }
  }

  #unreadable(id: GroupId): StorageError {
    return new StorageError('STORAGE_READ', `the disk of ${this.#storage.node} does not return the log of group ${id}`);
  }

  read<M extends StateMachine, T>(
    id: GroupId,
    create: (group: GroupHandle) => M,
    use: (machine: M, cut: LogCut | undefined) => T | Promise<T>,
  ): Promise<T> {
    return this.#reading(id, async ({ state: { snapshot, log }, hasCheckpoint, cut }, storage) => {
      const through = (log.at(-1) ?? snapshot).index;
      const machine = create(readingHandle(storage));
      try {
        if (hasCheckpoint) {
          await machine.restore({
            appliedIndex: snapshot.index,
            pages: storage.checkpoints.load(machine.retiredPages),
          });
        }
        await this.#apply(machine, storage, { after: snapshot.index, through });
        return await use(machine, cut && { after: through, cause: cut });
      } finally {
        machine.close();
      }
    });
  }

  async #apply(
    machine: StateMachine,
    storage: GroupStorage,
    { after, through }: { readonly after: LogIndex; readonly through: LogIndex },
  ): Promise<void> {
    for (let applied = after; applied < through;) {
      const entries = await storage.readEntries((applied + 1) as LogIndex, through, SLICE_BYTES);
      if (entries.length === 0) throw new StorageError('STORAGE_READ', `group ${storage.group}: its log has changed`);
      const work = machine.apply(entries.filter(({ kind }) => kind === 'normal'));
      if (work !== undefined) await runInSlices(work, this.#runtime);
      applied = entries.at(-1)!.index;
      await nextSlice(this.#runtime);
    }
  }

  async #reading<T>(
    id: GroupId,
    use: (found: RecoveredGroup, storage: GroupStorage) => T | Promise<T>,
    areMembers = false,
  ): Promise<T> {
    if (this.#storage.gate.isClosed) await this.#storage.gate.whenOpen();
    using storage = new GroupStorage(this.#storage, id, 'file', this.#memory);
    // With another holder, a defect ends the log instead of the reading.
    const others = { nodes: [this.#storage.node], areMembers };
    const found = await recoverGroup(storage, { bootstrap: NO_MEMBERS, others, logger: silentLogger });
    if (found === undefined) throw new UnavailableError('closed', `group ${id} is not stored on ${this.#storage.node}`);
    return await use(found, storage);
  }
}

const WITHOUT_LEADER: GroupStatus = {
  role: 'learner',
  term: 0 as Term,
  leader: undefined,
  ready: false,
  commitIndex: NO_ENTRY,
  lastApplied: NO_ENTRY,
  voters: [],
  learners: [],
  caughtUp: false,
  current: false,
  repairing: false,
  peers: [],
};

export function readingHandle(storage: GroupStorage): GroupHandle {
  const refuse = (): Promise<never> =>
    Promise.reject(new UnavailableError('notLeader', 'the group is only being read'));
  return {
    id: storage.group,
    status: WITHOUT_LEADER,
    readRecord: (index) => storage.readRecord(index),
    obtainRecord: async (index) => {
      const record = await storage.readRecord(index).catch(reportIfBug);
      return record ?? ((await storage.cold.isProvenBad(index).catch(fallBackTo(false))) ? 'lost' : 'unavailable');
    },
    cachedRecord: (index) => storage.cachedRecord(index),
    findCachedBody: (index, into) => storage.cold.packs.cachedPack(index)?.findBody(index, into) === true,
    packOf: (index) => storage.cold.packs.at(index),
    pageReader: () => storage.checkpoints.reader().read,
    propose: () => undefined,
    canPropose: false,
    readBarrier: refuse,
    hasReadLease: () => false,
    hasLease: () => false,
    stallEndedMs: -Infinity,
    startedAfterMemoryLoss: false,
    persistentWritten: () => Promise.resolve(),
    transferLeadership: () => Promise.resolve(false),
    changeMembership: refuse,
  };
}
