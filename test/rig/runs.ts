/** The table of the rig's runs. Each row makes trials from a cluster, a load, faults and checkers. */
import { resolve } from 'node:path';
import { MILLRACE } from '../harness/server-process.ts';
import { devicesServed } from './checkers/device-history.ts';
import { floodKept } from './checkers/durability.ts';
import { fleetServed } from './checkers/fleet.ts';
import { nothingGrows } from './checkers/growth.ts';
import { jobPromisesKept } from './checkers/job-checks.ts';
import { noExceptions } from './checkers/logs.ts';
import { budgetReleased, servesAgain } from './checkers/memory.ts';
import { messagesKept } from './checkers/messages.ts';
import { noStaleReads } from './checkers/revisions.ts';
import { fleet, type Fleet } from './clusters/fleet.ts';
import { localNodes, type Need } from './clusters/local-nodes.ts';
import { meteredNodes } from './clusters/metered-nodes.ts';
import { StatefulSet } from './clusters/stateful-set.ts';
import { ENGINE_OPTIONS, engines, isDoneWithoutSteps } from './containers/engines.ts';
import { crowdRounds, CROWD_SETTINGS } from './faults/crowd-rounds.ts';
import { CROWDS } from './faults/crowds.ts';
import { disasterRounds } from './faults/disaster-rounds.ts';
import { type Disaster, type DisasterName, DISASTERS } from './faults/disasters.ts';
import { killsDuringJobs } from './faults/job-kills.ts';
import { leaderOutages } from './faults/leader-outages.ts';
import { lineCuts } from './faults/line-cuts.ts';
import { OPERATOR_CONFIG } from './faults/node-recovery.ts';
import { OUTAGES, type OutageName } from './faults/outages.ts';
import { partitionsAndPauses } from './faults/partitions.ts';
import { periodicKills } from './faults/periodic-kills.ts';
import { operations } from './faults/pod-operations.ts';
import { clientsAtEachNode } from './loads/application.ts';
import { bucketReaders } from './loads/bucket-load.ts';
import { MQTT_VERSIONS } from './loads/devices.ts';
import { FleetLoad } from './loads/fleet-load.ts';
import { Flood } from './loads/flood.ts';
import { jobQueue } from './loads/job-queue.ts';
import { mixedRounds } from './loads/mixed-load.ts';
import { clientsOfPods } from './loads/pod-clients.ts';
import { stockedStreams } from './loads/stocked-streams.ts';
import { among, amount, count, flag, parse, someOf, text, type Options, type Values } from './options.ts';
import { trial, type Rig, type Trial } from './trial.ts';

const MIB = 2 ** 20;
const OUTAGE_NAMES = Object.keys(OUTAGES) as OutageName[];
const DISASTER_NAMES = Object.keys(DISASTERS) as DisasterName[];
/** The durability run publishes so fast that it would have all its messages with this time for each fault. */
const SECONDS_PER_FAULT = 4;
const SERVER_OPTIONS = {
  server: text('any executable that reads the configuration of nats-server (this build)'),
  jetstream: text('more lines for the jetstream block, such as "sync_interval: always"'),
};
const { MINUTES = 10, PERIODS = 15, CLIENTS = 4 } = process.env;

export interface Run {
  readonly summary: string;
  readonly options: Options;
  /** @throws {UsageError} */
  trials(args: readonly string[]): readonly Trial[] | Promise<readonly Trial[]>;
}

function row<O extends Options>(
  summary: string,
  options: O,
  trialsOf: (values: Values<O>, words: readonly string[]) => ReturnType<Run['trials']>,
): Run {
  return {
    summary,
    options,
    trials(args) {
      const { values, words } = parse(options, args);
      return trialsOf(values, words);
    },
  };
}

/** Returns the trials that `words` name, or all. */
function chosen(words: readonly string[], trials: readonly Trial[]): Trial[] {
  const names = trials.map(({ name }) => name);
  return among(names, words, 'the trials').map((name) => trials[names.indexOf(name)]!);
}

export const RUNS: Readonly<Record<string, Run>> = {
  chaos: row(
    'kills, freezes, partitions, power cuts and flipped bits, each kind on a new cluster',
    {
      ...SERVER_OPTIONS,
      mqtt: someOf([...MQTT_VERSIONS, 'none'], 'versions of the devices (both)'),
      faults: someOf(OUTAGE_NAMES, 'kinds of fault (all)'),
      rounds: count(5, 'faults of each kind'),
      seed: count(1, 'chooses the flipped bits'),
    },
    ({ server = MILLRACE, jetstream = '', mqtt, faults, rounds, seed }, words) => {
      const versions = (mqtt ?? MQTT_VERSIONS).filter((version) => version !== 'none');
      const settings = {
        binary: resolve(server),
        jetstream,
        ...(versions.length > 0 && { mqtt: 'stream_replicas: 3' }),
      };
      return (faults ?? among(OUTAGE_NAMES, words, 'the faults')).map((name) =>
        trial({
          name,
          needs: OUTAGES[name].needs === 'volumes' ? 'mounts' : undefined,
          cluster: localNodes({ nodes: 3, ...settings, needs: OUTAGES[name].needs && [OUTAGES[name].needs] }),
          load: clientsAtEachNode(versions),
          faults: leaderOutages(OUTAGES[name], { rounds, seed }),
          checkers: [messagesKept, noStaleReads, devicesServed, noExceptions],
        }),
      );
    },
  ),

  durability: row(
    `Jepsen's scenarios on five nodes; words choose among ${DISASTER_NAMES.join(', ')}`,
    {
      ...SERVER_OPTIONS,
      messages: count(1_000_000, 'acknowledged messages in each scenario, at least'),
      faults: count(20, 'faults in each scenario'),
      quiet: amount(60, 'seconds without clients before the final reads'),
      seed: count(1, 'chooses the victims and the damage'),
    },
    ({ server = MILLRACE, jetstream = '', quiet, ...size }, words) =>
      among(DISASTER_NAMES, words, 'the scenarios').map((name) => {
        const disaster: Disaster = DISASTERS[name];
        // The final read cuts the network in every scenario.
        const needs: Need[] = disaster.needsVolumes ? ['network', 'volumes'] : ['network'];
        if (disaster.needsStalls) needs.push('stalls');
        const rate = size.messages / (size.faults + 1) / SECONDS_PER_FAULT;
        return trial({
          name,
          needs: needs.includes('volumes') ? 'mounts' : undefined,
          cluster: localNodes({ nodes: 5, binary: resolve(server), jetstream, config: OPERATOR_CONFIG, needs }),
          load: (cluster, rig) => Flood.start({ rate, scenario: name, quietMs: quiet * 1000 }, cluster, rig),
          faults: disasterRounds(disaster, size),
          checkers: [floodKept, noExceptions],
        });
      }),
  ),

  trials: row(
    'the promises of job queues (jobs), and of linearizable reads (reads)',
    {
      jobs: count(200_000, 'jobs to publish'),
      keys: count(1000, 'keys of the jobs'),
      workers: count(20, 'workers, four in a process'),
      kills: count(50, 'kills of leaders and of workers'),
      unlimited: flag('leaves out max_deliver, so that workers give up by themselves'),
      reads: count(100_000, 'reads that followers must have answered'),
      faults: count(30, 'partitions and pauses during the reads'),
      plain: flag('switches off the feature under test, so the trial must fail'),
    },
    (values, words) =>
      chosen(words, [
        trial({
          name: 'jobs',
          cluster: localNodes({ nodes: 3 }),
          load: jobQueue(values),
          faults: killsDuringJobs(values.kills),
          checkers: [jobPromisesKept, noExceptions],
        }),
        trial({
          name: 'reads',
          cluster: localNodes({ nodes: 3, needs: ['network'] }),
          load: bucketReaders(values),
          faults: partitionsAndPauses(values),
          checkers: [noStaleReads, noExceptions],
        }),
      ]),
  ),

  fleet: row(
    'a hub and five edges with the same names everywhere, over slow lines that get cut',
    {
      peer: text('the executable of two of the edges, such as nats-server (this build)'),
      size: amount(20, 'MiB of events from each edge'),
      rate: count(512, 'KiB that a line carries in a second'),
      cuts: count(4, 'cuts of each line'),
      seed: count(1, 'chooses the moments and lengths of the cuts'),
    },
    ({ peer, size, rate, ...cuts }, words) =>
      chosen(words, [
        trial({
          name: 'fleet',
          cluster: fleet({ peer: peer && resolve(peer), bytesPerSecond: rate * 1024 }),
          load: (cluster: Fleet, rig: Rig) => FleetLoad.start(size * MIB, cluster, rig),
          faults: lineCuts(cuts),
          checkers: [fleetServed, noExceptions],
        }),
      ]),
  ),

  pods: row(
    'operations on a StatefulSet in network namespaces, with IPv4 and IPv6 (both), or with ipv6',
    {},
    (_, words) =>
      chosen(
        words,
        (['both', 'ipv6'] as const).map((family) =>
          trial({
            name: family,
            needs: 'pods',
            cluster: (rig) => StatefulSet.start(family, rig),
            load: clientsOfPods,
            faults: operations({ isFull: family === 'both' }),
            checkers: [messagesKept, noExceptions],
          }),
        ),
      ),
  ),

  pressure: row(
    'crowds of allowed requests against nodes in cgroups with little memory; needs root',
    {
      nodes: count(1, '1 or 3'),
      minutes: amount(10, 'time under the crowds'),
      seed: amount(1, 'chooses the crowds, but not their timing'),
      limit: count(256, 'MiB for each node'),
      'sync-ms': amount(0, 'added to each sync'),
      only: someOf(Object.keys(CROWDS), 'crowds (all)'),
    },
    ({ nodes, minutes, seed, limit, 'sync-ms': syncMs, only = Object.keys(CROWDS) }, words) =>
      chosen(words, [
        trial({
          name: 'pressure',
          cluster: localNodes({
            ...CROWD_SETTINGS,
            nodes,
            jetstream: `max_memory_store: ${limit * MIB}`,
            cgroupBytes: limit * MIB,
            syncMs,
          }),
          load: stockedStreams,
          faults: crowdRounds({ crowds: only, minutes, seed }),
          checkers: [servesAgain, budgetReleased(limit * MIB), noExceptions],
        }),
      ]),
  ),

  soak: row(
    'a long mixed load with kills, under which nothing may grow',
    {
      minutes: amount(MINUTES, 'time under load'),
      periods: count(PERIODS, 'kills and measurements'),
      clients: count(CLIENTS, 'rounds of the load that run at the same time'),
    },
    (values, words) =>
      chosen(words, [
        trial({
          name: 'soak',
          cluster: meteredNodes(256 * MIB),
          load: mixedRounds,
          faults: periodicKills(values),
          checkers: [nothingGrows, noExceptions],
        }),
      ]),
  ),

  // The load and its checks run next to each installation, in a process that the steps call (containers/client/).
  containers: row(
    "the manual's commands on Docker and Kubernetes; words choose steps",
    ENGINE_OPTIONS,
    async (values, prefixes) =>
      (await isDoneWithoutSteps(values, prefixes))
        ? []
        : [
            trial({
              name: 'containers',
              cluster: engines(values, prefixes),
              load: () => Promise.resolve({}),
              faults: ({ cluster }) => cluster.runSteps(),
              checkers: [],
            }),
          ],
  ),
};
