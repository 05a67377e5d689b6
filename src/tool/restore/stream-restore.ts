/** The command `stream restore`, and the options that it shares with `account restore`. */
import { basename, resolve } from 'node:path';
import type { StreamInfo } from '@nats-io/jetstream';
import { command } from '../command.ts';
import { readConfigFile } from '../config-file.ts';
import type { Context } from '../context.ts';
import { ToolError } from '../failure.ts';
import { argument, count, flag, list, nonEmpty, text, time } from '../parameters/index.ts';
import { formatCountOf } from '../units.ts';
import { accountsIn, checkOwnRestore, MAP_ACCOUNT, ownerOfChains } from '../backup/account-names.ts';
import { chainsOf, timeOf } from '../backup/chains.ts';
import { holdsChainFiles } from '../backup/chain-files.ts';
import { lastRunOf, streamRunTimes, type SavedStream } from '../backup/run-choice.ts';
import { noteRuns } from '../backup/run-overview.ts';
import { BucketRenaming, bucketPrefixOf } from './bucket-renaming.ts';
import { PLACEMENT_OPTIONS } from '../streams/config-options.ts';
import { placementOf, type StreamDocument } from '../streams/stream-config.ts';
import { detached } from '../streams/stream-links.ts';
import { streamText } from '../streams/info-text.ts';

export const RESTORE_OPTIONS = {
  at: time('Take the last backup before this time, or before this long ago (default: the newest)'),
  merge: flag('If the stream was created again and has messages, keep them after those of the backup'),
  allowRepeats: flag('Merge even if a stream that sources this one then stores messages again'),
  dropNewerQueues: flag('Restore MQTT sessions even if newer ones of the same names have messages in their queues'),
  mapAccount: MAP_ACCOUNT,
  dryRun: flag('Only verify the backup, and print its age, the other runs, and the steps or refusals'),
} as const;

export const RESTORE = command({
  summary: 'Create a stream from a backup',
  parameters: {
    directory: nonEmpty(argument('DIRECTORY', 'Directory with the backup')),
    name: text('New name of the stream; KV_NAME or OBJ_NAME renames a bucket', { placeholder: 'STREAM' }),
    subjects: list('New subjects of the stream', { placeholder: 'SUBJECT' }),
    replicas: count('Number of servers with a copy', { short: 'r' }),
    config: text('JSON file with a new configuration', { placeholder: 'FILE' }),
    detach: flag('Leave out its mirror, sources, republishing and subject transform'),
    ...RESTORE_OPTIONS,
    ...PLACEMENT_OPTIONS,
  },
  examples: ['stream restore ./orders-backup', 'stream restore ./orders-backup --replicas 3'],
  run: async (input, context) => {
    const { at, name, subjects, replicas, detach, placementCluster: cluster, placementTags: tag } = input;
    const saved = await chosenRun(input, context);
    const run = { at, streams: [saved] };
    const owner = await ownerOfChains([saved.chains!]);
    await checkOwnRestore(accountsIn(saved.run ? [saved.run.backup] : [], owner), input, context);
    const overview = input.dryRun ? noteRuns(run, await streamRunTimes(saved.chains!), context) : undefined;
    const file = input.config === undefined ? undefined : await readConfigFile<StreamDocument>(input.config);
    const configure = (before: StreamDocument): StreamDocument => {
      const given = { ...(file ?? before), name: before.name! };
      const config = detach ? detached(given) : given;
      const placement = placementOf(input, config);
      return {
        ...(name === undefined ? config : renamed(config, name, context)),
        ...(subjects !== undefined && { subjects: [...subjects] }),
        ...(replicas !== undefined && { num_replicas: replicas }),
        ...(placement !== undefined && { placement }),
      };
    };
    const succeed = (_: string, messages: number, info?: StreamInfo): Promise<void> => {
      const { output } = context;
      if (info !== undefined) return output.document(info, () => `Restored.\n\n${streamText(info, output)}`);
      const { config, time: savedAt } = saved.run!.backup.parts.at(-1)!;
      const stream = name ?? config.name!;
      return output.document(
        { stream, messages, time: savedAt, run: overview },
        () => `The backup of ${savedAt} has ${stream} with ${formatCountOf(messages, 'message')}.\n`,
      );
    };
    const fail = (_: string, error: unknown): never => {
      throw error;
    };
    const changes = { name, subjects, replicas, config: input.config, detach, cluster, tag };
    // Most commands don't need the code that reads archives.
    const { restoreUnits } = await import('./plan-execution.ts');
    const request = { ...input, configure, changes };
    await restoreUnits([{ run, request, outcomes: { succeed, fail }, context }]);
  },
});

/** Says which run it has chosen, unless that is simply the newest. @throws {ToolError} if there is none */
async function chosenRun(
  { directory, at }: { readonly directory: string; readonly at: string | undefined },
  context: Context,
): Promise<SavedStream> {
  const chains = await chainsOf(resolve(directory));
  const saved = await lastRunOf(basename(chains.directory), chains, at);
  if (saved === undefined) throw new ToolError(`${directory} has no backup from before ${at!}`);
  const { run, problem } = saved;
  if (run === undefined && chains.retired.length === 0 && !(await holdsChainFiles(chains.directory))) throw problem;
  if (run && (at !== undefined || run.isGone))
    context.note(`Taking the backup of ${timeOf(run)} from ${run.directory}.`);
  return saved;
}

/** Gives a bucket the subjects that belong to its new name. */
function renamed(config: StreamDocument, name: string, context: Context): StreamDocument {
  const prefix = bucketPrefixOf(config.name!);
  if (prefix !== undefined && !name.startsWith(prefix))
    context.note(`${name} will be a plain stream. To restore a bucket, choose a name that begins with ${prefix}.`);
  return { ...(BucketRenaming.between(config, name)?.config(config) ?? config), name };
}
