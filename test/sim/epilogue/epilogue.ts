/**
 * The checks at the end of a run, when its faults are over and its workloads are content.
 *
 * The replicas must have equal digests, and the memory budget must hold nothing in transit. Then all clients leave. All
 * totals must equal their sums, and no work may be under way. The streams are purged, or deleted while a node dies in
 * the middle of it, and no key may be left of them. Background work must get done, and then the disks must rest. Some
 * runs end with a *census*: a server may hold little more than it does after a restart, in any collection or among its
 * timers, unless census.ts names the place as bounded.
 */
import type { Plan } from '../plan.ts';
import type { Stage } from '../stage.ts';
import { checkAtRest, SETTLING_MS } from './at-rest.ts';
import { checkCensus } from './census.ts';
import { checkDeletion, checkPurge } from './deletion.ts';
import { checkHousekeeping } from './housekeeping.ts';
import { checkTotals } from './totals.ts';
import { checkUnfinishedWork } from './unfinished-work.ts';

export async function playEpilogue(stage: Stage, plan: Plan): Promise<void> {
  await checkAtRest(stage, plan.isCalm === true);
  if (plan.ending === undefined) return;
  stage.dismissClients();
  await checkTotals(stage, SETTLING_MS);
  await checkUnfinishedWork(stage);
  await (plan.ending === 'deletion' ? checkDeletion(stage) : checkPurge(stage));
  await checkHousekeeping(stage, plan.scrubsOften === true);
  await checkUnfinishedWork(stage);
  if (plan.takesCensus) await checkCensus(stage, 'rough');
}
