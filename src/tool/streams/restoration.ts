/**
 * Restores one stream: checks the backup, deals with an existing stream of that name, and sends the archive. It keeps no
 * state of its own from one step to the next that the cluster doesn't have, so any run can finish an earlier one.
 */
import { dirname } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { StreamInfo } from '@nats-io/jetstream';
import type { ApiClient } from '../connection/index.ts';
import type { Context } from '../context.ts';
import { AdvisedError, apiCode, NAME_IN_USE, STREAM_NOT_FOUND, ToolError } from '../failure.ts';
import { harmlessLine } from '../output/index.ts';
import { RESTORE_AGAIN_MS } from '../time-limits.ts';
import { formatCountOf } from '../units.ts';
import { restoreCommand, timeOf, type Chains, type Run } from './backup-chains.ts';
import { contentOf } from './backup-content.ts';
import { checkFiles } from './backup-damage.ts';
import { Departure } from './departure.ts';
import {
  hold,
  holdingConfig,
  holdingName,
  holdingsOf,
  holdNewcomer,
  oldestFirst,
  seal,
  type Holding,
} from './holdings.ts';
import { leftFolders, leftFolderText, removeLeftFolder, type LeftFolder } from './left-folders.ts';
import { identityOf, isAfter, occupantOf, type Occupant } from './newcomers.ts';
import { Rehearsal } from './restore-rehearsal.ts';
import { InterruptedRestore } from './send-archive.ts';
import { sendBackup } from './send-backup.ts';
import type { StreamDocument } from './stream-config.ts';
import type { UnfinishedRestore } from './unfinished.ts';

/** The answer of a server before 0.5 to a deletion with a condition. */
const EMPTY_REQUEST_EXPECTED = 10038;
/** Rarely, a program creates the stream again just after its deletion, or an election interrupts the restore. */
const MAX_ATTEMPTS = 5;

export interface RestoreJob {
  readonly config: StreamDocument;
  readonly run: Run;
  readonly chains: Chains;
  /** Whether the messages of a stream that was created again may follow those of the backup. */
  readonly merges: boolean;
}

export class Restoration {
  readonly #job: RestoreJob;
  readonly #context: Context;
  readonly #name: string;
  readonly #mark: UnfinishedRestore;
  #occupant: Occupant = { kind: 'none' };
  #holdings: Holding[] = [];
  #folders: readonly LeftFolder[] = [];
  #departure: Departure | undefined;
  #knowsConditions = true;

  constructor(job: RestoreJob, context: Context) {
    this.#job = job;
    this.#context = context;
    this.#name = job.config.name!;
    this.#mark = { work: 'restore', stream: this.#name, backup: identityOf(job.run.backup), at: timeOf(job.run) };
  }

  /** The dry run. Resolves with the number of messages. @throws {ToolError} */
  async rehearse(rehearsal: Rehearsal): Promise<number> {
    await checkFiles(this.#job.run, this.#job.chains);
    if (rehearsal.hasServer) await this.#survey();
    const messages = await this.#tryOut(rehearsal);
    await this.#departure?.askServer();
    if (this.#occupant.kind === 'newcomer')
      this.#context.note(`${this.#name} was created again. A restore keeps its messages and consumers.`);
    for (const { name } of this.#holdings)
      this.#context.note(`The restore of ${this.#name} is unfinished. A restore takes the content of ${name} along.`);
    return messages;
  }

  /** Changes nothing. @throws {ToolError} if the backup is damaged, or the stream in its way must stay */
  async check(): Promise<void> {
    await checkFiles(this.#job.run, this.#job.chains);
    await this.#survey();
    if (this.#occupant.kind === 'newcomer') await this.#tryOut(await Rehearsal.begin(this.#context));
  }

  /** Keeps a newcomer from changing while other streams are restored. A mirror can't be sealed, and is deleted. */
  async hold(): Promise<void> {
    if (this.#occupant.kind !== 'newcomer') return;
    const { info } = this.#occupant;
    const api = await this.#context.api();
    if (info.config.mirror === undefined) return seal(api, info, this.#mark);
    await this.#preserve(api);
    await this.#delete(api, info);
    if (!this.#knowsConditions) await this.#delete(api, info);
    this.#occupant = { kind: 'none' };
  }

  /** Like `hold`, but first creates the stream if there is none. */
  async reserve(): Promise<void> {
    const api = await this.#context.api();
    if (this.#occupant.kind === 'none' && api.isOurs) {
      // If another client was faster, its stream serves as well. Any other refusal comes again in the restore.
      await api.request(`STREAM.CREATE.${this.#name}`, this.#job.config).catch(() => undefined);
      await this.#look(true);
    }
    await this.hold();
  }

  /** Call it after `check`. @throws {ToolError} */
  async carryOut(): Promise<StreamInfo> {
    const api = await this.#context.api();
    const occupant = this.#occupant;
    if (occupant.kind === 'restored' && (this.#job.merges || this.#holdings.length > 0)) {
      this.#context.note(`${this.#name} was restored before, and stays as it is.`);
      return this.#cleanUp(api, occupant);
    }
    const restored = await this.#sendUntilAccepted(api).catch((error: unknown) => {
      throw this.#advised(error);
    });
    const kept = this.#holdings.reduce((sum, { messages }) => sum + messages, 0);
    const info = await this.#cleanUp(api, restored);
    if (kept > 0) this.#context.note(`Merged ${formatCountOf(kept, 'newer message')} into ${this.#name}.`);
    return info;
  }

  async #sendUntilAccepted(api: ApiClient): Promise<Restored> {
    for (let attempt = 1; ; attempt++) {
      const before = this.#occupant;
      try {
        await this.#preserve(api);
        const makeWay = before.kind === 'newcomer' ? () => this.#delete(api, before.info) : undefined;
        const holdings = before.kind === 'newcomer' || before.kind === 'none' ? this.#holdings : [];
        const info = await sendBackup(
          this.#job.config,
          { ...this.#job.run, holdings, makeWay, departure: this.#departure },
          this.#context,
        );
        return { info, ancestors: holdings.map(({ name }) => [name, 0]) };
      } catch (error) {
        const isInterrupted = error instanceof InterruptedRestore;
        const mayPass = isInterrupted || (apiCode(error) === NAME_IN_USE && before.kind !== 'restored');
        if (!mayPass || attempt === MAX_ATTEMPTS) throw error;
        if (isInterrupted) {
          this.#context.note(`The restore of ${this.#name} was interrupted, and begins again.`);
          await delay(RESTORE_AGAIN_MS);
        }
        const occupant = await this.#look(this.#job.merges || before.kind === 'newcomer');
        // An election may have come between the last step and its answer, or an earlier run has just ended.
        if (occupant.kind === 'restored') return occupant;
        if (occupant.kind === 'other') throw error;
      }
    }
  }

  #advised(error: unknown): unknown {
    const names = this.#holdings.filter(({ unsaved }) => unsaved === undefined).map(({ name }) => name);
    if (names.length > 0 || this.#occupant.kind === 'newcomer') {
      const place = names.length > 0 ? names.join(', ') : `${this.#name}, which may be sealed`;
      return new AdvisedError(error, `The newer messages are kept in ${place}. To finish, run this command again.`);
    }
    if (apiCode(error) !== NAME_IN_USE) return error;
    const other = `${this.#name}_OLD`;
    const subjects = /^(KV|OBJ)_/.test(other) ? '' : ` --subjects ${other}`;
    return new AdvisedError(
      error,
      `Only a stream that was created anew after the backup makes way. To have both: ${this.#command} --name ${other}${subjects}`,
    );
  }

  get #command(): string {
    return `${restoreCommand(this.#job.chains.directory)} --at ${timeOf(this.#job.run)}`;
  }

  /** Finds what earlier runs have left, and the stream in the way. */
  async #survey(): Promise<void> {
    const { run, merges } = this.#job;
    const api = await this.#context.api();
    this.#departure = await Departure.plan(api, this.#job.config, run);
    for (const note of this.#departure?.notes ?? []) this.#context.note(harmlessLine(note));
    // A user who may not list streams can't have begun a merge, which needs that.
    this.#context.ignoreComplaints();
    const listing = api.isOurs ? holdingsOf(api, this.#name) : Promise.resolve([]);
    this.#holdings = await listing.catch((error: unknown) => {
      if (!isForbidden(error)) throw error;
      return [];
    });
    const { kind } = await this.#look(merges);
    const foreign = this.#holdings.find(
      ({ restore, messages, created }) =>
        restore.backup !== this.#mark.backup && messages > 0 && !isAfter(run.backup, created),
    );
    if (foreign !== undefined && kind !== 'restored') {
      throw new AdvisedError(
        new ToolError(`the restore of another backup of ${this.#name} is unfinished`),
        `Finish it with --at ${foreign.restore.at} --merge, or give up its newer messages with: millrace stream rm '${foreign.name}'`,
      );
    }
    const folders = (await leftFolders(dirname(run.directory))).filter(({ stream }) => stream === this.#name);
    const fits = ({ created }: LeftFolder): boolean =>
      merges && api.isOurs && kind !== 'other' && isAfter(run.backup, created);
    this.#folders = folders.filter(fits);
    for (const folder of folders) if (!fits(folder)) this.#context.note(leftFolderText(folder));
  }

  async #look(mayMerge: boolean): Promise<Occupant> {
    const { config, run } = this.#job;
    const merges = mayMerge || this.#holdings.some(({ messages }) => messages > 0);
    const occupant = await occupantOf(await this.#context.api(), config, { backup: run.backup, merges });
    this.#occupant = occupant;
    if (occupant.kind !== 'written') return occupant;
    const isRenamed = this.#name !== run.backup.parts.at(-1)!.config.name;
    throw new AdvisedError(
      new ToolError(`the name ${this.#name} is taken by another stream, which has stored messages`),
      `To keep them after those of the backup: ${isRenamed ? 'add --merge' : `${this.#command} --merge`}`,
    );
  }

  /** A seal can't be undone, so the room for a holding must be certain before. */
  #tryOut(rehearsal: Rehearsal): Promise<number> {
    const { config, run } = this.#job;
    const newcomer = this.#occupant.kind === 'newcomer' ? this.#occupant.info : undefined;
    const needsHolding = newcomer !== undefined && newcomer.state.messages > 0 && !this.#holds(newcomer.created);
    const { bytes = 0 } = newcomer?.state ?? {};
    const holding = needsHolding ? { config: holdingConfig(newcomer, this.#name, bytes), bytes } : undefined;
    return rehearsal.restore(config, run, { replaces: newcomer !== undefined, holding });
  }

  #holds(created: string): boolean {
    return this.#holdings.some((holding) => holding.created === created);
  }

  /** Afterwards, the newcomer and each folder that an earlier version has left are in holding streams. */
  async #preserve(api: ApiClient): Promise<void> {
    const keep = (holding: Holding | undefined): void => {
      if (holding !== undefined) this.#holdings = oldestFirst([...this.#holdings, holding]);
    };
    const occupant = this.#occupant;
    if (occupant.kind === 'newcomer' && !this.#holds(occupant.info.created))
      keep(await holdNewcomer(api, occupant.info, this.#mark));
    for (const { directory, backup, created } of this.#folders) {
      if (this.#holds(created)) continue;
      this.#context.note(`Taking along ${directory}, which an interrupted restore has left.`);
      const { config } = backup.parts.at(-1)!;
      keep(await hold(api, { ...(await contentOf(directory, backup)), config, created }, this.#mark));
    }
  }

  /** Another run may have put the restored stream in the newcomer's place. A server before 0.5 can't rule that out. */
  async #delete(api: ApiClient, { created }: StreamInfo): Promise<void> {
    try {
      await api.request(`STREAM.DELETE.${this.#name}`, this.#knowsConditions ? { created } : undefined);
    } catch (error) {
      if (apiCode(error) === EMPTY_REQUEST_EXPECTED) this.#knowsConditions = false;
      else if (apiCode(error) !== STREAM_NOT_FOUND) throw error;
    }
  }

  /** Removes what the stream has got. @throws {ToolError} if something is left, because it was restored without that */
  async #cleanUp(api: ApiClient, { info, ancestors }: Restored): Promise<StreamInfo> {
    const has = (name: string): boolean => ancestors.some(([identity]) => identity === name);
    const advice: string[] = [];
    for (const folder of this.#folders) {
      if (has(holdingName(this.#name, folder.created))) await removeLeftFolder(folder);
      else advice.push(leftFolderText(folder));
    }
    for (const { name, messages, unsaved } of this.#holdings) {
      if (!has(name) && messages > 0) advice.push(`Publish those of the stream ${name} again, and then delete it.`);
      else if (unsaved === undefined) {
        await api.request(`STREAM.DELETE.${name}`).catch((error: unknown) => {
          if (apiCode(error) !== STREAM_NOT_FOUND) throw error;
        });
      }
    }
    if (advice.length === 0) return info;
    throw new AdvisedError(new ToolError(`${this.#name} was restored without its newer messages`), advice.join('\n'));
  }
}

type Restored = Pick<Occupant & { readonly kind: 'restored' }, 'info' | 'ancestors'>;

function isForbidden(error: unknown): boolean {
  return error instanceof Error && (error.name === 'PermissionViolationError' || isForbidden(error.cause));
}
