/**
 * This node's copy of a stream, to which log entries are applied in order. A restore from a checkpoint creates a new
 * instance.
 */
import type { Seq, TimestampUs } from '../base/brand.ts';
import { invariant, NewerVersionError } from '../base/errors.ts';
import type { Runtime } from '../base/runtime.ts';
import { nextSlice, spend, type Sliced } from '../base/concurrency/slices.ts';
import type { Entry, GroupHandle, LogIndex } from '../raft/index.ts';
import { BatchApplier, type SeqAndTimeOf } from './entries/batch-applier.ts';
import { StreamPages } from './stream-pages.ts';
import {
  ENTRY_ATOMIC_BATCH,
  ENTRY_BATCH,
  ENTRY_CONSUMER_OPERATION,
  ENTRY_CONSUMER_PROGRESS,
  ENTRY_OPERATION,
  ENTRY_SEQUENCED_BATCH,
  ENTRY_SEQUENCED_BATCH_WITH_IDS,
  ENTRY_PREFIX_BATCH,
  ENTRY_PRODUCED_BATCH,
  entryKind,
  entryLevel,
  entryRules,
  entryPayload,
  entryTimestamp,
} from './entries/entry-format.ts';
import { PersistentState } from './persistent-pages.ts';
import { OperationApplier, type LoggedOperation } from './entries/operation-applier.ts';
import type { AgeClock } from './expiry/expiry-index.ts';
import type { PublishReplies } from './publish/publish-replies.ts';
import type { RecordLoader } from './records/record-loader.ts';
import { StreamRecords } from './records/stream-records.ts';
import { ReplicatedState } from './replicated-state.ts';
import { keepStarts } from './source-starts.ts';
import { StateBeforeEntry } from './state-before-entry.ts';
import type { BlockHome } from './store/block.ts';
import type { RemovalListener } from './store/message-store.ts';
import { pageKey } from './store/page-tracker.ts';
import { StoreUpkeep } from './store/store-upkeep.ts';
import type { StoredWatcher, StreamConfig, StreamState, ConsumerMachine } from './types.ts';

/** Limits the effort for one removal: with many consumers, the stream notifies only those that it concerns. */
const MAX_NOTIFICATION_EFFORT = 256;

const WITHOUT_RESULT = { done: true, value: undefined } as const;

/** Nearly every entry is done at once, and needs no generator around it. */
export type Applied =
  | { readonly done: true; readonly value: unknown }
  | { readonly done: false; readonly rest: Sliced<unknown> };

export interface StreamReplicaOptions {
  readonly config: StreamConfig;
  readonly revision: number;
  readonly group: GroupHandle;
  readonly loader: RecordLoader;
  readonly runtime: Runtime;
  readonly clock: AgeClock;
  readonly replies: PublishReplies;
  readonly consumerMachine: () => ConsumerMachine;
  readonly configChanged: (config: StreamConfig) => void;
  /** Called for each stored message while the stream republishes. */
  readonly watcher?: StoredWatcher | undefined;
}

export class StreamReplica {
  readonly state: ReplicatedState;
  readonly pages: StreamPages;
  readonly persistent: PersistentState;
  readonly records: StreamRecords;
  readonly upkeep: StoreUpkeep;
  /** The state before the latest entry, or after `keepFirstTime` that before the next one. */
  before: StateBeforeEntry | undefined;
  readonly #runtime: Runtime;
  readonly #batches: BatchApplier;
  readonly #operations: OperationApplier;
  readonly #consumerMachine: () => ConsumerMachine;
  readonly #watcher: StoredWatcher | undefined;

  constructor(options: StreamReplicaOptions) {
    const { consumerMachine, revision, clock } = options;
    this.#consumerMachine = consumerMachine;
    this.#runtime = options.runtime;
    this.#watcher = options.watcher;
    const listener: RemovalListener = {
      removed: (seq, subject, start, end) => {
        this.state.schedules.cancel(seq);
        consumerMachine().messageRemoved(seq as Seq, subject, start, end);
        spend(Math.min(consumerMachine().registry.size, MAX_NOTIFICATION_EFFORT));
      },
    };
    const readPage = options.group.pageReader();
    const home: BlockHome = {
      cache: options.loader.budget.blocks,
      readPage: (prefix, page) => readPage(pageKey(prefix, page)),
    };
    this.state = new ReplicatedState(options.config, { revision, listener, clock, home });
    this.upkeep = new StoreUpkeep(this.state.store, home.cache, options.runtime, options.loader.diskGate);
    this.records = new StreamRecords(this.state, readPage);
    this.#batches = new BatchApplier(this.state, options.replies, consumerMachine);
    this.#operations = new OperationApplier({
      state: this.state,
      consumerMachine,
      configChanged: options.configChanged,
    });
    this.pages = new StreamPages(this.state, consumerMachine);
    this.persistent = new PersistentState(this.state, consumerMachine);
  }

  /**
   * Applies an entry, or its first slice. `isOwn`: whether this node proposed it in its current term. The result is for the
   * proposer: a `BatchResult` for publishes, otherwise that of the operation.
   */
  apply(entry: Entry, isOwn: boolean): Applied {
    this.before = new StateBeforeEntry(this.state, this.#consumerMachine().registry.size, this.before);
    const work = this.#workFor(entry, isOwn);
    const step = work?.next() ?? WITHOUT_RESULT;
    if (step.done !== true) return { done: false, rest: this.#continue(work!, isOwn) };
    this.#finish(isOwn);
    return step;
  }

  *#continue(work: Sliced<unknown>, isOwn: boolean): Sliced<unknown> {
    const result = yield* work;
    this.#finish(isOwn);
    return result;
  }

  /** Undefined if the entry is applied already. */
  #workFor(entry: Entry, isOwn: boolean): Sliced<unknown> | undefined {
    const { state } = this;
    const { body } = entry;
    const kind = entryKind(body);
    if (kind === undefined) {
      throw new NewerVersionError(`stream ${state.config.name}: entry ${entry.index} is of a kind unknown here`);
    }
    const timestampUs = this.#begin(entry);
    this.#batches.watcher = isOwn && state.config.republish !== undefined ? this.#watcher : undefined;
    if (kind === ENTRY_BATCH || kind === ENTRY_PREFIX_BATCH) return this.#batches.apply(entry, timestampUs, isOwn);
    const context = { timestampUs, level: state.entryLevel, ownProposal: isOwn };
    switch (kind) {
      case ENTRY_ATOMIC_BATCH:
        return this.#batches.applyAtomic(entry, timestampUs, isOwn);
      case ENTRY_SEQUENCED_BATCH:
      case ENTRY_SEQUENCED_BATCH_WITH_IDS:
        return this.#batches.applySequenced(entry, kind === ENTRY_SEQUENCED_BATCH_WITH_IDS);
      case ENTRY_PRODUCED_BATCH:
        return this.#batches.applyProduced(entry, timestampUs);
      case ENTRY_OPERATION:
        return this.#operations.apply(JSON.parse(entryPayload(body).toString()) as LoggedOperation);
      case ENTRY_CONSUMER_OPERATION:
        return this.#consumerMachine().applyOperation(entryPayload(body), context);
      case ENTRY_CONSUMER_PROGRESS:
        this.#consumerMachine().applyProgress(entryPayload(body), context);
        return undefined;
    }
  }

  summary(): StreamState {
    return this.state.summary(this.#consumerMachine().registry.size, this.before?.firstTimeIn(this.state));
  }

  /** Call it between entries. `summary` then reads no page, so that monitoring works while the disk stalls. */
  keepFirstTime(): void {
    if (this.state.store.messages === 0 || this.before?.firstTimeIn(this.state) !== undefined) return;
    this.before = new StateBeforeEntry(this.state, this.#consumerMachine().registry.size, undefined);
  }

  /** See `BatchApplier.adopt`. */
  adopt(entry: Entry, seqAndTimeOf: SeqAndTimeOf): void {
    this.#batches.adopt(entry, this.#begin(entry), seqAndTimeOf);
    this.#finish(false);
  }

  /**
   * Fills the copy from a checkpoint, before any entry is applied to it. Resolves with the consumer machine's pages,
   * for the caller to restore once this copy is in use. @throws {StorageError} STORAGE_CORRUPT
   */
  async restore(checkpoint: {
    readonly appliedIndex: LogIndex;
    readonly pages: AsyncIterable<readonly [Buffer, Buffer]>;
  }): Promise<readonly (readonly [Buffer, Buffer])[]> {
    this.state.appliedIndex = checkpoint.appliedIndex;
    const consumerPages = await this.pages.restore(checkpoint.pages, () => nextSlice(this.#runtime));
    this.persistent.replaced();
    this.records.restored();
    return consumerPages;
  }

  beginCheckpoint(): void {
    this.state.store.checkTotals();
    this.pages.begin();
    this.records.beginCheckpoint();
  }

  endCheckpoint(durable: boolean): void {
    this.pages.end(durable);
    if (durable) this.records.checkpointed();
    this.upkeep.schedule();
  }

  /** The copy is no longer changed, but can still be read. */
  close(): void {
    this.upkeep.stop();
    this.state.store.table.leaveCache();
  }

  /** Returns the time that applies to the entry. */
  #begin({ index, body }: Entry): TimestampUs {
    const { state } = this;
    invariant(index > state.appliedIndex, 'an entry must be applied only once');
    state.entryLevel = entryLevel(body);
    if (state.entryLevel > state.highestLevel) {
      state.highestLevel = state.entryLevel;
      keepStarts(state);
    }
    state.appliedIndex = index;
    return state.advanceClock(entryTimestamp(body), entryRules(body));
  }

  #finish(isOwn: boolean): void {
    this.state.schedules.cancelBelow(this.state.store.firstSeq);
    this.state.store.table.compact();
    // The leader checks before it answers, and the other replicas before they save their state.
    if (isOwn) this.state.store.checkTotals();
    this.state.mixDigest();
  }
}
