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

const BOUNDED = { subjects: ['s.*'], allow_msg_schedules: true, discard: 'new', num_replicas: 3 };
const IN_A_SECOND = { 'Nats-Schedule': '@every 1s', 'Nats-Schedule-Target': 's.due' };
const AT_ONCE = { 'Nats-Schedule': '@at 2000-01-01T00:00:00Z', 'Nats-Schedule-Target': 's.due' };

async function subjectsAfter({ world, operator }: Stage, waitMs: number): Promise<string> {
  await world.sleep(waitMs);
  return (await readStream(world, operator.admin, 'S'))!.map(({ seq, subject }) => `${seq} ${subject}`).join();
}

scenario(
  'repeating schedules wait while their stream is full, also under the next leader',
  { nodes: 3, inspected: {} },
  async (stage) => {
    await createStream(stage, 'S', { ...BOUNDED, max_msgs: 3 });
    // Both are due together, and only one fits.
    const eachSecond = { ...IN_A_SECOND, 'Nats-Schedule': '* * * * * *' };
    await Promise.all(['s.plan', 's.other'].map((subject) => publish(stage, subject, eachSecond)));
    assert.equal(await subjectsAfter(stage, 3000), '1 s.plan,2 s.other,3 s.due');
    await restartLeader(stage, 'S');
    await stage.eventually('room is made', () => api(stage.operator.admin, 'STREAM.PURGE.S', { filter: 's.due' }));
    assert.equal(await subjectsAfter(stage, 3000), '1 s.plan,2 s.other,4 s.due');
  },
);

scenario('a delayed job takes the place of its schedule, unless its subject is full', { nodes: 3 }, async (stage) => {
  await createStream(stage, 'S', { ...BOUNDED, max_msgs: 2, max_msgs_per_subject: 1, discard_new_per_subject: true });
  await publish(stage, 's.due', { Reason: 'first' });
  await publish(stage, 's.plan', AT_ONCE);
  assert.equal(await subjectsAfter(stage, 1000), '1 s.due,2 s.plan');
  await api(stage.operator.admin, 'STREAM.MSG.DELETE.S', { seq: 1 });
  await publish(stage, 's.filler', { Reason: 'full' });
  assert.match(await subjectsAfter(stage, 1000), /^3 s.filler,4 s.due$|^3 s.due,4 s.filler$/);
});

scenario('a full stream of counters counts no increment that it has refused', { nodes: 3 }, async (stage) => {
  const { admin } = stage.operator;
  const add = async (subject: string, increment: string): Promise<string> => {
    const answer = await admin.request(subject, '', { headers: { 'Nats-Incr': increment } });
    const { val, error } = JSON.parse(answer!.payload) as { val?: string; error?: { description: string } };
    return val ?? error!.description;
  };
  const config = {
    subjects: ['n.*'],
    allow_msg_counter: true,
    max_msgs_per_subject: 1,
    discard: 'new',
    num_replicas: 3,
  };
  await createStream(stage, 'N', config);
  await add('n.a', '+50');
  const info = (await api<{ config: object; state: { bytes: number } }>(admin, 'STREAM.INFO.N'))!;
  await api(admin, 'STREAM.UPDATE.N', { ...info.config, max_msgs: 1, max_bytes: info.state.bytes });
  assert.equal(await add('n.b', '+1'), 'maximum messages exceeded');
  // The first total is too long, and the second would fit.
  const answers = await Promise.all([add('n.a', '+01'), add('n.a', '+60'), add('n.a', '-40')]);
  assert.deepEqual(answers.slice(0, 2), ['51', 'maximum bytes exceeded']);
  assert.equal(await add('n.a', '+01'), answers[2] === '11' ? '12' : '52');
});
