/** Gathers the facts for the plan of a restore (plan.ts) from files, server and rehearsals. It changes nothing. */
import type { Context } from '../context.ts';
import { ToolError } from '../failure.ts';
import { mapConcurrently } from '../map-concurrently.ts';
import { timeOf, type Run } from '../backup/chains.ts';
import { damageOf } from '../backup/chain-damage.ts';
import { isDamage } from '../backup/chain-files.ts';
import type { SavedRun, SavedStream } from '../backup/run-choice.ts';
import { followersOf } from './recreated-streams.ts';
import { tryRestoring } from '../streams/permission-probes.ts';
import { levelWithMirrors } from './queue-mirror-sequences.ts';
import { isPassing, NameTaken, Restoration, type Survey } from './stream-steps.ts';
import { isFeasible, planAgain, planRestore, type Member, type Obstacle, type PlanOptions, type Unit } from './plan.ts';
import { Rehearsal } from './rehearsal.ts';
import type { StreamDocument } from '../streams/stream-config.ts';
import { originsOf } from '../streams/stream-links.ts';

export interface Wish extends PlanOptions {
  readonly dropNewerQueues: boolean;
  /** Applies the command's options to a saved configuration. */
  readonly configure?: (saved: StreamDocument) => StreamDocument;
  /** The names of all streams in the backup's run, including those that were not chosen. */
  readonly inBackup?: readonly string[];
  /** The account as the backup names it, and the streams of the backup's other accounts. */
  readonly accountName?: string | undefined;
  readonly elsewhere?: readonly Run[];
  /** See `afterDeleting`. */
  readonly deleted?: ReadonlySet<string>;
}

export interface Candidate extends Member {
  readonly saved: SavedStream;
  /** The planner of the stream's account. */
  readonly planner: Planner;
  /** Undefined: the backup can't be read. */
  readonly restoration?: Restoration;
  /** The number that a rehearsal has found in the backup. */
  readonly messages?: number;
}

export function obstacleOf(reason: unknown): Obstacle {
  return { reason, remedy: reason instanceof NameTaken ? 'other name' : 'none' };
}

function isOccupied(members: readonly Member[]): boolean {
  return members.some(({ occupant }) => occupant.kind === 'recreated' || occupant.kind === 'written');
}

export class Planner {
  readonly #wish: Wish;
  readonly #context: Context;
  /** The names of all streams that were planned, or are in the backup. */
  readonly #saved: Set<string>;
  #rehearsal: Promise<Rehearsal> | undefined;

  constructor(wish: Wish, context: Context, rehearsal?: Rehearsal) {
    this.#wish = wish;
    this.#context = context;
    this.#saved = new Set(wish.inBackup);
    this.#rehearsal = rehearsal && Promise.resolve(rehearsal);
  }

  /** Knows the account as it was at the first call. A plain restore doesn't need that, nor the permission for it. */
  rehearsal(): Promise<Rehearsal> {
    return (this.#rehearsal ??= Rehearsal.begin(this.#context));
  }

  /** Like `rehearsal`, without the streams that were rehearsed, and without limits if the server doesn't tell them. */
  async freshRehearsal(): Promise<Rehearsal> {
    return (await this.rehearsal().catch(() => undefined))?.again() ?? new Rehearsal(this.#context);
  }

  /** Returns a planner for the account as it would be without these streams. Its plans only serve as advice. */
  async afterDeleting(deleted: ReadonlySet<string>): Promise<Planner> {
    return new Planner({ ...this.#wish, deleted }, this.#context, (await this.freshRehearsal()).without(deleted));
  }

  async plan(run: SavedRun): Promise<Unit<Candidate>[]> {
    return planRestore(await this.candidatesOf(run), this.#wish);
  }

  async candidatesOf(run: SavedRun): Promise<Candidate[]> {
    const members: Candidate[] = [];
    for (const saved of run.streams) members.push(await this.#survey(await this.#read(saved, run)));
    for (const { name } of members) this.#saved.add(name);
    return members;
  }

  /**
   * Rehearses a unit, and plans it again with the results. One that only lacks the user's consent is rehearsed too, so
   * that no option is advised in vain. The unit may have members of other accounts.
   */
  async rehearse(unit: Unit<Candidate>): Promise<Unit<Candidate>> {
    const { dryRun } = this.#wish;
    const isLinked = unit.members.length > 1;
    if (!isFeasible(unit) || !(dryRun || isLinked || isOccupied(unit.members))) return unit;
    const rehearsals = new Map<Planner, Rehearsal>();
    for (const planner of new Set(unit.members.map((member) => member.planner)))
      rehearsals.set(planner, await (dryRun ? planner.rehearsal() : planner.freshRehearsal()));
    const rehearsed: Candidate[] = [];
    for (const member of unit.members) {
      const { planner } = member;
      const rehearsal = rehearsals.get(planner)!;
      const needsPermission = isLinked || (dryRun && member.occupant.kind === 'none');
      const result = await this.#extend(member, async (restoration) => {
        // Other units may have taken long, and programs may have created or used this stream meanwhile.
        const found = rehearsal.hasServer ? await restoration.surveyAgain() : {};
        if (needsPermission && rehearsal.hasServer) await tryRestoring(await planner.#context.api(), member.name);
        if (dryRun && member.occupant.kind !== 'original') rehearsal.checkReopening(member.config, planner.#saved);
        return { ...found, messages: await restoration.rehearse(rehearsal, dryRun) };
      });
      rehearsed.push(!dryRun && isPassing(result.obstacle?.reason) ? member : result);
    }
    const refresh = (member: Candidate): Promise<Candidate> =>
      this.#extend(member, async (restoration) => member.planner.#withFollowers(await restoration.surveyAgain()));
    const members = isOccupied([...unit.members, ...rehearsed]) ? await mapConcurrently(rehearsed, refresh) : rehearsed;
    const again = planAgain(members, this.#wish);
    return unit.refusals.length > 0 ? { members, refusals: [...again.refusals, ...unit.refusals], steps: [] } : again;
  }

  async #read(saved: SavedStream, { at, streams }: SavedRun): Promise<Candidate> {
    const part = saved.run?.backup.parts.at(-1);
    const config = part === undefined ? {} : (this.#wish.configure?.(part.config) ?? part.config);
    const member: Candidate = {
      saved,
      planner: this,
      account: this.#wish.accountName,
      name: config.name ?? saved.name,
      config,
      part,
      origins: saved.origins ?? originsOf(config),
      isStale: saved.isStale === true,
      earlierRun: saved.earlierRun,
      occupant: { kind: 'none' },
      isBegun: false,
      followers: [],
      obstacle: undefined,
    };
    const asError = (damage: string | undefined): unknown => damage && new ToolError(damage);
    const reason = saved.run ? await damageOf(saved.run).then(asError, (error: unknown) => error) : saved.problem;
    if (reason !== undefined)
      return { ...member, obstacle: { reason, remedy: isDamage(reason) ? 'earlier run' : 'none' } };
    const run = levelWithMirrors(saved.run!, [
      ...streams.flatMap((each) => each.run ?? []),
      ...(this.#wish.elsewhere ?? []),
    ]);
    const { merge: merges, dropNewerQueues: dropsQueues, deleted } = this.#wish;
    const job = {
      config,
      run,
      at: at ?? timeOf(run),
      merges,
      dropsQueues,
      assumesDeletion: deleted?.has(member.name) === true,
    };
    return { ...member, restoration: new Restoration(job, this.#context) };
  }

  async #survey(member: Candidate): Promise<Candidate> {
    if ((await this.#rehearsal?.catch(() => undefined))?.hasServer === false) return member;
    return this.#extend(member, async (restoration) => ({
      ...(await this.#withFollowers(await restoration.survey())),
      origins: originsOf(member.config, (await this.#context.api()).externalPrefix),
    }));
  }

  async #withFollowers(found: Survey): Promise<Partial<Member>> {
    const { occupant } = found;
    if (occupant.kind !== 'recreated' && occupant.kind !== 'written') return found;
    const { streams } = await this.rehearsal();
    return { ...found, followers: await followersOf(await this.#context.api(), occupant.info, streams) };
  }

  /** Adds what `learn` finds out about a member. Its failure becomes an obstacle. */
  async #extend(
    member: Candidate,
    learn: (restoration: Restoration) => Promise<Partial<Candidate>>,
  ): Promise<Candidate> {
    if (member.restoration === undefined) return member;
    try {
      return { ...member, ...(await learn(member.restoration)) };
    } catch (error) {
      if (this.#context.brokenOff) throw error;
      return { ...member, obstacle: obstacleOf(error) };
    }
  }
}
