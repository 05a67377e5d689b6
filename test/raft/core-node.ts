/**
 * Simulates one member of a group: a real Raft core with a disk that loses unfinished writes in a crash. It carries out
 * the core's effects in the required order and passes messages to the `NodeEvents` given by its creator.
 */
import type { NodeId } from '../../src/base/brand.ts';
import { RaftCore } from '../../src/raft/core/core.ts';
import { Effects } from '../../src/raft/core/effects.ts';
import type { CoreOptions, RaftInput } from '../../src/raft/core/input.ts';
import type { HardState, SnapshotPoint } from '../../src/storage/format/stored-state.ts';
import { decodeMembership, makeMembership, type Membership } from '../../src/storage/format/membership.ts';
import type { PeerMessage } from '../../src/raft/messages.ts';
import { chainChecksum } from '../../src/storage/format/record.ts';
import type { Entry, GroupId, LogIndex, Term } from '../../src/raft/types.ts';

export const GROUP = 7 as GroupId;
export const ELECTION_TIMEOUT_MIN_MS = 300;

export const NO_HARD_STATE: HardState = { term: 0 as Term, votedFor: undefined, voteFloor: 0 as Term };

/** A snapshot of the replicated state: one string per applied entry. */
export interface Checkpoint {
  readonly point: SnapshotPoint;
  readonly state: readonly string[];
}

interface WriteBatch {
  readonly hardState: HardState | undefined;
  readonly install: { readonly checkpoint: Checkpoint; readonly keepLog: boolean } | undefined;
  readonly append: readonly Entry[];
  readonly repaired: boolean;
  readonly messages: readonly PeerMessage[];
}

export class SimDisk {
  hardState: HardState | undefined;
  checkpoint: Checkpoint;
  repairing = false;
  readonly log = new Map<number, Entry>();
  lastIndex = 0;

  constructor(membership: Membership) {
    this.checkpoint = { point: { index: 0 as LogIndex, term: 0 as Term, checksum: 0, membership }, state: [] };
  }

  write(batch: WriteBatch): void {
    if (batch.hardState !== undefined) this.hardState = batch.hardState;
    if (batch.install !== undefined) {
      this.checkpoint = batch.install.checkpoint;
      if (!batch.install.keepLog) this.cutTo(0);
      this.lastIndex = Math.max(this.lastIndex, this.checkpoint.point.index);
    }
    const first = batch.append[0];
    if (first !== undefined) {
      this.cutTo(first.index - 1);
      for (const entry of batch.append) this.log.set(entry.index, entry);
      this.lastIndex = batch.append[batch.append.length - 1]!.index;
    }
    if (batch.repaired) this.repairing = false;
  }

  /** Replaces the disk by an empty one. At its next start the node finds that it has to join its group again. */
  empty(membership = makeMembership({ voters: [] })): void {
    this.cutTo(0);
    this.hardState = NO_HARD_STATE;
    this.repairing = true;
    this.checkpoint = { point: { index: 0 as LogIndex, term: 0 as Term, checksum: 0, membership }, state: [] };
  }

  cutTo(index: number): void {
    for (let at = this.lastIndex; at > index; at--) this.log.delete(at);
    this.lastIndex = Math.min(this.lastIndex, index);
  }

  termAt(index: number): Term | undefined {
    return index === this.checkpoint.point.index ? this.checkpoint.point.term : this.log.get(index)?.term;
  }

  /** Returns what a host would read from this disk at start-up. */
  recover(): CoreOptions['state'] {
    const { point } = this.checkpoint;
    const log: { index: LogIndex; term: Term; checksum: number }[] = [];
    const memberships: { index: LogIndex; membership: Membership }[] = [];
    for (let at = point.index + 1; at <= this.lastIndex; at++) {
      const entry = this.log.get(at)!;
      log.push({ index: entry.index, term: entry.term, checksum: chainChecksum(entry.record) });
      if (entry.kind !== 'membership') continue;
      memberships.push({ index: entry.index, membership: decodeMembership(entry.body)! });
    }
    return {
      kind: 'recovered',
      repairing: this.repairing,
      state: {
        hardState: this.hardState ?? NO_HARD_STATE,
        snapshot: point,
        log,
        memberships,
        commitIndex: point.index,
      },
    };
  }
}

/** The callbacks through which a node reports to its creator. */
export interface NodeEvents {
  /** Called when `message` leaves the node. */
  send(node: CoreNode, message: PeerMessage): void;
  applied?(node: CoreNode, entry: Entry): void;
  /** Called after every step. */
  stepped?(node: CoreNode): void;
  effects?(node: CoreNode, effects: Effects): void;
}

export class CoreNode {
  readonly id: NodeId;
  readonly disk: SimDisk;
  readonly #options: Omit<CoreOptions, 'state'>;
  /** The number of repairs so far, across restarts. */
  #repairs = 0;
  readonly #events: NodeEvents;
  readonly #firstLeader: NodeId | undefined;
  #core: RaftCore | undefined;
  readonly effects = new Effects();
  /** Batches that are not on disk yet, oldest first. */
  writes: WriteBatch[] = [];
  loads: { readonly to: NodeId; readonly entries: readonly Entry[] }[] = [];
  applied: string[] = [];
  appliedIndex = 0;
  /** Received checkpoints that the core has not accepted or rejected yet, by index. */
  readonly #received = new Map<number, Checkpoint>();
  #lastBeatAt = 0;
  #restartElectionTimer = false;

  constructor(
    id: NodeId,
    first: { readonly membership: Membership; readonly firstLeader?: NodeId | undefined },
    options: Partial<CoreOptions>,
    events: NodeEvents,
  ) {
    this.id = id;
    this.disk = new SimDisk(first.membership);
    this.#events = events;
    this.#firstLeader = first.firstLeader;
    this.#options = {
      electionTimeoutMinMs: ELECTION_TIMEOUT_MIN_MS,
      repairNumber: () => ++this.#repairs,
      ...options,
      node: id,
      group: GROUP,
    };
    this.#create({ kind: 'created', membership: first.membership, firstLeader: first.firstLeader }, 0);
  }

  #create(state: CoreOptions['state'], now: number): void {
    this.#core = new RaftCore({ ...this.#options, state });
    this.#core.start(now, this.effects);
    this.#events.stepped?.(this);
  }

  get core(): RaftCore {
    if (this.#core === undefined) throw new Error(`${this.id} is down`);
    return this.#core;
  }

  get isUp(): boolean {
    return this.#core !== undefined;
  }

  step(input: RaftInput, now: number): void {
    this.core.step(this.#withoutStall(input, now), now, this.effects);
    this.#events.stepped?.(this);
  }

  /** As the host's clock does, it doesn't count a stall of this node as silence of its peers. */
  #withoutStall(input: RaftInput, now: number): RaftInput {
    if (!this.core.isLeader || this.core.hibernating) this.#lastBeatAt = now;
    if (input.kind !== 'heartbeatTimeout') return input;
    const hasStalled = now - this.#lastBeatAt >= ELECTION_TIMEOUT_MIN_MS;
    this.#lastBeatAt = now;
    return hasStalled ? { ...input, nodeContact: () => now } : input;
  }

  takeElectionTimerRestart(): boolean {
    const restart = this.#restartElectionTimer;
    this.#restartElectionTimer = false;
    return restart;
  }

  /** Carries out the effects of all steps since the last call. Disk writes are only queued. */
  drain(): void {
    const { effects } = this;
    this.#events.effects?.(this, effects);
    if (effects.restartElectionTimer) this.#restartElectionTimer = true;
    for (const message of effects.send) this.#events.send(this, message);
    const install = effects.install && {
      checkpoint: this.#received.get(effects.install.snapshot.index)!,
      keepLog: effects.install.keepLog,
    };
    if (install !== undefined) {
      this.applied = [...install.checkpoint.state];
      this.appliedIndex = install.checkpoint.point.index;
    }
    if (effects.needsDisk || effects.sendOncePersisted.length > 0) {
      const { hardState, repaired } = effects;
      const messages = [...effects.sendOncePersisted];
      this.writes.push({ hardState, install, append: [...effects.append], repaired, messages });
    }
    for (const entry of effects.apply) {
      this.appliedIndex = entry.index;
      if (entry.kind === 'normal') this.applied.push(entry.body.toString('latin1'));
      this.#events.applied?.(this, entry);
    }
    for (const { to, from, through, maxBytes } of effects.load) {
      const entries: Entry[] = [];
      let bytes = 0;
      for (let at = from as number; at <= through && bytes < maxBytes; at++) {
        const entry = this.disk.log.get(at);
        if (entry === undefined) break;
        entries.push(entry);
        bytes += entry.record.length;
      }
      this.loads.push({ to, entries });
    }
    effects.clear();
  }

  /** Completes the oldest disk write. Messages that depend on it leave only now. */
  completeWrite(now: number): void {
    const batch = this.writes.shift();
    if (batch === undefined) return;
    this.disk.write(batch);
    const { point } = this.disk.checkpoint;
    const last = batch.append[batch.append.length - 1] ?? (batch.install && point);
    const index = last?.index ?? (0 as LogIndex);
    this.step({ kind: 'persisted', index, term: last?.term ?? (0 as Term), hardState: batch.hardState }, now);
    for (const message of batch.messages) this.#events.send(this, message);
  }

  completeLoad(now: number): void {
    const load = this.loads.shift();
    if (load !== undefined) this.step({ kind: 'loaded', ...load }, now);
  }

  /** Makes a durable checkpoint of the applied state, and allows the core to drop the log up to its index. */
  checkpoint(now: number): void {
    const index = Math.min(this.appliedIndex, this.disk.lastIndex) as LogIndex;
    const point = index === this.appliedIndex ? this.core.snapshotPoint(index) : undefined;
    if (point === undefined || index <= this.disk.checkpoint.point.index) return;
    this.disk.checkpoint = { point, state: [...this.applied] };
    this.step({ kind: 'compact', index }, now);
  }

  receiveCheckpoint(from: NodeId, checkpoint: Checkpoint, now: number): void {
    this.#received.set(checkpoint.point.index, checkpoint);
    this.step({ kind: 'snapshotReceived', from, snapshot: checkpoint.point }, now);
  }

  /**
   * Ends the process. The first `written` of its unfinished writes still reached the disk, but the core was not told.
   */
  crash(written = 0): void {
    for (const batch of this.writes.splice(0, written)) this.disk.write(batch);
    this.#core = undefined;
    this.writes = [];
    this.loads = [];
    this.effects.clear();
    this.#received.clear();
    this.#restartElectionTimer = false;
  }

  restart(now: number): void {
    this.applied = [...this.disk.checkpoint.state];
    this.appliedIndex = this.disk.checkpoint.point.index;
    const neverWritten = this.disk.hardState === undefined && this.disk.lastIndex === 0 && !this.disk.repairing;
    const { membership } = this.disk.checkpoint.point;
    if (neverWritten) this.#create({ kind: 'created', membership, firstLeader: this.#firstLeader }, now);
    else this.#create(this.disk.recover(), now);
  }
}
