/** Finds the commands that help after a unit was refused. Each is planned like a restore before it is advised. */
import type { StreamInfo } from '@nats-io/jetstream';
import type { Context } from '../context.ts';
import { mapConcurrently } from '../map-concurrently.ts';
import { formatCountOf } from '../units.ts';
import type { AccountMap } from '../backup/account-names.ts';
import { commandText, restoreCommand, streamChainsIn, timeOf, type CommandOptions } from '../backup/chains.ts';
import { lastWholeRun } from '../backup/chain-damage.ts';
import { lastWholeRunOf, type SavedRun } from '../backup/run-choice.ts';
import { bucketPrefixOf } from './bucket-renaming.ts';
import { isFeasible, type Obstacle, type Unit } from './plan.ts';
import type { Candidate, Planner, Wish } from './planner.ts';
import { areHarmlessToCopy, downstreamOf, isAnyQueue, usedCopyOf, withFollowers } from './used-copies.ts';
import { streamInfo } from '../streams/configure.ts';
import { feedsOf } from '../streams/stream-links.ts';

export interface RestoreRequest extends Wish {
  /** Only for the restore of an account. */
  readonly account?: {
    readonly directory: string;
    readonly partial: boolean;
    readonly stream: readonly string[];
    /** Its name, if the directory or the logins may have others too. */
    readonly only: string | undefined;
  };
  readonly mapAccount: AccountMap;
  /** The options of `stream restore` that change the configuration, as they were given. */
  readonly changes?: CommandOptions;
}

type Refused = Pick<Unit<Candidate>, 'members' | 'refusals'>;

async function rehearsed(planner: Planner, run: SavedRun): Promise<Unit<Candidate>[]> {
  const units: Unit<Candidate>[] = [];
  for (const unit of await planner.plan(run)) units.push(await planner.rehearse(unit));
  return units;
}

/** Plans these streams alone. Undefined: options would not be enough to restore them all. */
async function feasiblePlan(
  planner: Planner,
  members: readonly Candidate[],
  at: string | undefined,
): Promise<Refused | undefined> {
  const units = await rehearsed(planner, { at, streams: members.map(({ saved }) => saved) });
  return units.every(isFeasible) ? { members, refusals: units.flatMap(({ refusals }) => refusals) } : undefined;
}

function isHeldUpByCopies(members: readonly Candidate[]): boolean {
  return members.some((member) => usedCopyOf(member) !== undefined) && !members.some(({ isBegun }) => isBegun);
}

/** No stream has a dot in its name, so a restore doesn't read this directory even if it lies among the backups. */
function savingAdvice(name: string): string {
  const directory = `./${name}.saved-${new Date().toISOString().replaceAll(/[-:.]/g, '')}`;
  return `To save ${name} first: ${commandText('stream backup', [name, directory], { consumers: true })}`;
}

function deletionAdvice({ config: { name }, state }: StreamInfo): string {
  const content = `${formatCountOf(state.messages, 'message')} and ${formatCountOf(state.consumer_count, 'consumer')}`;
  return `To delete ${name} with its ${content}, once it is saved: ${commandText('stream rm', name, { force: true })}`;
}

export class Adviser {
  readonly #request: RestoreRequest;
  readonly #planner: Planner;
  readonly #context: Context;

  constructor(request: RestoreRequest, planner: Planner, context: Context) {
    this.#request = request;
    this.#planner = planner;
    this.#context = context;
  }

  /** Returns lines of which most end with a command. `purpose` begins the line, unless the unit needs other names. */
  async adviceFor(unit: Unit<Candidate>, at: string | undefined, purpose?: string): Promise<string[]> {
    const { members, refusals } = unit;
    const needs = (remedy: Obstacle['remedy']): boolean => refusals.some((each) => each.remedy === remedy);
    if (needs('earlier run')) return this.#afterDamage(members, at);
    // With a `purpose`, the unit is not from the run that the user's command takes, so repeating that would not help.
    if (needs('other name') && purpose === undefined && isHeldUpByCopies(members))
      return [...(await this.#byDeletingCopies(members, at)), ...(await this.#besideRunningCopies(members, at))];
    if (needs('other name')) return this.#besideTakenNames(unit, at);
    if (needs('none')) return this.#forSoundOnes(members, at);
    const command = this.#commandFor(unit, at);
    const isExact = refusals.every(({ remedy }) => remedy === 'merge');
    return [`${purpose ?? (isExact ? 'To keep them after those of the backup' : 'To accept that')}: ${command}`];
  }

  /** For a run with a flaw. One command serves for all its units, unless some of them need more than options. */
  async forMixedRun(run: SavedRun): Promise<string[]> {
    const purpose = 'To take the last backups, from whichever run';
    const account = { ...this.#request.account!, partial: true };
    const units = await rehearsed(this.#planner, run);
    if (!units.every(isFeasible)) {
      const adviser = new Adviser({ ...this.#request, account }, this.#planner, this.#context);
      const lines = ['Even --partial would not restore all streams.'];
      for (const unit of units) lines.push(...(await adviser.adviceFor(unit, run.at, purpose)));
      return lines;
    }
    const consents = this.#consentsFor(units.flatMap(({ refusals }) => refusals));
    const options = { at: run.at, account: account.only, stream: account.stream, partial: true, ...consents };
    return [`${purpose}: ${commandText('server restore', account.directory, options)}`];
  }

  /** For a run that has saved its streams, but failed because messages kept moving between them. */
  async forFailedRun({ at, manifest, streams }: SavedRun): Promise<string[]> {
    const { directory, only, stream } = this.#request.account!;
    const doubted = streams.filter(({ name }) => manifest?.streams.some((each) => each.stream === name && each.doubt));
    const whole =
      doubted.length > 0 && (await lastWholeRunOf(await streamChainsIn(directory), { at, streams: doubted }));
    if (!whole) return [];
    const options = { at: whole.at, account: only, stream, ...this.#consentsFor([]) };
    return [`To take the last run that has succeeded: ${commandText('server restore', directory, options)}`];
  }

  #commandFor({ members, refusals }: Refused, at: string | undefined): string {
    const { account, changes } = this.#request;
    const consents = this.#consentsFor(refusals);
    const { chains, run } = members[0]!.saved;
    if (account === undefined || members.length === 1)
      return restoreCommand(chains!.directory, { at: timeOf(run!), ...changes, ...consents });
    return commandText('server restore', account.directory, {
      at,
      account: account.only,
      stream: members.map(({ saved }) => saved.name),
      partial: account.partial || refusals.some(({ remedy }) => remedy === 'partial'),
      ...consents,
    });
  }

  #consentsFor(refusals: readonly Obstacle[]): CommandOptions {
    const { merge, allowRepeats, dropNewerQueues } = this.#request;
    const needed = refusals.map(({ remedy }) => remedy);
    return {
      merge: merge || needed.includes('merge'),
      'allow-repeats': allowRepeats || needed.includes('allow-repeats'),
      'drop-newer-queues': dropNewerQueues || needed.includes('drop-newer-queues'),
      ...this.#mapping,
    };
  }

  get #mapping(): CommandOptions {
    return { 'map-account': this.#request.mapAccount?.map((pair) => pair.join('=')) };
  }

  async #planned(run: SavedRun, purpose: string): Promise<string[]> {
    const lines: string[] = [];
    for (const unit of await this.#planner.plan(run))
      lines.push(...(await this.adviceFor(await this.#planner.rehearse(unit), run.at, purpose)));
    return lines;
  }

  #forSoundOnes(members: readonly Candidate[], at: string | undefined): Promise<string[]> {
    const streams = members.filter(({ obstacle }) => obstacle === undefined).map(({ saved }) => saved);
    return this.#planned({ at, streams }, 'To restore the rest all the same');
  }

  async #afterDamage(members: readonly Candidate[], at: string | undefined): Promise<string[]> {
    if (members.length > 1) {
      const all = await streamChainsIn(this.#request.account!.directory);
      const whole = await lastWholeRunOf(all, { at, streams: members.map(({ saved }) => saved) });
      if (whole !== undefined) return this.#planned(whole, 'The last run that has them all whole');
    }
    const lines: string[] = [];
    for (const { saved } of members.filter(({ obstacle }) => obstacle?.remedy === 'earlier run')) {
      const { name, chains } = saved;
      const run = chains && (await lastWholeRun(chains, at === undefined ? Infinity : Date.parse(at)));
      if (run === undefined) lines.push(`No earlier backup of ${name} is whole.`);
      else
        lines.push(...(await this.#planned({ at, streams: [{ name, chains, run }] }, 'The last backup that is whole')));
    }
    const rest = await this.#forSoundOnes(members, at);
    return members[0]!.obstacle === undefined ? [...rest, ...lines] : [...lines, ...rest];
  }

  /** A stream whose restore was interrupted stays out of service until that is finished, so it needs no other name. */
  async #besideTakenNames({ members, refusals }: Unit<Candidate>, at: string | undefined): Promise<string[]> {
    const isTaken = (member: Candidate): boolean =>
      refusals.some((each) => each.member.saved === member.saved && each.remedy === 'other name');
    const begun = members.filter((member) => member.isBegun && !isTaken(member));
    const purpose = `To finish the interrupted restore of ${begun.map(({ name }) => name).join(', ')} all the same`;
    return [
      ...(await this.#planned({ at, streams: begun.map(({ saved }) => saved) }, purpose)),
      ...(await this.#underOtherNames(members.filter((member) => !begun.includes(member)))),
    ];
  }

  /** The only way to get the whole unit back under its names. The origins may lack what the copies have. */
  async #byDeletingCopies(members: readonly Candidate[], at: string | undefined): Promise<string[]> {
    const api = await this.#context.api();
    // The restore of other units may have taken long, so the copies are read again.
    const copies = await mapConcurrently(
      members.flatMap((member) => usedCopyOf(member) ?? []).reverse(),
      ({ config, created }) => streamInfo(api.onlyIf({ created }), config.name),
    );
    const names = copies.map(({ config }) => config.name);
    const plan = await feasiblePlan(await this.#planner.afterDeleting(new Set(names)), members, at);
    if (plan === undefined) return [];
    const options = new Set(plan.refusals.map(({ remedy }) => `--${remedy}`));
    const again = `repeat this command${options.size > 0 ? ` with ${[...options].join(' ')} added` : ''}`;
    const { streams } = await this.#planner.freshRehearsal();
    const followers = downstreamOf(names, streams).filter((name) => !members.some((member) => member.name === name));
    const way = [
      `To restore under the same names, stop the programs that use these streams, save and delete the present ${names.join(', ')}, and then ${again}.`,
      'Some of the deleted messages may exist nowhere else.',
      ...(members.some(isAnyQueue) ? ['Jobs that were finished since the backup may come again.'] : []),
      ...followers.map((name) => `${name} copies them, and may stop, or store old messages in place of newer ones.`),
    ];
    return [way.join(' '), ...[...names, ...followers].map(savingAdvice), ...copies.map(deletionAdvice)];
  }

  /** Deletes nothing. The origins get their own names if that costs the running copies no more than repeats. */
  async #besideRunningCopies(members: readonly Candidate[], at: string | undefined): Promise<string[]> {
    const copies = members.flatMap((member) => usedCopyOf(member) ?? []);
    const downstream = withFollowers(members, (member) => usedCopyOf(member) !== undefined);
    const origins = members.filter((member) => !downstream.includes(member));
    const api = await this.#context.api();
    // The user may lack the permission to list the streams.
    const isHarmless =
      origins.length > 0 && !members.some(isAnyQueue) && (await areHarmlessToCopy(api, origins).catch(() => false));
    const plan = isHarmless ? await feasiblePlan(this.#planner, origins, at) : undefined;
    if (plan === undefined) return this.#underOtherNames(members);
    const names = copies.map(({ config }) => config.name).join(', ');
    const price = 'which may then store their old messages, and repeat newer ones';
    return [
      `To delete nothing, restore the origins beside the present ${names}, ${price}: ${this.#commandFor(plan, at)}`,
      ...(await this.#underOtherNames(downstream)),
    ];
  }

  /** Such a copy is detached, or it would take the jobs of a running queue. */
  async #underOtherNames(members: readonly Candidate[]): Promise<string[]> {
    const rehearsal = await this.#planner.freshRehearsal();
    const taken = new Set(rehearsal.streams.map(({ config }) => config.name));
    return members.map(({ name: own, config, saved: { chains, run } }) => {
      let name = `${own}_OLD`;
      for (let number = 2; taken.has(name); number++) name = `${own}_OLD${number}`;
      const problem = rehearsal.add(
        { ...config, name, subjects: [name], metadata: {} },
        run!.backup.parts.at(-1)!.state.bytes,
      );
      if (problem !== undefined) return `Nor can ${own} be restored under another name: ${problem}.`;
      const isAttached = feedsOf(config).length > 0 || (config.republish ?? config.subject_transform) !== undefined;
      const subjects = bucketPrefixOf(name) === undefined ? name : undefined;
      const options = {
        at: timeOf(run!),
        ...this.#request.changes,
        name,
        subjects,
        ...(isAttached && { detach: true }),
        ...this.#mapping,
      };
      return `To have both: ${restoreCommand(chains!.directory, options)}`;
    });
  }
}
