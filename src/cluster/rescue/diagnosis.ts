/**
 * Diagnoses one Raft group from what the nodes report about their replicas: whether it can elect a leader, which
 * replica should lead if it can't, and whether that choice needs an operator. Pure.
 */
import type { NodeId } from '../../base/brand.ts';
import { isMajority } from '../../base/majority.ts';
import { type GroupId, type LogEnd, META_GROUP, type Standing } from '../../raft/index.ts';
import { UNNAMED_NODE } from '../types.ts';
import type { NodeSurvey } from './step-messages.ts';
import { standingOf, type Surveys } from './survey.ts';

/** `empty`: the node's store is younger than the group, and has nothing of it. `closed`: the group is not open yet. */
export type Condition = Standing['condition'] | 'empty' | 'closed' | 'silent';

export interface Diagnosis {
  /** The condition of each node that should hold the group. */
  readonly conditions: ReadonlyMap<NodeId, Condition>;
  /** True if the group has a leader, or will get one without help. */
  readonly canElect: boolean;
  /** Nodes that answer and have data of the group, even if they should no longer hold it. */
  readonly copies: readonly NodeId[];
  /** The replica with the best log. */
  readonly best: NodeId | undefined;
  /**
   * The best replica of the other history, if that of `best` has forked in an earlier process. Its log then doesn't tell
   * whether clients have used it, so both must be weighed.
   */
  readonly challenger: NodeId | undefined;
  /** Replicas whose log the best one does not continue. They can't follow it before they have given up their own. */
  readonly diverged: readonly NodeId[];
  /** The diverged replicas whose own history may have messages. They set those aside first. */
  readonly writers: readonly NodeId[];
  /** If rolled-back disks have begun a history of their own, the nodes on the side that does not continue. */
  readonly losers: readonly NodeId[];
  /**
   * True if clients may have written to both histories, so that a person should confirm the choice. With relaxed syncs,
   * a mere power cut can lead to that, and the cluster does not wait.
   */
  readonly isDivided: boolean;
}

interface Replica extends Standing {
  readonly node: NodeId;
}

export function diagnose(group: GroupId, holders: readonly NodeId[], surveys: Surveys): Diagnosis {
  const replicas = [...surveys].flatMap(([node, survey]) => {
    const standing = standingOf(survey, group);
    return standing === undefined ? [] : [{ ...standing, node }];
  });
  const voting = replicas.filter(({ node }) => holders.includes(node) && group in surveys.get(node)!.open);
  const { best: latest, forked } = choose(replicas);
  const isUnweighed = forked.some(({ fork }) => fork!.from.index === 0) && forked.includes(latest!);
  const challenger = isUnweighed ? longest(replicas.filter(({ fork }) => fork === undefined)) : undefined;
  const best = challenger && surveys.get(challenger.node)!.outweighsIn?.has(group) === true ? challenger : latest;
  const diverged = replicas.filter((replica) => replica !== best && hasDiverged(replica, best!, group, surveys));
  const writers = diverged.filter(({ fork }) => fork?.hasWrites !== false);
  const isOtherSide = (replica: Replica): boolean => forked.includes(replica) !== forked.includes(best!);
  const losers = replicas.filter((replica) => isOtherSide(replica) || diverged.includes(replica));
  const isRelaxed = replicas.every(({ node }) => surveys.get(node)!.expectsLoss);
  return {
    conditions: new Map(holders.map((node) => [node, conditionOf(group, surveys.get(node))])),
    canElect: voting.some((replica) => canLead(replica, voting, surveys)),
    copies: [...surveys].flatMap(([node, survey]) => (hasCopy(group, survey) ? [node] : [])),
    best: best?.node,
    challenger: challenger?.node,
    diverged: diverged.map(({ node }) => node),
    writers: writers.map(({ node }) => node),
    losers: losers.map(({ node }) => node),
    isDivided: writers.some(isOtherSide) && !isRelaxed,
  };
}

/**
 * True if waiting gains nothing: the best of all logs has every committed entry that any of the disks has. An empty
 * store is different, because it is also what a wrong mount looks like.
 */
export function needsNoOperator({ conditions, isDivided }: Diagnosis): boolean {
  return !isDivided && [...conditions.values()].every((condition) => condition === 'whole' || condition === 'behind');
}

export function nodesThatAre(condition: Condition, { conditions }: Diagnosis): NodeId[] {
  return [...conditions.keys()].filter((node) => conditions.get(node) === condition);
}

function conditionOf(group: GroupId, survey: NodeSurvey | undefined): Condition {
  if (survey === undefined) return 'silent';
  if (!survey.isMember) return 'empty';
  const standing = survey.open[group];
  if (standing === undefined) return 'closed';
  const hasNothing = standing.end.index === 0 && (standing.condition === 'behind' || group === META_GROUP);
  return hasNothing && group < survey.firstGroup ? 'empty' : standing.condition;
}

export function hasCopy(group: GroupId, { open, closed }: NodeSurvey): boolean {
  const standing = open[group];
  return standing === undefined ? closed[group] === true : standing.end.index > 0;
}

function canLead(candidate: Replica, replicas: readonly Replica[], surveys: Surveys): boolean {
  const { node, voterSets, mayCampaign, awaitsMajority, end } = candidate;
  // A single server that has got a name continues such a group alone as soon as it is loaded (../renaming.ts).
  if (node !== UNNAMED_NODE && voterSets.flat().join() === UNNAMED_NODE) return true;
  const votes = (voter: NodeId): boolean => {
    if (awaitsMajority) return surveys.has(voter);
    const replica = replicas.find((one) => one.node === voter);
    return voter === node || (replica?.mayVote === true && compareEnds(replica.end, end) <= 0);
  };
  return (mayCampaign || awaitsMajority) && voterSets.every((voters) => isMajority(voters, votes));
}

/**
 * The longest log is the best, unless a majority of rolled-back disks has elected a leader before it heard of the loss.
 * That history, of the `forked` replicas, is kept if clients have written to it. Otherwise its later terms count for
 * nothing.
 */
function choose(replicas: readonly Replica[]): { best: Replica | undefined; forked: readonly Replica[] } {
  const forked = replicas.filter(({ fork }) => fork !== undefined);
  const isForked = (node: NodeId): boolean => forked.some((replica) => replica.node === node);
  const newest = longest(forked);
  if (newest?.voterSets.every((voters) => isMajority(voters, isForked)) !== true) {
    return { best: longest(replicas), forked: [] };
  }
  // After a restart, it is not known whether the logs have grown at all. If they have, they have a later term.
  if (forked.some(({ fork }) => fork!.from.index === 0)) return { best: longest(replicas), forked };
  const ahead = replicas.filter(
    ({ end, fork }) => !fork && forked.every((each) => compareEnds(end, each.fork!.from) > 0),
  );
  const isUsed = forked.some(({ fork }) => fork!.hasWrites);
  return { best: ahead.length === 0 || isUsed ? newest : longest(ahead), forked };
}

/** If the best log no longer reaches back to the replica's end, only a fork on one side can have parted them. */
function hasDiverged({ node, end, fork }: Replica, best: Replica, group: GroupId, surveys: Surveys): boolean {
  const isContinued = surveys.get(best.node)!.hasEndOf?.get(group)?.get(node);
  if (isContinued !== undefined) return !isContinued;
  if (best.fork === undefined) return fork !== undefined;
  return fork === undefined && compareEnds(end, best.fork.from) > 0;
}

function longest(replicas: readonly Replica[]): Replica | undefined {
  return replicas.toSorted((a, b) => compareEnds(b.end, a.end) || compareEnds(b.pagesEnd, a.pagesEnd))[0];
}

export function compareEnds(a: LogEnd, b: LogEnd): number {
  return a.term - b.term || a.index - b.index;
}
