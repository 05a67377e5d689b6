/** Carries out the plan of a restore (plan.ts) unit by unit, or prints it for a dry run. */
import type { StreamInfo } from '@nats-io/jetstream';
import type { Context } from '../context.ts';
import { AdvisedError, describe, ToolError } from '../failure.ts';
import type { SavedRun } from '../backup/run-choice.ts';
import { Adviser, type RestoreRequest } from './advice.ts';
import type { Report } from '../backup/stream-outcomes.ts';
import type { Rehearsal } from './rehearsal.ts';
import { copies, hasDeadLetters, isFeasible, makesWay, planRestore, type Step, type Unit } from './plan.ts';
import { obstacleOf, Planner, type Candidate } from './planner.ts';

/** Receives the outcome for each stream, by the name of its directory. */
export interface Outcomes {
  /** A dry run has no `info`. */
  succeed(stream: string, messages: number, info?: StreamInfo): Promise<void> | void;
  fail(stream: string, error: unknown): void;
}

export interface AccountRestore {
  readonly run: SavedRun;
  readonly request: RestoreRequest;
  readonly outcomes: Outcomes;
  readonly context: Context;
}

interface Account extends AccountRestore {
  readonly planner: Planner;
  readonly adviser: Adviser;
  readonly rehearsal: Rehearsal | undefined;
  readonly members: readonly Candidate[];
}

type AccountOf = (member: Candidate) => Account;

interface Surroundings {
  readonly accountOf: AccountOf;
  /** Carries out the next units that have dead-letter streams. */
  readonly takeDeadLetters: () => Promise<void>;
}

/** `overall` takes the failures of whole accounts, and prints all outcomes. */
export async function restoreUnits(all: readonly AccountRestore[], overall?: Report): Promise<void> {
  const accounts: Account[] = [];
  for (const each of all) {
    const account = await (overall ? overall.attempt(each.request.accountName, () => survey(each)) : survey(each));
    if (account !== undefined) accounts.push(account);
  }
  const accountOf: AccountOf = (member) => accounts.find(({ planner }) => planner === member.planner)!;
  const refused: Unit<Candidate>[] = [];
  const options = accounts[0]?.request;
  const waiting = options
    ? planRestore(
        accounts.flatMap(({ members }) => members),
        options,
      )
    : [];
  const takeNext = async (): Promise<void> => {
    const unit = await accounts[0]!.planner.rehearse(waiting.shift()!);
    if (unit.refusals.length > 0) refused.push(unit);
    else if (options!.dryRun) await print(unit, accountOf);
    else refused.push(...(await carryOut(unit, { accountOf, takeDeadLetters })));
  };
  const takeDeadLetters = async (): Promise<void> => {
    while (waiting[0] !== undefined && hasDeadLetters(waiting[0])) await takeNext();
  };
  while (waiting.length > 0) await takeNext();
  // Advice comes last, because it must fit the account as this restore leaves it.
  for (const unit of refused) {
    const advice = await adviceFor(unit, accountOf(unit.refusals[0]!.member)).catch((error: unknown) => [
      `Could not look for a remedy: ${describe(error)}`,
    ]);
    report(unit, advice.join('\n'), accountOf);
  }
  await overall?.end();
  for (const { rehearsal } of accounts) rehearsal?.end();
}

/** @throws {ToolError} if the account's run has a flaw */
async function survey(account: AccountRestore): Promise<Account> {
  const { run, request, context } = account;
  const planner = new Planner(request, context);
  const rehearsal = request.dryRun ? await planner.rehearsal() : undefined;
  const adviser = new Adviser(request, new Planner({ ...request, dryRun: false }, context, rehearsal), context);
  if (run.flaw !== undefined) {
    const advice = [...(await adviser.forFailedRun(run)), ...(await adviser.forMixedRun(run))];
    throw new AdvisedError(run.flaw, advice.join('\n'));
  }
  return { ...account, planner, rehearsal, adviser, members: await planner.candidatesOf(run) };
}

/** An adviser knows one account, and its commands have no login. */
async function adviceFor(unit: Unit<Candidate>, { adviser, planner, run, context }: Account): Promise<string[]> {
  const members = unit.members.filter((member) => member.planner === planner);
  const isShared = members.length < unit.members.length;
  if (isShared && isFeasible(unit)) {
    const options = new Set(unit.refusals.map(({ remedy }) => `--${remedy}`));
    return [
      `To restore it with its copies in other accounts, repeat this command with ${[...options].join(' ')} added.`,
    ];
  }
  const refusals = unit.refusals.filter(({ member }) => member.planner === planner);
  const lines = await adviser.adviceFor({ members, refusals, steps: [] }, run.at);
  if (context.label !== undefined && lines.length > 0)
    lines.unshift(`Run these commands as a user of ${context.label}.`);
  return isShared
    ? [...lines, 'To restore the streams of the other accounts all the same, name these with --account.']
    : lines;
}

/** The advice goes with the first stream that was refused. */
function report({ members, refusals }: Unit<Candidate>, advice: string, accountOf: AccountOf): void {
  const first = refusals[0]!.member;
  for (const each of members) {
    const { saved } = each;
    const { reason = leftBecauseOf(first, each) } = refusals.find(({ member }) => member.saved === saved) ?? {};
    const own = reason instanceof AdvisedError ? reason.advice : '';
    const text = [own, saved === first.saved ? advice : ''].filter(Boolean).join(own.endsWith('.') ? ' ' : '\n');
    accountOf(each).outcomes.fail(saved.name, text === '' ? reason : new AdvisedError(reason, text));
  }
}

function leftBecauseOf({ name, account }: Candidate, left: Candidate): ToolError {
  return new ToolError(
    `not restored, because it belongs with ${name}${account === left.account ? '' : ` of ${account!}`}`,
  );
}

async function print({ members, steps }: Unit<Candidate>, accountOf: AccountOf): Promise<void> {
  for (const step of steps) {
    const text = stepText(step);
    if (text !== undefined) accountOf(step.member).context.note(text);
  }
  for (const member of members) await accountOf(member).outcomes.succeed(member.saved.name, member.messages!);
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
  { accountOf, takeDeadLetters }: Surroundings,
): Promise<Unit<Candidate>[]> {
  const failures = new Map<Candidate, unknown>();
  const giveUp = async (member: Candidate, error: unknown): Promise<void> => {
    failures.set(member, await member.restoration!.giveUp(error));
    if (accountOf(member).context.brokenOff) throw failures.get(member);
  };
  for (const step of steps) {
    const { action, member } = step;
    if (action === 'await letters') {
      await takeDeadLetters();
      continue;
    }
    const restoration = member.restoration!;
    const isEarly = makesWay(step);
    const origins = members.filter((other) => copies(member, other));
    const { outcomes } = accountOf(member);
    try {
      if (origins.length > 0 && origins.every((origin) => failures.has(origin)))
        throw leftBecauseOf(origins[0]!, member);
      if (action === 'reserve') await restoration.reserve();
      if (isEarly) await restoration.makeWay();
      else await restoration.carryOut().then((info) => outcomes.succeed(member.saved.name, info.state.messages, info));
    } catch (error) {
      await giveUp(member, error);
      if (!isEarly) continue;
      for (const other of members) if (other !== member) await giveUp(other, leftBecauseOf(member, other));
      break;
    }
  }
  return [...failures].map(([failed, error]) => {
    const member = { ...failed, obstacle: obstacleOf(error) };
    return { members: [member], steps: [], refusals: [{ ...member.obstacle, member }] };
  });
}
