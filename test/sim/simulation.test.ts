/** Tests two short random runs: one in which nodes lose power, whose seed must replay exactly, and a gentle one. */
import { testGentle, testReplay } from './runs.ts';

testReplay('clients', { workloads: ['pipelines'], fault: 'powerCut', durationMs: 1000 });
testGentle(
  'disks that pause cost no message, no batch and no leadership',
  {
    ...{ nodes: 3, shape: { num_replicas: 3, storage: 'file' }, turnMs: 8, isPlain: true },
    ...{ streams: [], workloads: ['backlogs', 'batches'], faults: ['diskPause'], durationMs: 3000 },
  },
  ['backlogs read', 'fault diskPause'],
);
