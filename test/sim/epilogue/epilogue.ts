/** The checks at the end of a run, when its faults are over and its workloads are content. */
import type { Plan } from '../plan.ts';
import type { Stage } from '../stage.ts';
import { checkAtRest } from './at-rest.ts';
import { checkCensus } from './census.ts';
import { checkConformance } from './conformance.ts';
import { checkDeletion, checkPurge } from './deletion.ts';
import { checkHousekeeping } from './housekeeping.ts';
import { checkUnfinishedWork } from './unfinished-work.ts';

export async function playEpilogue(stage: Stage, plan: Plan): Promise<void> {
  await checkAtRest(stage, plan.isCalm === true);
  if (plan.ending === undefined) return;
  stage.dismissClients();
  // The scenarios are written for three nodes with right clocks.
  if (plan.nodes === 3 && plan.clockDrift === 0) await checkConformance(stage, plan);
  await (plan.ending === 'deletion' ? checkDeletion(stage) : checkPurge(stage));
  await checkHousekeeping(stage, plan.scrubsOften === true);
  if (!plan.takesCensus) return;
  await checkUnfinishedWork(stage);
  await checkCensus(stage, (plan.drills ?? []).length > 0);
}
