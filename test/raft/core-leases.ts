/** Lets the followers of a simulated group ask for read leases, and checks that no holder lacks a committed entry. */
import assert from 'node:assert/strict';
import type { NodeId } from '../../src/base/brand.ts';
import { Random } from '../sim/random.ts';
import type { CoreNode } from './core-node.ts';

const ASK_CHANCE = 0.3;
const LATE_CHANCE = 0.1;
const LONGEST_DELAY_MS = 400;

/** The present state of the simulation's members. */
export interface LeaseWorld {
  readonly nodes: readonly CoreNode[];
  clockOf(node: CoreNode): number;
  isRunning(node: CoreNode): boolean;
  connected(from: NodeId, to: NodeId): boolean;
}

export class CoreLeases {
  /** How often a member was found holding a lease. */
  held = 0;
  readonly #random: Random;
  readonly #world: LeaseWorld;
  #travelling: { readonly at: number; readonly from: CoreNode; readonly to: CoreNode; arrive(): void }[] = [];
  #time = 0;

  constructor(seed: number, world: LeaseWorld) {
    this.#random = new Random(seed);
    this.#world = world;
  }

  /** Delivers the questions and answers that are due, and asks new ones. */
  tick(time: number): void {
    const world = this.#world;
    this.#time = time;
    const due = this.#travelling.filter(({ at, to }) => at <= time && (world.isRunning(to) || !to.isUp));
    this.#travelling = this.#travelling.filter((each) => !due.includes(each));
    for (const each of due) if (each.to.isUp && world.connected(each.from.id, each.to.id)) each.arrive();
    for (const node of world.nodes) if (world.isRunning(node) && this.#random.chance(ASK_CHANCE)) this.#ask(node);
  }

  check(highestCommit: number): void {
    for (const node of this.#world.nodes) {
      const index = node.isUp ? node.core.leasedIndex(this.#world.clockOf(node)) : undefined;
      if (index === undefined) continue;
      this.held++;
      assert.ok(
        index >= highestCommit,
        `the lease of ${node.id} sees ${index}, but ${highestCommit} was committed before`,
      );
    }
  }

  #ask(follower: CoreNode): void {
    const world = this.#world;
    const { core } = follower;
    const askedAt = world.clockOf(follower);
    const leader = world.nodes.find(({ id }) => id === core.leader);
    if (leader === undefined) return;
    this.#send(follower, leader, () => {
      leader.step({ kind: 'followerReads', node: follower.id, wantsLease: true }, world.clockOf(leader));
      const lease = leader.core.leaseOf(follower.id, world.clockOf(leader));
      if (lease === undefined) return;
      this.#send(leader, follower, () => {
        if (follower.core === core) follower.step({ kind: 'leaseGranted', lease, askedAt }, world.clockOf(follower));
      });
    });
  }

  #send(from: CoreNode, to: CoreNode, arrive: () => void): void {
    const delay = this.#random.chance(LATE_CHANCE) ? this.#random.below(LONGEST_DELAY_MS) : 0;
    this.#travelling.push({ at: this.#time + delay, from, to, arrive });
  }
}
