/**
 * Owns the sending of checkpoints to followers that need entries which the log no longer holds. A transfer consists of
 * the checkpoint's pages, and of those live entries that the follower lacks. It uses the bulk link, a few chunks ahead
 * of the acknowledgements.
 */
import type { NodeId } from '../../../base/brand.ts';
import { isCorruption } from '../../../base/errors.ts';
import { NO_ACTIONS, type Action, type Actions } from '../actions.ts';
import type { InstallSnapshotReply } from '../../messages.ts';
import type { NodeView } from '../node-view.ts';
import type { CheckpointRoot, PageVersion } from '../../storage/checkpoint-store.ts';
import type { GroupStorage } from '../../storage/group-storage.ts';
import { IndexRanges } from '../../storage/index-ranges.ts';
import type { LogIndex, Pages, StateMachine, Term } from '../../types.ts';
import type { SnapshotItem } from '../../wire/node-frame.ts';
import type { Checkpointer } from './checkpointer.ts';
import { decodeAnswer, encodeOffer } from './snapshot-offer.ts';

const CHUNK_BYTES = 512 * 1024;
/** A smaller chunk is sent after this time, because a receiver that hears nothing gives up. */
const CHUNK_MS = 500;
/** Most chunks that are sent but not yet acknowledged. */
const MAX_CHUNKS_AHEAD = 4;
/** Pages read at the same time. */
const PAGES_AT_ONCE = 32;
/** Sending pauses while this many bytes wait on the link. */
const MAX_PENDING_BYTES = 4 * 1024 * 1024;
/** A transfer is abandoned after this many election timeouts without a reply. */
const PATIENCE_TIMEOUTS = 10;

interface Transfer {
  readonly to: NodeId;
  readonly number: number;
  readonly root: CheckpointRoot;
  /** Pages of `root` that are valid in it; a later checkpoint may replace them. */
  readonly pages: readonly PageVersion[];
  /** Pages and entries still to be sent; undefined until the receiver has said what it lacks. */
  items: AsyncIterator<SnapshotItem> | undefined;
  exhausted: boolean;
  sent: number;
  acknowledged: number;
  pumping: boolean;
  ended: boolean;
  /** When the receiver last had something to answer, or answered. */
  lastHeardMs: number;
  bytes: number;
}

export interface SenderParts {
  readonly storage: GroupStorage;
  readonly machine: StateMachine;
  readonly checkpointer: Checkpointer;
  /** Reads a live entry. If it is damaged, its repair has started when this rejects. */
  readonly readRecord: (index: LogIndex) => Promise<Buffer>;
}

export class SnapshotSender {
  readonly #node: NodeView;
  readonly #parts: SenderParts;
  readonly #transfers = new Map<NodeId, Transfer>();
  /** Damaged entries that already made a transfer fail. */
  readonly #unreadable = new Set<LogIndex>();
  #lastTransfer = 0;

  constructor(node: NodeView, parts: SenderParts) {
    this.#node = node;
    this.#parts = parts;
  }

  get isSending(): boolean {
    return this.#transfers.size > 0;
  }

  isSendingTo(node: NodeId): boolean {
    return this.#transfers.has(node);
  }

  /** Offers a checkpoint to `to`, which needs one at `index` or later. `term`: that of this leader. */
  offer(to: NodeId, index: LogIndex, term: Term): Actions {
    this.#forget(to);
    const { checkpoints } = this.#parts.storage;
    const { root } = checkpoints;
    if (root === undefined || root.index < index || checkpoints.hasRetiredPages) return [ended(to, index, false)];
    this.#lastTransfer = Math.max(this.#lastTransfer + 1, Math.floor(this.#node.runtime.wallUs()));
    const transfer: Transfer = {
      to,
      number: this.#lastTransfer,
      root,
      pages: checkpoints.livePages(),
      items: undefined,
      exhausted: false,
      sent: 0,
      acknowledged: -1,
      pumping: false,
      ended: false,
      lastHeardMs: this.#node.runtime.monotonicMs(),
      bytes: 0,
    };
    this.#transfers.set(to, transfer);
    this.#parts.checkpointer.pin(root);
    return [{ kind: 'run', actions: this.#sendOffer(transfer, term) }];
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
        body: encodeOffer({ point: root, digest: root.digest, entries: entriesOf(root), knowsFormat4: true }),
      },
    };
  }

  reply(reply: InstallSnapshotReply): Actions {
    const transfer = this.#transfers.get(reply.from);
    if (transfer === undefined || transfer.number !== reply.transfer) return NO_ACTIONS;
    transfer.lastHeardMs = this.#node.runtime.monotonicMs();
    switch (reply.stage) {
      case 'accepted':
        return transfer.items === undefined ? this.#begin(transfer, reply.body) : NO_ACTIONS;
      case 'progress':
        transfer.acknowledged = Math.max(transfer.acknowledged, reply.position);
        return this.#continue(transfer);
      case 'done':
        this.#node.metrics.snapshotSent(transfer.bytes);
        return this.#end(transfer, true);
      case 'refused':
        return this.#end(transfer, false);
    }
  }

  #begin(transfer: Transfer, body: Buffer): Actions {
    const answer = decodeAnswer(body);
    if (answer === undefined) return this.#end(transfer, false);
    const { formerFormat } = this.#parts.machine;
    const pages = this.#read(transfer.pages);
    const converted = answer.knowsFormat4 || formerFormat === undefined ? pages : formerFormat.convert(pages);
    transfer.items = this.#items(converted, entriesOf(transfer.root).and(answer.missing));
    return this.#continue(transfer);
  }

  async *#read(pages: readonly PageVersion[]): Pages {
    const { checkpoints } = this.#parts.storage;
    // On a busy machine each read takes its time, so many are under way.
    for (let at = 0; at < pages.length; at += PAGES_AT_ONCE) {
      yield* await Promise.all(pages.slice(at, at + PAGES_AT_ONCE).map((page) => checkpoints.readPage(page)));
    }
  }

  /** The pages, then the stored entries among `wanted` in ascending order. */
  async *#items(pages: Pages, wanted: IndexRanges): AsyncGenerator<SnapshotItem> {
    for await (const [key, value] of pages) yield { kind: 'page', key, value };
    for await (const found of this.#parts.storage.cold.scan(wanted)) {
      const record = typeof found === 'number' ? await this.#readRecord(found) : found.record;
      if (record !== undefined) yield { kind: 'entry', record };
    }
  }

  /**
   * Reads an entry for a transfer. A damaged entry fails one transfer, while its repair is under way. If it is still
   * damaged in the next one, perhaps because no replica needs it any more, it is left out: a receiver that reads it
   * later asks the other replicas.
   */
  async #readRecord(index: LogIndex): Promise<Buffer | undefined> {
    try {
      return await this.#parts.readRecord(index);
    } catch (error) {
      if (isCorruption(error)) {
        if (this.#unreadable.has(index)) return undefined;
        this.#unreadable.add(index);
      }
      throw error;
    }
  }

  #continue(transfer: Transfer): Actions {
    const { items } = transfer;
    return transfer.pumping || items === undefined
      ? NO_ACTIONS
      : [{ kind: 'run', actions: this.#pump(transfer, items) }];
  }

  /** Sends chunks as long as the receiver and the link keep up. */
  async *#pump(transfer: Transfer, items: AsyncIterator<SnapshotItem>): AsyncGenerator<Action> {
    transfer.pumping = true;
    try {
      while (this.#mayContinue(transfer)) {
        const chunk = await this.#nextChunk(transfer, items);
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
  async #nextChunk(transfer: Transfer, source: AsyncIterator<SnapshotItem>): Promise<Action | undefined> {
    const { runtime } = this.#node;
    const items: SnapshotItem[] = [];
    let bytes = 0;
    let last = false;
    const dueMs = runtime.monotonicMs() + CHUNK_MS;
    while (bytes < CHUNK_BYTES && !last && (items.length === 0 || runtime.monotonicMs() < dueMs)) {
      const next = await source.next();
      if (next.done === true) last = true;
      else {
        items.push(next.value);
        bytes +=
          next.value.kind === 'page' ? next.value.key.length + next.value.value.length : next.value.record.length;
      }
    }
    if (transfer.ended) return undefined;
    const { to, number: id, sent: number } = transfer;
    transfer.lastHeardMs = runtime.monotonicMs();
    transfer.bytes += bytes;
    transfer.sent++;
    transfer.exhausted = last;
    const frame = { kind: 'chunk', group: this.#parts.storage.group, transfer: id, number, last, items } as const;
    return { kind: 'sendFrame', to, frame, link: 'bulk' };
  }

  /**
   * Called with every heartbeat: continues transfers whose link was full, and abandons those whose receiver is silent.
   */
  tick(): Actions {
    if (this.#transfers.size === 0) return NO_ACTIONS;
    const now = this.#node.runtime.monotonicMs();
    const patience = this.#node.timing.electionTimeoutMinMs * PATIENCE_TIMEOUTS;
    return [...this.#transfers.values()].flatMap((transfer) => {
      // While the next chunk is being read, the receiver has nothing to answer.
      const isSilent = !transfer.pumping && now - transfer.lastHeardMs > patience;
      return isSilent ? this.#end(transfer, false) : this.#continue(transfer);
    });
  }

  /** Ends all transfers, because this node no longer leads. */
  stop(): void {
    this.#unreadable.clear();
    for (const to of [...this.#transfers.keys()]) this.#forget(to);
  }

  #end(transfer: Transfer, success: boolean): Actions {
    if (transfer.ended) return NO_ACTIONS;
    this.#forget(transfer.to);
    return [ended(transfer.to, transfer.root.index, success)];
  }

  /** Ends the transfer to `to`, if there is one, without reporting its result to the core. */
  #forget(to: NodeId): void {
    const transfer = this.#transfers.get(to);
    if (transfer === undefined) return;
    transfer.ended = true;
    this.#transfers.delete(to);
    this.#parts.checkpointer.unpin(transfer.root);
  }
}

/** Listing the entries that a checkpoint needs would take as long as sending them, so all up to its end count. */
function entriesOf(root: CheckpointRoot): IndexRanges {
  return IndexRanges.from([[1, root.index]]);
}

function ended(to: NodeId, index: LogIndex, success: boolean): Action {
  return { kind: 'step', input: { kind: 'snapshotSent', to, index, success } };
}
