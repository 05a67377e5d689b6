/**
 * Chooses the engines (Docker and Kubernetes) on which the container test runs: the given ones, or its own.
 *
 * A given cluster needs three hosts, cert-manager and the resource definitions of the Prometheus operator. The steps
 * `chart-upload` and `chart-accounts` copy the `rclone` on your `PATH` into the cluster, so that must be a static build
 * for its hosts.
 *
 * Its own engines are Docker and a Kubernetes of three hosts (lab/lab.ts). They need cgroups v1, root, `debootstrap`
 * and `micromamba`, and install a few GB into `--cache`. Some parts are stand-ins there:
 *
 * - The images of Node.js and Prometheus have Debian's and conda-forge's builds, and Grafana is a container that only
 *   waits.
 * - Volumes are folders that every host can mount, owned by root and with a `lost+found`. Each is bound when a pod
 *   first uses its claim. A claim can be enlarged, but its folder has no size that could grow.
 * - In place of cert-manager, a loop signs each `Certificate` with `openssl`.
 * - Network policies and the resources of the Prometheus operator are accepted, and have no effect.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { flag, text, UsageError, type Values } from '../options.ts';
import type { Cluster, Findings, Rig } from '../trial.ts';
import { INSIDE, Lab } from './lab/lab.ts';
import { installPackages } from './lab/packages.ts';
import type { Plan } from './main.ts';
import { succeeds } from './shell.ts';
import { prepareSources } from './sources.ts';
import { chosen } from './step.ts';
import { DOCKER_STEPS, KUBERNETES_STEPS } from './steps/index.ts';

const DEFAULT_CACHE = join(homedir(), '.cache', 'millrace-containers');

export const ENGINE_OPTIONS = {
  list: flag('prints the steps'),
  context: text('the Kubernetes cluster to use, in which the run deletes what it installs and drains hosts'),
  'load-image': text('the command that brings images to that cluster (kind load)'),
  own: flag('brings up engines of its own, even if others are there'),
  cache: text('where those are installed (~/.cache/millrace-containers)'),
  keep: flag('leaves them running'),
  stop: flag('only ends them'),
};

type EngineValues = Values<typeof ENGINE_OPTIONS>;

/** Its nodes are in containers, whose logs a failing step prints. */
export interface Engines extends Cluster {
  runSteps(): Promise<Findings>;
}

/** Carries out `--list` and `--stop`, and returns true if one was given. @throws {UsageError} for an unknown step */
export async function isDoneWithoutSteps(values: EngineValues, prefixes: readonly string[]): Promise<boolean> {
  const steps = [...DOCKER_STEPS, ...KUBERNETES_STEPS];
  const list = steps.map(({ name, summary }) => `${name.padEnd(24)}${summary}`).join('\n');
  const unknown = prefixes.find((prefix) => !steps.some(({ name }) => name.startsWith(prefix)));
  if (unknown !== undefined) throw new UsageError(`No step begins with "${unknown}". There are:\n${list}`);
  if (values.list) console.log(list);
  else if (values.stop) await labOf(values).stop();
  return values.list || values.stop;
}

export function engines(values: EngineValues, prefixes: readonly string[]) {
  return async (rig: Rig): Promise<Engines> => {
    const lacksCluster = values.context === undefined && chosen(KUBERNETES_STEPS, prefixes).length > 0;
    const isOwn = values.own || lacksCluster || !(await succeeds('docker info'));
    const command = await (isOwn ? ownEngines : givenEngines)(values, prefixes, rig);
    const runSteps = async (): Promise<Findings> => {
      const code = await exitCodeOf(command);
      return { promises: { 'every step passes': code === 0 ? [] : [`the steps ended with code ${code}`] } };
    };
    return { nodes: [], runSteps };
  };
}

function labOf({ cache = DEFAULT_CACHE }: EngineValues): Lab {
  return new Lab(resolve(cache));
}

async function exitCodeOf([program, ...words]: readonly string[]): Promise<number> {
  const [code] = (await once(spawn(program!, words, { stdio: 'inherit' }), 'exit')) as [number | null];
  return code ?? 1;
}

/** Returns the command that runs the steps. */
async function givenEngines(values: EngineValues, prefixes: readonly string[], { atEnd }: Rig): Promise<string[]> {
  const { context = '' } = values;
  const work = mkdtempSync(join(tmpdir(), 'millrace-containers-'));
  atEnd(() => {
    rmSync(work, { recursive: true, force: true });
  });
  await prepareSources(work);
  const loadImage = values['load-image'] ?? `kind load docker-image --name ${context.replace(/^kind-/, '')}`;
  const plan: Plan = { work, prefixes, cluster: { context, loadImage } };
  return [process.execPath, ...process.execArgv, join(import.meta.dirname, 'main.ts'), JSON.stringify(plan)];
}

/** Starts the lab with its Docker, and returns the command that runs the steps in there. */
async function ownEngines(values: EngineValues, prefixes: readonly string[], { atEnd }: Rig): Promise<string[]> {
  const lab = labOf(values);
  Lab.checkMachine();
  await installPackages(lab.cache);
  await prepareSources(join(lab.cache, 'work'));
  // Ctrl-C also reaches the steps, whose end leads to the removal of the lab.
  process.on('SIGINT', () => undefined);
  if (!values.keep) atEnd(() => lab.stop());
  await lab.start();
  const scripts = `${INSIDE}/work/current/test/rig/containers`;
  const cluster = {
    context: 'lab',
    start: `bash ${scripts}/lab/start-kubernetes.sh`,
    loadImage: `bash ${scripts}/lab/load-images.sh`,
  };
  const plan: Plan = { work: `${INSIDE}/work`, prefixes, cluster };
  const code = await exitCodeOf(lab.command(['bash', `${scripts}/lab/start-docker.sh`]));
  if (code !== 0) throw new Error(`the start of Docker ended with code ${code}`);
  return lab.command(['node', `${scripts}/main.ts`, JSON.stringify(plan)]);
}
