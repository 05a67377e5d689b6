/** The command `account restore`, which is also `server restore`. It pairs each saved account with its login. */
import { command } from '../command.ts';
import type { Context } from '../context.ts';
import { AdvisedError, describe, ToolError, UsageError } from '../failure.ts';
import { argument, flag, list, nonEmpty, type Input } from '../parameters/index.ts';
import { layoutOf } from '../backup/account-directories.ts';
import { accountsIn, checkOwnRestore, checkRestore, isOffline, mappedAccount } from '../backup/account-names.ts';
import { Logins, LOGINS } from '../backup/logins.ts';
import { accountRunTimes } from '../backup/run-choice.ts';
import { noteRuns } from '../backup/run-overview.ts';
import { awaitCluster } from './cluster-wait.ts';
import type { AccountRestore } from './plan-execution.ts';
import { savedAccounts, type SavedAccount } from './saved-accounts.ts';
import { RESTORE_OPTIONS } from './stream-restore.ts';
import { Report } from '../backup/stream-outcomes.ts';

/** Names may contain commas. */
const unsplit = (names: readonly string[]): readonly string[] => names;

const PARAMETERS = {
  directory: nonEmpty(argument('DIRECTORY', 'Directory with the backup')),
  account: nonEmpty({ ...list('Restore only this account of the backup', { placeholder: 'ACCOUNT' }), read: unsplit }),
  stream: nonEmpty({ ...list('Restore only this stream', { placeholder: 'STREAM' }), read: unsplit }),
  partial: flag('Take the last backup of each stream, even if its run is unfinished or has failed'),
  logins: LOGINS,
  ...RESTORE_OPTIONS,
} as const;

type Request = Input<typeof PARAMETERS>;

export const ACCOUNT_RESTORE = command({
  summary: 'Restore all streams of one or more accounts',
  details:
    'It takes the last run that has finished. A stream that programs or MQTT devices have created again makes way, and keeps its messages and consumers, though a stream in which programs have stored messages needs --merge. A stream that was restored before, and still has all its messages, stays. Other streams that exist are reported as failures, and not changed. An origin is restored or refused together with its mirrors and sources.',
  parameters: PARAMETERS,
  examples: ['account restore ./backup', 'account restore ./backup --dry-run --logins logins.json'],
  run: async (input, context) => {
    const { at, partial, stream: chosen } = input;
    const logins = await Logins.read(input.logins, context);
    const layout = await layoutOf(input.directory);
    const isShared = logins.isList || layout.accounts.size > 0;
    const report = new Report(context, isShared);
    const isWanted = (name: string | undefined): boolean =>
      input.account.length > 0 ? input.account.includes(name ?? '') : !logins.leftOut.includes(name ?? '');
    const saved = await savedAccounts(layout, { at, partial, isWanted, isWhole: chosen.length === 0 }, report, context);
    const wanted = choose(saved, input, isWanted, context);
    const contexts = isShared
      ? await logIn(wanted, logins, input, report, context)
      : await logInAlone(wanted, input, context);
    const accounts: AccountRestore[] = [];
    for (const [account, own] of contexts) {
      const { name, directory, all, run } = account;
      const streams = run.streams.filter((each) => chosen.length === 0 || chosen.includes(each.name));
      const isChecked = input.dryRun && run.flaw === undefined;
      const overview = isChecked ? noteRuns({ ...run, streams }, await accountRunTimes(all, chosen), own) : undefined;
      const request = {
        ...input,
        account: { directory, partial, stream: chosen, only: isShared ? name : undefined },
        accountName: name,
        keepsRestored: true,
        inBackup: run.streams.map((each) => each.name),
        elsewhere: saved.flatMap((other) =>
          other === account ? [] : other.run.streams.flatMap((each) => each.run ?? []),
        ),
      };
      const outcomes = report.of(name, own, overview && { run: overview });
      accounts.push({ run: { ...run, streams }, request, outcomes, context: own });
    }
    if (!input.dryRun && accounts.length > 0) await awaitCluster(accounts[0]!.context);
    const { restoreUnits } = await import('./plan-execution.ts');
    await restoreUnits(accounts, report);
  },
});

/** @throws {ToolError | UsageError} if the options name what the backup lacks, or send two accounts into one */
function choose(
  saved: readonly SavedAccount[],
  { account: accounts, stream: streams, mapAccount }: Request,
  isWanted: (name: string | undefined) => boolean,
  context: Context,
): SavedAccount[] {
  const wanted = saved.filter(({ name }) => isWanted(name));
  const has = ({ run }: SavedAccount, stream: string): boolean => run.streams.some(({ name }) => name === stream);
  const absent = [
    ...accounts.filter((account) => !saved.some(({ name }) => name === account)),
    ...streams.filter((stream) => !wanted.some((account) => has(account, stream))),
  ];
  if (absent.length > 0) throw new ToolError(`the backup of that time lacks ${absent.join(', ')}`);
  for (const { name } of accounts.length > 0 ? [] : saved)
    if (!isWanted(name)) context.note(`Left out the account ${name!}. To get it, name it with --account.`);
  const targets = wanted.map(({ name }) => name && (mappedAccount(name, mapAccount) ?? name));
  const twice = targets.find((target, at) => targets.indexOf(target) < at);
  if (twice !== undefined) throw new UsageError(`two accounts would go into ${twice}; choose one with --account`);
  return wanted.filter((account) => streams.length === 0 || streams.some((stream) => has(account, stream)));
}

function recordedIn({ name, run }: SavedAccount): ReadonlySet<string> {
  const backups = run.streams.flatMap((stream) => stream.run?.backup ?? []);
  return accountsIn(backups, name);
}

/** For the backup of one account, and one login. @throws {ToolError} if they don't belong together */
async function logInAlone(
  accounts: readonly SavedAccount[],
  input: Request,
  context: Context,
): Promise<Map<SavedAccount, Context>> {
  for (const account of accounts) await checkOwnRestore(recordedIn(account), input, context);
  return new Map(accounts.map((account) => [account, context]));
}

/** Reports the accounts that have no login, and leaves them out. */
async function logIn(
  accounts: readonly SavedAccount[],
  logins: Logins,
  input: Request,
  report: Report,
  context: Context,
): Promise<Map<SavedAccount, Context>> {
  if (accounts.length === 1 && accounts[0]!.name === undefined)
    return logInAlone(accounts, input, logins.forUnknownAccount());
  if (accounts.length === 1 && !logins.isList) return logInAlone(accounts, input, context);
  if (input.dryRun && !logins.isList && (await isOffline(context)))
    return new Map(accounts.map((account) => [account, context.withSettings(context.settings, account.name)]));
  const { opened, failed } = await logins.open();
  for (const { name, error } of failed) context.note(`${name}: ${describe(error)}`);
  const contexts = new Map<SavedAccount, Context>();
  for (const account of accounts) {
    const target = mappedAccount(account.name!, input.mapAccount) ?? account.name!;
    const login = opened.find((each) => each.account === target);
    await report.attempt(account.name, () => {
      const advice =
        'Give it one with --logins, send it into another account with --map-account, or choose the accounts to restore with --account.';
      if (login === undefined) throw new AdvisedError(new ToolError(`not restored: ${target} has no login`), advice);
      checkRestore(recordedIn(account), target, input.mapAccount, context);
      login.context.label = target;
      return contexts.set(account, login.context);
    });
  }
  return contexts;
}
