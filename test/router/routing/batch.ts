/**
 * Runs a batch of routing topologies on one fleet of servers, through every change of their configurations. Interest
 * needs time to spread after a change, so the probes are sent in rounds, until two rounds in a row agree with the model
 * in every message.
 */
import { Random } from '../../sim/random.ts';
import type { Fleet } from './fleet.ts';
import type { Difference } from './model.ts';
import { randomTopology, times } from './random-topology.ts';
import { RealFleet } from './real-fleet.ts';
import { SimulatedFleet } from './simulated-fleet.ts';
import type { Site, World } from './topology.ts';
import { Trial } from './trial.ts';

const FIRST_ROUND_MS = 500;
const LONGEST_ROUND_MS = 5_000;

export interface BatchOptions {
  /** Chooses the sites. The topologies have the seeds from `seed * 1000` on. */
  readonly seed: number;
  readonly topologies: number;
  /** Runs only the topology with this seed. */
  readonly only?: number | undefined;
  /** The number of nodes of each site. Undefined: chosen by the seed. */
  readonly nodes?: readonly number[] | undefined;
  readonly servers: 'simulated' | 'millrace' | 'reference' | 'mixed';
  /** The executable of the reference server. */
  readonly peer?: string | undefined;
  /** How long a world may disagree on real servers. */
  readonly patienceMs: number;
}

export interface BatchResult {
  /** A description of each topology that disagreed. */
  readonly failures: string[];
  readonly skipped: Difference[];
  probes: number;
}

export async function runBatch(options: BatchOptions): Promise<BatchResult> {
  const sites = sitesOf(options);
  const seeds = options.only === undefined ? times(options.topologies, (i) => options.seed * 1000 + i) : [options.only];
  const topologies = seeds.map((seed) => randomTopology(seed, sites));
  const fleet =
    options.servers === 'simulated'
      ? new SimulatedFleet(sites, topologies)
      : new RealFleet(sites, topologies, options.peer);
  const all = topologies.map((topology) => new Trial(topology, fleet));
  const result: BatchResult = { failures: [], skipped: [], probes: 0 };
  const faults = await fleet.run(async () => {
    try {
      await Promise.all(all.flatMap((trial) => [trial.overhear(), trial.createFeed()]));
      let trials = all;
      for (const step of topologies[0]!.worlds.keys()) {
        await fleet.enter(step);
        await Promise.all(trials.map((trial) => trial.enter(trial.topology.worlds[step]!)));
        for (const { probes } of trials) result.probes += probes;
        const failed = await disagreeing(trials, fleet, options.servers === 'simulated' ? 0 : options.patienceMs);
        result.failures.push(...failed.map((trial) => describe(trial, trial.topology.worlds[step]!, sites)));
        trials = trials.filter((trial) => !failed.includes(trial));
      }
    } finally {
      await Promise.all(all.map((trial) => trial.close()));
    }
  });
  result.failures.push(...faults.map((fault) => `batch ${options.seed}: ${fault}`));
  result.skipped.push(...all.flatMap(({ skipped }) => skipped));
  return result;
}

function sitesOf({ seed, servers, nodes }: BatchOptions): Site[] {
  const random = new Random(seed);
  const sizes = nodes ?? [random.pick([2, 3]), 2, 1, 1];
  const kinds = random.shuffled(sizes.map((_, i) => i % 2 === 0));
  return sizes.map((size, i) => ({
    name: 'nesw'[i]!,
    nodes: size,
    isReference: servers === 'mixed' ? kinds[i]! : servers === 'reference',
  }));
}

/** Returns the trials that have not agreed twice in a row when the patience ends. Without patience, one round decides. */
async function disagreeing(trials: readonly Trial[], fleet: Fleet, patienceMs: number): Promise<readonly Trial[]> {
  const endMs = performance.now() + patienceMs;
  const leastRounds = patienceMs === 0 ? 1 : 2;
  await fleet.pause();
  let open = trials;
  for (let round = 0; open.length > 0 && (round < leastRounds || performance.now() < endMs); round++) {
    const roundEndMs = performance.now() + Math.min(FIRST_ROUND_MS * 2 ** round, LONGEST_ROUND_MS, patienceMs);
    for (const trial of open) trial.sendRound();
    for (let waiting = open; waiting.length > 0 && performance.now() < roundEndMs;) {
      await fleet.pause();
      waiting = waiting.filter((trial) => !trial.agrees);
    }
    // All trials are looked at again, because a surplus copy may arrive after the expected ones.
    await fleet.pause();
    if (round + 1 >= leastRounds) open = trials.filter(({ disagreements }) => disagreements.length > 0);
  }
  return open;
}

function describe({ topology, disagreements }: Trial, world: World, sites: readonly Site[]): string {
  const text = (value: unknown): string =>
    JSON.stringify(value, (key, part: { readonly name?: string; readonly level?: number } | undefined) =>
      part?.level === undefined
        ? key === 'differences'
          ? undefined
          : part instanceof Set
            ? [...part]
            : part
        : part.name,
    ).replaceAll(new RegExp(`"|[TR]${topology.seed}|,"(isRestricted|swaps|isOptional|isReference)":false`, 'g'), '');
  const byProbe = new Map(disagreements.map((each) => [each.probe, each]));
  return [
    `topology ${topology.seed}, after "${world.change}", on ${text(sites)}`,
    ...[...world.links, ...world.imports, ...world.mappings, ...world.receivers].map((part) => `    ${text(part)}`),
    ...Array.from(
      byProbe.values(),
      ({ probe, wanted, outcome }) => `  ${text(probe)}\n    wanted ${text(wanted)}\n    got ${text(outcome)}`,
    ),
  ].join('\n');
}
