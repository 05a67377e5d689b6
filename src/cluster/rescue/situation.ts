/**
 * Works out, from what each node reports about its replicas, which nodes are missing and which Raft groups can't elect
 * a leader without a rescue. It does no I/O.
 */
import type { NodeId } from '../../base/brand.ts';
import { isMajority } from '../../base/majority.ts';
import { type GroupId, META_GROUP } from '../../raft/index.ts';
import { diagnose, hasCopy, type Diagnosis, needsNoOperator, nodesThatAre } from './diagnosis.ts';
import type { CatalogueSurvey, ListedStream } from './step-messages.ts';
import { groupsOf, standingOf, type Survey, type Surveys } from './survey.ts';

export type DiagnosedStream = ListedStream & Diagnosis;

export interface Situation {
  readonly surveys: Surveys;
  readonly meta: Diagnosis;
  /** Nodes that don't answer, and that a rescue would give up. */
  readonly silent: readonly NodeId[];
  readonly streams: readonly DiagnosedStream[];
  /** The streams that will not get a leader without help. */
  readonly stopped: readonly DiagnosedStream[];
  /** Stored replicas that the catalogue doesn't assign to their node, although no client may have deleted them. */
  readonly orphans: readonly { readonly node: NodeId; readonly group: GroupId }[];
  /** The highest number of any stored group. */
  readonly lastGroup: number;
}

/** The node whose meta log decides which streams exist. Undefined: no node has the meta group. */
export function catalogueSource(surveys: Surveys): NodeId | undefined {
  const leader = [...surveys].find(([, { leadsMeta }]) => leadsMeta);
  return leader?.[0] ?? diagnose(META_GROUP, [...surveys.keys()], surveys).best;
}

/** `catalogue`: that of `catalogueSource`, with all entries of its log applied. */
export function assess(asReported: Surveys, catalogue: CatalogueSurvey): Situation {
  const byGroup = new Map(catalogue.streams.map((stream) => [stream.group, stream]));
  const all = new Map(Array.from(asReported, ([node, survey]) => [node, storedGroups(survey)]));
  const isForeign = (node: NodeId, group: GroupId): boolean => {
    const [listed, stored = listed] = [byGroup.get(group)?.groupName, asReported.get(node)!.names[group]];
    return listed !== undefined && stored !== listed;
  };
  const own = without(asReported, isForeign);
  const { canElect, losers } = diagnose(META_GROUP, [...own.keys()], own);
  const isOrphan = (node: NodeId, group: GroupId): boolean => {
    const holders = byGroup.get(group)?.holders;
    if (holders === undefined) return group >= catalogue.nextGroup || losers.includes(node);
    return isForeign(node, group) || (losers.includes(node) && hasMovedOn(group, node, holders, own));
  };
  // With a meta leader, each node sets such streams aside by itself (held-groups.ts).
  const found = [...all].flatMap(([node, groups]) => groups.map((group) => ({ node, group })));
  const orphans = canElect ? [] : found.filter(({ node, group }) => isOrphan(node, group));
  const surveys = canElect ? own : without(asReported, isOrphan);
  const voters = surveys.get(catalogueSource(surveys)!)!.open[META_GROUP]!.voterSets.flat();
  const listed = [...voters, ...catalogue.nodes].filter((node) => !catalogue.removed.includes(node));
  const members = [...surveys].flatMap(([node, { isMember }]) => (isMember ? [node] : []));
  const meta = diagnose(META_GROUP, sortedOnce([...listed, ...members]), surveys);
  const streams = catalogue.streams.map((stream) => ({
    ...stream,
    ...diagnose(stream.group, stream.holders, surveys),
  }));
  const stopped = streams.filter((stream) => isStopped(stream, surveys));
  // A removed node may still be needed by a stream that could not move away from it.
  const awaited = stopped.filter(({ copies }) => copies.length > 0).flatMap((stream) => nodesThatAre('silent', stream));
  const silent = sortedOnce([...nodesThatAre('silent', meta), ...awaited]);
  const lastGroup = found.reduce<number>((last, { group }) => Math.max(last, group), META_GROUP);
  return { surveys, meta, silent, streams, stopped, orphans, lastGroup };
}

/** True if the stream continues on the `holders` without this node's replica: it is none of them, or believes itself alone. */
function hasMovedOn(group: GroupId, node: NodeId, holders: readonly NodeId[], surveys: Surveys): boolean {
  const others = [...surveys].filter(
    ([other, survey]) => other !== node && holders.includes(other) && hasCopy(group, survey),
  );
  const countVoters = (survey: Survey): number => standingOf(survey, group)?.voterSets.flat().length ?? 0;
  if (!holders.includes(node)) return others.length > 0;
  return countVoters(surveys.get(node)!) === 1 && others.some(([, survey]) => countVoters(survey) > 1);
}

/** The streams that a node has, open or closed. */
function storedGroups({ open, closed }: Survey): GroupId[] {
  return [...groupsOf(open), ...groupsOf(closed)].filter((group) => group !== META_GROUP);
}

/** Returns the surveys as they would be if the nodes did not have some of their streams. */
function without(surveys: Surveys, isLeftOut: (node: NodeId, group: GroupId) => boolean): Surveys {
  const reduced = Array.from(surveys, ([node, survey]): [NodeId, Survey] => {
    const leftOut = new Set(storedGroups(survey).filter((group) => isLeftOut(node, group)));
    const rest = <T>(table: Readonly<Partial<Record<GroupId, T>>>): Partial<Record<GroupId, T>> =>
      leftOut.size === 0
        ? table
        : Object.fromEntries(Object.entries(table).filter(([id]) => !leftOut.has(+id as GroupId)));
    return [node, { ...survey, open: rest(survey.open), closed: rest(survey.closed), stored: rest(survey.stored) }];
  });
  return new Map(reduced);
}

/** True if the stream's replicas are open on all nodes that answer, so that their logs can be compared. */
export function isOpen(stream: DiagnosedStream, surveys: Surveys): boolean {
  return stream.holders.every((node) => !surveys.has(node) || surveys.get(node)!.open[stream.group] !== undefined);
}

/**
 * True if the stream's best replica has other voters than the catalogue names. After a catalogue was given up, they may
 * stem from a move that only that one knew, which nothing would complete or undo.
 */
export function hasOtherVoters({ group, best, members }: DiagnosedStream, surveys: Surveys): boolean {
  const voters = (best && surveys.get(best)!.open[group]?.voterSets.flat()) ?? [];
  return voters.length > 0 && sortedOnce(voters).join() !== sortedOnce(members).join();
}

/** True if a rescue can do something for the stream. It can't if all nodes that had the stream are silent. */
export function isWithinReach({ holders, copies }: DiagnosedStream, surveys: Surveys): boolean {
  return copies.length > 0 || holders.some((node) => surveys.has(node));
}

/** The stopped streams that a rescue without an operator is about. Memory streams have their own rule. */
export function stoppedFileStreams({ stopped, surveys }: Situation): DiagnosedStream[] {
  return stopped.filter((stream) => stream.storage === 'file' && isOpen(stream, surveys));
}

/** True if a rescue by an operator would change anything. */
export function hasWork({ meta, silent, stopped, surveys }: Situation): boolean {
  return !meta.canElect || silent.length > 0 || stopped.some((stream) => isWithinReach(stream, surveys));
}

/** True if some group needs a rescue, and neither waiting nor an operator could improve any choice in it. */
export function mayRescueItself(situation: Situation): boolean {
  const { meta, silent, surveys } = situation;
  const streams = stoppedFileStreams(situation).filter((stream) => isWithinReach(stream, surveys));
  const groups = meta.canElect ? streams : [meta, ...streams];
  const areAllThere = silent.length === 0 && nodesThatAre('empty', meta).length === 0;
  return areAllThere && dividedNodes(situation).length === 0 && groups.length > 0 && groups.every(needsNoOperator);
}

/** The nodes with a history that a person must give up. */
export function dividedNodes({ meta, stopped }: Situation): NodeId[] {
  const groups = meta.canElect ? stopped : [meta, ...stopped];
  return sortedOnce(groups.flatMap(({ isDivided, writers }) => (isDivided ? writers : [])));
}

/** For each node, the stored groups that the catalogue doesn't know, and that are no orphans. They are never deleted. */
export function unknownGroups({ surveys, streams }: Situation): { node: NodeId; groups: GroupId[] }[] {
  const known = new Set([META_GROUP, ...streams.map(({ group }) => group)]);
  return [...surveys]
    .map(([node, { closed }]) => ({ node, groups: groupsOf(closed).filter((group) => !known.has(group)) }))
    .filter(({ groups }) => groups.length > 0);
}

function isStopped(stream: DiagnosedStream, surveys: Surveys): boolean {
  const { canElect, conditions, holders, copies, storage } = stream;
  if (canElect) return false;
  // Without any data, a memory stream starts again as soon as all its nodes answer.
  if (storage === 'memory' && copies.length === 0 && holders.every((node) => surveys.has(node))) return false;
  // A closed replica's condition is unknown. A node that has lost synced data marks all its groups as repairing, so its
  // meta group shows whether the replica will vote.
  const willVote = (node: NodeId): boolean => {
    if (conditions.get(node) !== 'closed') return conditions.get(node) === 'whole';
    return storage === 'file' && copies.includes(node) && surveys.get(node)!.open[META_GROUP]?.condition === 'whole';
  };
  return isOpen(stream, surveys) || !isMajority(holders, willVote);
}

function sortedOnce(nodes: readonly NodeId[]): NodeId[] {
  return [...new Set(nodes)].sort();
}
