/** Tests the ack floor of a consumer whose open deliveries a purge removes before they are recorded. */
import assert from 'node:assert/strict';
import { ackConfirmed, api, type ConsumerInfo, fetch } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';

scenario(
  'after a purge and a step-down, the ack floor stays between the purged job and the open one',
  { nodes: 3, isTestOnly: true },
  async (stage) => {
    const { world } = stage;
    const { admin } = stage.operator;
    await createStream(stage, 'S', { subjects: ['S.*'], num_replicas: 3 });
    for (const subject of ['S.job', 'S.other', 'S.job']) await admin.request(subject, 'x');
    await stage.addConsumer('S.W', { ack_policy: 'explicit', filter_subject: 'S.job' });
    const position = async (): Promise<[floor: number, open: number]> => {
      const info = await stage.eventually('the info', () => api<ConsumerInfo>(admin, 'CONSUMER.INFO.S.W'));
      return [info.ack_floor.stream_seq, info.num_ack_pending];
    };
    const [, open] = await fetch(world, admin, { consumer: 'S.W', batch: 2, expiresMs: 1000 });
    await api(admin, 'STREAM.PURGE.S', { filter: 'S.*', seq: 2 });
    assert.deepEqual(await position(), [2, 1]);

    await api(admin, 'STREAM.LEADER.STEPDOWN.S');
    await world.sleep(500);
    // The log has the purge before the deliveries, so the new leader may not have passed the other subject's message.
    const [floor, stillOpen] = await position();
    assert.ok(floor >= 1 && floor <= 2 && stillOpen === 1, `floor ${floor}, ${stillOpen} open`);
    assert.ok(await ackConfirmed(admin, open!));
    assert.deepEqual(await position(), [3, 0]);
  },
);
