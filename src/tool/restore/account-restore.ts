/** The command `account restore`, which is also `server restore`. */
import { command } from '../command.ts';
import { ToolError } from '../failure.ts';
import { argument, flag, list } from '../parameters/index.ts';
import { streamChainsIn } from '../backup/chains.ts';
import { accountRunTimes, chooseRun } from '../backup/run-choice.ts';
import { noteRuns } from '../backup/run-overview.ts';
import { RESTORE_OPTIONS } from './stream-restore.ts';
import { Report } from '../backup/stream-outcomes.ts';

export const ACCOUNT_RESTORE = command({
  summary: 'Restore all streams of an account',
  details:
    'It takes the last run that has finished. A stream that programs or MQTT devices have created again makes way, and keeps its messages and consumers, though a stream in which programs have stored messages needs --merge. Other streams that exist are reported as failures, and not changed. An origin is restored or refused together with its mirrors and sources.',
  parameters: {
    directory: argument('DIRECTORY', 'Directory with the backup'),
    // The name of a stream may contain commas.
    stream: {
      ...list('Restore only this stream', { placeholder: 'STREAM' }),
      read: (names: readonly string[]) => names,
    },
    partial: flag('Take the last backup of each stream, even if its run is unfinished or has failed'),
    ...RESTORE_OPTIONS,
  },
  examples: ['account restore ./backup', 'account restore ./backup --dry-run'],
  run: async (input, context) => {
    const { directory, at, partial, stream: chosen } = input;
    const all = await streamChainsIn(directory);
    const run = await chooseRun(all, { at, partial, note: context.note.bind(context) });
    if (all.size > 0 && run.streams.length === 0)
      throw new ToolError('the backup of that time has no streams; --at names another time');
    const absent = chosen.filter((name) => !run.streams.some((each) => each.name === name));
    if (absent.length > 0) throw new ToolError(`the backup of that time lacks ${absent.join(', ')}`);
    const streams = run.streams.filter(({ name }) => chosen.length === 0 || chosen.includes(name));
    const isChecked = input.dryRun && run.flaw === undefined;
    const overview = isChecked ? noteRuns({ ...run, streams }, await accountRunTimes(all, chosen), context) : undefined;
    const report = new Report(context, overview && { run: overview });
    const { restoreUnits } = await import('./plan-execution.ts');
    const inBackup = run.streams.map(({ name }) => name);
    await restoreUnits({ ...run, streams }, { ...input, account: input, inBackup }, report, context);
  },
});
