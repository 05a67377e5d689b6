/**
 * Receives a checkpoint from the leader. Pages and entries are stored as they arrive, and take effect in one batch when
 * all are there and the core accepts the checkpoint. Entries that arrived survive an interrupted transfer: the next one
 * requests only the rest.
 */
import type { NodeId } from '../../../base/brand.ts';
import { fallBackTo } from '../../../base/caught-bugs.ts';
import type { CopyProgress } from '../../../base/api/copy-progress.ts';
import { NO_ACTIONS, type Action, type Actions } from '../actions.ts';
import { openRecord, type SnapshotPoint } from '../../../storage/format/index.ts';
import type { GroupView } from '../group-view.ts';
import type { InstallSnapshot, InstallSnapshotReply } from '../../messages.ts';
import type { NodeView } from '../node-view.ts';
import { type GroupStorage, IndexRanges, type SealedPack, type WriteBatch } from '../../../storage/index.ts';
import type { Entry, GroupId, LogIndex, Term } from '../../types.ts';
import type { SnapshotChunk, SnapshotItem } from '../../frames.ts';
import type { Checkpointer } from './checkpointer.ts';
import { CopyMeter } from './copy-meter.ts';
import { bytesOfAll } from './snapshot-source.ts';

/** A transfer is abandoned after this many election timeouts without a chunk. The leader will offer another one. */
const SILENCE_TIMEOUTS = 10;
/** The number while the sender is alive and still leads: on a slow link, its chunks alternate with other groups'. */
const LEADER_SILENCE_TIMEOUTS = 100;
const NO_POINT = { index: 0 as LogIndex };

/** The fields of a reply that identify its transfer. */
interface Answered {
  readonly from: NodeId;
  readonly term: Term;
  readonly transfer: number;
  readonly point: Pick<SnapshotPoint, 'index'>;
}

interface Reception extends Answered {
  readonly point: SnapshotPoint;
  readonly digest: number;
  /** The entries that were requested. They arrive in order, without those that the sender no longer has. */
  readonly missing: IndexRanges;
  /** True if entries of the checkpoint are stored already, from this transfer or an earlier one. */
  isStaged: boolean;
  /** True if a chunk could not be stored. */
  isOvertaken?: boolean;
  next: number;
  lastHeardMs: number;
  readonly meter: CopyMeter;
  /** True when all pages and entries are on disk, and the core decides. */
  complete: boolean;
}

interface VerifiedChunk {
  readonly items: readonly SnapshotItem[];
  readonly entries: readonly Entry[];
  readonly packs: readonly SealedPack[];
}

export class SnapshotReceiver {
  readonly #node: NodeView;
  readonly #storage: GroupStorage;
  readonly #checkpointer: Checkpointer;
  #reception: Reception | undefined;

  constructor(node: NodeView, storage: GroupStorage, checkpointer: Checkpointer) {
    this.#node = node;
    this.#storage = storage;
    this.#checkpointer = checkpointer;
  }

  get isReceiving(): boolean {
    return this.#reception !== undefined;
  }

  get progress(): CopyProgress | undefined {
    return this.#reception?.meter.progress;
  }

  offered(message: InstallSnapshot, { core, isReplacing }: GroupView): Actions {
    const { from, term, transfer, checksum, membership, digest } = message;
    const point = { index: message.lastIncludedIndex, term: message.lastIncludedTerm, checksum, membership };
    const missing = IndexRanges.from(message.entries).without(this.#stagedFor(point));
    // A later checkpoint needs no committed entry that this replica has deleted.
    missing.remove(1, Math.min(core.commitIndex, core.durableIndex));
    const lastHeardMs = this.#node.runtime.monotonicMs();
    const progress = { isStaged: this.#storage.staged !== undefined, next: 0, lastHeardMs, complete: false };
    const reception = {
      from,
      term,
      transfer,
      point,
      digest,
      missing,
      meter: new CopyMeter(this.#node.runtime),
      ...progress,
    };
    // Two receptions would write the same pages and restore the same state machine: the leader must try again later.
    if (this.#reception?.complete === true || isReplacing) return [this.#reply(reception, 'refused', 0)];
    this.giveUp();
    if (point.index <= core.commitIndex) return [this.#reply(reception, 'done', 0), received(reception)];
    this.#reception = reception;
    // The group's own unfinished checkpoint is no longer needed.
    this.#checkpointer.abandon();
    this.#storage.checkpoints.begin(true);
    return [{ kind: 'run', actions: this.#accept(reception) }];
  }

  async *#accept(reception: Reception): AsyncGenerator<Action> {
    const storage = this.#storage;
    const isListed = await storage.cold.packs.listed().then(() => true, fallBackTo(false));
    if (this.#reception !== reception) return;
    const packsFrom = (isListed ? storage.packsFrom : undefined) ?? 0;
    yield this.#reply(reception, 'accepted', storage.staged?.index ?? 0, {
      missing: reception.missing.ranges(),
      packsFrom,
    });
  }

  /** The entries that need not be sent again. An earlier checkpoint may need more of them than a later one. */
  #stagedFor(point: SnapshotPoint): IndexRanges {
    const { staged } = this.#storage;
    return staged !== undefined && staged.index <= point.index ? staged.entries : new IndexRanges();
  }

  chunk(from: NodeId, chunk: SnapshotChunk, group: GroupView): Actions {
    const reception = this.#reception;
    if (reception?.from !== from || reception.transfer !== chunk.transfer) return this.#refuse(from, chunk, group);
    if (reception.complete || chunk.number < reception.next) return NO_ACTIONS;
    const entries = openEntries(this.#storage.group, chunk.items, reception.point.index);
    const packs = chunk.items.filter((item) => item.kind === 'pack');
    const isSound = (item: SealedPack): boolean =>
      item.pack.last <= reception.point.index && this.#storage.cold.packs.isIntact(item);
    // A lost chunk is never sent again, so a gap ends the transfer.
    if (entries === undefined || !packs.every(isSound) || chunk.number > reception.next) {
      this.giveUp();
      return [this.#reply(reception, 'refused', reception.next)];
    }
    reception.next++;
    reception.meter.add(bytesOfAll(chunk.items), chunk.remainingBytes);
    reception.lastHeardMs = this.#node.runtime.monotonicMs();
    return [
      {
        kind: 'write',
        change: (batch) => {
          if (this.#reception !== reception) return;
          // The log has grown since the offer.
          if (packs.length > 0 && packs[0]!.pack.first < (this.#storage.packsFrom ?? Infinity))
            reception.isOvertaken = true;
          if (!this.#hasLostEntries(reception)) this.#store(batch, { items: chunk.items, entries, packs }, reception);
        },
        durable: () => (this.#reception === reception ? this.#stored(reception, chunk) : NO_ACTIONS),
      },
    ];
  }

  /**
   * Tells the leader that this replica doesn't know the transfer: it has given it up, or was restarted. Unanswered
   * chunks would keep the window from all other groups until they time out.
   */
  #refuse(from: NodeId, { transfer, number }: SnapshotChunk, { core }: GroupView): Actions {
    if (from !== core.leader) return NO_ACTIONS;
    return [this.#reply({ from, term: core.currentTerm, transfer, point: NO_POINT }, 'refused', number)];
  }

  /** An append that waited for the disk deletes the stored entries after its own (found by a random simulation run). */
  #hasLostEntries({ isStaged, isOvertaken = false }: Reception): boolean {
    return isOvertaken || (isStaged && this.#storage.staged === undefined);
  }

  #store(batch: WriteBatch, { items, entries, packs }: VerifiedChunk, reception: Reception): void {
    const storage = this.#storage;
    const pages = storage.checkpoints.writeInto(storage.dataBatch(batch));
    const staged = this.#stagedFor(reception.point);
    const [start = 1] = reception.missing.first ?? [];
    staged.addRange(start, Math.max(entries.at(-1)?.index ?? 0, packs.at(-1)?.pack.last ?? 0));
    const whose = storage.cold.packs.lastIndex === 0 ? 'all' : 'some';
    const stagedPacks = storage.staged?.packs ?? (packs.length > 0 ? whose : undefined);
    storage.stage(batch, { index: reception.point.index, entries: staged, packs: stagedPacks });
    for (const pack of packs) storage.cold.packs.append(batch, pack);
    reception.isStaged = true;
    for (const item of items) if (item.kind === 'page') pages.put(item.key, item.value);
    for (const entry of entries) storage.putEntry(batch, entry);
  }

  #stored(reception: Reception, chunk: SnapshotChunk): Actions {
    if (this.#hasLostEntries(reception)) {
      this.giveUp();
      return [this.#reply(reception, 'refused', chunk.number)];
    }
    if (!chunk.last) return [this.#reply(reception, 'progress', chunk.number)];
    reception.complete = true;
    this.#node.metrics.snapshotReceived(reception.meter.bytes);
    return [this.#reply(reception, 'done', chunk.number), received(reception)];
  }

  /** The core accepted the checkpoint: adds all changes that make it valid to `batch`. */
  install(batch: WriteBatch, snapshot: SnapshotPoint, keepLog: boolean): void {
    const reception = this.#reception;
    const storage = this.#storage;
    this.#reception = undefined;
    storage.checkpoints.complete(storage.dataBatch(batch), { ...snapshot, digest: reception?.digest ?? 0 });
    storage.unstage(batch, snapshot.index);
    if (!keepLog) storage.deleteAfter(batch, snapshot.index);
  }

  /** Called with every heartbeat: abandons a transfer whose sender is silent. */
  tick({ core }: GroupView): void {
    const reception = this.#reception;
    if (reception === undefined || reception.complete) return;
    const leads = core.currentTerm === reception.term && this.#node.isAlive(reception.from);
    const maxSilenceMs = this.#node.timing.electionTimeoutMinMs * (leads ? LEADER_SILENCE_TIMEOUTS : SILENCE_TIMEOUTS);
    if (this.#node.runtime.monotonicMs() - reception.lastHeardMs > maxSilenceMs) this.giveUp();
  }

  /**
   * Abandons a transfer that the log has overtaken. The group may hibernate before the transfer times out, and makes no
   * checkpoint while it receives one.
   */
  committed(commitIndex: LogIndex): void {
    if (this.#reception?.complete === false && this.#reception.point.index <= commitIndex) this.giveUp();
  }

  /** Abandons the current reception. */
  giveUp(): void {
    if (this.#reception === undefined) return;
    this.#reception = undefined;
    this.#storage.checkpoints.abandon();
  }

  #reply(
    answered: Answered,
    stage: InstallSnapshotReply['stage'],
    position: number,
    wishes: Pick<InstallSnapshotReply, 'missing' | 'packsFrom'> = { missing: [], packsFrom: 0 },
  ): Action {
    const { from: to, transfer, term, point } = answered;
    const from = this.#node.node;
    const lastIncludedIndex = point.index;
    return {
      kind: 'send',
      message: {
        kind: 'installSnapshotReply',
        from,
        to,
        term,
        stage,
        lastIncludedIndex,
        transfer,
        position,
        ...wishes,
      },
    };
  }
}

function received({ from, point: snapshot }: Reception): Action {
  return { kind: 'snapshotReceived', from, snapshot };
}

/**
 * Verifies the entries among `items` and returns copies of them; undefined if one is damaged or doesn't belong here.
 */
function openEntries(group: GroupId, items: readonly SnapshotItem[], through: LogIndex): Entry[] | undefined {
  const entries: Entry[] = [];
  for (const item of items) {
    if (item.kind !== 'entry') continue;
    const entry = openRecord(item.record, { group });
    if (typeof entry === 'string' || entry.index > through) return undefined;
    entries.push(entry);
  }
  return entries;
}
