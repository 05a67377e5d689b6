/**
 * Runs the chosen steps of the container test on engines that are already up, and prints the report. It needs no
 * packages, so that it also runs in the lab. Its argument is a `Plan` as JSON.
 *
 * Official clients publish and consume during the steps. Every step fails if an acknowledged message is lost; a planned
 * operation also fails if one publish does, or if a worker is idle for more than 2 s. An upgrade doesn't count as
 * planned, because the nodes that stop in it run the last release.
 */
import { join } from 'node:path';
import { inspect } from 'node:util';
import { Checkout } from './checkout.ts';
import { Docker } from './docker.ts';
import { Kubernetes } from './kubernetes.ts';
import { sh } from './shell.ts';
import { chosen, type Step } from './step.ts';
import { DOCKER_STEPS, KUBERNETES_STEPS } from './steps/index.ts';

export interface Plan {
  /** The folder that sources.ts has filled. */
  readonly work: string;
  readonly prefixes: readonly string[];
  /** `start` is a command that brings the cluster up. It runs after the steps for Docker, to leave them the machine. */
  readonly cluster: { readonly context: string; readonly loadImage: string; readonly start?: string };
}

interface Engine {
  /** Returns the state and the logs of the installation. */
  describe(): Promise<string>;
  clear(): Promise<void>;
  close(): Promise<void>;
}

const counts = { passed: 0, failed: 0 };

async function runSteps<E extends Engine>(steps: readonly Step<E>[], open: () => Promise<E>): Promise<void> {
  if (steps.length === 0) return;
  const engine = await open();
  try {
    for (const { name, summary, run } of steps) {
      const begin = performance.now();
      const title = (): string => `${name} (${Math.round((performance.now() - begin) / 1_000)} s): ${summary}`;
      try {
        const figures = await run(engine);
        console.log(`ok ${title()}${figures === undefined ? '' : `\n   ${figures}`}`);
        counts.passed++;
      } catch (error) {
        console.log(`FAILED ${title()}\n${inspect(error)}\n${await engine.describe()}`);
        counts.failed++;
        await engine.clear();
      }
    }
  } finally {
    await engine.close();
  }
}

const { work, prefixes, cluster } = JSON.parse(process.argv[2]!) as Plan;
const versions = {
  current: new Checkout(join(work, 'current')),
  previous: new Checkout(join(work, 'previous')),
  clientFile: join(work, 'client.cjs'),
};
console.log(await sh(`docker version --format 'Docker {{.Server.Version}}'; docker compose version`));
await versions.current.sh(`docker build --tag ${versions.current.image} .`);
await runSteps(chosen(DOCKER_STEPS, prefixes), () => Docker.open(versions));
await runSteps(chosen(KUBERNETES_STEPS, prefixes), async () => {
  if (cluster.start !== undefined) await sh(cluster.start);
  console.log(
    await sh(`kubectl --context ${cluster.context} version | grep Server; echo Helm "$(helm version --short)"`),
  );
  return Kubernetes.open(versions, cluster);
});
console.log(`${counts.passed} passed, ${counts.failed} failed, in ${Math.round(performance.now() / 60_000)} min`);
process.exitCode = counts.failed === 0 ? 0 : 1;
