/**
 * Owns one random run of whole servers: the plan that a seed stands for, and its course. The cluster starts, the
 * workloads begin, drills time a change of leader, and storms of faults follow each other. Then everything must work.
 */
import { Random } from './random.ts';
import { type DrillName, Drills } from './drills.ts';
import { MACHINE_FAULTS, Storm } from './faults.ts';
import type { History } from './history.ts';
import { OPERATIONS } from './operations.ts';
import { Stage } from './stage.ts';
import { bucket } from './workloads/bucket.ts';
import { consumers } from './workloads/consumers.ts';
import { coreMessages } from './workloads/core-messages.ts';
import { devices } from './workloads/devices.ts';
import { jobQueue } from './workloads/job-queue.ts';
import { newStream, passingStreams } from './workloads/new-streams.ts';
import { observer } from './workloads/observer.ts';
import { streams } from './workloads/streams.ts';
import { workers } from './workloads/workers.ts';
import { World } from './world.ts';

const WORKLOADS = { streams, consumers, jobQueue, bucket, coreMessages, passingStreams };
const FAULTS = { ...MACHINE_FAULTS, ...OPERATIONS };

/** Time for what no client waits for: the last entries on followers, and requests whose clients have given up. */
const SETTLING_MS = 10_000;

const SEEDS_PER_DEVICE_RUN = 7;
const FIRST_DEVICE_SEED = 5;
const SEEDS_PER_WORKER_RUN = 3;

type FaultName = keyof typeof FAULTS;

export interface Plan {
  readonly seed: number;
  readonly nodes: 3 | 5;
  /** Mean delay of the network, and mean duration of a sync, without faults. */
  readonly delayMs: number;
  readonly syncMs: number;
  readonly workloads: readonly (keyof typeof WORKLOADS)[];
  /** Whether the nodes are MQTT brokers too, with the workload of devices. */
  readonly hasDevices: boolean;
  /** Whether workers of several kinds are held to the deadline too. */
  readonly hasWorkers: boolean;
  readonly drills: readonly DrillName[];
  /** The faults of a storm overlap. The next storm begins when they have ended. */
  readonly storms: readonly (readonly FaultName[])[];
}

const namesOf = <T extends object>(table: T): (keyof T)[] => Object.keys(table) as (keyof T)[];

/** Each run uses a few of the workloads and faults. That keeps it cheap, and makes it repeat the same fault. */
export function planOf(seed: number): Plan {
  const random = new Random(~seed).fork();
  const some = <T>(items: readonly T[], from: number, to: number): T[] =>
    random.shuffled(items).slice(0, random.integer(from, to + 1));
  const faults = some(namesOf(FAULTS), 2, 5);
  const storm = (): FaultName[] => Array.from({ length: random.integer(1, 5) }, () => random.pick(faults));
  const failure = random.pick<DrillName>(['stop', 'kill', 'powerCut', 'freeze', 'blackHole']);
  return {
    seed,
    nodes: random.chance(0.25) ? 5 : 3,
    delayMs: random.pick([0.1, 0.5, 4]),
    syncMs: random.pick([0.3, 2, 8]),
    workloads: some(namesOf(WORKLOADS), 1, 3),
    hasDevices: seed % SEEDS_PER_DEVICE_RUN === FIRST_DEVICE_SEED,
    hasWorkers: seed % SEEDS_PER_WORKER_RUN === 0,
    // After a node has failed, the others are more patient with it for a while. So only one failure is timed.
    drills: random.pick<DrillName[]>([[], [], ['stepDown'], [failure], ['stepDown', 'stepDown', failure]]),
    storms: Array.from({ length: random.integer(1, 4) }, storm),
  };
}

/** The plan of the seed, with MQTT devices in place of its other workloads. */
export function devicesPlanOf(seed: number): Plan {
  return { ...planOf(seed), hasDevices: true, hasWorkers: false, workloads: [] };
}

/** The same with workers. */
export function workersPlanOf(seed: number): Plan {
  return { ...planOf(seed), hasDevices: false, hasWorkers: true, workloads: [] };
}

/** `prepare` is called before the first event. */
export async function simulateServers(plan: Plan, prepare?: (world: World) => void): Promise<History> {
  const world = new World({ ...plan, mqtt: plan.hasDevices ? '' : undefined });
  world.network.delayMs = plan.delayMs;
  for (const node of world.nodes) node.volume.syncMs = plan.syncMs;
  prepare?.(world);
  await world.run(() => play(new Stage(world), plan));
  return world.history;
}

async function play(stage: Stage, plan: Plan): Promise<void> {
  const { world, operator, history } = stage;
  for (const node of world.nodes) {
    // These faults must heal by Raft's own rules. A rescue would hide that they don't.
    node.onLog = (event) => {
      history.check(event !== 'rescue.begun', () => `${node.name} has begun a rescue`);
    };
    node.start();
  }
  await stage.healthy();
  const drills = await Drills.setUp(stage);
  const workloads = [newStream, observer, ...plan.workloads.map((name) => WORKLOADS[name])];
  if (plan.hasDevices) workloads.push(devices);
  if (plan.hasWorkers) workloads.push(workers);
  const checks = await Promise.all(workloads.map((start) => start(stage)));
  for (const name of plan.drills) await drills.run(name);
  const storm = new Storm(stage);
  for (const faults of plan.storms) await Promise.all(faults.map((name) => strike(storm, name)));

  stage.endFaults();
  const endedMs = world.nowMs;
  await Promise.all([drills.finish(), stage.healthy(), ...checks.map((check) => check())]);
  history.measure('recovery', world.nowMs - endedMs);
  await world.within(
    SETTLING_MS,
    () => `the replicas agree (${operator.problem})`,
    () => operator.replicasAgree(),
  );
  for (const node of world.nodes) {
    const what = (): string => `${node.name} has released its memory (${node.bytesInTransit().join(', ')})`;
    await world.within(SETTLING_MS, what, () => node.bytesInTransit().length === 0);
  }
  history.measure('run', world.nowMs);
}

async function strike(storm: Storm, name: FaultName): Promise<void> {
  const { world, random, history } = storm.stage;
  await world.sleep(random.pick([50, 1000, 3000]) * random.next());
  history.count(`fault ${name}`);
  await FAULTS[name](storm);
}
