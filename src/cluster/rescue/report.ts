/**
 * Builds the reports of a rescue for the operator: the plan beforehand, and the actual outcome for each stream
 * afterwards.
 */
import type { NodeId } from '../../base/brand.ts';
import { reportIfBug } from '../../base/caught-bugs.ts';
import { pause, type Runtime } from '../../base/runtime.ts';
import type { GroupId } from '../../raft/index.ts';
import { REPORT_COPYING_MS, REPORT_LEADERLESS_MS, RESCUE_POLL_MS } from '../time-limits.ts';
import type { RescuedStream, RescueReport } from '../types.ts';
import { nodesThatAre } from './diagnosis.ts';
import { type Loss, reported } from './losses.ts';
import { type DiagnosedStream, type Situation, unknownGroups } from './situation.ts';
import type { Outcome } from './step-messages.ts';
import { type RescueSteps, STOPPED } from './steps.ts';
import { standingOf } from './survey.ts';

export interface ReportSources {
  readonly steps: Pick<RescueSteps, 'ask'>;
  readonly runtime: Runtime;
  readonly leaderOf: (group: GroupId) => NodeId | undefined;
}

export interface Course {
  readonly before: Situation;
  /** The streams that got a leader appointed, each as it was just before. */
  readonly appointed: readonly DiagnosedStream[];
  readonly losses: readonly Loss[];
  readonly after: Situation;
}

export function planOf(situation: Situation, losses: readonly Loss[]): RescueReport {
  const { surveys, meta, silent, stopped } = situation;
  return {
    founds: false,
    survivors: [...surveys.keys()],
    lost: silent,
    empty: nodesThatAre('empty', meta),
    clusterHasMajority: meta.canElect,
    streams: stopped.map((stream) => describe(stream, situation, losses)),
    losses: reported(losses),
    unknownGroups: unknownGroups(situation),
  };
}

/** Waits until the streams serve, including those that an earlier rescue has left to copy their data. */
export async function resultOf(course: Course, sources: ReportSources): Promise<RescueReport> {
  const { before, appointed, losses, after } = course;
  const copying = after.streams.filter(
    ({ group, best }) => best && after.surveys.get(best)!.open[group]?.awaitsMajority,
  );
  const led = byGroup([...copying, ...appointed]);
  const outcomes = await awaitOutcomes([...led.values()], sources);
  // A stream with one replica starts empty by itself on an empty node, but the operator must learn of that.
  const emptied = before.stopped.filter(({ copies }) => copies.length === 0);
  const former = byGroup(before.streams);
  const streams = Array.from(byGroup([...emptied, ...after.stopped, ...led.values()]).values(), (stream) => {
    const { state, end } = outcomes.get(stream.group) ?? STOPPED;
    const { members } = former.get(stream.group) ?? stream;
    return { ...describe(stream, after, losses), replicas: members.length, state, ...end };
  });
  return { ...planOf(before, losses), streams, unknownGroups: unknownGroups(after) };
}

async function awaitOutcomes(
  streams: readonly DiagnosedStream[],
  sources: ReportSources,
): Promise<ReadonlyMap<GroupId, Outcome>> {
  const { runtime } = sources;
  const startMs = runtime.monotonicMs();
  const outcomes = new Map<GroupId, Outcome>();
  /** When each stream was last seen with a leader. */
  const ledMs = new Map<GroupId, number>();
  for (let awaited = streams; ;) {
    const nowMs = runtime.monotonicMs();
    for (const [group, outcome] of await askLeaders(awaited, sources)) {
      outcomes.set(group, outcome);
      if (outcome.state === 'waits') ledMs.set(group, nowMs);
    }
    awaited = awaited.filter(
      ({ group }) =>
        outcomes.get(group)!.state !== 'serves' && nowMs - (ledMs.get(group) ?? startMs) < REPORT_LEADERLESS_MS,
    );
    if (awaited.length === 0 || nowMs - startMs > REPORT_COPYING_MS) return outcomes;
    await pause(runtime, RESCUE_POLL_MS);
  }
}

async function askLeaders(
  streams: readonly DiagnosedStream[],
  { steps, leaderOf }: ReportSources,
): Promise<(readonly [GroupId, Outcome])[]> {
  // The appointed node may have handed the stream over.
  const leaders = streams.map(({ group, best }) => leaderOf(group) ?? best!);
  const ask = async (node: NodeId): Promise<(readonly [GroupId, Outcome])[]> => {
    const groups = streams.filter((_, at) => leaders[at] === node).map(({ group }) => group);
    // If the node has failed, its streams count as stopped.
    const answer = await steps.ask(node, 'outcomes', { groups }).catch(reportIfBug);
    return groups.map((group, at) => [group, answer?.outcomes[at] ?? STOPPED]);
  };
  return (await Promise.all(Array.from(new Set(leaders), ask))).flat();
}

/** Keeps the last entry of each group. */
function byGroup(streams: readonly DiagnosedStream[]): ReadonlyMap<GroupId, DiagnosedStream> {
  return new Map(streams.map((stream) => [stream.group, stream]));
}

function describe(stream: DiagnosedStream, { surveys }: Situation, losses: readonly Loss[]): RescuedStream {
  const { account, name, members, copies, best, group } = stream;
  // A closed replica that was not read may have a better log.
  const isChosen = best !== undefined && copies.every((node) => standingOf(surveys.get(node)!, group) !== undefined);
  const discarded = reported(losses.filter((loss) => loss.group === group && loss.continuing)).map(({ node }) => node);
  return {
    account,
    stream: name,
    fate: copies.length === 0 ? 'lost' : 'doubtful',
    replicas: members.length,
    left: copies,
    ...(isChosen && { node: best }),
    ...(discarded.length > 0 && { discarded }),
  };
}
