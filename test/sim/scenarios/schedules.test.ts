/** Tests scheduled messages on an interest stream, where consumers decide which messages stay, and with a transform. */
import assert from 'node:assert/strict';
import { api, outcomeOf, readStream, streamInfo } from '../clients/jetstream.ts';
import { contentOf, createStream, restartLeader, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

async function addStream(stage: Stage): Promise<void> {
  await stage.addStream('S', { subjects: ['s.*'], retention: 'interest', allow_msg_schedules: true });
  await stage.addConsumer('S.worker', { filter_subject: 's.due' });
}

async function publish(stage: Stage, subject: string, headers: Readonly<Record<string, string>>): Promise<void> {
  assert.equal(outcomeOf(await stage.operator.admin.request(subject, 'job', { headers })).kind, 'done');
}

const EVERY_MINUTE = { 'Nats-Schedule': '@every 60s', 'Nats-Schedule-Target': 's.due' };

scenario('a schedule that no consumer wants survives a sweep and a restart, and fires', { nodes: 3 }, async (stage) => {
  await addStream(stage);
  await stage.addConsumer('S.passer', {});
  await publish(stage, 's.plan', EVERY_MINUTE);
  assert.ok(await api(stage.operator.admin, 'CONSUMER.DELETE.S.passer'));
  await restartLeader(stage, 'S');
  await stage.world.sleep(60_000);
  assert.deepEqual(await contentOf(stage, 'S', 2), [
    [1, 'job'],
    [2, 'job'],
  ]);
});

scenario('a schedule that no consumer wants is removed when a message replaces it', { nodes: 3 }, async (stage) => {
  await addStream(stage);
  await publish(stage, 's.plan', EVERY_MINUTE);
  assert.equal((await streamInfo(stage.operator.admin, 'S'))?.state.messages, 1);
  await publish(stage, 's.plan', { Reason: 'cancelled' });
  assert.equal((await streamInfo(stage.operator.admin, 'S'))?.state.messages, 0);
});

scenario(
  'a scheduled message is stored under its transformed subject, with its source',
  { nodes: 1 },
  async (stage) => {
    const { world, operator } = stage;
    const config = {
      subjects: ['in.*'],
      allow_msg_schedules: true,
      subject_transform: { src: 'in.*', dest: 'kept.$1' },
    };
    await createStream(stage, 'S', config);
    await operator.admin.request('in.level', '42');
    await publish(stage, 'in.plan', {
      'Nats-Schedule': '@at 2000-01-01T00:00:00Z',
      'Nats-Schedule-Target': 'in.due',
      'Nats-Schedule-Source': 'in.level',
    });
    await world.sleep(1_000);
    const stored = await stage.eventually('S is read', () => readStream(world, operator.admin, 'S'));
    assert.deepEqual(
      stored.map(({ subject, payload }) => `${subject} ${payload}`),
      ['kept.level 42', 'kept.due 42'],
    );
  },
);
