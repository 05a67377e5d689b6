/** Repeats one disaster of the durability run, and checks after each time that the cluster recovers. */
import { execFileSync } from 'node:child_process';
import { waitFor } from '../../harness/wait-for.ts';
import { Random } from '../../sim/random.ts';
import type { LocalCluster } from '../clusters/local-nodes.ts';
import { type Flood, PAYLOAD_BYTES } from '../loads/flood.ts';
import type { Findings, Rig } from '../trial.ts';
import type { Disaster } from './disasters.ts';
import { HEALTH_MS, NodeRecovery, serverNameOf } from './node-recovery.ts';

const RECOVERY_MS = 70_000;
/** The stream has made progress when an acknowledgement came later than this after the wait began. */
const STEADY_MS = 2000;
/**
 * Each fault has a share of the messages. The flood rests when it is this far ahead during a fault, or has the next share
 * during a recovery. Otherwise slow recoveries would multiply the messages.
 */
const SHARES_IN_FAULT = 2;

export type Size = Readonly<Record<'messages' | 'faults' | 'seed', number>>;

/** The faults are spread over the messages. They end early if the cluster has not recovered from one. */
export function disasterRounds(disaster: Disaster, { messages, faults, seed }: Size) {
  return async ({ cluster, load }: { cluster: LocalCluster; load: Flood }, { say }: Rig): Promise<Findings> => {
    const { acks, publishes } = load.stream.ledger;
    const random = new Random(seed);
    const share = messages / (faults + 1);
    const progress = (limitMs = RECOVERY_MS): Promise<boolean> => {
      const steadyMs = performance.now() + STEADY_MS;
      load.quota = Infinity;
      return waitFor('publishes', () => (publishes.lastMs ?? 0) > steadyMs, limitMs)
        .catch(() => false)
        .finally(() => (load.quota = acks.size + SHARES_IN_FAULT * share));
    };
    const reaches = async (count: number): Promise<boolean> => {
      do if (!(await progress())) return false;
      while (acks.size < count);
      return true;
    };
    const problems: string[] = [];
    let [round, damagedFiles] = [0, 0];
    const damaged = (files: number): void => void (damagedFiles += files);
    const recovery = new NodeRecovery(cluster, say);
    const runBytes = messages * PAYLOAD_BYTES;
    // A stream in production is older than any interval of syncs.
    await progress();
    execFileSync('sync', ['--file-system', ...cluster.nodes.map(({ name }) => cluster.storeOf(name))]);
    while (problems.length === 0) {
      if (!(await reaches(share * (round + 1)))) {
        problems.push(`no service for ${RECOVERY_MS / 1000} s after fault ${round}`);
        break;
      }
      if (round === faults) break;
      const leaderName = await load.leader();
      const leader = cluster.nodes.find((node) => serverNameOf(node) === leaderName)!;
      say(`fault ${++round}, after ${acks.size} messages, while ${leader.name} leads`);
      await disaster.strike({ cluster, leader, random, round, runBytes, progress, damaged });
      load.quota = share * (round + 1);
      const late = await recovery.run();
      for (const { name } of late)
        problems.push(`${name} is not healthy for ${HEALTH_MS / 1000} s after fault ${round}`);
      if (late.length === 0 && !(await load.isOnAllNodes())) problems.push(`a replica is behind after fault ${round}`);
    }
    return {
      figures: {
        faults: round,
        ...(damagedFiles > 0 && { 'damaged files': damagedFiles }),
        'nodes replaced': recovery.replacements,
      },
      promises: { 'no wait times out': problems },
    };
  };
}
