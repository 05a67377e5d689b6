/** Tests publishes that a cut link holds up until their node has given them up. */
import assert from 'node:assert/strict';
import { TRAFFIC } from '../../../src/cluster/index.ts';
import { decodeOutcome } from '../../../src/jetstream/publish/submission-frames.ts';
import type { RunningNode } from '../../../src/node/assembly/planned-stop.ts';
import { api, outcomeOf, readStream, streamInfo } from '../clients/jetstream.ts';
import { privateOf } from '../probed.ts';
import { createStream, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';

/** Returns a list to which the kind of each outcome is added that the node sends for forwarded publishes. */
function watchOutcomes(node: ServerNode): string[] {
  const { cluster } = privateOf(node.server!, '#node') as RunningNode;
  const [kinds, send] = [[] as string[], cluster.send.bind(cluster)];
  cluster.send = (to, kind, frame) => {
    if (kind === TRAFFIC.submissionOutcomes) kinds.push(decodeOutcome(frame)!.outcome.kind);
    return send(to, kind, frame);
  };
  return kinds;
}

scenario(
  'a node that leads again does not store a publish from its former term behind later ones',
  { nodes: 3, isTestOnly: true },
  async (stage) => {
    const { world } = stage;
    const [leader, entry, third] = [world.node('n1'), world.node('n2'), world.node('n3')];
    const admin = stage.client('admin', { node: third, stays: true });
    const publisher = stage.client('publisher', { node: entry, stays: true });
    const moveLeaderTo = ({ name }: ServerNode) =>
      stage.eventually(`${name} leads`, async () => {
        if ((await streamInfo(admin, 'S'))?.cluster?.leader === name) return true;
        await api(admin, 'STREAM.LEADER.STEPDOWN.S', { placement: { preferred: name } });
        return false;
      });
    const store = async (payload: string): Promise<void> => {
      assert.equal(outcomeOf(await publisher.request('S', payload)).kind, 'done');
    };
    await createStream(stage, 'S', { num_replicas: 3 });
    await moveLeaderTo(leader);
    await store('first');

    const outcomes = watchOutcomes(leader);
    const mend = world.network.cut(entry.host, leader.host);
    publisher.publish('S', 'held up');
    await world.sleep(10);
    await moveLeaderTo(third);
    await store('second');
    await moveLeaderTo(leader);
    mend();
    await world.within(5000, 'the publish arrives, and is answered', () => outcomes.length > 0);
    await store('third');

    const content = await stage.eventually('S is read', () => readStream(world, admin, 'S'));
    assert.deepEqual(
      content.map(({ payload }) => payload),
      ['first', 'second', 'third'],
    );
    assert.equal(outcomes[0], 'refused');
  },
);
