/**
 * Tracks which membership of a Raft group is in effect. A membership takes effect as soon as it is in the log,
 * committed or not (§6). If its entry is replaced, the previous one is in effect again.
 */
import type { NodeId } from '../../base/brand.ts';
import { invariant } from '../../base/errors.ts';
import {
  allocateRecord,
  encodeMembership,
  type Membership,
  RECORD_HEADER_BYTES,
  sortedUnique,
} from '../../storage/format/index.ts';
import type { LogIndex } from '../types.ts';

export interface MembershipChange {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
  /** Default: the generation of the current membership. */
  readonly generation?: number;
}

export function isJoint(membership: Membership): boolean {
  return membership.outgoing.length > 0;
}

export function isVoter(membership: Membership, node: NodeId): boolean {
  return membership.voters.includes(node) || membership.outgoing.includes(node);
}

/** Sets of voters that must each agree; two sets during a change of membership. */
export function voterSets(membership: Membership): (readonly NodeId[])[] {
  return isJoint(membership) ? [membership.voters, membership.outgoing] : [membership.voters];
}

/** True if the group has exactly two voters, and is not in a joint step. */
export function isPair(membership: Membership): boolean {
  return membership.voters.length === 2 && !isJoint(membership);
}

/** All nodes that receive the log, sorted. Peers are visited in this order. */
export function members(membership: Membership): NodeId[] {
  return sortedUnique([...membership.voters, ...membership.outgoing, ...membership.learners]);
}

export function sameMembership(a: Membership, b: Membership): boolean {
  if (a.generation !== b.generation) return false;
  return sameNodes(a.voters, b.voters) && sameNodes(a.outgoing, b.outgoing) && sameNodes(a.learners, b.learners);
}

function sameNodes(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((node, at) => node === b[at]);
}

/** A record with the membership as its body, to be appended to the log. */
export function membershipRecord(membership: Membership): Buffer {
  const body = encodeMembership(membership);
  const record = allocateRecord(body.length);
  body.copy(record, RECORD_HEADER_BYTES);
  return record;
}

/** The memberships since the snapshot, oldest first; the last one is in effect. */
export class MembershipHistory {
  readonly #steps: { readonly index: LogIndex; readonly membership: Membership }[];

  constructor(index: LogIndex, membership: Membership) {
    this.#steps = [{ index, membership }];
  }

  get current(): Membership {
    return this.#steps[this.#steps.length - 1]!.membership;
  }

  /** Index of the entry with the current membership. */
  get currentIndex(): LogIndex {
    return this.#steps[this.#steps.length - 1]!.index;
  }

  append(index: LogIndex, membership: Membership): void {
    invariant(index > this.currentIndex, 'memberships must follow the order of the log');
    this.#steps.push({ index, membership });
  }

  /** Drops the memberships at `index` and after. Returns true if the current one changed. */
  truncateFrom(index: LogIndex): boolean {
    const before = this.#steps.length;
    while (this.#steps.length > 1 && this.currentIndex >= index) this.#steps.pop();
    return this.#steps.length !== before;
  }

  /** True if `node` is a voter in the membership in effect at `index`, or in any later one. */
  hasVoteSince(index: LogIndex, node: NodeId): boolean {
    if (isVoter(this.at(index), node)) return true;
    return this.#steps.some((step) => step.index > index && isVoter(step.membership, node));
  }

  at(index: LogIndex): Membership {
    let found = this.#steps[0]!;
    for (const step of this.#steps) {
      if (step.index <= index) found = step;
    }
    return found.membership;
  }

  /** Drops the memberships that were replaced at or before `index`. */
  compactTo(index: LogIndex): void {
    while (this.#steps.length > 1 && this.#steps[1]!.index <= index) this.#steps.shift();
  }

  reset(index: LogIndex, membership: Membership): void {
    this.#steps.length = 0;
    this.#steps.push({ index, membership });
  }
}
