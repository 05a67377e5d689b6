/**
 * Finds the replicas that a rescue discards, and has each node keep their messages as an archive. A node gives up a
 * *diverged* replica, whose log the best one does not continue, and an *orphan*, which the surviving catalogue doesn't
 * assign to that node. It also gives up the entries behind a defect in its log, if the best one ends before them.
 */
import type { NodeId } from '../../base/brand.ts';
import type { GroupId } from '../../raft/index.ts';
import type { RescueLoss } from '../types.ts';
import type { DiagnosedStream, Situation } from './situation.ts';
import type { MessagePosition, Weight } from './step-messages.ts';
import type { Answer, Question, Step } from './steps.ts';
import { standingOf, type Surveys } from './survey.ts';

/** In each round of `lossOfDiverged`, both nodes read their whole replica. */
const SEARCH_ROUNDS = 2;

/** Has a node carry out a step, and waits for as long as that takes. */
export type AskPatiently = <S extends Step & ('weigh' | 'setAside')>(
  node: NodeId,
  step: S,
  question: Omit<Question<S>, 'id'>,
) => Promise<NonNullable<Answer<S>['weight']>>;

export interface Loss extends RescueLoss {
  readonly group: GroupId;
  /** For a diverged replica: the last message that it shares with the history that continues. */
  readonly shared: MessagePosition | undefined;
  /** See `Weighing.cutAfter`. */
  readonly cutAfter?: number;
  readonly bytes: number;
  readonly availableBytes: number;
  readonly overdrawnBytes: number;
}

/** `node` has the diverged replica, and `best` the history that continues. */
interface Divergence {
  readonly group: GroupId;
  readonly node: NodeId;
  readonly best: NodeId;
}

/** Something that only a person can remove is in the way of the rescue. */
export class RescueObstacle extends Error {
  override readonly name = 'RescueObstacle';
}

/** Returns the surveys with the streams in which old disks have promised nothing since the newer one was last in use. */
export async function weighChallengers({ stopped }: Situation, surveys: Surveys, ask: AskPatiently): Promise<Surveys> {
  const won = new Map<NodeId, Set<GroupId>>();
  for (const { group, storage, best, challenger } of stopped) {
    if (challenger === undefined || storage !== 'file') continue;
    const { promisedUs: newerUs = 0 } = await ask(challenger, 'weigh', { group });
    const { promisedUs: olderUs = Infinity } = await ask(best!, 'weigh', { group });
    if (newerUs > olderUs) won.getOrInsert(challenger, new Set()).add(group);
  }
  return new Map(Array.from(surveys, ([node, survey]) => [node, { ...survey, outweighsIn: won.get(node) }]));
}

export async function lossesOfOrphans({ orphans }: Situation, ask: AskPatiently): Promise<Loss[]> {
  const losses: Loss[] = [];
  for (const { node, group } of orphans) losses.push(lossOf(node, group, await ask(node, 'weigh', { group })));
  return losses;
}

export async function lossesOfDiverged(streams: readonly DiagnosedStream[], ask: AskPatiently): Promise<Loss[]> {
  const losses: Loss[] = [];
  for (const { group, best, writers } of streams.filter(({ storage }) => storage === 'file')) {
    for (const node of writers) losses.push(await lossOfDiverged({ group, node, best: best! }, ask));
  }
  return losses;
}

export async function lossesOfCutLogs(
  streams: readonly DiagnosedStream[],
  surveys: Surveys,
  ask: AskPatiently,
): Promise<Loss[]> {
  const losses: Loss[] = [];
  for (const { group, best, diverged, storage } of streams) {
    if (storage !== 'file' || best === undefined) continue;
    const continued = standingOf(surveys.get(best)!, group)!;
    for (const [node, survey] of surveys) {
      const standing = standingOf(survey, group);
      if (standing?.storedThrough === undefined) continue;
      const { end, term, fork, storedThrough } = standing;
      // Two histories may part behind the defect, where their logs can't be compared.
      const mayDiffer = diverged.includes(node) || fork !== undefined || continued.fork !== undefined;
      // Entries of a later term than the best log's last one differ from its entries at the same indexes.
      const isCovered = !mayDiffer && term <= continued.end.term;
      const cutAfter = isCovered ? continued.end.index : end.index;
      if (storedThrough <= cutAfter) continue;
      losses.push({ ...lossOf(node, group, await ask(node, 'weigh', { group, cutAfter })), cutAfter });
    }
  }
  return losses;
}

/**
 * Finds the last shared message by going back in time, on both sides in turn. One round is enough if the history that
 * continues was written after the other, and two are if it was written before.
 */
async function lossOfDiverged({ group, node, best }: Divergence, ask: AskPatiently): Promise<Loss> {
  let { lastTimestampUs: untilUs } = await ask(node, 'weigh', { group });
  for (let round = 1; ; round++) {
    const { newest: shared, messages, lastTimestampUs } = await ask(best, 'weigh', { group, untilUs });
    const weight = await ask(node, 'weigh', { group, shared, untilUs: shared?.timestampUs });
    untilUs = weight.newest?.timestampUs ?? 0;
    if (round < SEARCH_ROUNDS && untilUs > 0 && untilUs !== shared?.timestampUs) continue;
    return { ...lossOf(node, group, weight), shared, continuing: { node: best, messages, lastTimestampUs } };
  }
}

/** `alternative`: the end of the advice, for an operator who can't make room. @throws {RescueObstacle} */
export function checkCapacity(losses: readonly Loss[], alternative = ', and then run "millrace server rescue"'): void {
  for (const { node, availableBytes, overdrawnBytes } of losses.filter(({ bytes }) => bytes > 0)) {
    const own = losses.filter((loss) => loss.node === node);
    const bytes = own.reduce((sum, loss) => sum + loss.bytes, overdrawnBytes);
    if (bytes <= availableBytes) continue;
    throw new RescueObstacle(
      `${node} lacks ${bytes - availableBytes} bytes to set aside messages of another history: free them or ` +
        `enlarge its volume, or stop ${node} to keep its disk as it is${alternative}`,
    );
  }
}

/** Resolves with the losses as they turned out. */
export async function setAside(losses: readonly Loss[], ask: AskPatiently): Promise<Loss[]> {
  const done: Loss[] = [];
  for (const loss of losses) {
    const { node, group, shared, cutAfter, continuing } = loss;
    const isOrphan = continuing === undefined && cutAfter === undefined;
    const weight = await ask(node, 'setAside', { group, shared, cutAfter, isOrphan });
    done.push({ ...loss, ...lossOf(node, group, weight), shared });
  }
  return done;
}

/** For a node that gives up its history outside a rescue. @throws {RescueObstacle} */
export async function setAsideDiverged(divergence: Divergence, ask: AskPatiently): Promise<void> {
  const losses = [await lossOfDiverged(divergence, ask)];
  checkCapacity(losses, ', and let a new node take its place');
  await setAside(losses, ask);
}

/** The part of the losses that an operator sees. */
export function reported(losses: readonly Loss[]): RescueLoss[] {
  return losses
    .filter(({ stream, setAside: count, continuing }) => count > 0 || (continuing === undefined && stream !== ''))
    .map(({ node, account, stream, messages, lastTimestampUs, setAside: count, continuing, cutAfter }) => {
      return {
        node,
        account,
        stream,
        messages,
        lastTimestampUs,
        setAside: count,
        continuing,
        ...(cutAfter !== undefined && { isCutOff: true }),
      };
    });
}

function lossOf(node: NodeId, group: GroupId, weight: Weight): Loss {
  return { ...weight, node, group, setAside: weight.unshared, shared: undefined };
}
