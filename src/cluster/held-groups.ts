/**
 * Opens the stream groups that the catalogue assigns to this node, and deletes those that the node must no longer hold.
 * It works on one step at a time per group, always towards the catalogue's current state.
 *
 * A group that is not stored on this node is either new, or other nodes already have it: then this node joins with an
 * empty log and no vote. The catalogue tells which is the case, provided that it is not older than this process.
 *
 * Only a client's deletion, or a move, destroys a replica. One that the catalogue has lost, or whose number it has given
 * to another stream, is set aside first. So is one of two replicas that was replaced without its consent.
 */
import type { NodeId } from '../base/brand.ts';
import { isClosedStorage, isCorruption, isFailedRead, type StorageError } from '../base/errors.ts';
import { type Logger, logSentence } from '../base/logger.ts';
import type { Runtime } from '../base/runtime.ts';
import { HOPELESS_READS_MS } from '../raft/index.ts';
import type {
  GroupHandle,
  GroupId,
  GroupOptions,
  LogIndex,
  RaftHost,
  SalvagingMachine,
  Standing,
  StateMachine,
} from '../raft/index.ts';
import { holdersOf } from './catalogue/catalogue-state.ts';
import { labelOf, storedReplica } from './catalogue/stream-label.ts';
import { KEEPS_READING } from './rescue/advice.ts';
import type { GivingUp, MessagePosition, Weight } from './rescue/step-messages.ts';
import { REOPEN_MS, SET_ASIDE_RETRY_MS } from './time-limits.ts';
import type { StoredReplica, StreamAssignment, WatchedCatalogue } from './types.ts';

/**
 * Groups processed at the same time while a node starts: enough to keep the disk busy, few enough to serve clients
 * meanwhile.
 */
const STEPS_AT_ONCE = 32;
/**
 * Replaces `STEPS_AT_ONCE` while clients wait for an election. Each of its dozen messages and writes waits for a turn
 * of the event loop, so the turns must be short.
 */
const STEPS_BESIDE_ELECTION = 2;

const SALVAGE_ADVICE = 'run "millrace server rescue" to continue it with what is left';

export interface HeldGroupsOptions {
  readonly node: NodeId;
  readonly catalogue: WatchedCatalogue;
  readonly host: RaftHost;
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** See `ClusterNode.catalogueIsCurrent`. */
  readonly catalogueIsCurrent: () => Promise<void>;
  /** See `Leaders.leaderOf`. */
  readonly leaderOf: (group: GroupId) => NodeId | undefined;
  /** See `Rescue.mayOpen`. */
  readonly mayOpen: (group: GroupId, retry: () => void) => boolean;
  readonly machine: (assignment: StreamAssignment, group: GroupHandle) => StateMachine;
  /** Called when the group takes part in replication on this node. */
  readonly opened: (assignment: StreamAssignment) => void;
  /** Called when the group is about to leave this node. */
  readonly leaving: (group: GroupId) => void;
  /** Sets aside the messages of a closed replica after `shared`, or else all. Resolves when they are durable. */
  readonly setAside: (replica: StoredReplica, shared?: MessagePosition) => Promise<Weight>;
}

export class HeldGroups {
  readonly #options: HeldGroupsOptions;
  /** Groups to process, in the order in which they were added. */
  readonly #due = new Set<GroupId>();
  readonly #busy = new Set<GroupId>();
  /** Groups for which clients wait, until they are open and current. */
  readonly #preferred = new Set<GroupId>();
  /** Groups that must wait for a current catalogue. */
  readonly #awaitingCatalogue = new Set<GroupId>();
  /** Groups that have left this node, and are kept until they have a leader elsewhere. */
  readonly #unclaimed = new Set<GroupId>();
  /** Steps that a rescue has asked for. Each comes before any other of its group. */
  readonly #requested = new Map<GroupId, () => Promise<void>>();
  /** Groups that a rescue has deleted, and that the catalogue on this node may still list. They are not opened again. */
  readonly #orphans = new Set<GroupId>();
  /** Groups that stay closed until an operator has them salvaged, each with its damage. */
  readonly #damaged = new Map<GroupId, string>();
  /** Damaged groups that are due for another attempt, because the disk may return their data now. */
  readonly #toRetry = new Set<GroupId>();
  /** For the damaged groups whose reads fail: when the first and the latest attempt ended. */
  readonly #failedReads = new Map<GroupId, { readonly firstMs: number; readonly lastMs: number }>();
  #catalogueIsCurrent = false;
  #isStartingSteps = false;

  constructor(options: HeldGroupsOptions) {
    this.#options = options;
  }

  /** Call it whenever an assignment changes. */
  review(group: GroupId): void {
    this.#due.add(group);
    this.#next();
  }

  /** Sets a replica aside for a rescue, while its group is closed. */
  giveUp(replica: StoredReplica, { isOrphan, shared }: GivingUp): Promise<Weight> {
    const { group } = replica;
    const step = async (): Promise<Weight> => {
      await this.#close(group);
      const weight = await this.#options.setAside(replica, shared);
      if (isOrphan) this.#orphans.add(group);
      await (isOrphan ? this.#destroy(group) : this.#open(this.#assignmentOf(group)!));
      return weight;
    };
    return this.#request(group, step);
  }

  /** The streams whose only replica is on this node, and can't be proven whole. */
  damaged(): { readonly assignment: StreamAssignment; readonly damage: string }[] {
    return [...this.#damaged].flatMap(([group, damage]) => {
      const assignment = this.#assignmentOf(group);
      return assignment === undefined || !this.#isOnlyReplica(group) ? [] : [{ assignment, damage }];
    });
  }

  /** Why a group that this node should hold is not open. */
  whyClosed(group: GroupId): string {
    const damage = this.#damaged.get(group);
    if (damage === undefined) return 'still recovering';
    if (this.#mayPass(group)) return `reads fail (${damage}); ${KEEPS_READING}`;
    return `its only replica is damaged (${damage}); ${SALVAGE_ADVICE}`;
  }

  #mayPass(group: GroupId): boolean {
    const failed = this.#failedReads.get(group);
    if (failed === undefined) return false;
    const isLasting = this.#options.host.hasCutFiles || failed.lastMs - failed.firstMs >= HOPELESS_READS_MS;
    return !isLasting || !this.#isOnlyReplica(group);
  }

  /** A salvage makes this node the only member, so it must not touch any other group. */
  #isOnlyReplica(group: GroupId): boolean {
    const assignment = this.#assignmentOf(group);
    return assignment !== undefined && (!this.#failedReads.has(group) || holdersOf(assignment).length === 1);
  }

  /** Continues a damaged stream with what is left. Resolves with the machine's report, or undefined if it is not damaged. */
  salvage<R>(
    group: GroupId,
    machine: (assignment: StreamAssignment, handle: GroupHandle) => SalvagingMachine<R>,
    keepUnread: (replica: StoredReplica, indexes: readonly LogIndex[]) => Promise<void>,
  ): Promise<R | undefined> {
    return this.#request(group, async () => {
      const assignment = this.#assignmentOf(group);
      if (assignment === undefined || !this.#damaged.has(group)) return undefined;
      // The disk may return everything by now.
      this.#toRetry.add(group);
      await this.#open(assignment);
      if (!this.#damaged.has(group)) return undefined;
      const { host, logger } = this.#options;
      const names = { id: group, name: assignment.groupName, label: labelOf(assignment) };
      const report = await host.salvageGroup({
        ...names,
        machine: (handle) => machine(assignment, handle),
        keepUnread: (indexes) => keepUnread({ group, groupName: names.name, label: names.label }, indexes),
      });
      logger.error({ account: assignment.account, stream: assignment.name, ...report }, 'stream.salvaged');
      this.#damaged.delete(group);
      await this.#open(assignment);
      return report;
    });
  }

  #request<T>(group: GroupId, step: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const earlier = this.#requested.get(group);
      this.#requested.set(group, async () => {
        await earlier?.();
        await step().then(resolve, reject);
      });
      this.review(group);
    });
  }

  /** See `RescueListener.catalogueContinues`. */
  catalogueContinues(): void {
    for (const group of this.#orphans) this.#due.add(group);
    this.#orphans.clear();
    this.#next();
  }

  /** Call it whenever the known leader of a group changes. */
  leaderChanged(group: GroupId): void {
    if (this.#unclaimed.has(group)) this.review(group);
  }

  /** A client waits for the group: after a start, it is opened and elects its leader before the others. */
  prefer(group: GroupId): void {
    // A new group needs no election, and must not slow down the creation of others.
    if (!this.#options.host.isStored(group)) return;
    if (this.#preferred.size < STEPS_AT_ONCE && (this.#due.has(group) || this.#busy.has(group))) {
      this.#preferred.add(group);
      this.#next();
    }
    this.#options.host.prefer(group);
  }

  /** Call it once. It also finds groups that an earlier process had to delete but didn't. */
  async start(): Promise<void> {
    const { host, catalogue, catalogueIsCurrent } = this.#options;
    this.#reviewAll();
    await catalogueIsCurrent();
    this.#catalogueIsCurrent = true;
    for (const group of this.#awaitingCatalogue) this.#due.add(group);
    this.#awaitingCatalogue.clear();
    this.#reviewAll();
    for (const group of await host.storedGroups()) {
      // A lower number that the catalogue doesn't list may be that of a lost stream, so it stays unless it was deleted.
      if (!catalogue.isGone(group) || this.#wasDeleted(group)) this.#due.add(group);
    }
    this.#next();
  }

  /**
   * True if the group's deletion has begun here, or the catalogue has recorded it. False if the disk fails to tell, in
   * which case the next start asks again.
   */
  #wasDeleted(group: GroupId): boolean {
    const { host, catalogue } = this.#options;
    try {
      return host.isPartlyDeleted(group) || catalogue.wasDeleted(host.nameOf(group) ?? '');
    } catch (error) {
      if (isFailedRead(error) || isCorruption(error)) return false;
      throw error;
    }
  }

  #reviewAll(): void {
    const { catalogue } = this.#options;
    for (const account of catalogue.accounts()) {
      for (const { group } of catalogue.streams(account)) this.#due.add(group);
    }
    this.#next();
  }

  #next(): void {
    // A step that has nothing to wait for calls this again at once. Thousands of those would overflow the stack.
    if (this.#isStartingSteps) return;
    this.#isStartingSteps = true;
    for (const group of this.#preferred) {
      if (!this.#isAwaited(group)) this.#preferred.delete(group);
      else if (this.#due.has(group)) this.#startStep(group);
    }
    // Until the catalogue is current, clients wait for the election of the meta group.
    const limit = this.#preferred.size > 0 || !this.#catalogueIsCurrent ? STEPS_BESIDE_ELECTION : STEPS_AT_ONCE;
    for (const group of this.#due) {
      if (this.#busy.size >= limit) break;
      this.#startStep(group);
    }
    this.#isStartingSteps = false;
  }

  #isAwaited(group: GroupId): boolean {
    const status = this.#options.host.group(group)?.status;
    if (status === undefined) return this.#due.has(group) || this.#busy.has(group);
    // A repair may take long, and clients don't wait for it.
    return !status.current && !status.repairing;
  }

  #startStep(group: GroupId): void {
    if (this.#busy.has(group)) return;
    this.#due.delete(group);
    this.#busy.add(group);
    void this.#settle(group);
  }

  async #settle(group: GroupId): Promise<void> {
    const assignment = this.#assignmentOf(group);
    const { host, logger } = this.#options;
    const requested = this.#requested.get(group);
    this.#requested.delete(group);
    this.#unclaimed.delete(group);
    try {
      if (requested !== undefined) await requested().then(() => this.#due.add(group));
      else if (this.#isLost(group)) await this.#giveUpLost(group);
      else if (assignment === undefined) await this.#leave(group);
      else if (host.group(group) === undefined) await this.#open(assignment);
      // The group may have been opened with an older catalogue, which still listed a node that was removed permanently.
      else if (this.#catalogueIsCurrent) host.reviseOthers(group, this.#othersOf(assignment).nodes);
    } catch (error) {
      // After a stop, the next process takes the step again.
      if (!isClosedStorage(error))
        logger.error({ group, stream: assignment?.name, error: String(error) }, 'stream.notOpened');
    }
    this.#busy.delete(group);
    this.#next();
  }

  /** Undefined if this node must not hold the group. */
  #assignmentOf(group: GroupId): StreamAssignment | undefined {
    const assignment = this.#options.catalogue.streamOfGroup(group);
    const isOurs = assignment !== undefined && holdersOf(assignment).includes(this.#options.node);
    return isOurs && !this.#orphans.has(group) ? assignment : undefined;
  }

  /** True if this node has data of a stream that the catalogue has never known. */
  #isLost(group: GroupId): boolean {
    const { host, catalogue } = this.#options;
    const [name, listed] = [host.nameOf(group), catalogue.streamOfGroup(group)];
    return name !== undefined && (listed === undefined ? group >= catalogue.nextGroup : listed.groupName !== name);
  }

  async #giveUpLost(group: GroupId): Promise<void> {
    await this.#close(group);
    if (this.#catalogueIsCurrent) await this.#setAsideAndDestroy(group);
    else this.#awaitingCatalogue.add(group);
  }

  async #setAsideAndDestroy(group: GroupId): Promise<void> {
    const { host, runtime, setAside } = this.#options;
    const replica = storedReplica(host, group);
    try {
      if (replica !== undefined) await setAside(replica);
    } catch (error) {
      runtime.after(SET_ASIDE_RETRY_MS, () => {
        this.review(group);
      });
      throw error;
    }
    // The stream may have returned to this node meanwhile, in a rescue that counts on this copy.
    const isBack = replica !== undefined && this.#assignmentOf(group)?.groupName === replica.groupName;
    if (!isBack) await this.#destroy(group);
    this.#due.add(group);
  }

  #close(group: GroupId): Promise<void> {
    const { host, leaving } = this.#options;
    if (host.group(group) !== undefined) leaving(group);
    return host.closeGroup(group);
  }

  async #open(assignment: StreamAssignment): Promise<void> {
    const { host, machine, opened } = this.#options;
    const { group, groupName, storage } = assignment;
    if (this.#damaged.has(group) && !this.#toRetry.delete(group)) return;
    // An outdated catalogue must not open a group without a name, which is new or partly deleted. Nor must a group
    // continue alone, because it may have other members.
    const others = this.#othersOf(assignment);
    if (!this.#catalogueIsCurrent && (host.nameOf(group) === undefined || others.nodes.length === 0)) {
      this.#awaitingCatalogue.add(group);
      return;
    }
    const retry = (): void => {
      this.review(group);
    };
    if (others.nodes.length > 0 && !this.#options.mayOpen(group, retry)) return;
    const opening = host.openGroup({
      id: group,
      name: groupName,
      label: labelOf(assignment),
      storage,
      bootstrap: bootstrapOf(assignment),
      others,
      machine: (handle) => machine(assignment, handle),
    });
    try {
      await opening;
    } catch (error) {
      if (!isCorruption(error) && !isFailedRead(error)) throw error;
      this.#keepClosed(assignment, error as StorageError);
      return;
    }
    this.#damaged.delete(group);
    this.#failedReads.delete(group);
    opened(assignment);
    if (this.#preferred.has(group)) host.prefer(group);
    // The assignment may have changed meanwhile.
    this.#due.add(group);
  }

  #keepClosed({ group, account, name: stream }: StreamAssignment, error: StorageError): void {
    const [damage, isKnown, couldPass] = [error.message, this.#damaged.has(group), this.#mayPass(group)];
    this.#damaged.set(group, damage);
    this.#options.leaving(group);
    if (isFailedRead(error)) {
      const lastMs = this.#options.runtime.monotonicMs();
      this.#failedReads.set(group, { firstMs: lastMs, ...this.#failedReads.get(group), lastMs });
      this.#options.runtime.after(REOPEN_MS, () => {
        if (this.#damaged.has(group)) this.#toRetry.add(group);
        this.review(group);
      });
    } else {
      this.#failedReads.delete(group);
    }
    if (isKnown && couldPass === this.#mayPass(group)) return;
    const text = `Stream '${account} > ${stream}' has stopped: ${this.whyClosed(group)}`;
    this.#options.logger.error(
      logSentence(text, { account, stream, damage }),
      this.#mayPass(group) ? 'stream.waitsForDisk' : 'stream.damaged',
    );
  }

  /**
   * The group's other members. If the catalogue is outdated, the group may have changed its members since, so they are
   * not certain.
   */
  #othersOf(assignment: StreamAssignment): NonNullable<GroupOptions['others']> {
    const nodes = holdersOf(assignment).filter((holder) => holder !== this.#options.node);
    return { nodes, areMembers: this.#catalogueIsCurrent && assignment.reconfiguration === undefined };
  }

  async #leave(group: GroupId): Promise<void> {
    const { host, catalogue, node, leaderOf, leaving } = this.#options;
    // Nothing is deleted because of an outdated catalogue.
    if (!this.#catalogueIsCurrent) {
      this.#awaitingCatalogue.add(group);
      return;
    }
    if (host.group(group) === undefined && !host.isStored(group)) return;
    // The disks of the new members may be lost, so that this is the last copy. A rescue then needs it.
    const hasMoved = catalogue.streamOfGroup(group) !== undefined;
    if (hasMoved) this.#unclaimed.add(group);
    if (hasMoved && (leaderOf(group) ?? node) === node) return;
    const standing = host.care(group)?.standing() ?? (await this.#closedStanding(group, hasMoved));
    // The assignment or the leader has changed during that read.
    if (this.#due.has(group)) return;
    this.#unclaimed.delete(group);
    // Its disk was rolled back, and it has stored messages since, of which the catalogue's history knows nothing.
    const hasOwnHistory = standing?.fork?.hasWrites === true;
    // A move changes the voters in both logs. So the other replica has continued alone, and may have unnoticed damage.
    const voters = standing?.voterSets.flat() ?? [];
    const wasReplaced = hasMoved && voters.length === 2 && voters.includes(node);
    leaving(group);
    if (hasOwnHistory || wasReplaced) await host.closeGroup(group).then(() => this.#setAsideAndDestroy(group));
    else await this.#destroy(group);
  }

  /** Undefined if there is nothing that could be set aside. A deleted stream goes even if the disk doesn't return it. */
  async #closedStanding(group: GroupId, hasMoved: boolean): Promise<Standing | undefined> {
    const { host } = this.#options;
    if (storedReplica(host, group) === undefined || (!hasMoved && this.#damaged.has(group))) return undefined;
    return host.stored.standing(group).catch((error: unknown) => {
      if (isCorruption(error) || (isFailedRead(error) && !hasMoved)) return undefined;
      throw error;
    });
  }

  async #destroy(group: GroupId): Promise<void> {
    const { host, catalogue } = this.#options;
    const listed = catalogue.streamOfGroup(group);
    // The stream continues elsewhere, and this node will not hear of its later erasures.
    await host.destroyGroup(group, { erases: listed?.storage === 'file' && listed.config.denyDelete !== true });
    this.#damaged.delete(group);
    this.#failedReads.delete(group);
    this.#options.logger.info({ group }, 'stream.left');
  }
}

/**
 * The first members of a group. If the catalogue has changed the members since, a leader existed, so a majority of the
 * first members has the group and this node joins it.
 */
function bootstrapOf({ generation, members, firstLeader }: StreamAssignment): GroupOptions['bootstrap'] {
  if (generation > 0) return { voters: [], learners: [] };
  return { voters: members, learners: [], firstLeader };
}
