/** Tests the count of messages that limits removed before a durable consumer had finished them. */
import assert from 'node:assert/strict';
import { ackConfirmed, api, type Delivery, fetch } from '../clients/jetstream.ts';
import { createStream, leaderOf, restart, restartLeader, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

const SECOND = 1e9;
const CLUSTER = { nodes: 3 };
const SINGLE = { nodes: 1 };

interface Info {
  readonly millrace?: { readonly dropped?: { readonly count: number; readonly cause: string } };
}

/** Returns the count and its cause, or `0`. */
async function dropped(stage: Stage, consumer: string): Promise<string> {
  const info = await stage.eventually(consumer, () => api<Info>(stage.operator.admin, `CONSUMER.INFO.${consumer}`));
  const found = info.millrace?.dropped;
  return found === undefined ? '0' : `${found.count} ${found.cause}`;
}

async function publish({ operator }: Stage, subject: string, count: number): Promise<void> {
  const send = () => operator.admin.request(subject, 'job');
  for (const answer of await Promise.all(Array.from({ length: count }, send)))
    assert.match(answer!.payload, /"seq":[1-9]/);
}

function take({ world, operator }: Stage, consumer: string, batch: number): Promise<Delivery[]> {
  return fetch(world, operator.admin, { consumer, batch, expiresMs: 1000 });
}

function watchLog({ world }: Stage): string[] {
  const lines: string[] = [];
  for (const node of world.nodes) {
    node.onLog = (event, { stream, consumer }) => {
      if (event === 'consumer.messagesDropped') lines.push(`${String(stream)}.${String(consumer)}`);
    };
  }
  return lines;
}

scenario(
  'each consumer counts its own dropped messages, through elections, restarts and a reset',
  { ...CLUSTER, patienceMs: 300_000, isTestOnly: true },
  async (stage) => {
    const lines = watchLog(stage);
    await createStream(stage, 'S', { subjects: ['s.*'], max_msgs: 10, num_replicas: 3 });
    await stage.addConsumer('S.all', {});
    await stage.addConsumer('S.a', { filter_subject: 's.a' });
    await stage.addConsumer('S.late', { deliver_policy: 'by_start_sequence', opt_start_seq: 1000 });
    await publish(stage, 's.a', 6);
    const [first, , third] = await take(stage, 'S.all', 4);
    for (const job of [first!, third!]) await ackConfirmed(stage.operator.admin, job);
    await publish(stage, 's.b', 30);
    const counts = () => Promise.all(['S.all', 'S.a', 'S.late'].map((name) => dropped(stage, name)));
    const expected = ['24 max_msgs', '6 max_msgs', '0'];
    assert.deepEqual(await counts(), expected);
    await restartLeader(stage, 'S');
    assert.deepEqual(await counts(), expected);
    await api(stage.operator.admin, 'CONSUMER.RESET.S.all', {});
    for (const node of stage.world.nodes) node.beginStop('stop');
    await stage.world.within(60_000, 'all have stopped', () => stage.world.nodes.every((node) => !node.isRunning));
    await restart(stage, stage.world.nodes);
    assert.deepEqual(await counts(), expected);
    await publish(stage, 's.b', 1);
    assert.deepEqual(lines.toSorted(), ['S.a', 'S.all']);
    await stage.world.sleep(16 * 60_000);
    await publish(stage, 's.b', 1);
    assert.deepEqual([lines.length, await dropped(stage, 'S.all')], [3, '26 max_msgs']);
  },
);

scenario('a consumer that keeps up drops nothing, although the log gets its acks late', CLUSTER, async (stage) => {
  const lines = watchLog(stage);
  await createStream(stage, 'S', { max_msgs: 1, num_replicas: 3 });
  await stage.addConsumer('S.w', {});
  const client = stage.client('worker', { node: await leaderOf(stage, 'S'), stays: true });
  await client.connected();
  for (let round = 0; round < 30; round++) {
    await client.request('S', 'job');
    const [job] = await fetch(stage.world, client, { consumer: 'S.w', batch: 1, expiresMs: 1000 });
    if (round !== 10) client.publish(job!.reply, '+ACK');
  }
  assert.equal(await dropped(stage, 'S.w'), '1 max_msgs');
  await stage.world.sleep(5000);
  await restartLeader(stage, 'S');
  assert.deepEqual([await dropped(stage, 'S.w'), lines], ['1 max_msgs', ['S.w']]);
});

scenario(
  'ages, sizes and lowered limits drop messages, and purges and replaced values do not',
  SINGLE,
  async (stage) => {
    const { admin } = stage.operator;
    const cases: Record<string, readonly [config: object, expected: string, act?: () => Promise<unknown>]> = {
      AGED: [{ max_age: SECOND }, '5 age'],
      MARKED: [
        { max_age: 2 * SECOND, allow_msg_ttl: true, allow_rollup_hdrs: true, subject_delete_marker_ttl: 3600 * SECOND },
        '5 age',
      ],
      SIZED: [{ max_bytes: 80 }, '3 max_bytes'],
      JOBS: [{ retention: 'workqueue', max_msgs_per_subject: 2 }, '3 max_msgs_per_subject'],
      LOWERED: [{}, '4 max_msgs', () => api(admin, 'STREAM.UPDATE.LOWERED', { name: 'LOWERED', max_msgs: 1 })],
      VALUES: [{ max_msgs_per_subject: 2 }, '0'],
      PURGED: [{}, '0', () => api(admin, 'STREAM.PURGE.PURGED')],
      DELETED: [{}, '0', () => api(admin, 'STREAM.MSG.DELETE.DELETED', { seq: 1 })],
    };
    for (const [name, [config, expected, act]] of Object.entries(cases)) {
      await createStream(stage, name, config);
      await stage.addConsumer(`${name}.w`, {});
      await publish(stage, name, 5);
      await act?.();
      await stage.world.sleep(3000);
      assert.equal(await dropped(stage, `${name}.w`), expected, name);
    }
  },
);

scenario('few and many consumers with overlapping filters count their own subjects', SINGLE, async (stage) => {
  for (const idle of [0, 20]) {
    const name = `S${idle}`;
    await createStream(stage, name, { subjects: [`${name}.*`], max_msgs: 1 });
    for (let at = 0; at < idle; at++) await stage.addConsumer(`${name}.idle${at}`, { filter_subject: `${name}.${at}` });
    await stage.addConsumer(`${name}.a`, { filter_subject: `${name}.a` });
    await stage.addConsumer(`${name}.ab`, { filter_subjects: [`${name}.a`, `${name}.b`] });
    await Promise.all(['a', 'b', 'c', 'a', 'c'].map((token) => publish(stage, `${name}.${token}`, 3)));
    assert.deepEqual(
      [await dropped(stage, `${name}.a`), await dropped(stage, `${name}.ab`)],
      ['6 max_msgs', '9 max_msgs'],
    );
  }
  assert.equal(await dropped(stage, 'S20.idle1'), '0');
});

scenario('a job that expires into a dead letter is not dropped', SINGLE, async (stage) => {
  await createStream(stage, 'DEAD', { subjects: ['dead.>'], metadata: { 'millrace.accept_dead_letters': 'true' } });
  await createStream(stage, 'Q', { retention: 'workqueue', max_age: SECOND });
  await stage.addConsumer('Q.w', {
    metadata: { 'millrace.dead_letter': 'dead', 'millrace.dead_letter_on': 'expired' },
  });
  await publish(stage, 'Q', 5);
  await take(stage, 'Q.w', 2);
  await stage.world.sleep(10_000);
  const letters = await api<{ state: { messages: number } }>(stage.operator.admin, 'STREAM.INFO.DEAD');
  assert.deepEqual([letters?.state.messages, await dropped(stage, 'Q.w')], [5, '0']);
});

scenario('messages whose TTLs end together count once each, unless they are finished', SINGLE, async (stage) => {
  const { admin } = stage.operator;
  await createStream(stage, 'S', { allow_msg_ttl: true });
  await stage.addConsumer('S.w', {});
  await publish(stage, 'S', 1);
  const send = () => admin.request('S', 'job', { headers: { 'Nats-TTL': '5s' } });
  await Promise.all(Array.from({ length: 6 }, send));
  const [, , third] = await take(stage, 'S.w', 4);
  await ackConfirmed(admin, third!);
  await stage.world.sleep(10_000);
  assert.equal(await dropped(stage, 'S.w'), '5 age');
});

scenario('a redrive removes dead letters, which is no drop for a consumer of their stream', SINGLE, async (stage) => {
  const { admin } = stage.operator;
  await createStream(stage, 'S', { retention: 'workqueue' });
  await createStream(stage, 'DEAD', { subjects: ['dead.>'], metadata: { 'millrace.accept_dead_letters': 'true' } });
  await stage.addConsumer('S.w', { metadata: { 'millrace.dead_letter': 'dead', 'millrace.dead_letter_on': 'term' } });
  await stage.addConsumer('DEAD.pager', {});
  await publish(stage, 'S', 1);
  const [job] = await take(stage, 'S.w', 1);
  await admin.request(job!.reply, '+TERM');
  await stage.world.sleep(3000);
  assert.equal((await api<{ redriven: number }>(admin, 'CONSUMER.REDRIVE.S.w', {}))?.redriven, 1);
  assert.equal(await dropped(stage, 'DEAD.pager'), '0');
});
