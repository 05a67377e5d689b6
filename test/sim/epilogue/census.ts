/**
 * Looks for leaks. When their clients have left, servers hold little more than they do after a restart, in any of their
 * collections. So a new collection is checked until its author has named it here, because it has a bound.
 */
import { RECOVERY_MS, type Stage } from '../stage.ts';
import { objectsOf } from './server-objects.ts';

/** Beginnings of the places that keep what they have had, up to a bound. */
const BOUNDED = [
  // caches and pools
  'Cache. RecordCache. OpenPack. RecordLoader.#loaded GroupStorage.#cached ChunkPool. SubmissionPool. BatchLog.#values DecidedPrefixes.',
  'AckReplyWriter. SubjectMatcher. SubjectSearch. IdSet. Histogram. ConnectionHistory. Sent.frames',
  // until the next checkpoint or segment
  'CatalogueMachine.#changed CheckpointPages. PageTracker. CheckpointStore.#live LogSizes. MembershipHistory. SegmentContents.',
  // arrays that are cut only when they are mostly unused
  'AckPending.#witnesses RedeliveryQueue.#seqs GroupQueue.',
  // by node, by account or by consumer, and built when first needed
  'Load. StoreTotals. LocalUsage. WitnessedStream.consumers',
].flatMap((line) => line.split(' '));
/** Collections with an item for each peer, account or request of the last seconds stay below this. */
const FEW_ITEMS = 30;
/** Time for requests whose clients have left, and for consumers that were theirs alone. */
const FORGETTING_MS = 7000;
/** The pull requests of the drills last as long as those of real clients. */
const LONGEST_PULL_MS = 30_000;

export async function checkCensus(stage: Stage, hadDrills: boolean): Promise<void> {
  const { world, history } = stage;
  await world.sleep(hadDrills ? LONGEST_PULL_MS : FORGETTING_MS);
  const aged = census(stage);
  for (const node of world.nodes) node.beginStop('stop');
  await world.within(RECOVERY_MS, 'all nodes have stopped', () => !world.nodes.some(({ isRunning }) => isRunning));
  for (const node of world.nodes) node.start();
  await world.within(RECOVERY_MS, 'the nodes are healthy after a restart', () => stage.operator.areHealthy());
  // The catalogue builds its index of subjects for the first new stream.
  await stage.addStream('CENSUS', {});
  await world.sleep(500);
  const fresh = census(stage);
  for (const [place, size] of aged) {
    const least = fresh.get(place) ?? 0;
    const isKept = size > 2 * least + FEW_ITEMS && !BOUNDED.some((beginning) => place.startsWith(beginning));
    history.check(!isKept, () => `idle servers hold ${size} items in ${place}, and ${least} after a restart`);
  }
  history.count('censuses taken');
}

/** The sizes of the collections in each place, summed over all servers, because leaders move. */
function census({ world }: Stage): Map<string, number> {
  const sizes = new Map<string, number>();
  for (const { server } of world.nodes) {
    for (const [object, place] of objectsOf(server!)) {
      const size =
        object instanceof Map || object instanceof Set ? object.size : Array.isArray(object) && object.length;
      if (size) sizes.set(place, (sizes.get(place) ?? 0) + size);
    }
  }
  return sizes;
}
