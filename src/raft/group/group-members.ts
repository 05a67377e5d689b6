/**
 * Lists the members of a Raft group, as far as this node knows them. Before the first leader is known, that includes
 * nodes that may be members.
 */
import type { NodeId } from '../../base/brand.ts';
import { isMajority } from '../../base/majority.ts';
import { isJoint, isVoter, members, voterSets } from '../core/membership.ts';
import type { Membership } from '../../storage/format/index.ts';
import type { NodeView } from './node-view.ts';

export class GroupMembers {
  readonly #node: NodeView;
  readonly #membership: () => Membership;
  #all: readonly NodeId[];
  /** See `GroupOptions.others`. Empty once a leader is known. */
  #others: readonly NodeId[];
  /** The latest `GroupOptions.others`, also after a leader is known. Undefined if the group has no such list. */
  #holders: readonly NodeId[] | undefined;

  /** `membership`: returns the core's current membership. */
  constructor(node: NodeView, membership: () => Membership, others: readonly NodeId[] | undefined) {
    this.#node = node;
    this.#membership = membership;
    this.#all = members(membership());
    this.#others = others ?? [];
    this.#holders = others;
  }

  /** All members, sorted, as of the last `refresh`. */
  get all(): readonly NodeId[] {
    return this.#all;
  }

  /** True if this node is the only member, and no other possible member is known. */
  get isAlone(): boolean {
    return this.#all.length === 1 && this.#all[0] === this.#node.node && this.#others.length === 0;
  }

  /** Members and possible members: this node asks all of them what they remember about it. */
  get relatives(): readonly NodeId[] {
    return this.#others.length === 0 ? this.#all : [...this.#all, ...this.#others];
  }

  /** True if the group was taken from `node`, whatever the log of that node says. */
  hasLeft(node: NodeId): boolean {
    return this.#holders?.includes(node) === false;
  }

  get isVoter(): boolean {
    return isVoter(this.#membership(), this.#node.node);
  }

  /** The membership's sets of voters. Outside a change of members, the possible members make a second set. */
  get voterSets(): readonly (readonly NodeId[])[] {
    const membership = this.#membership();
    const sets = voterSets(membership);
    if (isJoint(membership) || this.#others.length === 0) return sets;
    return [...sets, [...new Set([...membership.voters, ...this.#others])]];
  }

  /** True if a majority's nodes were heard from recently. */
  get reachesMajority(): boolean {
    return this.voterSets.every((voters) => isMajority(voters, (voter) => this.#node.isAlive(voter)));
  }

  /** True if `voter` completes a majority that the other reachable voters don't form. */
  isNeededForMajority(voter: NodeId): boolean {
    const isOtherAlive = (node: NodeId): boolean => node !== voter && this.#node.isAlive(node);
    // In a change of members, the replica with the last copy of a record may be about to leave.
    const { voters, outgoing } = this.#membership();
    return outgoing.length === 0 && voters.includes(voter) && !isMajority(voters, isOtherAlive);
  }

  /**
   * Replaces the list of possible members. Nodes of the first list may have been removed permanently, and must not be
   * waited for.
   */
  reviseOthers(nodes: readonly NodeId[]): void {
    this.#holders = nodes;
    if (this.#others.length > 0) this.#others = nodes;
  }

  /** The core's status changed, or the core was replaced. */
  refresh(hasLeader: boolean): void {
    this.#all = members(this.#membership());
    if (hasLeader) this.#others = [];
  }
}
