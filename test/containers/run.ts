/** Owns `npm run test:containers`: its options, and the choice of engines. docs/internals/tests.md describes it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { INSIDE, Lab } from './lab/lab.ts';
import { installPackages } from './lab/packages.ts';
import type { Plan } from './main.ts';
import { succeeds } from './shell.ts';
import { prepareSources } from './sources.ts';
import { chosen } from './step.ts';
import { DOCKER_STEPS, KUBERNETES_STEPS } from './steps/index.ts';

const { values, positionals: prefixes } = parseArgs({
  allowPositionals: true,
  options: {
    list: { type: 'boolean' },
    context: { type: 'string' },
    'load-image': { type: 'string' },
    own: { type: 'boolean' },
    cache: { type: 'string', default: join(homedir(), '.cache', 'millrace-containers') },
    keep: { type: 'boolean' },
    stop: { type: 'boolean' },
  },
});

async function exitCodeOf([program, ...words]: readonly string[]): Promise<number> {
  const [code] = (await once(spawn(program!, words, { stdio: 'inherit' }), 'exit')) as [number | null];
  return code ?? 1;
}

async function onGivenEngines(context: string): Promise<number> {
  const work = mkdtempSync(join(tmpdir(), 'millrace-containers-'));
  try {
    await prepareSources(work);
    const loadImage = values['load-image'] ?? `kind load docker-image --name ${context.replace(/^kind-/, '')}`;
    const plan: Plan = { work, prefixes, cluster: { context, loadImage } };
    const main = join(import.meta.dirname, 'main.ts');
    return await exitCodeOf([process.execPath, ...process.execArgv, main, JSON.stringify(plan)]);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

async function onOwnEngines(lab: Lab): Promise<number> {
  Lab.checkMachine();
  await installPackages(lab.cache);
  await prepareSources(join(lab.cache, 'work'));
  // Ctrl-C also reaches the steps, whose end leads to the removal below.
  process.on('SIGINT', () => undefined);
  try {
    await lab.start();
    const scripts = `${INSIDE}/work/current/test/containers`;
    const cluster = {
      context: 'lab',
      start: `bash ${scripts}/lab/start-kubernetes.sh`,
      loadImage: `bash ${scripts}/lab/load-images.sh`,
    };
    const plan: Plan = { work: `${INSIDE}/work`, prefixes, cluster };
    const started = await exitCodeOf(lab.command(['bash', `${scripts}/lab/start-docker.sh`]));
    return started || (await exitCodeOf(lab.command(['node', `${scripts}/main.ts`, JSON.stringify(plan)])));
  } finally {
    if (values.keep !== true) await lab.stop();
  }
}

async function main(): Promise<number> {
  const steps = [...DOCKER_STEPS, ...KUBERNETES_STEPS];
  const unknown = prefixes.find((prefix) => !steps.some(({ name }) => name.startsWith(prefix)));
  if (unknown !== undefined) console.error(`No step begins with "${unknown}". There are:`);
  if (unknown !== undefined || values.list === true) {
    for (const { name, summary } of steps) console.log(`${name.padEnd(24)}${summary}`);
    return unknown === undefined ? 0 : 2;
  }
  const lab = new Lab(resolve(values.cache));
  if (values.stop === true) return lab.stop().then(() => 0);
  const lacksCluster = values.context === undefined && chosen(KUBERNETES_STEPS, prefixes).length > 0;
  const isOwn = values.own === true || lacksCluster || !(await succeeds('docker info'));
  return isOwn ? onOwnEngines(lab) : onGivenEngines(values.context ?? '');
}

process.exitCode = await main();
