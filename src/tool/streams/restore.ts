/** The command `stream restore`, and the options that it shares with `account restore`. */
import { resolve } from 'node:path';
import { command } from '../command.ts';
import { readConfigFile } from '../config-file.ts';
import type { Context } from '../context.ts';
import { ToolError } from '../failure.ts';
import { argument, count, flag, list, text, time } from '../parameters/index.ts';
import { formatCountOf } from '../units.ts';
import { chainsOf, timeOf, type Chains, type Run } from './backup-chains.ts';
import { runToRestore } from './backup-damage.ts';
import { BucketRenaming, bucketPrefixOf } from './bucket-renaming.ts';
import { PLACEMENT_OPTIONS } from './config-options.ts';
import type { Restoration, RestoreJob } from './restoration.ts';
import type { Rehearsal } from './restore-rehearsal.ts';
import { placementOf, type StreamDocument } from './stream-config.ts';
import { streamText } from './info-text.ts';

export const RESTORE_OPTIONS = {
  at: time('Take the last backup before this time, or before this long ago (default: the newest)'),
  merge: flag('If the stream was created again and has messages, keep them after those of the backup'),
  dryRun: flag('Only verify the backup, and look for what the server would refuse'),
} as const;

export const RESTORE = command({
  summary: 'Create a stream from a backup',
  parameters: {
    directory: argument('DIRECTORY', 'Directory with the backup'),
    name: text('New name of the stream; KV_NAME or OBJ_NAME renames a bucket', { placeholder: 'STREAM' }),
    subjects: list('New subjects of the stream', { placeholder: 'SUBJECT' }),
    replicas: count('Number of servers with a copy', { short: 'r' }),
    config: text('JSON file with a new configuration', { placeholder: 'FILE' }),
    ...RESTORE_OPTIONS,
    ...PLACEMENT_OPTIONS,
  },
  examples: ['stream restore ./orders-backup', 'stream restore ./orders-backup --replicas 3'],
  run: async (input, context) => {
    const chains = await chainsOf(resolve(input.directory));
    const run = await chosenRun(chains, input, context);
    const { config: before } = run.backup.parts.at(-1)!;
    const { name, subjects, replicas } = input;
    const config =
      input.config === undefined
        ? before
        : { ...(await readConfigFile<StreamDocument>(input.config)), name: before.name! };
    const placement = placementOf(input, config);
    const wanted = {
      ...(name === undefined ? config : renamed(config, name, context)),
      ...(subjects !== undefined && { subjects: [...subjects] }),
      ...(replicas !== undefined && { num_replicas: replicas }),
      ...(placement !== undefined && { placement }),
    };
    const restoration = await restorationOf({ config: wanted, run, chains, merges: input.merge }, context);
    if (input.dryRun) {
      await rehearse(restoration, wanted.name!, run, context);
      return;
    }
    await restoration.check();
    const info = await restoration.carryOut();
    await context.output.document(info, () => `Restored.\n\n${streamText(info, context.output)}`);
  },
});

/** Says which run it has chosen, unless that is simply the newest. @throws {ToolError} if there is none */
async function chosenRun(
  chains: Chains,
  { directory, at }: { readonly directory: string; readonly at: string | undefined },
  context: Context,
): Promise<Run> {
  const run = await runToRestore(chains, at);
  if (run === undefined) throw new ToolError(`${directory} has no backup from before ${at!}`);
  if (at !== undefined || run.isGone) context.note(`Taking the backup of ${timeOf(run)} from ${run.directory}.`);
  return run;
}

/** Gives a bucket the subjects that belong to its new name. */
function renamed(config: StreamDocument, name: string, context: Context): StreamDocument {
  const prefix = bucketPrefixOf(config.name!);
  if (prefix !== undefined && !name.startsWith(prefix))
    context.note(`${name} will be a plain stream. To restore a bucket, choose a name that begins with ${prefix}.`);
  return { ...(BucketRenaming.between(config, name)?.config(config) ?? config), name };
}

/** Loads the code that reads archives, which most commands don't need. */
export async function restorationOf(job: RestoreJob, context: Context): Promise<Restoration> {
  const { Restoration } = await import('./restoration.ts');
  return new Restoration(job, context);
}

/** Loads its code on demand, like `restorationOf`. */
export async function beginRehearsal(context: Context): Promise<Rehearsal> {
  const { Rehearsal } = await import('./restore-rehearsal.ts');
  return Rehearsal.begin(context);
}

async function rehearse(restoration: Restoration, stream: string, run: Run, context: Context): Promise<void> {
  const rehearsal = await beginRehearsal(context);
  const messages = await restoration.rehearse(rehearsal);
  await context.output.document(
    { stream, messages, time: timeOf(run) },
    () => `The backup of ${timeOf(run)} has ${stream} with ${formatCountOf(messages, 'message')}.\n`,
  );
  rehearsal.end();
}
