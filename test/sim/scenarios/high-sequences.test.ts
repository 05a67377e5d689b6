/** Tests streams whose sequences have 16 digits, and a mirror whose origin has jumped far ahead. */
import assert from 'node:assert/strict';
import { MAX_CHOSEN_SEQ } from '../../../src/stream/index.ts';
import { ackConfirmed, api, fetch, isWorkedOff, outcomeOf, streamInfo, tryApi } from '../clients/jetstream.ts';
import { contentOf, createStream, restart, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

const HIGH = MAX_CHOSEN_SEQ;
const OFTEN_CHECKPOINTED = { nodes: 3, inspected: { afterEntries: 2, trailingEntries: 1 } };

async function publish(stage: Stage, subject: string, payload: string, headers = {}): Promise<void> {
  assert.equal(outcomeOf(await stage.operator.admin.request(subject, payload, { headers })).kind, 'done');
}

function holds(stage: Stage, stream: string, messages: number): Promise<boolean> {
  const count = async () => (await streamInfo(stage.operator.admin, stream))?.state.messages;
  return stage.eventually(`${stream} holds ${messages} messages`, async () => (await count()) === messages);
}

/** Pulls `batch` messages, acks each, and returns their sequences. */
async function work({ world, operator }: Stage, consumer: string, batch: number): Promise<number[]> {
  const deliveries = await fetch(world, operator.admin, { consumer, batch, expiresMs: 1000 });
  for (const delivery of deliveries) assert.ok(await ackConfirmed(operator.admin, delivery));
  return deliveries.map(({ seq }) => seq);
}

scenario('messages with sequences of 16 digits can be acked', { nodes: 3 }, async (stage) => {
  await stage.addStream('S', { subjects: ['s'], first_seq: HIGH });
  await stage.addConsumer('S.worker', {});
  await publish(stage, 's', 'job');
  assert.deepEqual(await work(stage, 'S.worker', 1), [HIGH]);
  assert.ok(await isWorkedOff(stage.operator.admin, 'S.worker'));
});

scenario('a source copies messages with sequences of 16 digits, and acks them', { nodes: 3 }, async (stage) => {
  await stage.addStream('S', { subjects: ['s'], first_seq: HIGH, retention: 'workqueue' });
  await stage.addStream('COPY', { sources: [{ name: 'S' }] });
  await publish(stage, 's', 'job');
  assert.deepEqual(await contentOf(stage, 'COPY', 1), [[1, 'job']]);
  await holds(stage, 'S', 0);
});

scenario('schedules on both sides of sequence 2^48 survive a checkpoint', OFTEN_CHECKPOINTED, async (stage) => {
  await stage.addStream('S', { subjects: ['s.*'], first_seq: 2 ** 48 - 2, allow_msg_schedules: true });
  for (const name of ['a', 'b', 'c', 'd'])
    await publish(stage, `s.${name}`, name, { 'Nats-Schedule': '@every 60s', 'Nats-Schedule-Target': 's.due' });
  for (let count = 0; count < 4; count++) await publish(stage, 's.other', 'filler');
  await stage.world.sleep(1000);
  await restart(stage, stage.world.nodes);
  await stage.world.sleep(60_000);
  const fired = (await contentOf(stage, 'S', 12)).slice(8);
  assert.deepEqual(fired.map(([, payload]) => payload).sort(), ['a', 'b', 'c', 'd']);
});

/** Creates the mirror M with these consumers, and with two messages on each side of a gap. */
async function mirrorWithGap(stage: Stage, retention: string, consumers: Record<string, object>): Promise<void> {
  await stage.addStream('S', { subjects: ['s.*'] });
  await createStream(stage, 'M', { mirror: { name: 'S' }, num_replicas: 3, retention });
  for (const [name, config] of Object.entries(consumers)) await stage.addConsumer(`M.${name}`, config);
  for (const subject of ['s.a', 's.b']) await publish(stage, subject, 'early');
  await holds(stage, 'M', 2);
  assert.ok(await api(stage.operator.admin, 'STREAM.PURGE.S', { seq: HIGH }));
  for (const subject of ['s.a', 's.b']) await publish(stage, subject, 'late');
  await holds(stage, 'M', 4);
}

scenario('a mirror with a gap of 2^52 sequences serves, restarts and shrinks', OFTEN_CHECKPOINTED, async (stage) => {
  const { admin } = stage.operator;
  const consumers = { all: {}, floor: { ack_policy: 'all' }, filtered: { filter_subject: 's.a' } };
  await mirrorWithGap(stage, 'limits', consumers);
  await restart(stage, stage.world.nodes);

  assert.deepEqual(await work(stage, 'M.all', 4), [1, 2, HIGH, HIGH + 1]);
  assert.deepEqual(await work(stage, 'M.floor', 4), [1, 2, HIGH, HIGH + 1]);
  assert.deepEqual(await work(stage, 'M.filtered', 2), [1, HIGH]);
  for (const name of Object.keys(consumers)) assert.ok(await isWorkedOff(admin, `M.${name}`), name);
  assert.equal((await tryApi(admin, 'STREAM.INFO.M', { deleted_details: true })).kind, 'refused');
  assert.ok(await api(admin, 'STREAM.PURGE.M', { filter: 's.a' }));
  assert.ok(await api(admin, 'STREAM.PURGE.M', { keep: 1 }));
  assert.deepEqual(await contentOf(stage, 'M', 1), [[HIGH + 1, 'late']]);
});

scenario(
  'an interest stream with such a gap releases the messages of a deleted consumer',
  { nodes: 3 },
  async (stage) => {
    await mirrorWithGap(stage, 'interest', { all: {}, filtered: { filter_subject: 's.a' } });
    assert.ok(await api(stage.operator.admin, 'CONSUMER.DELETE.M.all'));
    await holds(stage, 'M', 2);
  },
);
