/** A replica of a memory stream that misses one new start, and has a report from before it when the next one is due. */
import assert from 'node:assert/strict';
import { META_GROUP } from '../../../src/raft/index.ts';
import { api } from '../clients/jetstream.ts';
import type { SentFrame } from '../machine/frame-faults.ts';
import { createStream, publishAll, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import { PublishHistory } from '../workloads/publish-history.ts';

function asksForVotes({ frame }: SentFrame): boolean {
  return (
    !('kind' in frame) && frame.some(({ group, message }) => group !== META_GROUP && message.kind === 'requestVote')
  );
}

function reportsLoss({ frame }: SentFrame): boolean {
  return 'kind' in frame && (frame.kind === 'nothingLeft' || frame.kind === 'persistentPages');
}

scenario(
  "a replica that takes a peer's later pages doesn't begin again while another peer still has the messages",
  { nodes: 3, inspected: {}, isTestOnly: true },
  async (stage) => {
    const { world, operator } = stage;
    const [leader, survivor, late] = world.nodes as [ServerNode, ServerNode, ServerNode];
    await createStream(stage, 'S', { storage: 'memory', num_replicas: 3 });
    await stage.addConsumer('S.first', {});
    await world.sleep(1000);

    // The two others begin again and elect a leader, while `late` hears only the survivor's reports.
    world.network.frameFaults.isLost = (sent) => {
      if (sent.fromHost === survivor.host && asksForVotes(sent)) return true;
      if (sent.fromHost === survivor.host && reportsLoss(sent)) return false;
      return sent.to === late.name && late.logged.has('group.beginsAgain');
    };
    for (const node of world.nodes) node.kill();
    for (const node of world.nodes) node.start();
    await stage.eventually('the survivor begins again', () => survivor.logged.has('group.beginsAgainEmpty'));
    await publishAll(stage, new PublishHistory(stage, 'S'), { messages: 3, inFlight: 1 });
    await stage.addConsumer('S.second', {});

    leader.kill();
    leader.start();
    world.network.frameFaults.isLost = undefined;
    await stage.eventually('the late replica begins again', () => late.logged.has('group.beginsAgainEmpty'));
    assert.ok(survivor.logged.has('group.dropsMemory'), 'the survivor still has its messages');
    await stage.healthy();
    const names = await stage.eventually('S answers', () =>
      api<{ consumers: string[] }>(operator.admin, 'CONSUMER.NAMES.S'),
    );
    assert.deepEqual(names.consumers, ['first', 'second']);
  },
);
