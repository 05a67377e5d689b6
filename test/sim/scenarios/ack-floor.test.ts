/** Tests the ack floor of a consumer whose messages are removed before their deliveries and acks are recorded. */
import assert from 'node:assert/strict';
import { ackConfirmed, api, type ConsumerInfo, fetch } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

const REMOVALS = [
  ['a purge', 'STREAM.PURGE.S', { seq: 2 }],
  ['a filtered purge', 'STREAM.PURGE.S', { filter: 'S.*', seq: 2 }],
  ['a deletion', 'STREAM.MSG.DELETE.S', { seq: 1, no_erase: true }],
] as const;

/** Delivers the jobs 1 and 3. Message 2 is not for the consumer. */
async function deliverAroundGap(stage: Stage) {
  const { admin } = stage.operator;
  await createStream(stage, 'S', { subjects: ['S.*'], num_replicas: 3 });
  for (const subject of ['S.job', 'S.other', 'S.job']) await admin.request(subject, 'x');
  await stage.addConsumer('S.W', { ack_policy: 'explicit', filter_subject: 'S.job' });
  return fetch(stage.world, admin, { consumer: 'S.W', batch: 2, expiresMs: 1000 });
}

async function position(stage: Stage): Promise<[floor: number, open: number]> {
  const info = await stage.eventually('the info', () => api<ConsumerInfo>(stage.operator.admin, 'CONSUMER.INFO.S.W'));
  return [info.ack_floor.stream_seq, info.num_ack_pending];
}

for (const [removal, call, request] of REMOVALS) {
  for (const job of ['an open', 'an acked']) {
    scenario(`a new leader keeps the ack floor after ${removal} of ${job} job`, { nodes: 3 }, async (stage) => {
      const { admin } = stage.operator;
      const [first, open] = await deliverAroundGap(stage);
      if (job === 'an acked') admin.publish(first!.reply, '+ACK');
      await api(admin, call, request);
      assert.deepEqual(await position(stage), [2, 1]);

      await api(admin, 'STREAM.LEADER.STEPDOWN.S');
      await stage.world.sleep(500);
      assert.deepEqual(await position(stage), [2, 1]);
      assert.ok(await ackConfirmed(admin, open!));
      assert.deepEqual(await position(stage), [3, 0]);
    });
  }
}

scenario('a leader that steps down right after a deletion records its ack floor first', { nodes: 3 }, async (stage) => {
  const { admin } = stage.operator;
  await deliverAroundGap(stage);
  await api(admin, 'STREAM.MSG.DELETE.S', { seq: 1, no_erase: true });
  await api(admin, 'STREAM.LEADER.STEPDOWN.S');
  await stage.world.sleep(500);
  assert.deepEqual(await position(stage), [2, 1]);
});
