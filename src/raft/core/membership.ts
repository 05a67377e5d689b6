/**
 * Owns the members of a group: their encoding in a membership entry, and which membership is in effect. A membership
 * takes effect as soon as it is in the log, committed or not (§6). If its entry is replaced, the previous one is in
 * effect again.
 */
import type { NodeId } from '../../base/brand.ts';
import { FrameReader, FrameWriter } from '../../base/bytes/frame-fields.ts';
import { allocateRecord, RECORD_HEADER_BYTES } from '../record.ts';
import type { LogIndex } from '../types.ts';

/** All lists are sorted and without duplicates. */
export interface Membership {
  readonly voters: readonly NodeId[];
  /** Voters of the old membership during a change (C-old,new); otherwise empty. */
  readonly outgoing: readonly NodeId[];
  /** Members that receive the log but don't vote. One that is also in `outgoing` votes until the change is complete. */
  readonly learners: readonly NodeId[];
  /**
   * Number of the placement decision behind this membership; it never decreases. Decisions may be made outside the
   * group, and a leader that doesn't know the latest one must not undo it.
   */
  readonly generation: number;
}

export interface MembershipChange {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
  /** Default: the generation of the current membership. */
  readonly generation?: number;
}

const MAX_NODES = 4096;
const MAX_NODE_ID_BYTES = 1024;

function sortedUnique(nodes: readonly NodeId[]): NodeId[] {
  return [...new Set(nodes)].sort();
}

export function makeMembership(parts: {
  readonly voters: readonly NodeId[];
  readonly outgoing?: readonly NodeId[];
  readonly learners?: readonly NodeId[];
  readonly generation?: number;
}): Membership {
  const voters = sortedUnique(parts.voters);
  return {
    voters,
    outgoing: sortedUnique(parts.outgoing ?? []),
    learners: sortedUnique(parts.learners ?? []).filter((node) => !voters.includes(node)),
    generation: parts.generation ?? 0,
  };
}

export function isJoint(membership: Membership): boolean {
  return membership.outgoing.length > 0;
}

export function isVoter(membership: Membership, node: NodeId): boolean {
  return membership.voters.includes(node) || membership.outgoing.includes(node);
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

/** `u16 count, (u16 length, utf-8)*` for each of the three lists, and `u32 generation`. */
export function encodeMembership(membership: Membership): Buffer {
  const writer = new FrameWriter();
  for (const list of [membership.voters, membership.outgoing, membership.learners]) {
    writer.u16(list.length);
    for (const node of list) writer.u16(Buffer.byteLength(node)).bytes(Buffer.from(node));
  }
  return writer.u32(membership.generation).finish();
}

/** A record with the membership as its body, to be appended to the log. */
export function membershipRecord(membership: Membership): Buffer {
  const body = encodeMembership(membership);
  const record = allocateRecord(body.length);
  body.copy(record, RECORD_HEADER_BYTES);
  return record;
}

/** Undefined if `body` is malformed: it may come from a peer. */
export function decodeMembership(body: Buffer): Membership | undefined {
  const reader = new FrameReader(body);
  const [voters, outgoing, learners] = [readNodes(reader), readNodes(reader), readNodes(reader)];
  const generation = reader.u32();
  if (voters === undefined || outgoing === undefined || learners === undefined || !reader.isAtEnd) return undefined;
  return makeMembership({ voters, outgoing, learners, generation });
}

function readNodes(reader: FrameReader): NodeId[] | undefined {
  const count = reader.u16();
  if (count > MAX_NODES) return undefined;
  const nodes: NodeId[] = [];
  while (nodes.length < count) {
    const length = reader.u16();
    if (length === 0 || length > MAX_NODE_ID_BYTES) return undefined;
    nodes.push(reader.text(length) as NodeId);
  }
  return nodes;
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
