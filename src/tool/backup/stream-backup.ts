/**
 * The command `stream backup`, and the steps of backing up one stream: it adds an increment to the current chain, or
 * begins a new chain with a full backup.
 */
import { resolve } from 'node:path';
import type { StreamInfo } from '@nats-io/jetstream';
import { passOnSharing } from '../../base/platform/private-files.ts';
import { command } from '../command.ts';
import type { Context } from '../context.ts';
import { AdvisedError, describe, isVolumeFull, ToolError } from '../failure.ts';
import { argument, flag, nonEmpty } from '../parameters/index.ts';
import { formatBytes, formatCountOf } from '../units.ts';
import { accountOf, checkAccount, MAP_ACCOUNT, ownerOfChains } from './account-names.ts';
import { chainsOf, finishRenames, retireCommand, succeed } from './chains.ts';
import {
  DATA_FILE,
  discardPart,
  discardUnfinished,
  holdsChainFiles,
  isDamage,
  isUnfinished,
  prepareWhole,
  readBackup,
  writeIncrements,
  writeWhole,
  type Backup,
} from './chain-files.ts';
import { applyKeep, checkKeep, KEEP, makeRoom } from './chain-expiry.ts';
import { withChainLock } from './lock.ts';
import { rereadAll, rereadShare, verify } from './chain-rereading.ts';
import { receiveIncrement, receiveWhole, type Wanted } from './download.ts';
import { NAME, streamInfo } from '../streams/configure.ts';
import { noteUnfinished } from '../streams/unfinished-work.ts';

/** After this many parts, the next backup begins a new chain, because a restore reads all parts. */
const MAX_PARTS = 100;

export const READ_ALL = flag(
  'Read all earlier runs back instead of a share, and begin a new chain if they are damaged',
);

export const BACKUP = command({
  summary: 'Back up a stream to a directory',
  parameters: {
    stream: NAME,
    directory: nonEmpty(argument('DIRECTORY', 'Directory of the backup; it is created if it does not exist')),
    consumers: flag('Include consumers with their positions'),
    check: flag('Let the server verify all messages first'),
    incremental: flag('Add new messages to the backup in the directory'),
    keep: KEEP,
    readAll: READ_ALL,
    mapAccount: MAP_ACCOUNT,
  },
  examples: ['stream backup ORDERS ./orders-backup --consumers', 'stream backup ORDERS ./orders-backup --incremental'],
  run: async (input, context) => {
    const { directory, keep } = input;
    checkKeep(input);
    const info = await streamInfo(await context.api(), input.stream);
    noteUnfinished([info], context);
    const saved = await ownerOfChains([await chainsOf(resolve(directory))]);
    const account = checkAccount({ saved, present: await accountOf(context) }, input.mapAccount);
    const options = { ...input, account, directory: resolve(directory), verifies: keep !== undefined || input.readAll };
    const isSound = keep === undefined || (await makeRoom(options.directory, Date.now() - keep, context));
    const rereads = input.readAll || !isSound ? 'all' : 'share';
    const { backup, bytes, added, problem } = await backUp(info, { ...options, rereads, run: 'single' }, context);
    const { config, state } = backup.parts.at(-1)!;
    await context.output.document({ config, state, bytes, directory }, () => {
      const what = formatCountOf(state.messages, 'message');
      const how = added ? `Added the new messages to ${directory}: it has ${input.stream}` : `Wrote ${input.stream}`;
      return `${how} with ${what}${added ? '' : ` to ${directory}`} (${formatBytes(bytes)}).\n`;
    });
    if (problem !== undefined) throw problem;
    const spared = keep === undefined ? undefined : await applyKeep(options.directory, Date.now() - keep, context);
    if (spared !== undefined) throw new ToolError(spared);
  },
});

export interface BackupOptions extends Omit<Wanted, 'stream'> {
  /** Ends with its own name, not with a slash or dot. */
  readonly directory: string;
  readonly incremental: boolean;
  /** Reads a full backup again. An increment, and a chain that replaces another, are read in any case. */
  readonly verifies: boolean;
  /** How much of the current chain is read again before it gets an increment. */
  readonly rereads: 'all' | 'share' | 'nothing';
}

interface BackupResult {
  readonly backup: Backup;
  /** Bytes written by this backup. */
  readonly bytes: number;
  /** Number of messages that a restore gives. */
  readonly messages: number;
  /** True: it was added to an existing chain. */
  readonly added: boolean;
  /** Set if earlier files were damaged or unreadable. The run has done its work, but fails, so that a person learns of it. */
  readonly problem?: ToolError | undefined;
}

/** Why the current chain can't be continued. */
interface ChainEnd {
  readonly reason: string;
  readonly isDamaged?: true;
}

type Job = BackupOptions & Wanted & Pick<StreamInfo, 'created'>;

/** Backs up one stream. @throws {ToolError} if the directory has a backup, and --incremental is not given */
export function backUp(
  { config, created }: StreamInfo,
  options: BackupOptions,
  context: Context,
): Promise<BackupResult> {
  const job = { ...options, stream: config.name, created };
  const { directory } = job;
  return withChainLock(directory, async () => {
    if (job.incremental) await finishRenames(directory);
    if (await isUnfinished(directory)) await discardUnfinished(directory);
    // An archive alone is no backup. The `nats` tool and versions before 0.7 leave one when they are killed.
    if (!(await holdsChainFiles(directory, job.incremental ? undefined : DATA_FILE))) return beginChain(job, context);
    if (!job.incremental) throw new ToolError(`${directory} already has a backup; --incremental adds to it`);
    const outcome = await addToChain(job, context);
    return 'reason' in outcome ? replaceChain(job, outcome, context) : outcome;
  }).catch((error: unknown) => {
    if (!isVolumeFull(error)) throw error;
    throw new AdvisedError(
      error,
      'Enlarge the volume, or give a shorter --keep. The last whole chain always stays. So do those of the last finished run, unless you delete them.',
    );
  });
}

/** Writes a full backup. If messages were removed before it had read them, an increment makes it equal to a later cut. */
async function beginChain(job: Job, context: Context): Promise<BackupResult> {
  const { directory, created } = job;
  await prepareWhole(directory);
  let backup: Backup;
  let messages: number;
  try {
    const whole = await receiveWhole(directory, job, context);
    backup = { created, parts: [whole] };
    const rest = whole.exact === false ? await receiveIncrement(directory, backup, job, context) : undefined;
    if (typeof rest === 'string') throw new ToolError(`${job.stream} changed during its backup, and ${rest}`);
    if (rest !== undefined) backup = { created, parts: [whole, rest] };
    const verifies = job.verifies || rest !== undefined;
    messages = verifies ? await verify(directory, backup, context) : whole.state.messages;
    await writeIncrements(directory, backup);
  } catch (error) {
    await discardUnfinished(directory);
    throw error;
  }
  await writeWhole(directory, backup);
  return { backup, messages, bytes: backup.parts.reduce((sum, part) => sum + part.bytes!, 0), added: false };
}

async function addToChain(job: Job, context: Context): Promise<BackupResult | ChainEnd> {
  const { directory, created } = job;
  const endIfDamaged = (error: unknown): ChainEnd => {
    if (!isDamage(error)) throw unreadable(directory, error);
    return { reason: describe(error), isDamaged: true };
  };
  const before = await readBackup(directory).catch(endIfDamaged);
  if ('reason' in before) return before;
  let reread: readonly number[] = [];
  let problem: ToolError | undefined;
  try {
    reread = await rereadParts(job, before, context);
  } catch (error) {
    if (isDamage(error)) return endIfDamaged(error);
    // The error may pass, and the chain then has this run as well.
    problem = unreadable(directory, error);
  }
  if (before.created !== created) return { reason: 'the stream was created again' };
  if (before.parts.length >= MAX_PARTS) return { reason: `it has ${MAX_PARTS} parts` };
  const part = await receiveIncrement(directory, before, job, context);
  if (typeof part === 'string') return { reason: part };
  const backup: Backup = { created, parts: [...before.parts, { ...part, reread }] };
  const { checkIncrement } = await import('./chain-content.ts');
  const messages = await checkIncrement(directory, backup).catch(endIfDamaged);
  if (typeof messages !== 'number') {
    await discardPart(directory, before.parts.length);
    return messages;
  }
  await writeIncrements(directory, backup);
  return { backup, messages, bytes: part.bytes!, added: true, problem };
}

async function rereadParts({ directory, rereads }: Job, backup: Backup, context: Context): Promise<readonly number[]> {
  // A chain without an identity gets no increment, and its archive may have a format that can't be read here.
  if (rereads === 'nothing' || backup.parts.at(-1)!.identity === undefined) return [];
  return rereads === 'all' ? rereadAll(directory, backup, context) : rereadShare(directory, backup);
}

function unreadable(directory: string, error: unknown): ToolError {
  return new AdvisedError(
    new ToolError(`${directory} can't be read back: ${describe(error)}`, { cause: error }),
    `Run the backup again. If the error stays, end this chain, and the next run begins a new one: ${retireCommand(directory)}`,
  );
}

/** The former chain stays the current one until its successor is complete. */
async function replaceChain(job: Job, { reason, isDamaged }: ChainEnd, context: Context): Promise<BackupResult> {
  const { directory, stream } = job;
  const { isOurs } = await context.api();
  const successor = `${directory}.new`;
  passOnSharing({ directory, successor });
  // The archives of older versions of nats-server can't be read here.
  const result = await beginChain({ ...job, directory: successor, verifies: job.verifies || isOurs }, context);
  const retired = await succeed(directory);
  context.note(`${stream}: began a new chain, and kept the former one as ${retired!}: ${reason}`);
  return { ...result, problem: isDamaged && new ToolError(`the former chain is damaged: ${reason}`) };
}
