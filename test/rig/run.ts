/**
 * `npm run rig -- NAME [options]`: runs one row of runs.ts on real processes, prints its report, and fails if a promise was
 * broken. Without a name it lists the rows with their options. Linux only.
 */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { asksForHelp } from '../../scripts/usage.ts';
import { enterNamespaces, isInsideNamespaces } from './clusters/namespaces.ts';
import { among, UsageError } from './options.ts';
import { reportLines } from './report.ts';
import { RUNS } from './runs.ts';
import { isBroken, type Report } from './trial.ts';

function list(): void {
  for (const [name, { summary, options }] of Object.entries(RUNS)) {
    console.log(`${name.padEnd(12)}${summary}`);
    for (const [option, { help }] of Object.entries(options)) console.log(`    --${option.padEnd(12)}${help}`);
  }
}

/** Two runs would cause each other's time-outs. The kernel frees the socket's name however this process ends. */
async function claimMachine(): Promise<void> {
  await once(createServer().listen('\0millrace-rig').unref(), 'listening').catch(() => {
    throw new UsageError('another run has this machine: wait for its end');
  });
}

/** Returns the exit code. */
async function run(name: string, args: readonly string[]): Promise<number> {
  among(Object.keys(RUNS), [name], 'the run');
  const trials = await RUNS[name]!.trials(args);
  if (!isInsideNamespaces()) await claimMachine();
  const needed = trials.find(({ needs }) => needs !== undefined)?.needs;
  const obstacle = needed && enterNamespaces(needed);
  const reports: Report[] = [];
  for (const trial of trials) {
    if (trial.needs !== undefined && obstacle !== undefined) console.log(`${trial.name} is left out: ${obstacle}`);
    else reports.push(await trial.run());
  }
  if (reports.length > 0) console.log(['', ...reportLines(reports)].join('\n'));
  return reports.some(isBroken) ? 1 : 0;
}

const [name, ...args] = process.argv.slice(2);
try {
  if (name === undefined || asksForHelp()) list();
  // After a failed trial, the timers of client libraries would keep the process alive.
  else process.exit(await run(name, args));
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(error.message);
  process.exitCode = 2;
}
