/** A leader that wakes from a freeze, and gets the deliveries of its successor before it learns that there is one. */
import assert from 'node:assert/strict';
import { outcomeOf } from '../clients/jetstream.ts';
import { leaderOf, scenario } from '../scenario.ts';
import { Worker } from '../workloads/workers.ts';

const FREEZE_MS = 3_000;
const ACK_WAIT_MS = 30_000;

// This is a rare case (docs/rare-cases.md). The scenario shows that it costs a repeat, and no job.
scenario(
  'a job comes again after its ack wait if a replaced leader has got its ack, and the later jobs follow',
  { nodes: 3, inspected: {}, isTestOnly: true },
  async (stage) => {
    const { world } = stage;
    await stage.addStream('S', { subjects: ['job'], num_replicas: 3 });
    const leader = await leaderOf(stage, 'S');
    const publisher = stage.client('publisher', { node: world.nodes.find((node) => node !== leader)!, stays: true });
    const worker = await Worker.start(stage, 'S', 'pushOneLimited', leader);
    await world.sleep(100);

    world.network.frameFaults.isLost = ({ to }) => to === leader.name;
    leader.freeze(FREEZE_MS);
    await world.sleep(FREEZE_MS / 2);
    for (let job = 0; job < 2; job++) assert.equal(outcomeOf(await publisher.request('job', 'x')).kind, 'done');
    await world.within(FREEZE_MS, 'the first job arrives', () => worker.got.has(1));
    await world.sleep(10);
    world.network.frameFaults.isLost = undefined;

    await world.within(ACK_WAIT_MS, 'the second job arrives', () => worker.got.has(2));
    assert.deepEqual([worker.highestAttempt, worker.client.hasStayed], [2, true]);
  },
);
