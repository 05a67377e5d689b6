/**
 * Looks for leaks. When their clients have left, servers hold little more than they do after a restart, in any of their
 * collections. So a new collection is checked until its author has named it here, because it has a bound.
 */
import { Ledger } from '../../../src/consumer/state/ledger.ts';
import { SeenIndexes } from '../../../src/kv/index.ts';
import type { GroupId } from '../../../src/raft/index.ts';
import { DEFAULT_EXPIRES_MS } from '../clients/default-consume.ts';
import { api } from '../clients/jetstream.ts';
import { privateOf } from '../probed.ts';
import { createStream } from '../scenario.ts';
import { RECOVERY_MS, type Stage } from '../stage.ts';
import { objectsOf } from './server-objects.ts';

/** Beginnings of the places that keep what they have had, up to a bound. */
const BOUNDED = [
  // caches and pools
  'Cache. RecordCache. OpenPack. RecordLoader.#loaded GroupStorage.#cached ChunkPool. SubmissionPool. BatchLog.#values DecidedPrefixes.',
  'AckReplyWriter. SubjectMatcher. SubjectSearch. IdSet. Histogram. ConnectionHistory. Sent.frames',
  // until the next checkpoint or segment
  'CatalogueMachine.#changed CheckpointPages. PageTracker. CheckpointStore.#live LogSizes. MembershipHistory. SegmentContents.',
  'LogWindow.#terms IndexRanges. Checkpointer.#point',
  // by the cells and pages of a span. `SpanIndex.#spans` counts the spans, of which a checkpoint ends the empty ones.
  'Span.layout',
  // by the pending messages: see `checkRedeliveries`
  'RedeliveryQueue.#queued',
  // by the streams that exist: see `checkSeenIndexes`
  'SeenIndexes.#indexes SeenIndexes.#doubts',
  // until the next round of balancing
  'LeaderBalancer.#chosenTerms LeaderBalancer.#led DisplacedLeaders.',
  // arrays that are cut only when they are mostly unused
  'AckPending.#deliveringNodes RedeliveryQueue.#seqs GroupQueue.',
  // by pair of nodes, until the late beats between them have faded
  'Fitness.vitals.lateBeats Fitness.#heard.lateBeats Fitness.#peers.vitals.lateBeats',
  // a counter for each account and kind of call
  'Api.#handled',
  // by node, by account or by consumer, and built when first needed
  'Load. StoreTotals. LocalUsage. PassedStream.consumers PassedStream.byName',
].flatMap((line) => line.split(' '));
/** Beginnings of the places that get an item for each peer, account or open file when that is first used. */
const FEW = [
  'DeliveringNode.#lastBreaks KnownNodes.#failures MessageOutbox.#queues MessageUrgency.#sent SentFrames.#sent Calls.#handlers Calls.#closings',
  'SubmissionExchange.#outstanding SubmissionExchange.#refusing SubmissionExchange.#answered ConsumerGateway. NodeLinks.#routineReasons LimitedLog.',
  'AccountTraffic.#closed Api.#totals Advisories.#auditRoutes CatalogueState.#sorted Generations. SmallMap. MatchResult.',
  'AccountSubjects. RouteWatch.#routes.reached MemoryArena.#idle RoutedFrameReader. Duplex. Segment. BatchLog. ValueIndex.#liveBytes ValueIndex.#valuesEnd timers:()=>{this.#tickTimer',
  // The time limit of a greeting: each search greets all routes.
  'timers:()=>{call.cancel()',
].flatMap((line) => line.split(' '));
/** The place of the simulator's own timers, which a server gets while it waits for its disk. */
const DISK_CALLS = 'timers:endOfSleep';
const FEW_ITEMS = 15;
const MAX_ROUGH_ITEMS = 30;
/** Time for requests whose clients have left, and for consumers that were theirs alone. */
const FORGETTING_MS = 7000;
/** Longer than a call to a healthy disk or peer. */
const SECOND_LOOK_MS = 30;

/** `rough`: each node may have got an item for each peer, and for each stream that is left. */
export async function checkCensus(stage: Stage, measure: 'exact' | 'rough'): Promise<void> {
  const { world, history } = stage;
  await world.sleep(FORGETTING_MS);
  let aged = census(stage);
  if ((aged.get('PullQueue.#requests') ?? 0) > FEW_ITEMS) {
    // A pull request stays until it expires, because its client may come back.
    await world.sleep(DEFAULT_EXPIRES_MS);
    aged = census(stage);
  }
  // An idle node calls its disk now and then. If that call was part of a loop, the loop has a timer at the second look.
  if (aged.delete(DISK_CALLS)) await countTimersAgain(stage, aged);
  for (const node of world.nodes) node.beginStop('stop');
  await world.within(RECOVERY_MS, 'all nodes have stopped', () => !world.nodes.some(({ isRunning }) => isRunning));
  for (const node of world.nodes) node.start();
  await world.within(RECOVERY_MS, 'the nodes are healthy after a restart', () => stage.operator.areHealthy());
  const fresh = await censusAfterUse(stage);
  const nodes = world.nodes.length;
  const streams = new Set(stage.inspector.processes.flatMap(({ host }) => [...host.groups()].map(({ id }) => id))).size;
  for (const [place, size] of aged) {
    const least = fresh.get(place) ?? 0;
    const isIn = (places: readonly string[]): boolean => places.some((beginning) => place.startsWith(beginning));
    const few = isIn(FEW) ? FEW_ITEMS : 0;
    const slack = measure === 'exact' ? few : least + Math.min(few + nodes * (nodes + streams), MAX_ROUGH_ITEMS);
    const isKept = size > least + slack && !isIn(BOUNDED);
    history.check(!isKept, () => `idle servers hold ${size} items in ${place}, and ${least} after a restart`);
  }
  history.count('censuses taken');
}

/** The catalogue builds its index of subjects for the first new stream, and other tables grow likewise. */
async function censusAfterUse(stage: Stage): Promise<Map<string, number>> {
  await createStream(stage, 'CENSUS', { num_replicas: stage.world.nodes.length });
  await stage.eventually('CENSUS is deleted', () => api(stage.operator.admin, 'STREAM.DELETE.CENSUS'));
  await stage.world.sleep(500);
  const sizes = census(stage);
  // Work that repeats has no timer while it waits for a disk or a peer.
  await countTimersAgain(stage, sizes);
  return sizes;
}

/** Raises the counts in `sizes` to those of the timers a moment later. */
async function countTimersAgain(stage: Stage, sizes: Map<string, number>): Promise<void> {
  await stage.world.sleep(SECOND_LOOK_MS);
  for (const [place, size] of timersOf(stage)) sizes.set(place, Math.max(size, sizes.get(place) ?? 0));
}

/** The items in each place and the timers of each task. They are summed over all servers, because leaders move. */
function census(stage: Stage): Map<string, number> {
  const sizes = timersOf(stage);
  for (const { server } of stage.world.nodes) {
    for (const [object, place] of objectsOf(server!)) {
      if (object instanceof Ledger) checkRedeliveries(stage, object);
      if (object instanceof SeenIndexes) checkSeenIndexes(stage, object);
      const size =
        object instanceof Map || object instanceof Set ? object.size : Array.isArray(object) && object.length;
      if (size) sizes.set(place, (sizes.get(place) ?? 0) + size);
    }
  }
  return sizes;
}

function checkRedeliveries({ history }: Stage, { redelivery, state }: Ledger): void {
  const denied = [...redelivery.denied].flatMap(({ queue }) => [...queue]);
  for (const seq of [...redelivery.ordinary, ...redelivery.alone, ...denied])
    history.check(state.pending.has(seq), () => `message ${seq} waits for a redelivery, and is not pending`);
}

function checkSeenIndexes({ history }: Stage, seen: SeenIndexes): void {
  const isGone = privateOf(seen, '#isGone') as (group: GroupId) => boolean;
  for (const field of ['#indexes', '#doubts'] as const) {
    for (const group of (privateOf(seen, field) as Map<GroupId, unknown>).keys())
      history.check(!isGone(group), () => `SeenIndexes.${field} holds group ${group}, whose stream is gone`);
  }
}

/** A task without a name is known by its text. */
function timersOf({ world, inspector }: Stage): Map<string, number> {
  const counts = new Map<string, number>();
  for (const task of inspector.processes.flatMap(({ process }) => world.time.timersOf(process))) {
    const place = `timers:${task.name || String(task).replace(/\s/g, '')}`;
    counts.set(place, (counts.get(place) ?? 0) + 1);
  }
  return counts;
}
