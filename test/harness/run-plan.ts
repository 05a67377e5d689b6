/** Decides which test files share a process, and in which order the processes start. */
import { dirname } from 'node:path';
import type { Tier } from './seeds.ts';

/**
 * Folders whose files run in one process. They test the same code, which is then loaded and optimised once. Their tests
 * must leave the process as they found it. An uncaught error fails the folder; run one file to see which test caused it.
 * Their subfolders are not included.
 */
const SHARED_FOLDERS = [
  'api',
  'base',
  'cluster-unit',
  'cluster-unit/wire',
  'config',
  'consumer',
  'jetstream',
  'kv',
  'leafnode',
  'monitoring',
  'mqtt',
  'raft',
  'router',
  'server',
  'sim/scenarios',
  'sim',
  'storage',
  'stream',
];

/** Files of those folders that keep a process of their own: they start others, measure memory, or compute for long. */
const ALONE = [
  'cluster-unit/grpc-links',
  'cluster-unit/real-host',
  'cluster-unit/tls',
  'jetstream/advisories',
  'leafnode/cluster-processes',
  'leafnode/credentials',
  'leafnode/mqtt',
  'leafnode/operator',
  'leafnode/processes',
  'leafnode/transports',
  'monitoring/alert-faults',
  'monitoring/cluster-documents',
  'monitoring/console-browser',
  'monitoring/exporter',
  'mqtt/clients',
  'mqtt/listener',
  'sim/faults',
  'sim/kinds',
  'sim/planted-bugs',
  'sim/scenarios/congested-links',
  'sim/scenarios/copied-decoys',
  'sim/scenarios/far-workers',
  'sim/scenarios/read-leases',
  'sim/scenarios/same-names',
  'sim/scenarios/two-replicas',
  'storage/denied-access',
  'storage/disk-full',
  'storage/flips',
  'storage/host-chaos',
  'storage/host-traffic',
  'storage/record-cache',
];

/**
 * Beginnings of the names that take longest, in the order of their starts. Started late, they would leave the other
 * cores idle. Processes that only compute alternate with those that mostly wait for their servers.
 */
const LONGEST = [
  'sim/planted-bugs',
  'conformance/cluster',
  'sim/scenarios',
  'cluster/upgrade',
  'sim/kinds',
  'storage',
  'cluster/client-failover',
  'mqtt',
  'conformance/simulated',
  'conformance/conformance',
  'stream',
  'leafnode/cluster-processes',
  'consumer',
  'sim',
  'cluster-unit',
  'monitoring/console-browser',
  'cluster/',
  'rig/',
  'hostile/',
  'launcher/',
  'tool/',
  'auth/',
  'node/',
  'conformance/',
  'leafnode',
  'monitoring',
  'router',
  'fuzz/',
  'cost/',
  'examples/',
];

/** Its applications share one process. If that is starved, they miss the moment to move, and wait for half a minute. */
const LAST = 'rollout/rollout';

const ENDING = /(\.long|\.nightly)?\.test\.ts$/;

export interface TestProcess {
  /** The path of the only file, or the shared folder. */
  readonly name: string;
  readonly files: readonly string[];
}

/** A file's name says the lowest tier that loads it. */
export function tierOf(file: string): Tier {
  if (file.endsWith('.nightly.test.ts')) return 3;
  return file.endsWith('.long.test.ts') ? 2 : 1;
}

/**
 * Returns the files up to `tier` whose path contains one of the filters. A filter that matches only files of a higher
 * tier gets those.
 */
export function selectFiles(files: readonly string[], filters: readonly string[], tier: Tier): string[] {
  const selected = filters.flatMap((filter) => {
    const matching = files.filter((file) => file.includes(filter));
    const withinTier = matching.filter((file) => tierOf(file) <= tier);
    return withinTier.length > 0 ? withinTier : matching;
  });
  return [...new Set(selected)];
}

/** `files`: paths within the folder of all tests. */
export function planRun(files: readonly string[]): TestProcess[] {
  const byName = new Map<string, string[]>();
  for (const file of files.toSorted()) {
    const shared = ALONE.includes(file.replace(ENDING, ''))
      ? undefined
      : SHARED_FOLDERS.find((folder) => folder === dirname(file));
    const name = shared ?? file;
    byName.set(name, [...(byName.get(name) ?? []), file]);
  }
  return Array.from(byName, ([name, files]) => ({ name, files })).sort((a, b) => rank(a.name) - rank(b.name));
}

function rank(name: string): number {
  if (name.startsWith(LAST)) return LONGEST.length + 1;
  const at = LONGEST.findIndex((beginning) => name.startsWith(beginning));
  return at === -1 ? LONGEST.length : at;
}
