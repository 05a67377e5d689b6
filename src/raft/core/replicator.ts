/**
 * Decides what a leader sends to each follower, and when: heartbeats, and entries as far as the follower's limits
 * allow. It asks the host to load old entries or to send a checkpoint where a follower needs them.
 *
 * A commit needs only a majority, and a small entry costs a member as much as a large one: a message, a sync and a
 * reply. So a member without which the latest commit was made is *spare*, and gets its entries with the next heartbeat.
 * If a needed member stalls or fails, `holdTimeout` lets the spare one make the commit, and the two change places.
 * Nothing is held back from a member that answers reads.
 */
import type { NodeId } from '../../base/brand.ts';
import { invariant } from '../../base/errors.ts';
import type { AppendEntries } from '../messages.ts';
import { LEASE_GRANT_MS } from '../time-limits.ts';
import type { Entry, LogIndex } from '../types.ts';
import type { Effects } from './effects.ts';
import type { Progress } from './progress.ts';
import type { MemberState } from './member-state.ts';
import type { Rounds } from './rounds.ts';

const NO_ENTRIES: readonly Entry[] = [];

export class Replicator {
  readonly #member: MemberState;
  readonly #peers: ReadonlyMap<NodeId, Progress>;
  readonly #rounds: Rounds;
  /** Digest of the state machine, sent with every message for the followers' hosts to compare. */
  digest = { index: 0 as LogIndex, digest: 0 };
  /** True if the leader has stopped its heartbeats; the last one says so. */
  hibernating = false;
  /** Sent with every message. True: leadership transfers up to the round of that message are over. */
  transfersOver = true;

  constructor(member: MemberState, peers: ReadonlyMap<NodeId, Progress>, rounds: Rounds) {
    this.#member = member;
    this.#peers = peers;
    this.#rounds = rounds;
  }

  /** Sends a heartbeat to every member, with entries if there are any to send. */
  broadcast(effects: Effects): void {
    for (const progress of this.#peers.values()) this.#sendHeartbeat(progress, effects);
  }

  #sendHeartbeat(progress: Progress, effects: Effects): void {
    if (!this.replicate(progress, effects)) this.#sendAppend(progress, NO_ENTRIES, effects);
  }

  replicateAll(effects: Effects): void {
    for (const progress of this.#peers.values()) this.replicate(progress, effects);
  }

  /** Sends the entries that were just appended for `records`, or holds them back from spare members. */
  replicateOrHold(records: readonly Buffer[], effects: Effects): void {
    const { log, limits, now } = this.#member;
    let bytes = 0;
    for (const record of records) bytes += record.length;
    for (const progress of this.#peers.values()) {
      const lacksNoOthers = progress.heldBytes > 0 || progress.nextIndex + records.length > log.lastIndex;
      const isWorthHolding = progress.heldBytes + bytes <= limits.maxHeldBytes;
      const mayLag = progress.isSpare && now >= progress.readsUntil;
      if (mayLag && progress.state.kind === 'replicate' && lacksNoOthers && isWorthHolding) {
        progress.heldBytes += bytes;
      } else {
        this.replicate(progress, effects);
      }
    }
  }

  /** Sends all entries that are held back. */
  sendHeld(effects: Effects): void {
    for (const progress of this.#peers.values()) if (progress.heldBytes > 0) this.replicate(progress, effects);
  }

  /** A member has begun to answer reads, or still does. Sends what may have been held back from it. */
  readsAt(progress: Progress, effects: Effects): void {
    const { now, commitIndex } = this.#member;
    const mayLackNews = now >= progress.readsUntil && (progress.heldBytes > 0 || progress.commitIndex < commitIndex);
    progress.readsUntil = now + LEASE_GRANT_MS;
    if (mayLackNews) this.#sendHeartbeat(progress, effects);
  }

  /** The commit index has advanced. */
  committed(effects: Effects): void {
    const { log, commitIndex } = this.#member;
    for (const progress of this.#peers.values()) {
      progress.isSpare = progress.matchIndex < commitIndex;
      // Later entries carry the new commit index. After the last entry nothing else would.
      if (commitIndex === log.lastIndex && progress.heldBytes === 0) this.#sendHeartbeat(progress, effects);
    }
  }

  /** A member has replied: sends what had to wait for that. */
  replied(progress: Progress, effects: Effects): void {
    if (progress.assumesProbe) {
      progress.assumesProbe = false;
      this.#sendHeartbeat(progress, effects);
      return;
    }
    if (progress.heldBytes > 0 && progress.isSpare) return;
    if (!this.replicate(progress, effects)) this.#sendCommitIndex(progress, effects);
  }

  /** Sends entries that the member lacks, as far as its limits allow. Returns true if anything was sent. */
  replicate(progress: Progress, effects: Effects): boolean {
    const { log, limits } = this.#member;
    progress.heldBytes = 0;
    // A term that is not on disk must not be used in messages: after a crash this node might lead it again, with
    // another log.
    if (!this.#member.termIsDurable) return false;
    let sent = false;
    while (!progress.paused && progress.nextIndex <= log.lastIndex) {
      if (progress.nextIndex <= log.snapshotIndex) {
        progress.needsSnapshot(log.snapshotIndex);
        effects.snapshots.push({ to: progress.node, index: log.snapshotIndex });
        break;
      }
      if (!limits.hasCapacity(progress.node)) break;
      const entries = log.slice(progress.nextIndex, log.lastIndex, limits.maxAppendBytes);
      if (entries === undefined) {
        this.#load(progress, effects);
        break;
      }
      this.#sendAppend(progress, entries, effects);
      sent = true;
    }
    return sent;
  }

  #load(progress: Progress, effects: Effects): void {
    if (progress.loading) return;
    progress.loading = true;
    const { log, limits } = this.#member;
    const through = (log.firstInMemory - 1) as LogIndex;
    invariant(progress.nextIndex <= through, 'only entries that have left memory are loaded');
    effects.load.push({ to: progress.node, from: progress.nextIndex, through, maxBytes: limits.maxAppendBytes });
  }

  #sendAppend(progress: Progress, entries: readonly Entry[], effects: Effects): void {
    if (!this.#member.termIsDurable) return;
    const { log } = this.#member;
    const prevLogIndex = Math.max(progress.nextIndex - 1, log.snapshotIndex) as LogIndex;
    invariant(entries.length === 0 || entries[0]!.index === prevLogIndex + 1, 'entries must follow prevLogIndex');
    const { repair } = progress;
    const message: AppendEntries = {
      kind: 'appendEntries',
      from: this.#member.node,
      to: progress.node,
      term: this.#member.currentTerm,
      prevLogIndex,
      prevLogTerm: log.termAt(prevLogIndex)!,
      leaderCommit: this.#member.commitIndex,
      entries,
      readContext: this.#rounds.latest,
      digestIndex: this.digest.index,
      digest: this.digest.digest,
      hibernate: this.hibernating,
      // Sent only together with the proof that the member's log reaches that far.
      repaired: repair?.throughIndex !== undefined && prevLogIndex >= repair.throughIndex ? repair.number : 0,
      transfersOver: this.transfersOver,
    };
    effects.send.push(message);
    const through = (prevLogIndex + entries.length) as LogIndex;
    progress.sentCommitIndex = Math.min(through, message.leaderCommit) as LogIndex;
    if (entries.length === 0) return;
    let bytes = 0;
    for (const entry of entries) bytes += entry.record.length;
    progress.sent(entries[entries.length - 1]!.index, bytes);
  }

  /** Entries that `#load` requested were read. */
  loaded(to: NodeId, entries: readonly Entry[], effects: Effects): void {
    const progress = this.#peers.get(to);
    if (progress === undefined) return;
    progress.loading = false;
    const first = entries[0];
    const last = entries[entries.length - 1];
    // While they were read, the member may have progressed, the log may have been compacted, or an election may have
    // changed it.
    if (first === undefined || last === undefined || progress.paused || first.index !== progress.nextIndex) return;
    const { log } = this.#member;
    if (first.index <= log.snapshotIndex || log.termAt(last.index) !== last.term) return;
    this.#sendAppend(progress, entries, effects);
    this.replicate(progress, effects);
  }

  /**
   * Tells a member the commit index that could not be sent while it was unclear where the logs match. Otherwise it
   * would wait for the next heartbeat.
   */
  #sendCommitIndex(progress: Progress, effects: Effects): void {
    const { log, commitIndex } = this.#member;
    if (progress.matchIndex !== log.lastIndex || commitIndex !== log.lastIndex) return;
    if (progress.sentCommitIndex < commitIndex) this.#sendAppend(progress, NO_ENTRIES, effects);
  }

  snapshotSent(to: NodeId, index: LogIndex, success: boolean, effects: Effects): void {
    const progress = this.#peers.get(to);
    if (progress === undefined) return;
    progress.snapshotEnded(index, success);
    this.replicate(progress, effects);
  }
}
