/**
 * Carries out an operator's actions on a Raft group of this node: comparing its state with other replicas, verifying
 * its stored records, and the steps of a rescue.
 */
import type { NodeId } from '../../base/brand.ts';
import { StorageError, UnavailableError } from '../../base/errors.ts';
import { pause } from '../../base/runtime.ts';
import { LEASE_GRANT_MS } from '../time-limits.ts';
import { nextSlice } from '../../base/concurrency/slices.ts';
import { VOTE_LEAP } from '../core/member-state.ts';
import { voterSets } from '../core/membership.ts';
import type { Group } from '../group/group.ts';
import type { GroupHost } from '../group/group-host.ts';
import { DataCheck } from '../group/upkeep/data-check.ts';
import { makeMembership } from '../../storage/format/index.ts';
import type {
  Appointment,
  Entry,
  GroupCare,
  LogEnd,
  LogIndex,
  RecordCheck,
  Standing,
  StateDigest,
  Term,
} from '../types.ts';

export class GroupMaintainer implements GroupCare {
  readonly #host: GroupHost<Group>;
  readonly #group: Group;

  constructor(host: GroupHost<Group>, group: Group) {
    this.#host = host;
    this.#group = group;
  }

  standing(): Standing {
    const { core, storage, condition, forkStatus, mayVote, cutLog } = this.#group;
    const unread = cutLog?.unread;
    const isCut =
      unread !== undefined || (core.repairing && storage.staged === undefined && storage.top > core.lastIndex);
    const { membership, hardState } = core;
    const { index, term } = storage.persistent.point;
    const isDamaged = core.repairing
      ? condition.log === 'damaged' || unread !== undefined
      : condition.isDamagedSurvivor;
    return {
      condition: isDamaged ? 'damaged' : core.repairing ? 'behind' : 'whole',
      end: this.entryAt(core.lastIndex)!,
      pagesEnd: { index, term },
      term: Math.max(hardState.term, hardState.voteFloor) as Term,
      voterSets: voterSets(membership),
      mayVote: mayVote && !core.repairing,
      mayCampaign: mayVote && core.mayCampaign,
      awaitsMajority: core.awaitsMajority || core.restoresMajority,
      fork: storage.isForked ? forkStatus.fork : undefined,
      ...(unread && { unread }),
      ...(isCut && { storedThrough: storage.top }),
    };
  }

  get dispensableVoter(): NodeId | undefined {
    return this.#group.core.dispensableVoter;
  }

  async readAgain(): Promise<void> {
    await this.#group.cutLog?.readAgain();
  }

  get ignoredLeader(): NodeId | undefined {
    const { storage, forkStatus } = this.#group;
    return storage.isForked ? forkStatus.ignoredLeader : undefined;
  }

  follow(leader: NodeId): void {
    this.#group.forkStatus.trust(leader);
  }

  entryAt(index: LogIndex): LogEnd | undefined {
    const point = this.#group.core.snapshotPoint(index);
    return point && { index, term: point.term, checksum: point.checksum };
  }

  async *unappliedEntries(): AsyncIterable<Entry> {
    const { core, storage, lastApplied } = this.#group;
    for (let index = (lastApplied + 1) as LogIndex; index <= core.lastIndex; index++) {
      const entry = core.cachedEntry(index) ?? (await storage.readEntry(index));
      if (entry === undefined) {
        if (await storage.cold.isProvenBad(index)) return;
        throw new StorageError('STORAGE_READ', `group ${storage.group}: the disk does not return entry ${index}`);
      }
      if (entry.kind === 'normal') yield entry;
    }
  }

  digests(): readonly StateDigest[] {
    return this.#group
      .comparableDigests()
      .map(([index, state]) => ({ index, state, log: this.#group.core.snapshotPoint(index)?.checksum }));
  }

  async checkRecords(from: LogIndex, maxBytes: number): Promise<RecordCheck> {
    const { storage, upkeep } = this.#group;
    const check = { records: 0, bytes: 0, damaged: [] as LogIndex[] };
    for await (const { next, records, bytes, damaged, isCheckpointDamaged } of new DataCheck(upkeep).steps(from)) {
      check.records += records;
      check.bytes += bytes;
      check.damaged.push(...damaged);
      if (isCheckpointDamaged === true) {
        check.damaged.push(storage.checkpoints.root!.index);
        // The scrubber's next pass mends it.
        this.#host.damageFound(0);
      }
      if (check.bytes >= maxBytes && next > from) return { ...check, next };
      await nextSlice(this.#host.runtime);
    }
    return { ...check, next: undefined };
  }

  async fence(): Promise<void> {
    // The rescue compares the logs before it appoints a leader.
    this.#group.forkStatus.trust('anyLeader');
    await new Promise<void>((resolve) => {
      this.#group.leaveQuorum('fence', resolve);
    });
    // An appointed leader needs no election, which would have waited for the read leases of members that are cut off.
    await pause(this.#host.runtime, LEASE_GRANT_MS);
  }

  async discard(): Promise<void> {
    const group = this.#group;
    while (group.isReplacing) {
      if (!group.isInUse) throw new UnavailableError('closed', `group ${group.id} is closed`);
      await group.condition.changed();
    }
    this.#host.logger.warn({ group: group.id, ...group.core.lastEntry }, 'group.discarded');
    await new Promise<void>((resolve) => {
      group.leaveQuorum('discard', resolve);
    });
  }

  async appoint({ latestTerm, ...members }: Appointment): Promise<void> {
    const group = this.#group;
    // The appointment was repeated, and another member may lead by now.
    if (group.core.currentTerm > latestTerm + VOTE_LEAP) return;
    await group.prepareToLead();
    if (group.isReplacing) throw new UnavailableError('closed', `group ${group.id}: its state is being replaced`);
    group.giveUpCutEntries();
    if (this.dispensableVoter === undefined) group.condition.noteOfLog('doubt');
    const membership = makeMembership(members);
    this.#host.logger.warn({ group: group.id, ...group.core.lastEntry, voters: membership.voters }, 'group.appointed');
    // Rolled-back disks have forgotten their latest terms, which must not be used again.
    group.step({ kind: 'appoint', membership, afterTerm: (latestTerm + VOTE_LEAP) as Term });
  }

  continueAlone(): void {
    const { id, core } = this.#group;
    // Only an operator gives up entries that the disk may still return.
    if (this.#group.cutLog?.unread !== undefined) return;
    this.#group.giveUpCutEntries();
    this.#host.logger.warn({ group: id, ...core.lastEntry }, 'group.goesOnAlone');
    const membership = makeMembership({ voters: [this.#host.node], generation: core.membership.generation });
    this.#group.step({ kind: 'appoint', membership, afterTerm: core.currentTerm });
  }
}
