/**
 * `npm run test:external`: fetches the programs of other projects that some tests need, and runs those tests. It fails
 * if a program can't be fetched, or if a test is still skipped because something is missing.
 *
 * It migrates streams from `nats-server`, links and compares the two servers, drives the console in Chromium, and plays
 * the incidents that prove the alerts. It also runs the conformance scenarios on the reference, to prove that they
 * expect the right thing, with a second attempt because that server has races of its own.
 *
 * It also runs the commands of the chart's backup job against `rclone serve s3`, and follows the manual from there back
 * to the streams, also for three accounts that were saved under load. Where the machine allows user namespaces, each
 * job has its own host name, a read-only root and no privileges, as in a pod.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { exitWithUsageIfAsked } from '../scripts/usage.ts';
import { startServers } from './harness/server-process.ts';

exitWithUsageIfAsked(import.meta.filename);

const ROOT = join(import.meta.dirname, '..');
const TOOLS = join(ROOT, '.peer');
const PEER = process.env['PEER'] ?? join(TOOLS, 'nats-server');
const OLD_PEER = process.env['OLD_PEER'] ?? join(TOOLS, 'nats-server-old');

/** Files with tests that `npm test` skips without the reference server, a browser, or another project's tool or client. */
const NEEDING_TOOLS = [
  'conformance/libraries',
  'conformance/roles',
  'conformance/ways-in',
  'deploy/upload',
  'differential/',
  'examples/workers',
  'leafnode/cluster-processes',
  'leafnode/credentials',
  'leafnode/mqtt',
  'leafnode/processes',
  'leafnode/transports',
  'migration/',
  'monitoring/console-browser',
  'monitoring/incidents',
  'monitoring/metrics',
  'rig/fleet',
  'routing/topologies',
  'server/websocket/clients',
];
/** Files that test PEER instead of Millrace if it is set, which proves that they expect what the reference does. */
const CHECKED_ON_REFERENCE = [
  'account-limits',
  'accounts',
  'nkey-users',
  'operator',
  'permissions',
  'reload',
  'system-services',
  'tls',
  'tracing',
  'websocket',
].map((name) => `conformance/${name}.`);

async function succeeds(command: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<boolean> {
  const child = spawn(command, args, { cwd: ROOT, stdio: 'inherit', env: { ...process.env, ...env } });
  const [code] = (await once(child, 'exit')) as [number | null];
  return code === 0;
}

function passes(filters: readonly string[], env: NodeJS.ProcessEnv): Promise<boolean> {
  return succeeds(process.execPath, ['test/run.ts', '--require-tools', ...filters], env);
}

/** The reference server has races of its own, for example when a stream is created again right after its deletion. */
async function referencePasses(attempt: () => Promise<boolean>): Promise<boolean> {
  if (await attempt()) return true;
  console.log('\nThe reference server failed. These tests do not involve Millrace, so they get a second attempt.\n');
  return attempt();
}

async function scenariosOnReference(): Promise<boolean> {
  const reference = await startServers({ nodes: 1, binary: PEER });
  try {
    // After the last stream is deleted, the reference removes the empty folder in the background. A stream that is
    // created in that moment fails, so the folder must never be empty.
    await mkdir(join(reference.first.storeDir, 'jetstream', '$G', 'streams', '.keep'), { recursive: true });
    return await passes(['conformance/conformance.nightly'], { TARGET: reference.urls[0] });
  } finally {
    await reference.stop();
  }
}

if (!(await succeeds(join(ROOT, 'scripts', 'fetch-test-tools.sh'), [TOOLS]))) process.exit(1);

const PATH = [TOOLS, process.env['PATH']].join(delimiter);
const results = {
  'tests that need other programs': await passes(NEEDING_TOOLS, {
    PEER,
    OLD_PEER,
    PATH,
    PYTHONPATH: join(TOOLS, 'python'),
    MIGRATION: process.env['MIGRATION'] ?? '1500',
  }),
  'sessions on the reference server': await referencePasses(() => passes(CHECKED_ON_REFERENCE, { PEER })),
  'scenarios on the reference server': await referencePasses(scenariosOnReference),
};
for (const [part, passed] of Object.entries(results)) console.log(`${passed ? 'passed' : 'FAILED'}: ${part}`);
process.exitCode = Object.values(results).includes(false) ? 1 : 0;
