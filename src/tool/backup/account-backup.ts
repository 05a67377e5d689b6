/** The commands `account backup` and `server backup`, which save all streams of one or more accounts in one run. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { keepBackupsPrivate } from '../../base/platform/private-files.ts';
import { command } from '../command.ts';
import type { Context } from '../context.ts';
import { AdvisedError, ToolError } from '../failure.ts';
import { argument, flag, nonEmpty, type Input } from '../parameters/index.ts';
import { uncoveredAccounts } from './account-coverage.ts';
import { directoryOf, hasMadeTop, layoutOf, type Layout } from './account-directories.ts';
import { checkAccount, MAP_ACCOUNT, mappedAccount, ownerOf, type AccountMap } from './account-names.ts';
import { AccountRun } from './account-run.ts';
import { streamChainsIn } from './chains.ts';
import { checkKeep, KEEP } from './chain-expiry.ts';
import { LOCK, withLock } from './lock.ts';
import { Logins, LOGINS, type Login } from './logins.ts';
import { saveInOrder } from './saving-order.ts';
import { READ_ALL } from './stream-backup.ts';
import { Report } from './stream-outcomes.ts';
import { METRICS_FILE, withSuccessMetric } from './success-metric.ts';

const BACKUP_PARAMETERS = {
  directory: nonEmpty(argument('DIRECTORY', 'Directory of the backup; it is created if it does not exist')),
  check: flag('Let the server verify all messages first'),
  keep: KEEP,
  readAll: READ_ALL,
  logins: LOGINS,
  mapAccount: MAP_ACCOUNT,
  metricsFile: METRICS_FILE,
} as const;

export const ACCOUNT_BACKUP = command({
  summary: 'Back up all streams of the account with their consumers',
  parameters: { ...BACKUP_PARAMETERS, incremental: flag('Add new messages to the backup in the directory') },
  examples: ['account backup ./backup', 'account backup ./backup --incremental'],
  run: (input, context) => backUpAccounts({ ...input, verifies: input.keep !== undefined || input.readAll }, context),
});

/** Unlike `account backup`, this always reads again what it has written. */
export const VERIFIED_BACKUP = command({
  summary: 'Back up the changes of all streams since the last backup, and verify it',
  details:
    'It reads back what it has written and a share of the earlier files, each of them within seven runs or a week, and fails if one is damaged or missing. Earlier backups stay, unless --keep is given. It saves the account of its login, or with --logins several accounts in one run.',
  parameters: BACKUP_PARAMETERS,
  examples: ['server backup ./backup', 'server backup ./backup --keep 30d --logins logins.json'],
  run: (input, context) => backUpAccounts({ ...input, incremental: true, verifies: true }, context),
});

type Request = Input<typeof BACKUP_PARAMETERS> & { readonly incremental: boolean; readonly verifies: boolean };

async function backUpAccounts(request: Request, context: Context): Promise<void> {
  const { directory, mapAccount } = request;
  checkKeep(request);
  await withSuccessMetric(request, async () => {
    const logins = await Logins.read(request.logins, context);
    const { opened, failed } = await logins.open();
    keepBackupsPrivate(directory);
    await mkdir(directory, { recursive: true });
    await withLock(join(directory, LOCK), async (confirmLock) => {
      const layout = await layoutOf(directory);
      const isShared = logins.isList || layout.accounts.size > 0;
      const report = new Report(context, logins.isGiven || isShared);
      for (const { name, error } of failed) report.fail(name, error);
      const runs: AccountRun[] = [];
      for (const login of opened) {
        await report.attempt(login.account, async () => {
          const home = isShared ? await homeOf(login, layout, mapAccount) : directory;
          await mkdir(home, { recursive: true });
          const saved = home === directory ? layout.owner : await ownerOf(await streamChainsIn(home));
          const account = checkAccount({ saved, present: login.account }, mapAccount);
          const job = { ...request, directory: home, account };
          runs.push(new AccountRun(job, report.of(account, login.context), login.context));
        });
      }
      const tried = [...opened.map(({ account }) => account), ...runs.map(({ job }) => job.account)];
      const uncovered = await findLacking({ layout, logins, tried, mapAccount }, report, context);
      // A login that was refused may be the only sign of its account, so a restore must hear of it too.
      const lacking = [...new Set([...uncovered, ...failed.map(({ name }) => name)])];
      const homes = runs.map(({ job }) => job.directory).filter((home) => home !== directory);
      await withLocks(homes, confirmLock, (confirmAll) => carryOut(runs, lacking, report, confirmAll));
      await report.end();
    });
    return !context.complained;
  });
}

/** The directory of an account in the backup of several. */
async function homeOf(login: Login, layout: Layout, map: AccountMap): Promise<string> {
  const { account } = login;
  const { directory, owner, accounts } = layout;
  if (account === undefined) throw new ToolError(`${directory} has the backup of several accounts, and needs --logins`);
  if (accounts.has(account)) return accounts.get(account)!;
  const isOnTop =
    owner === undefined ? await hasMadeTop(layout, login) : (mappedAccount(owner, map) ?? owner) === account;
  return isOnTop ? directory : directoryOf(layout, account);
}

interface Coverage {
  readonly layout: Layout;
  readonly logins: Logins;
  /** The accounts that have a login. */
  readonly tried: readonly (string | undefined)[];
  readonly mapAccount: AccountMap;
}

/** Reports the accounts that need a backup, and have no login. Resolves with their names. */
async function findLacking(
  { layout, logins, tried, mapAccount }: Coverage,
  report: Report,
  context: Context,
): Promise<string[]> {
  const { owner, accounts } = layout;
  const covered = new Set([...tried.flatMap((account) => account ?? []), ...logins.leftOut]);
  const lacking = new Map<string, string>();
  for (const account of logins.expected) lacking.set(account, 'it may have streams');
  const earlier = [...accounts.keys(), ...(owner === undefined ? [] : [mappedAccount(owner, mapAccount) ?? owner])];
  for (const account of earlier) lacking.set(account, 'earlier runs have saved it');
  await report.attempt('the system login', async () => {
    const system = logins.system();
    for (const [account, reason] of system ? await uncoveredAccounts(system, covered) : [])
      lacking.set(account, reason);
  });
  for (const account of covered) lacking.delete(account);
  if (tried.includes(undefined) && lacking.size > 0)
    context.note('The server doesn\'t tell the account of this login. Name it with "account" in a list of logins.');
  const advice = 'Give it a login, or name it as left out.';
  for (const [account, reason] of lacking)
    report.fail(account, new AdvisedError(new ToolError(`not saved: ${reason}, but has no login`), advice));
  return [...lacking.keys()];
}

/** All manifests get the same ID and time, by which a restore knows the accounts that fit each other. */
async function carryOut(
  all: readonly AccountRun[],
  lacking: readonly string[],
  report: Report,
  confirmLocks: () => Promise<void>,
): Promise<void> {
  const forEach = async (some: readonly AccountRun[], step: (run: AccountRun) => Promise<unknown>) => {
    const done: AccountRun[] = [];
    for (const run of some) if (await report.attempt(run.job.account, () => step(run))) done.push(run);
    return done;
  };
  const begunMs = Date.now();
  const runs = await forEach(all, (run) => run.prepare());
  const afterMs = runs.map(({ follows }) => (follows === undefined ? 0 : Date.parse(follows) + 1));
  const id = new Date(Math.max(begunMs, ...afterMs)).toISOString();
  await saveInOrder(runs, (run, info, isRepeated) => run.save(info, id, isRepeated));
  const needed = all.filter((run) => run.isUsed || !runs.includes(run));
  const accounts = [...needed.flatMap(({ job }) => job.account ?? []), ...lacking];
  const time = new Date().toISOString();
  const finished = await forEach(runs, (run) => run.finish({ id, time, accounts }, confirmLocks));
  await forEach(finished, (run) => run.end());
}

/** An account's directory is a backup of its own, so another command may have been given just that one. */
function withLocks(
  [first, ...others]: readonly string[],
  confirm: () => Promise<void>,
  work: (confirmAll: () => Promise<void>) => Promise<void>,
): Promise<void> {
  if (first === undefined) return work(confirm);
  return withLock(join(first, LOCK), (confirmOwn) => withLocks(others, () => confirm().then(confirmOwn), work));
}
