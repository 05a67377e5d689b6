/**
 * Sends checkpoints to followers that need entries which the log no longer holds. A transfer consists of the
 * checkpoint's pages, and of those live entries that the follower lacks. It uses the bulk link, a few chunks ahead of
 * the acknowledgements. The offer and each chunk need a permit of the window that all groups share for that node.
 */
import type { NodeId } from '../../../base/brand.ts';
import type { CopyProgress } from '../../../base/api/copy-progress.ts';
import { NO_ACTIONS, type Action, type Actions } from '../actions.ts';
import type { InstallSnapshotReply } from '../../messages.ts';
import type { NodeView } from '../node-view.ts';
import { type CheckpointRoot, IndexRanges, type PageVersion } from '../../../storage/index.ts';
import type { LogIndex, Term } from '../../types.ts';
import type { Permit } from '../catch-up/catch-up-window.ts';
import { LogHolds } from '../catch-up/log-holds.ts';
import { type CopiedGroup, copiedRecords } from './copied-records.ts';
import { CopyMeter } from './copy-meter.ts';
import { type ChunkContent, SnapshotSource } from './snapshot-source.ts';

const CHUNK_BYTES = 1024 * 1024;
/** Maximum number of chunks that are sent but not yet acknowledged. */
const MAX_CHUNKS_AHEAD = 8;
/** Sending pauses while this many bytes wait on the link. */
const MAX_PENDING_BYTES = 4 * 1024 * 1024;
/** A transfer is abandoned after this many election timeouts without a reply. */
const SILENCE_TIMEOUTS = 10;
/** On a slow link, it also waits this many times as long as the latest piece to that node took. */
const SILENCE_DELAYS = 4;

interface Transfer {
  readonly to: NodeId;
  readonly number: number;
  readonly root: CheckpointRoot;
  /** Pages of `root` that are valid in it; a later checkpoint may replace them. */
  readonly pages: readonly PageVersion[];
  /** Pages and entries still to be sent; undefined until the receiver has said what it lacks. */
  source: SnapshotSource | undefined;
  /** Permit of the offer, and those of the chunks that are not acknowledged, oldest first. */
  readonly offered: Permit;
  readonly permits: Permit[];
  exhausted: boolean;
  sent: number;
  acknowledged: number;
  pumping: boolean;
  ended: boolean;
  /** When the receiver last had something to answer, or answered. */
  lastHeardMs: number;
  /** `CatchUpWindow.expectedDelayMs` at the last send. Chunks that were lost together must time out together. */
  expectedDelayMs: number;
  readonly meter: CopyMeter;
}

export type SenderParts = CopiedGroup;

export class SnapshotSender {
  readonly holds = new LogHolds();
  readonly #node: NodeView;
  readonly #parts: SenderParts;
  readonly #transfers = new Map<NodeId, Transfer>();
  /** The followers whose offer waits for a permit. Each wait has an object of its own. */
  readonly #waiting = new Map<NodeId, object>();
  #lastTransfer = 0;

  constructor(node: NodeView, parts: SenderParts) {
    this.#node = node;
    this.#parts = parts;
  }

  get isSending(): boolean {
    return this.#transfers.size + this.#waiting.size > 0;
  }

  isSendingTo(node: NodeId): boolean {
    return this.#transfers.has(node) || this.#waiting.has(node);
  }

  progressOf(node: NodeId): CopyProgress | undefined {
    const transfer = this.#transfers.get(node);
    return transfer?.source && transfer.meter.progress;
  }

  /** Offers a checkpoint to `to`, which needs one at `index` or later. `term`: that of this leader. */
  offer(to: NodeId, index: LogIndex, term: Term): Actions {
    this.#forget(to);
    return [{ kind: 'run', actions: this.#offerWithPermit(to, index, term) }];
  }

  async *#offerWithPermit(to: NodeId, index: LogIndex, term: Term): AsyncGenerator<Action> {
    const wait = {};
    this.#waiting.set(to, wait);
    const permit = await this.#node.flows.to(to).window.permit('new');
    const isWanted = this.#waiting.get(to) === wait;
    if (isWanted) this.#waiting.delete(to);
    const { root, hasRetiredPages } = this.#parts.storage.checkpoints;
    // An offer pins its checkpoint until it times out, so offers to a node that is down would stop all compaction.
    const isPossible = root !== undefined && root.index >= index && !hasRetiredPages && this.#node.isAlive(to);
    if (isWanted && isPossible) {
      yield* this.#sendOffer(this.#newTransfer(to, root, permit), term);
      return;
    }
    permit.cancel();
    if (isWanted) yield ended(to, index, false);
  }

  #newTransfer(to: NodeId, root: CheckpointRoot, offered: Permit): Transfer {
    const { checkpoints } = this.#parts.storage;
    this.#lastTransfer = Math.max(this.#lastTransfer + 1, Math.floor(this.#node.runtime.wallUs()));
    const transfer: Transfer = {
      to,
      number: this.#lastTransfer,
      root,
      pages: checkpoints.livePages(),
      source: undefined,
      offered,
      permits: [],
      exhausted: false,
      sent: 0,
      acknowledged: -1,
      pumping: false,
      ended: false,
      lastHeardMs: this.#node.runtime.monotonicMs(),
      expectedDelayMs: this.#node.flows.to(to).window.expectedDelayMs,
      meter: new CopyMeter(this.#node.runtime),
    };
    this.#transfers.set(to, transfer);
    this.#parts.checkpointer.pin(root);
    this.holds.begin(to, root.index);
    return transfer;
  }

  async *#sendOffer(transfer: Transfer, term: Term): AsyncGenerator<Action> {
    const { to, root, number } = transfer;
    // Under load a follower often asks for exactly the checkpoint that is being written.
    await this.#parts.checkpointer.rootIsReadable();
    if (transfer.ended) return;
    yield {
      kind: 'send',
      message: {
        kind: 'installSnapshot',
        from: this.#node.node,
        to,
        term,
        lastIncludedIndex: root.index,
        lastIncludedTerm: root.term,
        transfer: number,
        checksum: root.checksum,
        membership: root.membership,
        digest: root.digest,
        entries: entriesOf(root).ranges(),
      },
    };
  }

  /** `lastApplied`: how far a new checkpoint would reach. */
  reply(reply: InstallSnapshotReply, lastApplied: LogIndex): Actions {
    const transfer = this.#transfers.get(reply.from);
    if (transfer === undefined || transfer.number !== reply.transfer) return NO_ACTIONS;
    transfer.lastHeardMs = this.#node.runtime.monotonicMs();
    transfer.offered.acknowledged();
    switch (reply.stage) {
      case 'accepted':
        if (transfer.source !== undefined) return NO_ACTIONS;
        // The follower has a part of another leader's later checkpoint, which is of no use for this one.
        if (reply.position > transfer.root.index && reply.position <= lastApplied) {
          return [...this.#end(transfer, false), { kind: 'checkpoint' }];
        }
        return this.#begin(transfer, reply);
      case 'progress':
        this.#acknowledge(transfer, reply.position);
        return this.#continue(transfer);
      case 'done':
        this.#acknowledge(transfer, transfer.sent - 1);
        this.#node.metrics.snapshotSent(transfer.meter.bytes);
        return this.#end(transfer, true);
      case 'refused':
        return this.#end(transfer, false);
    }
  }

  #acknowledge(transfer: Transfer, position: number): void {
    for (; transfer.acknowledged < Math.min(position, transfer.sent - 1); transfer.acknowledged++) {
      transfer.permits.shift()?.acknowledged();
    }
  }

  #begin(transfer: Transfer, { missing, packsFrom }: InstallSnapshotReply): Actions {
    const entries = entriesOf(transfer.root).and(IndexRanges.from(missing));
    const wholePacksFrom = packsFrom === 0 ? undefined : packsFrom;
    transfer.source = new SnapshotSource(this.#node.runtime, {
      storage: this.#parts.storage,
      pages: transfer.pages,
      entries,
      readRecords: (options) =>
        copiedRecords(this.#parts, { entries, to: transfer.to }, { ...options, wholePacksFrom }),
    });
    return this.#continue(transfer);
  }

  #continue(transfer: Transfer): Actions {
    const { source } = transfer;
    return transfer.pumping || source === undefined
      ? NO_ACTIONS
      : [{ kind: 'run', actions: this.#pump(transfer, source) }];
  }

  /** Sends chunks as long as the receiver and the link keep up. */
  async *#pump(transfer: Transfer, source: SnapshotSource): AsyncGenerator<Action> {
    transfer.pumping = true;
    try {
      while (this.#mayContinue(transfer)) {
        const chunk = await this.#nextChunk(transfer, source);
        if (chunk !== undefined) yield chunk;
      }
    } catch (error) {
      // Ignore errors of an ended transfer: its data may be deleted, and a new transfer to the node may be running.
      if (transfer.ended) return;
      this.#node.logger.warn({ group: this.#parts.storage.group, to: transfer.to, error }, 'snapshot.unreadable');
      yield* this.#end(transfer, false);
    } finally {
      transfer.pumping = false;
    }
  }

  #mayContinue({ ended, exhausted, sent, acknowledged, to }: Transfer): boolean {
    const isAhead = sent - acknowledged > MAX_CHUNKS_AHEAD;
    return !ended && !exhausted && !isAhead && this.#node.pendingBulkBytes(to) < MAX_PENDING_BYTES;
  }

  /** Reads the next chunk; undefined if the transfer ended meanwhile. */
  async #nextChunk(transfer: Transfer, source: SnapshotSource): Promise<Action | undefined> {
    const { runtime } = this.#node;
    const { window, share } = this.#node.flows.to(transfer.to);
    const permit = await window.permit('continuing');
    if (!keepPermit(transfer, permit)) return undefined;
    let content: ChunkContent | undefined;
    share.beginRead();
    try {
      content = await source.nextChunk(Math.min(CHUNK_BYTES, permit.maxBytes));
    } finally {
      share.endRead(content?.bytes ?? 0);
    }
    const { items, bytes, last } = content;
    if (transfer.ended) return undefined;
    const { to, number: id, sent: number } = transfer;
    permit.sent(bytes);
    this.holds.sent(to, bytes);
    transfer.lastHeardMs = runtime.monotonicMs();
    transfer.expectedDelayMs = window.expectedDelayMs;
    const { remainingBytes } = source;
    transfer.meter.add(bytes, remainingBytes);
    transfer.sent++;
    transfer.exhausted = last;
    const frame = {
      kind: 'chunk',
      group: this.#parts.storage.group,
      transfer: id,
      number,
      last,
      items,
      remainingBytes,
    } as const;
    return { kind: 'sendFrame', to, frame, link: 'bulk' };
  }

  /**
   * Called with every heartbeat: continues transfers whose link was full, and abandons those whose receiver is silent.
   */
  tick(): Actions {
    if (this.#transfers.size === 0) return NO_ACTIONS;
    return [...this.#transfers.values()].flatMap((transfer) => this.#review(transfer));
  }

  #review(transfer: Transfer): Actions {
    const { runtime, timing, flows, logger } = this.#node;
    const { to, sent } = transfer;
    const { window } = flows.to(to);
    const silentMs = runtime.monotonicMs() - transfer.lastHeardMs;
    // A receiver that has not opened the group yet must not keep the window from other groups.
    if (silentMs > timing.electionTimeoutMinMs) transfer.offered.cancel();
    const delayMs = Math.max(transfer.expectedDelayMs, window.delayMs);
    const maxSilenceMs = timing.electionTimeoutMinMs * SILENCE_TIMEOUTS + delayMs * SILENCE_DELAYS;
    // A transfer that waits for a permit must time out too: its own unanswered chunks may be what fills the window.
    const awaitsAnswer = !transfer.pumping || transfer.acknowledged < sent - 1;
    if (!awaitsAnswer || silentMs <= maxSilenceMs) return this.#continue(transfer);
    if (sent > 0 && this.#node.isAlive(to)) {
      window.timedOut(silentMs);
      logger.warn({ group: this.#parts.storage.group, to, sentBytes: transfer.meter.bytes }, 'snapshot.timedOut');
    }
    return this.#end(transfer, false);
  }

  /** Ends all transfers, because this node no longer leads. */
  stop(): void {
    this.keepOnly(new Map());
  }

  /** Ends the transfers to former members. A leader that is left alone gets no ticks, so they would never time out. */
  keepOnly(members: ReadonlyMap<NodeId, unknown>): void {
    for (const to of [...this.#waiting.keys(), ...this.#transfers.keys()]) {
      if (members.has(to)) continue;
      this.#waiting.delete(to);
      this.#forget(to);
    }
  }

  #end(transfer: Transfer, success: boolean): Actions {
    if (transfer.ended) return NO_ACTIONS;
    this.#forget(transfer.to);
    if (!success) this.holds.end(transfer.to);
    return [ended(transfer.to, transfer.root.index, success)];
  }

  /** Ends the transfer to `to`, if there is one, without reporting its result to the core. */
  #forget(to: NodeId): void {
    const transfer = this.#transfers.get(to);
    if (transfer === undefined) return;
    transfer.ended = true;
    for (const permit of [transfer.offered, ...transfer.permits]) permit.cancel();
    this.#transfers.delete(to);
    this.#parts.checkpointer.unpin(transfer.root);
  }
}

/** Returns false, and cancels the permit, if the transfer has ended while it waited. */
function keepPermit({ ended, permits }: Transfer, permit: Permit): boolean {
  if (ended) permit.cancel();
  else permits.push(permit);
  return !ended;
}

/** Listing the entries that a checkpoint needs would take as long as sending them, so all up to its end count. */
function entriesOf(root: CheckpointRoot): IndexRanges {
  return IndexRanges.from([[1, root.index]]);
}

function ended(to: NodeId, index: LogIndex, success: boolean): Action {
  return { kind: 'step', input: { kind: 'snapshotSent', to, index, success } };
}
