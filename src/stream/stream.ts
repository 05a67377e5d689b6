/**
 * Owns a stream's part in its Raft group: committed entries go to the replica, and each term in which this node leads
 * has a leader of its own.
 */
import type { NodeId, TimestampUs } from '../base/brand.ts';
import type { Logger } from '../base/logger.ts';
import { randomToken } from '../base/random-token.ts';
import type { Runtime } from '../base/runtime.ts';
import type {
  Entry,
  GroupHandle,
  GroupStatus,
  KeptRecords,
  PersistentPages,
  LogIndex,
  PageSink,
  StateMachine,
} from '../raft/index.ts';
import { AppliedWaiters } from './applied-waiters.ts';
import { headerLevel, LEVEL_OF } from './apply-level.ts';
import type { AbandonReason } from './batches/atomic-intake.ts';
import { BatchBudget } from './batches/batch-limits.ts';
import { ENTRY_OPERATION, entryTimestamp, entryWith, setEntryLevel } from './entries/entry-format.ts';
import type { ForkOperation } from './entries/operation-applier.ts';
import { ConsumerPort } from './consumer-port.ts';
import { FORMER_CHECKPOINT } from './former-checkpoint.ts';
import { PublishReplies } from './publish/publish-replies.ts';
import type { StoreGate } from './publish/store-gate.ts';
import { ReadBudget } from './records/read-budget.ts';
import { RecordLoader } from './records/record-loader.ts';
import { MESSAGES_PER_PURGE_STEP } from './removal/purge.ts';
import { StreamReplica, type StreamReplicaOptions } from './stream-replica.ts';
import { StreamRoles } from './stream-roles.ts';
import { StreamDigest } from './stream-digest.ts';
import { StreamAccess } from './stream-access.ts';
import { StreamClock } from './stream-clock.ts';
import type { ConsumerHost, StoredWatcher, StreamConfig, ConsumerMachine, StreamInstance } from './types.ts';

const LIFE_CHARS = 12;

export interface StreamOptions {
  readonly account: string;
  readonly config: StreamConfig;
  readonly revision: number;
  readonly createdUs: TimestampUs;
  readonly group: GroupHandle;
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** Domain named in replies to publishes; undefined if there is none. */
  readonly domain?: string | undefined;
  /** Limits of open batches, shared by all streams of a node; by default this stream has its own. */
  readonly batches?: BatchBudget;
  /** Memory for reading, shared by all streams of a node; by default this stream has its own. */
  readonly reads?: ReadBudget;
  readonly createConsumerMachine: (host: ConsumerHost) => ConsumerMachine;
  readonly events?: StreamEvents;
  /** Called for each stored message if the stream republishes. */
  readonly watcher?: StoredWatcher;
  /** Returns whether all given nodes know the rules of an apply level. Default: they do. */
  readonly knowsRules?: (nodes: readonly NodeId[], level: number) => boolean;
  /** Limits what may be stored. Default: no limit. */
  readonly gate?: StoreGate;
  /** Number of messages per step of a purge; tests use a small one. */
  readonly purgeStep?: number;
}

/** Events that the server around a stream receives at once. */
export interface StreamEvents {
  statusChanged?(status: GroupStatus): void;
  configChanged?(config: StreamConfig, revision: number): void;
  closed?(): void;
  /** The leader abandoned an atomic batch. */
  batchAbandoned?(batch: string, reason: AbandonReason): void;
}

/** A stream on this node, with one part for each of its users. */
export interface CreatedStream {
  /** For the stream's Raft group. */
  readonly machine: StateMachine;
  /** For the server. */
  readonly instance: StreamInstance;
}

export function createStream(options: StreamOptions): CreatedStream {
  const machine = new Stream(options);
  return { machine, instance: machine.access };
}

class Stream implements StateMachine {
  readonly access: StreamAccess;
  readonly formerFormat = FORMER_CHECKPOINT;
  readonly #options: StreamOptions;
  readonly #group: GroupHandle;
  readonly #events: StreamEvents;
  readonly #gate: StoreGate | undefined;
  readonly #clock: StreamClock;
  readonly #loader: RecordLoader;
  readonly #waiters: AppliedWaiters;
  readonly #consumerMachine: ConsumerMachine;
  readonly #replicaOptions: StreamReplicaOptions;
  readonly #roles: StreamRoles;
  #isClosed = false;

  constructor(options: StreamOptions) {
    const { account, createdUs, group, runtime, logger, events = {}, gate } = options;
    this.#options = options;
    this.#group = group;
    this.#events = events;
    this.#gate = gate;
    const clock = new StreamClock(runtime);
    this.#clock = clock;
    const loader = new RecordLoader(group, { runtime, logger, budget: options.reads ?? new ReadBudget() });
    this.#loader = loader;
    this.#waiters = new AppliedWaiters(runtime);
    const replies = new PublishReplies(options.config.name, options.domain);
    const consumerMachine = (): ConsumerMachine => this.#consumerMachine;
    this.#replicaOptions = {
      config: options.config,
      revision: options.revision,
      watcher: options.watcher,
      group,
      runtime,
      loader,
      clock,
      replies,
      consumerMachine,
      configChanged: (changed) => {
        this.#continueTime();
        this.#roles.leader?.configChanged(changed);
        events.configChanged?.(changed, this.#roles.replica.state.configRevision);
      },
    };
    const rulesAreKnown = (level: number): boolean => {
      // Every member must apply the entries in the log anyway, so a stream does not return to older rules.
      if (this.#roles.replica.state.entryLevel >= level) return true;
      const { voters, learners } = group.status;
      return options.knowsRules?.([...voters, ...learners], level) ?? true;
    };
    this.#roles = new StreamRoles(new StreamReplica(this.#replicaOptions), {
      createdUs,
      group,
      runtime,
      logger,
      clock,
      replies,
      gate,
      rulesAreKnown,
      read: (seq, into, onReady) => this.access.read(seq, into, onReady),
      batches: options.batches ?? new BatchBudget(),
      purgeStep: options.purgeStep ?? MESSAGES_PER_PURGE_STEP,
      consumerMachine,
      beforeWrite: () => {
        this.#consumerMachine.beforeProposal();
      },
      batchAbandoned: (batch, reason) => {
        events.batchAbandoned?.(batch, reason);
      },
    });
    const reads = { account, createdUs, group, loader, runtime, consumerMachine };
    this.#consumerMachine = options.createConsumerMachine(
      new ConsumerPort(this.#roles, { ...reads, clock, rulesAreKnown }),
    );
    this.access = new StreamAccess(this.#roles, { ...reads, waiters: this.#waiters, rulesAreKnown });
  }

  apply(entries: readonly Entry[]): void {
    const { replica, leader } = this.#roles;
    for (const entry of entries) {
      this.#clock.applied(entryTimestamp(entry.body));
      const proposal = leader?.proposer.take(entry);
      const result = replica.apply(entry, proposal !== undefined);
      if (proposal !== undefined) leader?.proposer.settle(proposal, result);
    }
    this.#noteHeld();
    this.#waiters.applied(replica.state.appliedIndex);
    leader?.applied();
  }

  /** A replica whose checkpoint ends at one of Raft's own entries names that index to readers. */
  passed(index: LogIndex): void {
    this.#waiters.applied(index);
  }

  statusChanged(status: GroupStatus): void {
    this.#roles.follow(status);
    this.#noteHeld();
    this.#consumerMachine.statusChanged(status);
    if (status.ready) this.#roles.leader?.ready();
    this.#events.statusChanged?.(status);
  }

  /** The new life is random: the log may also have lost the entry that chose an earlier one, and the term with it. */
  forkRecord(): Buffer | undefined {
    const { createdUs, runtime, knowsRules } = this.#options;
    // A member that is down can't say which rules it knows, and must not keep the stream from changing its identity.
    const rulesAreKnown = (level: number): boolean => knowsRules?.([], level) ?? true;
    if (!rulesAreKnown(LEVEL_OF.forks)) return undefined;
    const fork: ForkOperation = { op: 'fork', createdUs, life: randomToken(runtime, LIFE_CHARS) };
    const record = entryWith(ENTRY_OPERATION, this.#clock.nowUs(), Buffer.from(JSON.stringify(fork)));
    setEntryLevel(record, headerLevel(this.#roles.replica.state.config, rulesAreKnown));
    return record;
  }

  beforeHandover(): Promise<void> {
    return this.#consumerMachine.beforeHandover();
  }

  staysLeader(): void {
    this.#consumerMachine.staysLeader();
  }

  beforeHeartbeat(): void {
    this.#consumerMachine.beforeHeartbeat();
  }

  canProposeAgain(): void {
    this.#roles.leader?.canProposeAgain();
    this.#consumerMachine.canProposeAgain();
  }

  /** Every replica answers direct gets, but only the leader delivers to consumers and adds to counters. */
  expectsReads(): boolean {
    const { replica, leader } = this.#roles;
    const { allowDirect, mirrorDirect, allowMsgCounter } = replica.state.config;
    if (allowDirect || mirrorDirect) return true;
    return leader !== undefined && (allowMsgCounter || this.#consumerMachine.consumerCount() > 0);
  }

  syncMayLag(): boolean {
    return this.#roles.replica.state.config.persistMode === 'async';
  }

  /** Followers only show messages through direct gets. Operations, which change what a node monitors, never wait. */
  followersMayLag(): boolean {
    const { replica, leader } = this.#roles;
    const { allowDirect, mirrorDirect } = replica.state.config;
    return !allowDirect && !mirrorDirect && leader?.proposer.proposedMessagesLast === true;
  }

  digest(): number {
    const digest = new StreamDigest();
    digest.value = this.#roles.replica.state.digest.value;
    digest.mix(this.#consumerMachine.digest());
    return digest.value;
  }

  beginCheckpoint(): void {
    this.#roles.replica.beginCheckpoint();
  }

  writePages(sink: PageSink, maxBytes: number): boolean {
    return this.#roles.replica.pages.write(sink, maxBytes);
  }

  endCheckpoint(durable: boolean): void {
    this.#roles.replica.endCheckpoint(durable);
  }

  get records(): KeptRecords {
    return this.#roles.replica.records;
  }

  takePersistentPages(): PersistentPages | undefined {
    return this.#roles.replica.persistent.take();
  }

  async restore(checkpoint: Parameters<StateMachine['restore']>[0]): Promise<void> {
    const roles = this.#roles;
    roles.restoring();
    const replica = new StreamReplica(this.#replicaOptions);
    const consumerPages = await replica.restore(checkpoint);
    if (this.#isClosed) {
      replica.close();
      return;
    }
    roles.restored(replica);
    const { config, configRevision, clockUs, appliedIndex } = replica.state;
    this.#clock.restored(clockUs);
    this.#continueTime();
    this.#consumerMachine.restore(consumerPages);
    const { status } = this.#group;
    roles.follow(status);
    this.#noteHeld();
    if (status.ready) roles.leader?.ready();
    this.#events.configChanged?.(config, configRevision);
    this.#waiters.applied(appliedIndex);
  }

  close(): void {
    this.#isClosed = true;
    this.#waiters.close();
    this.#roles.end();
    this.#gate?.holds(0);
    this.#roles.replica.close();
    this.#loader.close();
    this.#consumerMachine.close();
    this.#events.closed?.();
  }

  /**
   * A former mirror, or a stream restored from a backup, has messages with the times of another stream. Its own ones
   * must not be older.
   */
  #continueTime(): void {
    const { config, store } = this.#roles.replica.state;
    if (config.mirror === undefined && config.restoring !== true) this.#clock.reached(store.lastTimestampUs);
  }

  /** Reports the bytes that the stream contains, including those being stored. */
  #noteHeld(): void {
    this.#gate?.holds(this.#roles.replica.state.store.bytes + (this.#roles.leader?.proposer.pendingBytes ?? 0));
  }
}
