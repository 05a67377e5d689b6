/**
 * Chooses the nodes for a stream's replicas. Of the suitable nodes it prefers those that are online, then the fittest,
 * then those with the most free space and the fewest replicas. Deterministic: ties are resolved by name.
 */
import type { NodeId } from '../../base/brand.ts';
import { majorityOf } from '../../base/majority.ts';
import { GRADES } from '../../raft/index.ts';

export interface Candidate {
  readonly node: NodeId;
  readonly online: boolean;
  readonly jetstream: boolean;
  readonly isShortOfMemory?: boolean;
  /** See `NodeFitness.gradeOf`. Default: fit. */
  readonly grade?: number;
  readonly tags: readonly string[];
  /**
   * Number of streams of which the node holds a replica, of those among them with several replicas, and of streams that
   * it was chosen to lead first.
   */
  readonly held: number;
  readonly replicated: number;
  readonly led: number;
  /** Bytes that the node may still store in the requested storage; undefined if it has not reported them. */
  readonly availableBytes: number | undefined;
  /** Bytes that it may store there in all. */
  readonly limitBytes?: number | undefined;
}

export interface PlacementRequest {
  readonly replicas: number;
  readonly tags: readonly string[];
  /** Size to which the stream may grow; 0 or less if it has no limit. */
  readonly maxBytes: number;
  /** Nodes that hold the stream and keep it if they are suitable. With fewer replicas, the first of them keep it. */
  readonly keep: readonly NodeId[];
  /** Nodes that must not hold the stream any more. */
  readonly without: readonly NodeId[];
}

/** Rules from the server's configuration for every placement. */
export interface PlacementRules {
  /** Nodes of one stream must have different tags with this prefix; empty for no such rule. */
  readonly uniqueTag: string;
  /** Maximum number of replicas of replicated streams per node; 0 for no limit. */
  readonly maxReplicated: number;
}

export type Placement =
  | { readonly kind: 'placed'; readonly members: readonly NodeId[]; readonly firstLeader: NodeId }
  | { readonly kind: 'noPeers'; readonly reason: string };

type Cause = 'offline' | 'exclude' | 'storage' | 'unique' | 'misc' | 'disabled' | 'tags';

/** A node with this tag gets no streams. */
const NO_JETSTREAM_TAG = '!jetstream';
/**
 * Free capacity is compared in steps of this fraction of the largest one. Otherwise one node would get all small
 * streams.
 */
const CAPACITY_STEPS = 32;
const ALMOST_FULL_SHARE = 1 / 8;
/** Little free capacity, whatever the limit: a node that starts on an almost full disk gets a small one. */
const ALMOST_FULL_BYTES = 1024 ** 3;

/**
 * Chooses nodes. Offline nodes are only chosen if the others already form a quorum, so that the group can elect its
 * leader. With fewer replicas than kept nodes, the first of these are chosen.
 */
export function place(
  request: PlacementRequest,
  candidates: readonly Candidate[],
  rules: PlacementRules = { uniqueTag: '', maxReplicated: 0 },
): Placement {
  const usable = candidates.filter(({ node }) => !request.without.includes(node));
  const causes = new Set<Cause>();
  const fitting = usable.filter((candidate) => {
    const cause = obstacle(candidate, request, rules);
    if (cause !== undefined) causes.add(cause);
    return cause === undefined;
  });
  const ordered = inOrder(request, fitting);
  const chosen = pickDistinct(ordered, request, rules, causes);
  const online = chosen.filter((candidate) => candidate.online);
  if (usable.some((candidate) => !candidate.online)) causes.add('offline');
  if (chosen.length < request.replicas || online.length < majorityOf(request.replicas)) {
    return { kind: 'noPeers', reason: explain(request, usable, causes) };
  }
  const kept = chosen.find(({ node }) => request.keep.includes(node));
  const leader = kept ?? [...online].sort((a, b) => byFitness(a, b) || byLed(a, b))[0]!;
  return { kind: 'placed', members: chosen.map(({ node }) => node).sort(), firstLeader: leader.node };
}

/** Why a node can't hold the stream, independently of the other nodes; undefined if it can. */
function obstacle(candidate: Candidate, request: PlacementRequest, rules: PlacementRules): Cause | undefined {
  if (candidate.tags.includes(NO_JETSTREAM_TAG)) return 'exclude';
  if (!candidate.jetstream) return 'disabled';
  if (!request.tags.every((tag) => hasTag(candidate, tag))) return 'tags';
  // A node that holds the stream already has the necessary capacity.
  if (request.keep.includes(candidate.node)) return undefined;
  if (request.maxBytes > (candidate.availableBytes ?? Infinity)) return 'storage';
  if (candidate.isShortOfMemory === true) return 'storage';
  const crowded = rules.maxReplicated > 0 && request.replicas > 1 && candidate.replicated >= rules.maxReplicated;
  return crowded ? 'misc' : undefined;
}

function inOrder({ keep, replicas }: PlacementRequest, fitting: readonly Candidate[]): Candidate[] {
  const maxAvailable = Math.max(1, ...fitting.map(({ availableBytes }) => availableBytes ?? 0));
  const capacity = ({ availableBytes }: Candidate): number =>
    Math.round(((availableBytes ?? maxAvailable) / maxAvailable) * CAPACITY_STEPS);
  const byLoad = (a: Candidate, b: Candidate): number => {
    if (replicas > 1 && a.replicated !== b.replicated) return a.replicated - b.replicated;
    return capacity(b) - capacity(a) || a.held - b.held || byName(a, b);
  };
  // Sickness passes, but a replica stays.
  const rank = (one: Candidate): number => Math.max(one.grade ?? 0, isAlmostFull(one, maxAvailable) ? GRADES.full : 0);
  const position = ({ node }: Candidate): number => keep.indexOf(node);
  const kept = fitting.filter((one) => position(one) >= 0).sort((a, b) => position(a) - position(b));
  const others = fitting.filter((one) => position(one) < 0);
  const online = others
    .filter((one) => one.online)
    .sort((a, b) => rank(a) - rank(b) || byFitness(a, b) || byLoad(a, b));
  return [...kept, ...online, ...others.filter((one) => !one.online).sort(byLoad)];
}

/** True if the node has little free capacity for its own size, and another has far more. */
function isAlmostFull({ availableBytes = Infinity, limitBytes = 0 }: Candidate, maxAvailable: number): boolean {
  const hasLittle = availableBytes <= Math.max(limitBytes * ALMOST_FULL_SHARE, ALMOST_FULL_BYTES);
  return hasLittle && availableBytes <= maxAvailable * ALMOST_FULL_SHARE;
}

/** Chooses the requested number of nodes in this order, with different values of the unique tag. */
function pickDistinct(
  ordered: readonly Candidate[],
  request: PlacementRequest,
  { uniqueTag }: PlacementRules,
  causes: Set<Cause>,
): Candidate[] {
  // A request for a certain value of the unique tag makes the rule meaningless.
  const isFixed = request.tags.some((tag) => tag.toLowerCase().startsWith(uniqueTag.toLowerCase()));
  if (uniqueTag === '' || isFixed) return ordered.slice(0, request.replicas);
  const taken = new Set<string>();
  const chosen: Candidate[] = [];
  for (const candidate of ordered) {
    if (chosen.length === request.replicas) break;
    const value = uniqueTagOf(candidate, uniqueTag);
    if (value === undefined || taken.has(value)) {
      causes.add('unique');
      continue;
    }
    taken.add(value);
    chosen.push(candidate);
  }
  return chosen;
}

/** Returns the node's tag that starts with `uniqueTag`, in lower case. Undefined: it has none, or there is no such rule. */
export function uniqueTagOf({ tags }: { readonly tags: readonly string[] }, uniqueTag: string): string | undefined {
  if (uniqueTag === '') return undefined;
  return tags.map((tag) => tag.toLowerCase()).find((tag) => tag.startsWith(uniqueTag.toLowerCase()));
}

/** Returns whether the node has a tag. A tag that starts with `!` must be absent. Upper and lower case are equal. */
export function hasTag(candidate: { readonly tags: readonly string[] }, tag: string): boolean {
  const negative = tag.startsWith('!');
  const wanted = (negative ? tag.slice(1) : tag).toLowerCase();
  return candidate.tags.some((own) => own.toLowerCase() === wanted) !== negative;
}

function byFitness(a: Candidate, b: Candidate): number {
  return (a.grade ?? 0) - (b.grade ?? 0);
}

function byLed(a: Candidate, b: Candidate): number {
  return a.led - b.led || a.held - b.held || byName(a, b);
}

function byName(a: Candidate, b: Candidate): number {
  return a.node < b.node ? -1 : 1;
}

const TEXTS: readonly (readonly [Cause, string])[] = [
  ['offline', ', peer offline'],
  ['exclude', ', exclude tag set'],
  ['storage', ', insufficient storage'],
  ['unique', ', server tag not unique'],
  ['misc', ', miscellaneous issue'],
  ['disabled', ', jetstream not enabled in cluster'],
];

/** The reference server's text, with each cause that excluded a node. */
function explain(request: PlacementRequest, candidates: readonly Candidate[], causes: ReadonlySet<Cause>): string {
  let reason = 'no suitable peers for placement';
  for (const [cause, text] of TEXTS) if (causes.has(cause)) reason += text;
  // For each node only the first tag that excludes it.
  const first = candidates.flatMap((candidate) => request.tags.find((tag) => !hasTag(candidate, tag)) ?? []);
  const missing = [...new Set(first)];
  const unmatched = missing.filter((tag) => !tag.startsWith('!'));
  const excluded = missing.filter((tag) => tag.startsWith('!')).map((tag) => tag.slice(1));
  if (unmatched.length > 0) reason += `, tags not matched [${unmatched.map((tag) => `'${tag}'`).join(', ')}]`;
  if (excluded.length > 0) reason += `, tags excluded [${excluded.map((tag) => `'${tag}'`).join(', ')}]`;
  return reason;
}
