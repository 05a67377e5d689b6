/**
 * Makes this node a member of the meta group: it opens the stored group, forms a new one with other nodes
 * (formation.ts), or joins an existing one. It leaves a group only if that has no streams, to enter another one.
 */
import type { NodeId } from '../../base/brand.ts';
import { reportIfBug } from '../../base/caught-bugs.ts';
import { StorageError } from '../../base/errors.ts';
import { type Logger, logSentence } from '../../base/logger.ts';
import { majorityOf } from '../../base/majority.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import { type GroupId, META_GROUP, type RaftHost } from '../../raft/index.ts';
import { GROWN } from '../cluster-identity.ts';
import { FOUNDERS_LATE_MS, JOIN_RETRY_MS, JOIN_TIMEOUT_MS } from '../time-limits.ts';
import { Formation } from './formation.ts';
import type { MetaGroup } from './formation-protocol.ts';
import { randomBase62 } from '../catalogue/group-name.ts';
import type { KnownNodes } from '../known-nodes.ts';
import type { MetaKeeper } from './meta-keeper.ts';
import type { MetaMember } from './meta-member.ts';
import { StoredIdentity } from './stored-identity.ts';
import type { DurableState } from '../node-state.ts';
import { Renaming } from '../renaming.ts';
import type { Calls } from '../calls.ts';
import { StateKeeper } from '../state-keeper.ts';
import { UNNAMED_NODE } from '../types.ts';

const META_ID_CHARS = 16;
const ALL_GROUPS = 0xffff_ffff;

export interface MetaJoinerOptions {
  readonly knownNodes: KnownNodes;
  readonly meta: MetaMember;
  readonly keeper: MetaKeeper;
  readonly calls: Calls;
  readonly runtime: Runtime;
  readonly logger: Logger;
  readonly state: DurableState;
  readonly fatal: (error: Error) => void;
  readonly host: RaftHost;
  readonly metaLeader: () => NodeId | undefined;
  /** See `ClusterNode.catalogueIsCurrent`. */
  readonly catalogueIsCurrent: () => Promise<void>;
  /** Called when the meta group has been deleted on this node. */
  readonly left: () => void;
}

export class MetaJoiner {
  /** Undefined unless this node was a single server without a name. */
  renaming: Renaming | undefined;
  readonly #options: MetaJoinerOptions;
  readonly #startedMs: number;
  #keeper: StateKeeper | undefined;
  #identity: StoredIdentity | undefined;
  #formation: Formation | undefined;
  /** True when the group is open or being opened, so that no other way must be started. */
  #entered = false;
  #joining = false;
  /** True if this process started with a stored group, and has not confirmed yet that it still belongs to it. */
  #isUnconfirmed = false;
  #isHeldBack = false;
  #isLeaving = false;
  #hasLoggedConflict = false;
  #timer: Timer | undefined;
  #stopped = false;

  constructor(options: MetaJoinerOptions) {
    this.#options = options;
    this.#startedMs = options.runtime.monotonicMs();
    options.calls.serve('join', (_question, from) => options.keeper.join(from));
    options.calls.serve('observe', (_question, from) => options.keeper.observe(from));
    options.calls.serve('comeBack', (_question, from) => options.keeper.comeBack(from));
  }

  /** Loads the stored state. Resolves with the addresses of other nodes before the restart. @throws {StorageError} */
  async load(): Promise<ReadonlyMap<NodeId, string>> {
    const { state, fatal, meta } = this.#options;
    this.#keeper = await StateKeeper.open(state, fatal);
    this.#identity = new StoredIdentity(this.#keeper, {
      ...this.#options,
      changed: () => {
        // The log with which the meta group continues may not know this node. The leader then admits it again.
        this.#isUnconfirmed = !meta.catalogue.wasRemoved(meta.node);
        this.reconsider();
      },
    });
    return this.#keeper.state.addresses;
  }

  /**
   * Opens the stored meta group. Without one, this node is ready to form or join a group afterwards. @throws
   * {StorageError}
   */
  async recover(): Promise<void> {
    const { host, knownNodes } = this.#options;
    // A node without JetStream stores nothing, so it can't help to form a group. It can only receive the catalogue of
    // an existing one.
    if (!knownNodes.self.jetstream) return;
    if ((await host.storedGroups()).includes(META_GROUP)) await this.#reopen();
    if (!this.#entered) this.#prepareFormation();
  }

  /**
   * Leaves this node's cluster for one that grew from a single server, unless that would lose a stream. A crash leaves
   * the node in its old cluster, which it then leaves again, or in none.
   */
  async giveWay(): Promise<void> {
    const { knownNodes, logger, fatal } = this.#options;
    const keeper = this.#keeper!;
    const { formed, formerIds } = keeper.state;
    if (this.#isLeaving || this.#options.meta.status === undefined || formed === undefined) return;
    this.#isLeaving = true;
    try {
      // Without its accepted value, a node that has no stored group does not open this one again.
      if (keeper.state.accepted !== undefined && !(await this.#knowsStreams())) {
        await keeper.update({ promised: undefined, acceptedBallot: undefined, accepted: undefined });
      }
      if (formerIds.length > 0 || (await this.#knowsStreams())) this.#logConflict();
      else if (!this.#stopped) {
        await this.#leave();
        if (knownNodes.self.jetstream) this.#prepareFormation();
        knownNodes.leave(formed.id);
        logger.info({ metaId: formed.id }, 'meta.left');
      }
    } catch (error) {
      if (!this.#stopped) fatal(error as Error);
    }
    this.#isLeaving = false;
  }

  /** The cluster was rescued, or founded again. Its log may differ from this node's, and need not name this node. */
  async #observeAgain(): Promise<void> {
    if (this.#isLeaving || this.#options.meta.status === undefined) return;
    this.#isLeaving = true;
    await this.#leave().catch(this.#options.fatal);
    this.#isLeaving = false;
    this.reconsider();
  }

  async #knowsStreams(): Promise<boolean> {
    const { host, meta } = this.#options;
    const closed = await host.storedGroups();
    const held = [...closed, ...Array.from(host.groups(), ({ id }) => id)];
    return meta.catalogue.accounts().length > 0 || held.some((group) => group !== META_GROUP);
  }

  #logConflict(): void {
    if (this.#hasLoggedConflict) return;
    this.#hasLoggedConflict = true;
    const text =
      'A route leads to a cluster that grew from a single server, but the cluster of this node has streams of its ' +
      'own; back them up and delete them, and this node joins the other cluster';
    this.#options.logger.error(logSentence(text), 'cluster.conflict');
  }

  async #leave(): Promise<void> {
    await this.#options.meta.destroy();
    this.#entered = false;
    this.#isUnconfirmed = false;
    this.#options.left();
  }

  #prepareFormation(): void {
    const { knownNodes, calls, runtime, logger } = this.#options;
    const keeper = this.#keeper!;
    this.#formation = new Formation({
      knownNodes,
      calls,
      keeper,
      runtime,
      logger,
      formed: (group) => {
        this.#enter(group);
      },
    });
    const { formed, accepted } = keeper.state;
    // The last process stopped after it learned that its group was formed, and before it opened the group.
    if (formed !== undefined && formed.id === accepted?.id) this.#enter(formed);
  }

  /** A node connected, disconnected or reported something new. */
  reconsider(): void {
    if (this.#stopped || this.#keeper === undefined) return;
    this.#rememberAddresses(this.#keeper);
    this.identity.review();
    if (this.#isUnconfirmed) void this.#confirmMembership();
    const metaId = this.#metaIdOfPeers();
    if (this.#entered) {
      // A node without JetStream has no identity to be refused for: it follows its peers.
      if (metaId === undefined || metaId === this.#keeper.state.formed?.id || this.#options.knownNodes.self.jetstream)
        return;
      void (metaId.startsWith(GROWN) ? this.giveWay() : this.#observeAgain());
      return;
    }
    if (this.#formation === undefined) {
      if (metaId !== undefined && !this.#options.knownNodes.self.jetstream) void this.#join(metaId);
      return;
    }
    if (metaId === undefined) void this.#formation.reconsider();
    else if (this.#keeper.state.accepted?.id === metaId) this.#enter(this.#keeper.state.accepted);
    else void this.#join(metaId);
  }

  /** True if this node has the meta group, or is opening it. */
  get isMember(): boolean {
    return this.#entered;
  }

  /** Groups with a lower id existed before this node's store did. None did if the node is one of the founders. */
  get firstGroup(): number {
    const { formed, firstGroup } = this.#keeper!.state;
    return formed?.voters.includes(this.#options.host.node) === false ? firstGroup || ALL_GROUPS : 0;
  }

  /** See `RaftHost.newGroupsBeginAt`. */
  newGroupsBeginAt(firstGroup: GroupId): void {
    // A failed write was already reported as fatal.
    if (this.firstGroup === ALL_GROUPS) void this.#keeper!.update({ firstGroup }).catch(reportIfBug);
  }

  /** Returns the routes and nodes that this node awaits to found a cluster. Undefined: it is not about to found one. */
  awaitedFounders(): readonly string[] | undefined {
    const participants = this.#formation?.participants();
    if (participants === undefined) return undefined;
    const missing = this.#options.knownNodes.missing();
    // A node without routes expects no number of nodes, but never founds a cluster alone.
    const size = Math.max(participants.size, this.#options.knownNodes.self.expectedNodes === 0 ? 2 : 1);
    const isComplete = missing.length > 0 || participants.nodes.length >= size;
    if (isComplete) return missing;
    return [participants.nodes.length === 1 ? 'a second node' : 'nodes in the routes of its peers'];
  }

  /** See `ClusterNode.awaitsFounders`. */
  get awaitsFewFounders(): boolean {
    const { nodes, size } = this.#formation?.participants() ?? { nodes: [], size: 0 };
    const hasWaited = this.#options.runtime.monotonicMs() - this.#startedMs >= FOUNDERS_LATE_MS;
    return hasWaited && nodes.length < size && nodes.length >= majorityOf(size);
  }

  /** Call it only while `awaitedFounders` returns a list. */
  foundWithoutMissing(): Promise<void> {
    this.#options.logger.warn({ missing: this.awaitedFounders() }, 'meta.foundedWithout');
    return this.#formation!.formWithoutMissing();
  }

  /** While it is held back, an empty node does not join: a rescue is about to replace the identity that it would get. */
  holdBack(isHeldBack: boolean): void {
    this.#isHeldBack = isHeldBack;
  }

  /** Call it only after `load`. */
  get identity(): StoredIdentity {
    return this.#identity!;
  }

  stop(): void {
    this.#stopped = true;
    this.#formation?.stop();
    this.#timer?.cancel();
  }

  /** Opens the stored group. It may come from a time as single server, and then has no identity yet. */
  async #reopen(): Promise<void> {
    const { meta, host, runtime, logger, catalogueIsCurrent } = this.#options;
    const keeper = this.#keeper!;
    this.#entered = true;
    await (keeper.state.formed === undefined ? meta.openAlone(logger) : meta.reopen(keeper.state.formed));
    if (keeper.state.formed === undefined && !(await this.#found())) return;
    if (host.node !== UNNAMED_NODE && isAlone(keeper.state.formed!, UNNAMED_NODE)) {
      this.renaming = new Renaming({ host, meta, runtime, catalogueIsCurrent });
      await this.renaming.renameInCatalogue();
    }
    this.identity.present();
    this.#isUnconfirmed = true;
  }

  /** Makes the meta group of a single server that of a cluster. Returns false if it has no streams and is deleted. */
  async #found(): Promise<boolean> {
    const { meta, host, runtime, logger } = this.#options;
    const status = meta.status!;
    if (!isAlone(status, host.node) && !isAlone(status, UNNAMED_NODE)) {
      throw new StorageError('STORAGE_IDENTITY', "the cluster's state file is missing beside a store that has one");
    }
    if (!(await this.#knowsStreams())) {
      // Several such servers may have been given the same routes, and only one can found the cluster.
      await this.#leave();
      return false;
    }
    const id = GROWN + randomBase62(META_ID_CHARS, runtime);
    await this.#keeper!.update({ formed: { id, voters: [...status.voters], learners: [] } });
    logger.info({ metaId: id }, 'meta.founded');
    return true;
  }

  /** Asks the leader to confirm this node's membership, once per process and as soon as a leader is known. */
  async #confirmMembership(): Promise<void> {
    const { knownNodes, metaLeader, calls, logger } = this.#options;
    const leader = metaLeader();
    if (this.#joining || leader === undefined) return;
    this.#joining = true;
    try {
      if (leader !== knownNodes.self.node) await calls.call(leader, 'comeBack', {}, JOIN_TIMEOUT_MS);
      this.#isUnconfirmed = false;
    } catch (error) {
      reportIfBug(error);
      logger.debug({ leader, reason: String(error) }, 'meta.comeBackFailed');
      this.#retry();
    }
    this.#joining = false;
  }

  #retry(): void {
    if (this.#isStopped()) return;
    this.#timer?.cancel();
    this.#timer = this.#options.runtime.after(JOIN_RETRY_MS, () => {
      this.reconsider();
    });
  }

  /** Enters a group that this node accepted: opens it as one of the first voters, or joins it otherwise. */
  #enter(group: MetaGroup): void {
    if (this.#entered) return;
    if (group.voters.includes(this.#options.knownNodes.self.node)) void this.#open(group);
    else void this.#join(group.id);
  }

  async #open(group: MetaGroup): Promise<void> {
    const { meta, knownNodes, logger, fatal } = this.#options;
    this.#entered = true;
    this.#formation?.stop();
    try {
      await this.#keeper!.update({ formed: group, firstGroup: 0 });
      await meta.open(group);
    } catch (error) {
      // A node that can't open its meta group has no place in the cluster, and its disk may be faulty.
      fatal(error as Error);
      return;
    }
    // A node without JetStream doesn't keep an identity either, so that it can follow a cluster that is formed again.
    if (knownNodes.self.jetstream) this.identity.present();
    logger.info({ metaId: group.id, voters: group.voters, learners: group.learners }, 'meta.opened');
  }

  /** Asks the meta leader to admit this node. Nothing of an earlier membership is stored on it. */
  async #join(metaId: string): Promise<void> {
    const { knownNodes, metaLeader, calls, logger } = this.#options;
    if (this.#joining || this.#entered || this.#stopped) return;
    this.#joining = true;
    const leader = metaLeader();
    if (leader !== undefined && leader !== knownNodes.self.node && !this.#isHeldBack) {
      try {
        const group = await calls.call(leader, knownNodes.self.jetstream ? 'join' : 'observe', {}, JOIN_TIMEOUT_MS);
        if (group.id === metaId && this.#mayJoin(metaId)) await this.#open(group);
      } catch (error) {
        reportIfBug(error);
        // The leader may have lost its quorum, its leadership or the link. The loop repeats the request.
        logger.debug({ leader, reason: String(error) }, 'meta.joinFailed');
      }
    }
    this.#joining = false;
    if (!this.#isEntered()) this.#retry();
  }

  #mayJoin(metaId: string): boolean {
    return !this.#stopped && !this.#entered && !this.#isHeldBack && metaId === this.#metaIdOfPeers();
  }

  #isStopped(): boolean {
    return this.#stopped;
  }

  #isEntered(): boolean {
    return this.#entered;
  }

  /**
   * Identity of the connected nodes' group. Links between nodes of different groups are refused, so the first one is
   * valid for all.
   */
  #metaIdOfPeers(): string | undefined {
    const { knownNodes } = this.#options;
    for (const node of knownNodes.connected()) {
      const metaId = knownNodes.descriptionOf(node)?.metaId ?? '';
      if (metaId !== '') return metaId;
    }
    return undefined;
  }

  #rememberAddresses(keeper: StateKeeper): void {
    const { knownNodes, meta } = this.#options;
    const stored = keeper.state.addresses;
    const addresses = new Map<NodeId, string>();
    // Nodes without a stored identity, such as those without JetStream, find the others by their own routes.
    const members = knownNodes
      .known()
      .filter(({ metaId, jetstream }) => jetstream && metaId !== '' && metaId === knownNodes.self.metaId);
    for (const { node, address } of members) if (node !== knownNodes.self.node) addresses.set(node, address);
    for (const [node, address] of stored) {
      const isNeeded = !meta.catalogue.isRetired(node) && knownNodes.descriptionOf(node)?.jetstream !== false;
      if (!addresses.has(node) && isNeeded) addresses.set(node, address);
    }
    const changed =
      addresses.size !== stored.size || [...addresses].some(([node, address]) => stored.get(node) !== address);
    // These addresses only save a search by the routes. A failed write was already reported as fatal.
    if (changed) void keeper.update({ addresses }).catch(reportIfBug);
  }
}

function isAlone({ voters, learners }: Record<'voters' | 'learners', readonly NodeId[]>, node: NodeId): boolean {
  return voters.length === 1 && voters[0] === node && learners.length === 0;
}
