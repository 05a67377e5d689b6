/** Carries out the plan of a restore (plan.ts) unit by unit, or prints it for a dry run. */
import type { StreamInfo } from '@nats-io/jetstream';
import type { Context } from '../context.ts';
import { AdvisedError, describe, ToolError } from '../failure.ts';
import type { SavedRun } from '../backup/run-choice.ts';
import { Adviser, type RestoreRequest } from './advice.ts';
import { hasDeadLetters, makesWay, type Step, type Unit } from './plan.ts';
import { obstacleOf, Planner, type Candidate } from './planner.ts';

/** Receives the outcome for each stream, by the name of its directory. */
export interface Outcomes {
  /** A dry run has no `info`. */
  succeed(stream: string, messages: number, info?: StreamInfo): Promise<void> | void;
  fail(stream: string, error: unknown): void;
  end?(): Promise<void>;
}

interface Surroundings {
  readonly outcomes: Outcomes;
  readonly context: Context;
  /** Carries out the next units that have dead-letter streams. */
  readonly takeDeadLetters: () => Promise<void>;
}

export async function restoreUnits(
  run: SavedRun,
  request: RestoreRequest,
  outcomes: Outcomes,
  context: Context,
): Promise<void> {
  const planner = new Planner(request, context);
  const rehearsal = request.dryRun ? await planner.rehearsal() : undefined;
  const adviser = new Adviser(request, new Planner({ ...request, dryRun: false }, context, rehearsal), context);
  if (run.flaw !== undefined) throw new AdvisedError(run.flaw, (await adviser.forMixedRun(run)).join('\n'));
  const refused: Unit<Candidate>[] = [];
  const waiting = await planner.plan(run);
  const takeNext = async (): Promise<void> => {
    const unit = await planner.rehearse(waiting.shift()!);
    if (unit.refusals.length > 0) refused.push(unit);
    else if (request.dryRun) await print(unit, outcomes, context);
    else refused.push(...(await carryOut(unit, { outcomes, context, takeDeadLetters })));
  };
  const takeDeadLetters = async (): Promise<void> => {
    while (waiting[0] !== undefined && hasDeadLetters(waiting[0])) await takeNext();
  };
  while (waiting.length > 0) await takeNext();
  // Advice comes last, because it must fit the account as this restore leaves it.
  for (const unit of refused) {
    const advice = await adviser
      .adviceFor(unit, run.at)
      .catch((error: unknown) => [`Could not look for a remedy: ${describe(error)}`]);
    report(unit, advice.join('\n'), outcomes);
  }
  await outcomes.end?.();
  rehearsal?.end();
}

/** The advice goes with the first stream that was refused. */
function report({ members, refusals }: Unit<Candidate>, advice: string, outcomes: Outcomes): void {
  const first = refusals[0]!.member;
  for (const { saved } of members) {
    const { reason = leftBecauseOf(first) } = refusals.find(({ member }) => member.saved === saved) ?? {};
    const own = reason instanceof AdvisedError ? reason.advice : '';
    const text = [own, saved === first.saved ? advice : ''].filter(Boolean).join(own.endsWith('.') ? ' ' : '\n');
    outcomes.fail(saved.name, text === '' ? reason : new AdvisedError(reason, text));
  }
}

function leftBecauseOf({ name }: Candidate): ToolError {
  return new ToolError(`not restored, because it belongs with ${name}`);
}

async function print({ members, steps }: Unit<Candidate>, outcomes: Outcomes, context: Context): Promise<void> {
  for (const text of steps.map(stepText)) if (text !== undefined) context.note(text);
  for (const { saved, messages } of members) await outcomes.succeed(saved.name, messages!);
}

function stepText({ action, member: { name, occupant } }: Step<Candidate>): string | undefined {
  switch (action) {
    case 'reserve':
      return 'Would pause the MQTT broker.';
    case 'make way':
      return occupant.kind === 'none' ? undefined : `Would first take the present ${name} out of service.`;
    case 'restore':
      return `Would restore ${name}.`;
    case 'replace':
      return `Would replace ${name}, which was created again, and keep its consumers.`;
    case 'merge':
      return `Would merge ${name}, which was created again, and keep its messages and consumers.`;
    case 'keep':
      return `Would keep ${name}, which was restored before.`;
    case 'await letters':
    case 'verify':
      return undefined;
  }
}

/**
 * Resolves with a refused unit for each stream that has failed. If a stream fails to make way, none is restored, and a
 * mirror or source is not if all its origins in the unit fail. The streams that had made way for those are put back. If
 * only some fail, a source is restored, since the one that made way would take the messages of the others.
 */
async function carryOut(
  { members, steps }: Unit<Candidate>,
  { outcomes, context, takeDeadLetters }: Surroundings,
): Promise<Unit<Candidate>[]> {
  const failures = new Map<Candidate, unknown>();
  const giveUp = async (member: Candidate, error: unknown): Promise<void> => {
    failures.set(member, await member.restoration!.giveUp(error));
    if (context.brokenOff) throw failures.get(member);
  };
  for (const step of steps) {
    const { action, member } = step;
    if (action === 'await letters') {
      await takeDeadLetters();
      continue;
    }
    const restoration = member.restoration!;
    const isEarly = makesWay(step);
    const origins = members.filter(({ name }) => member.origins.includes(name));
    try {
      if (origins.length > 0 && origins.every((origin) => failures.has(origin))) throw leftBecauseOf(origins[0]!);
      if (action === 'reserve') await restoration.reserve();
      if (isEarly) await restoration.makeWay();
      else await restoration.carryOut().then((info) => outcomes.succeed(member.saved.name, info.state.messages, info));
    } catch (error) {
      await giveUp(member, error);
      if (!isEarly) continue;
      for (const other of members) if (other !== member) await giveUp(other, leftBecauseOf(member));
      break;
    }
  }
  return [...failures].map(([failed, error]) => {
    const member = { ...failed, obstacle: obstacleOf(error) };
    return { members: [member], steps: [], refusals: [{ ...member.obstacle, member }] };
  });
}
