/**
 * Draws the plan of a gentle run. Nothing fails in it, so its checkers have few excuses (../excuses.ts), and none if
 * disks only pause.
 *
 * Its streams have one to five replicas, in files or in memory, and some runs have a single server.
 *
 * In a quarter of the runs, disks only pause for up to 1.5 s (`diskPause`), so no call may fail and no leader may
 * change. In others they stall for up to 4.5 s (`diskStall`), half of the time with the shortest
 * `sick_leader_patience`. Calls may fail then, but nothing may be lost or skipped. The exceptions are those of
 * docs/rare-cases.md, and a node with a lone replica in memory is not restarted.
 *
 * Each turn of a server's event loop takes up to some milliseconds in these runs, so a fault can fall between two
 * slices of the same work. To keep a seed cheap, it has one or two workloads, and only one in ten has the checkers of
 * causes.
 */
import { SMALL_CHECKPOINTS } from '../one-world.ts';
import type { FaultName, Plan, WorkloadName } from '../plan.ts';
import type { Random } from '../random.ts';
import type { StreamShape } from '../stage.ts';
import { drawStream, NO_MODELS } from '../workloads/modelled/stream-plan.ts';

/** A needless or hasty change of leader shows best in these. */
const DELICATE: readonly WorkloadName[] = ['backlogs', 'backlogs', 'batches', 'archives', 'pipelines', 'consumers'];
const OTHERS: readonly WorkloadName[] = [
  ...(['streams', 'jobQueue', 'bucket', 'briefReaders', 'workers', 'counters', 'library', 'dispatch'] as const),
  ...(['redrives', 'replicaReads', 'devices', 'retained', 'sleepers', 'branch', 'epochs'] as const),
];
/** These have no lasting stream at which a fault could aim, so they run beside another workload. */
const COMPANIONS: readonly WorkloadName[] = ['coreMessages', 'passingStreams', 'quotas', 'tinkering'];

const DAYS: readonly (readonly FaultName[])[] = [
  ['diskPause'],
  ['diskPause'],
  ['diskStall'],
  ['rollingRestart'],
  ['diskPause', 'moveLeaders', 'moveLeaders', 'moveMetaLeader'],
  ['diskStall', 'moveLeaders'],
  ['diskPause', 'rollingRestart', 'moveLeaders'],
  ['diskStall', 'rollingRestart', 'moveLeaders', 'moveMetaLeader'],
];

export function drawGentle(random: Random, seed: number): Plan {
  const shape: StreamShape = {
    num_replicas: random.pick([1, 2, 2, 3, 3, 3, 4, 5]),
    storage: random.pick(['file', 'file', 'memory']),
  };
  const faults = random.pick(DAYS);
  const isSingle = shape.num_replicas === 1 && faults.every((name) => name.startsWith('disk')) && random.chance(0.5);
  const workload = random.pick(isSingle || random.chance(0.55) ? DELICATE : OTHERS);
  const plan: Plan = {
    ...NO_MODELS,
    seed,
    nodes: isSingle ? 1 : Math.max(3, shape.num_replicas),
    shape,
    delayMs: random.pick([0.1, 0.5, 2]),
    syncMs: random.pick([0.3, 2, 8]),
    // A backlog must take longer to send than a handover would wait.
    turnMs: workload === 'backlogs' ? 8 : random.pick([0.2, 1, 4]),
    isImpatient: random.chance(0.5),
    checkpoints: random.pick([...SMALL_CHECKPOINTS.slice(1), undefined, undefined]),
    workloads: isSingle || random.chance(0.8) ? [workload] : [workload, random.pick(COMPANIONS)],
    faults,
    faultScale: 0.3,
    durationMs: 4000,
    // The checkers of causes cost most of a run's time.
    isPlain: random.chance(0.9),
  };
  if (random.chance(0.8)) return plan;
  const stream = { ...drawStream(random, 'S0', shape.num_replicas), storage: shape.storage };
  const hasReplays = stream.retention === 'limits' && random.chance(0.2);
  return { ...plan, workloads: [], streams: [stream], hasReplays, paceMs: 50 };
}
