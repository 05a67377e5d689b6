/**
 * Changes the membership of the meta group, on that group's leader. It admits nodes that ask (as learners), promotes
 * and demotes voters as meta-voters.ts chooses, and removes nodes that the catalogue removed. One change at a time.
 *
 * A removed node stays a learner as long as it is connected. So it learns that its replicas were given to other nodes,
 * deletes them, and its clients are served by the rest of the cluster. When it starts again, it asks to be admitted.
 *
 * A node without JetStream is a learner as long as it is connected, and the catalogue doesn't list it. So it serves its
 * clients like a removed node, and never votes.
 *
 * A node that asks to join without stored data, although the group lists it as a member, has lost its disk. It may have
 * voted or accepted entries before, so it must not continue under its old membership: it is removed first, and returns
 * as a learner without promises.
 */
import type { NodeId } from '../../base/brand.ts';
import { reportIfBug } from '../../base/caught-bugs.ts';
import { UnavailableError } from '../../base/errors.ts';
import type { Logger } from '../../base/logger.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import { Semaphore } from '../../base/concurrency/semaphore.ts';
import type { GroupHandle } from '../../raft/index.ts';
import type { ClusterLevel } from '../cluster-level.ts';
import { META_CHANGE_RETRY_MS, META_CHANGE_TIMEOUT_MS } from '../time-limits.ts';
import type { MetaGroup } from './formation-protocol.ts';
import type { MetaMember } from './meta-member.ts';
import { nextVoters } from './meta-voters.ts';

export interface MetaKeeperOptions {
  readonly meta: MetaMember;
  readonly level: ClusterLevel;
  readonly runtime: Runtime;
  readonly logger: Logger;
  readonly isUp: (node: NodeId) => boolean;
  /** Returns the node's value of `unique_tag`. Undefined: it has none, or is not known. */
  readonly zoneOf: (node: NodeId) => string | undefined;
  readonly metaId: () => string;
}

export class MetaKeeper {
  readonly #options: MetaKeeperOptions;
  /** Membership changes run one at a time. */
  readonly #changes = new Semaphore(1);
  #reviewDue = false;
  #timer: Timer | undefined;
  #stopped = false;

  constructor(options: MetaKeeperOptions) {
    this.#options = options;
  }

  /** Admits a node without stored data of the group. @throws {UnavailableError} */
  join(node: NodeId): Promise<MetaGroup> {
    return this.#changes.run(() => this.#join(node));
  }

  /** Admits a node without JetStream. @throws {UnavailableError} */
  observe(node: NodeId): Promise<MetaGroup> {
    return this.#changes.run(() => {
      const { meta } = this.#options;
      if (meta.catalogue.hasNode(node)) {
        const reason = `${node} holds streams: remove it from the cluster before it runs without them`;
        throw new UnavailableError('refused', reason);
      }
      return this.#addLearner(node);
    });
  }

  /**
   * Confirms a restarted node with stored data, and admits it again if it is no longer a member. @throws
   * {UnavailableError}
   */
  comeBack(node: NodeId): Promise<void> {
    return this.#changes.run(async () => {
      const { meta, logger } = this.#options;
      const handle = meta.leading();
      const known = [...handle.status.voters, ...handle.status.learners].includes(node);
      if (known && meta.catalogue.hasNode(node)) return;
      await meta.writer.changeNode('admit', node);
      const { voters, learners } = handle.status;
      if (!known) await this.#change(handle, { voters, learners: [...learners, node] });
      logger.info({ node }, 'meta.cameBack');
      this.review();
    });
  }

  /**
   * Removes a node from the catalogue and the meta group. Resolves with false if it wasn't there. @throws
   * {UnavailableError}
   */
  async remove(node: NodeId): Promise<boolean> {
    const done = await this.#options.meta.writer.changeNode('remove', node);
    this.review();
    return done;
  }

  /** Checks the membership and the level. Call it when leadership, nodes or links have changed. */
  review(): void {
    if (this.#reviewDue || this.#stopped) return;
    this.#reviewDue = true;
    void this.#changes.run(async () => {
      // The caller may be a callback of the meta group, which must return first.
      await Promise.resolve();
      this.#reviewDue = false;
      try {
        await this.#review();
      } catch (error) {
        reportIfBug(error);
        // Another leader took over, or there is no quorum: the current leader will check again.
        this.#options.logger.debug({ reason: String(error) }, 'meta.membershipUnchanged');
        this.#timer?.cancel();
        this.#timer = this.#options.runtime.after(META_CHANGE_RETRY_MS, () => {
          this.review();
        });
      }
    });
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  async #join(node: NodeId): Promise<MetaGroup> {
    const { meta } = this.#options;
    meta.leading();
    await meta.writer.changeNode('admit', node);
    return this.#addLearner(node);
  }

  /** Makes a node without stored data a learner, whatever it was before. */
  async #addLearner(node: NodeId): Promise<MetaGroup> {
    const { meta, logger } = this.#options;
    const handle = meta.leading();
    const { voters, learners } = handle.status;
    const forgotten = voters.includes(node) || learners.includes(node);
    if (forgotten) await this.#change(handle, without(handle, [node]));
    const others = without(handle, [node]);
    await this.#change(handle, { voters: others.voters, learners: [...others.learners, node] });
    logger.info({ node, forgotten }, 'meta.joined');
    this.review();
    return { id: this.#options.metaId(), voters: [...others.voters], learners: [...others.learners, node] };
  }

  async #review(): Promise<void> {
    const { meta, level, isUp, zoneOf, logger } = this.#options;
    if (this.#stopped || meta.status?.role !== 'leader' || !meta.status.ready) return;
    const handle = meta.leading();
    // The first voters never asked to be admitted: they are admitted now, in one entry with a new cluster's level.
    const unknown = handle.status.voters.filter(
      (node) => !meta.catalogue.hasNode(node) && !meta.catalogue.wasRemoved(node),
    );
    await Promise.all([level.raiseIfFree(), ...unknown.map((node) => meta.writer.changeNode('admit', node))]);
    if (await this.#putOutRemoved(handle)) return;
    const { voters, learners } = handle.status;
    const candidates = learners.filter((node) => isUp(node) && meta.catalogue.hasNode(node));
    const next = nextVoters({ leader: meta.node, voters, candidates, isUp, zoneOf });
    if (next === undefined) return;
    await this.#change(handle, {
      voters: next,
      learners: [...voters, ...learners].filter((node) => !next.includes(node)),
    });
    for (const node of next) if (!voters.includes(node)) logger.info({ node }, 'meta.promoted');
    for (const node of voters) if (!next.includes(node)) logger.info({ node }, 'meta.demoted');
    this.review();
  }

  /**
   * Removes nodes from the group. Returns true if this node had to transfer leadership for that: the next leader
   * continues.
   */
  async #putOutRemoved(handle: GroupHandle): Promise<boolean> {
    const { meta, isUp, logger } = this.#options;
    const { voters, learners } = handle.status;
    const removed = meta.catalogue.removedNodes();
    const observers = removed.filter((node) => isUp(node));
    const put = removed.filter((node) => voters.includes(node) || learners.includes(node) !== observers.includes(node));
    // Learners that the catalogue has never listed are nodes without JetStream.
    const known = (node: NodeId): boolean => meta.catalogue.hasNode(node) || removed.includes(node);
    put.push(...learners.filter((node) => !known(node) && !isUp(node)));
    if (put.length === 0) return false;
    if (voters.includes(meta.node) && removed.includes(meta.node)) {
      await handle.transferLeadership(voters.find((node) => isUp(node) && !removed.includes(node)));
      return true;
    }
    const others = without(handle, [...removed, ...put]);
    await this.#change(handle, { voters: others.voters, learners: [...others.learners, ...observers] });
    logger.info({ removed: put, observers }, 'meta.removed');
    return false;
  }

  async #change(handle: GroupHandle, members: Parameters<GroupHandle['changeMembership']>[0]): Promise<void> {
    const timeout = Promise.withResolvers<never>();
    using _timer = this.#options.runtime.after(META_CHANGE_TIMEOUT_MS, () => {
      timeout.reject(new UnavailableError('timeout', 'the change of members waits for a node that is away'));
    });
    await Promise.race([handle.changeMembership(members), timeout.promise]);
  }
}

function without(
  { status }: GroupHandle,
  nodes: readonly NodeId[],
): { readonly voters: readonly NodeId[]; readonly learners: readonly NodeId[] } {
  return {
    voters: status.voters.filter((node) => !nodes.includes(node)),
    learners: status.learners.filter((node) => !nodes.includes(node)),
  };
}
