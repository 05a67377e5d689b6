/**
 * Owns the catalogue on one node, for simulations in which streams change their members. It runs the product's meta
 * group, and the code that opens and moves the groups of streams. Requests between nodes use the simulated network,
 * which can lose them.
 */
import type { NodeId } from '../../../src/base/brand.ts';
import { UnavailableError } from '../../../src/base/errors.ts';
import type { Logger } from '../../../src/base/logger.ts';
import { CatalogueCurrency } from '../../../src/cluster/catalogue/catalogue-currency.ts';
import { HeldGroups } from '../../../src/cluster/held-groups.ts';
import { MetaKeeper } from '../../../src/cluster/meta/meta-keeper.ts';
import { MetaMember } from '../../../src/cluster/meta/meta-member.ts';
import { Reconfigurator } from '../../../src/cluster/reconfigurator.ts';
import type { RequestHandler, StreamAssignment } from '../../../src/cluster/types.ts';
import { Rehoming } from '../../../src/jetstream/upkeep/rehoming.ts';
import type { SimulatedRuntime } from '../virtual-time.ts';
import type { GroupHandle, GroupId, RaftHost, StateMachine } from '../../../src/raft/index.ts';

const REQUEST_TIMEOUT_MS = 500;
const RETRY_MS = 50;
const REVIEW_MS = 200;
const NO_BODY = Buffer.alloc(0);

export interface CataloguePartOptions {
  readonly node: NodeId;
  readonly voters: readonly NodeId[];
  readonly host: RaftHost;
  readonly runtime: SimulatedRuntime;
  readonly logger: Logger;
  /** Returns whether both processes run and can reach each other. */
  readonly isLinked: (a: NodeId, b: NodeId) => boolean;
  /** Runs `task` on the node `to` after the network's delay, unless the network loses it. */
  readonly carry: (to: NodeId, task: (peer: CataloguePart) => void) => void;
  readonly machine: (assignment: StreamAssignment, group: GroupHandle) => StateMachine;
  readonly opened: (assignment: StreamAssignment) => void;
  readonly leaving: (group: GroupId) => void;
  /** Moves a stream from a removed node to another one. */
  readonly rehome: (part: CataloguePart, assignment: StreamAssignment, node: NodeId) => Promise<void>;
}

export class CataloguePart {
  readonly meta: MetaMember;
  readonly keeper: MetaKeeper;
  readonly #options: CataloguePartOptions;
  readonly #held: HeldGroups;
  readonly #reconfigurator: Reconfigurator;
  readonly #rehoming: Rehoming;
  readonly #handlers = new Map<string, RequestHandler>();

  constructor(options: CataloguePartOptions) {
    this.#options = options;
    const { node, host, runtime, logger, isLinked } = options;
    const isUp = (peer: NodeId): boolean => peer === node || isLinked(node, peer);
    this.meta = new MetaMember(host, {
      runtime,
      clusterName: 'simulation',
      members: () => options.voters.filter((voter) => !this.meta.catalogue.wasRemoved(voter)),
      describe: (peer) => ({ online: isUp(peer), jetstream: true, tags: [] }),
      statusChanged: () => {
        this.keeper.review();
      },
    });
    this.keeper = new MetaKeeper({
      meta: this.meta,
      runtime,
      logger,
      isUp,
      zoneOf: () => undefined,
      metaId: () => 'meta',
      hasFirstVersion: () => false,
    });
    const requests = {
      serve: (service: string, handler: RequestHandler) => void this.#handlers.set(service, handler),
      request: (to: NodeId, service: string, body: Buffer) => this.#request(to, service, body),
    };
    const currency = new CatalogueCurrency({
      runtime,
      requests,
      status: () => this.meta.status,
      leader: () => this.meta.status?.leader,
      barrier: () => this.meta.writer.barrier(),
      nextGroup: () => this.meta.catalogue.nextGroup,
      newGroupsBeginAt: (first) => {
        host.newGroupsBeginAt(first);
      },
    });
    this.#held = new HeldGroups({
      ...options,
      catalogue: this.meta.catalogue,
      catalogueIsCurrent: () => currency.whenCurrent(),
      // Nodes of this simulation don't report leaders to each other, and no majority of disks is lost.
      leaderOf: (group) => this.meta.catalogue.streamOfGroup(group)?.members[0],
    });
    this.#reconfigurator = new Reconfigurator({
      node,
      runtime,
      logger,
      assignment: (group) => this.meta.catalogue.streamOfGroup(group),
      group: (group) => host.group(group),
      settle: async ({ account, name, generation }) => {
        const body = Buffer.from(JSON.stringify({ account, name, generation }));
        await this.#request(this.#leader(), 'settle', body);
      },
    });
    requests.serve('settle', async (_from, body) => {
      const told = JSON.parse(body.toString()) as { account: string; name: string; generation: number };
      await this.meta.writer.change({ kind: 'settleStream', ...told });
      return NO_BODY;
    });
    requests.serve('comeBack', async (from) => {
      await this.keeper.comeBack(from);
      return NO_BODY;
    });
    this.#rehoming = new Rehoming({
      runtime,
      catalogue: this.meta.catalogue,
      leadsMeta: () => this.meta.status?.ready === true,
      replace: (assignment, from) => options.rehome(this, assignment, from),
    });
    this.meta.catalogue.onChange(({ previous, current }) => {
      const { group } = (current ?? previous)!;
      this.#reconfigurator.review(group);
      this.#held.review(group);
    });
  }

  get runtime(): SimulatedRuntime {
    return this.#options.runtime;
  }

  async start(): Promise<void> {
    await this.meta.open({ voters: this.#options.voters, learners: [] });
    void this.#held.start();
    this.#rehoming.start();
    this.#comeBack();
    this.#keepReviewing();
  }

  /** Reviews the links regularly, as the simulation sends no notifications about them. */
  #keepReviewing(): void {
    this.keeper.review();
    // Clients wait for some of the streams, which changes the order after a start.
    const { catalogue } = this.meta;
    for (const account of catalogue.accounts()) {
      for (const { group } of catalogue.streams(account)) if (group % 2 === 0) this.#held.prefer(group);
    }
    this.#options.runtime.after(REVIEW_MS, () => {
      this.#keepReviewing();
    });
  }

  statusChanged(group: GroupId): void {
    this.#reconfigurator.review(group);
  }

  #leader(): NodeId {
    const leader = this.meta.status?.leader;
    if (leader === undefined) throw new UnavailableError('notLeader', 'there is no meta leader');
    return leader;
  }

  /**
   * Asks the meta leader to add the node again if it was removed while it was down. Repeats this until it is answered.
   */
  #comeBack(): void {
    const again = (): void =>
      void this.#options.runtime.after(RETRY_MS, () => {
        this.#comeBack();
      });
    const leader = this.meta.status?.leader;
    if (leader === undefined) again();
    else if (leader !== this.#options.node) this.#request(leader, 'comeBack', NO_BODY).catch(again);
  }

  #request(to: NodeId, service: string, body: Buffer): Promise<Buffer> {
    const { node, runtime, carry } = this.#options;
    if (to === node) return this.serve(node, service, body);
    return new Promise((resolve, reject) => {
      const timer = runtime.after(REQUEST_TIMEOUT_MS, () => {
        reject(new UnavailableError('timeout', `${to} did not answer`));
      });
      carry(to, (peer) => {
        peer.serve(node, service, body).then(
          (answer) => {
            peer.#options.carry(node, () => {
              timer.cancel();
              resolve(answer);
            });
          },
          (error: unknown) => {
            peer.#options.carry(node, () => {
              timer.cancel();
              reject(new UnavailableError('failed', String(error)));
            });
          },
        );
      });
    });
  }

  async serve(from: NodeId, service: string, body: Buffer): Promise<Buffer> {
    return this.#handlers.get(service)!(from, body);
  }
}
