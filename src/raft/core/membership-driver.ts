/**
 * Takes a leader through a change of the group's membership (§6): new members first catch up as learners, then old and
 * new majorities decide together, then the new one alone. Each step is a log entry. Only one step is in progress at a
 * time, and none before the leader has committed an entry of its own term.
 *
 * Two voters get a third without the joint step. A leader that finds a joint membership in its log completes the
 * change, even if another leader started it.
 */
import type { NodeId } from '../../base/brand.ts';
import { invariant } from '../../base/errors.ts';
import type { Effects } from './effects.ts';
import { isJoint, isPair, members, type MembershipChange, membershipRecord, sameMembership } from './membership.ts';
import { makeMembership, type Membership } from '../../storage/format/index.ts';
import type { Progress } from './progress.ts';
import type { MemberState } from './member-state.ts';

export class MembershipDriver {
  readonly #member: MemberState;
  readonly #peers: ReadonlyMap<NodeId, Progress>;
  #target: Membership | undefined;

  constructor(member: MemberState, peers: ReadonlyMap<NodeId, Progress>) {
    this.#member = member;
    this.#peers = peers;
  }

  get pending(): boolean {
    return this.#target !== undefined;
  }

  /**
   * Requests a change. Returns false if it is invalid, older than the current membership, or if a change is already
   * past its first step. A change that still waits for learners to catch up is replaced by the new one.
   */
  request(change: MembershipChange): boolean {
    const { membership } = this.#member;
    const { generation = membership.generation } = change;
    if (change.voters.length === 0 || isJoint(membership) || generation < membership.generation) return false;
    this.#target = makeMembership({ ...change, generation });
    return true;
  }

  /** Takes the next step if possible. Returns true if the membership has changed. */
  advance(effects: Effects): boolean {
    const { memberships, membership, commitIndex } = this.#member;
    if (memberships.currentIndex > commitIndex) return false;
    if (isJoint(membership)) {
      this.#append(makeMembership({ ...membership, outgoing: [] }), effects);
      return true;
    }
    const target = this.#target;
    if (target === undefined) return false;
    if (sameMembership(membership, target)) {
      this.#target = undefined;
      effects.membershipOutcome = 'completed';
      return false;
    }
    const next = this.#stepTowards(target);
    if (next === undefined) return false;
    this.#append(next, effects);
    return true;
  }

  #stepTowards(target: Membership): Membership | undefined {
    const { membership: current } = this.#member;
    const { generation } = target;
    const newVoters = target.voters.filter((node) => !current.voters.includes(node));
    if (newVoters.length === 0 && target.voters.length === current.voters.length) return target;
    const known = members(current);
    if (newVoters.some((node) => !known.includes(node))) {
      return makeMembership({ voters: current.voters, learners: [...current.learners, ...newVoters], generation });
    }
    if (!newVoters.every((node) => this.#caughtUp(node))) return undefined;
    if (target.voters.some((node) => this.#peers.get(node)?.repair !== undefined)) return undefined;
    // A joint step from two voters would need both until it ends, so it could not end if the leader failed. Any two of
    // the three include one of the old two, which makes the direct step safe (thesis §4.1). Also see
    // `MemberState.possibleVoters`.
    if (isPair(current) && target.voters.length === 3 && newVoters.length === 1) return target;
    return makeMembership({ voters: target.voters, outgoing: current.voters, learners: target.learners, generation });
  }

  /**
   * A voter that is far behind would cost availability: with it in the majority, commits wait until it has caught up
   * (thesis §4.2.1).
   */
  #caughtUp(node: NodeId): boolean {
    const progress = this.#peers.get(node);
    if (progress === undefined) return node === this.#member.node;
    if (progress.state.kind !== 'replicate') return false;
    return this.#member.log.lastIndex - progress.matchIndex <= this.#member.limits.catchUpEntries;
  }

  #append(membership: Membership, effects: Effects): void {
    const { memberships, log, commitIndex, currentTerm } = this.#member;
    invariant(
      memberships.currentIndex <= commitIndex,
      'a membership must be committed before the next one is appended',
    );
    invariant(
      log.termAt(commitIndex) === currentTerm,
      'a leader must commit in its term before it changes the members',
    );
    invariant(membership.voters.length > 0, 'a group must keep a voter');
    this.#member.appendOwn(membershipRecord(membership), 'membership', effects);
  }
}
