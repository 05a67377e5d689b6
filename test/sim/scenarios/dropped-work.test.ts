/** Tests the counts of unfinished messages and schedules that limits remove, and the refusal of doomed schedules. */
import assert from 'node:assert/strict';
import { ackConfirmed, api, type Delivery, fetch } from '../clients/jetstream.ts';
import { createStream, leaderOf, restart, restartLeader, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

const SECOND = 1e9;
const CLUSTER = { nodes: 3 };
const SINGLE = { nodes: 1 };
const SCHEDULES = { allow_msg_schedules: true, allow_msg_ttl: true };
const FAR = '@at 2200-01-01T00:00:00Z';

interface Info {
  readonly millrace?: {
    readonly dropped?: { readonly count: number; readonly schedules?: number; readonly cause: string };
  };
}

/** Returns the count and its cause, or `0`. */
async function dropped(stage: Stage, consumer: string): Promise<string> {
  const info = await stage.eventually(consumer, () => api<Info>(stage.operator.admin, `CONSUMER.INFO.${consumer}`));
  const found = info.millrace?.dropped;
  return found === undefined ? '0' : `${found.count} ${found.cause}`;
}

/** Returns the stream's own count, the schedules among them and the cause, or `0`. */
async function droppedByStream(stage: Stage, stream: string): Promise<string> {
  const info = await stage.eventually(stream, () => api<Info>(stage.operator.admin, `STREAM.INFO.${stream}`));
  const found = info.millrace?.dropped;
  return found === undefined ? '0' : `${found.count} (${found.schedules}) ${found.cause}`;
}

/** Returns the answer to a schedule on `<stream>.plan` for `<stream>.due`. */
async function schedule({ operator }: Stage, stream: string, when: string, ttl?: string): Promise<string> {
  const headers = { 'Nats-Schedule': when, 'Nats-Schedule-Target': `${stream}.due`, ...(ttl && { 'Nats-TTL': ttl }) };
  return (await operator.admin.request(`${stream}.plan`, 'job', { headers }))!.payload;
}

function rollUp({ operator }: Stage, subject: string): Promise<unknown> {
  return operator.admin.request(subject, 'summary', { headers: { 'Nats-Rollup': 'all' } });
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
      if (event === 'stream.messagesDropped') lines.push(String(stream));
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

scenario('a queue counts and logs the jobs that match no consumer, also under a new leader', CLUSTER, async (stage) => {
  const lines = watchLog(stage);
  await createStream(stage, 'Q', { subjects: ['q.*'], retention: 'workqueue', max_age: SECOND, num_replicas: 3 });
  await publish(stage, 'q.early', 2);
  await stage.world.sleep(3000);
  await stage.addConsumer('Q.w', { filter_subject: 'q.mail' });
  await Promise.all([publish(stage, 'q.mail', 3), publish(stage, 'q.mails', 5)]);
  await stage.world.sleep(3000);
  assert.deepEqual(
    [await dropped(stage, 'Q.w'), await droppedByStream(stage, 'Q'), lines],
    ['3 age', '7 (0) age', ['Q', 'Q.w']],
  );
  await api(stage.operator.admin, 'STREAM.LEADER.STEPDOWN.Q', {});
  await stage.world.sleep(3000);
  assert.equal(await droppedByStream(stage, 'Q'), '7 (0) age');
});

scenario('a job counts once, after a reset has skipped it or a new filter has left it out', SINGLE, async (stage) => {
  await createStream(stage, 'Q', { subjects: ['q.*'], retention: 'workqueue', max_msgs: 6 });
  await stage.addConsumer('Q.w', { filter_subject: 'q.a' });
  await publish(stage, 'q.a', 6);
  await api(stage.operator.admin, 'CONSUMER.RESET.Q.w', { seq: 2 });
  await take(stage, 'Q.w', 2);
  await stage.addConsumer('Q.w', { filter_subject: 'q.b' });
  await publish(stage, 'q.b', 6);
  assert.deepEqual([await dropped(stage, 'Q.w'), await droppedByStream(stage, 'Q')], ['2 max_msgs', '4 (0) max_msgs']);
});

scenario(
  'a rollup of all messages drops the jobs of a queue, but only the schedules of a log',
  SINGLE,
  async (stage) => {
    const expected = { workqueue: ['4 rollup', '3 (1) rollup'], limits: ['0', '1 (1) rollup'] };
    for (const [name, counts] of Object.entries(expected)) {
      await createStream(stage, name, { subjects: [`${name}.*`], retention: name, ...SCHEDULES });
      await stage.addConsumer(`${name}.w`, { filter_subject: `${name}.due` });
      await Promise.all([
        publish(stage, `${name}.due`, 5),
        publish(stage, `${name}.other`, 2),
        schedule(stage, name, FAR),
      ]);
      const [first] = await take(stage, `${name}.w`, 2);
      await ackConfirmed(stage.operator.admin, first!);
      await rollUp(stage, `${name}.due`);
      assert.deepEqual([await dropped(stage, `${name}.w`), await droppedByStream(stage, name)], counts, name);
    }
  },
);

scenario(
  'a schedule is dropped unless it is done, replaced, purged or at the end of its TTL',
  SINGLE,
  async (stage) => {
    const aged = { max_age: 5 * SECOND };
    type Case = readonly [
      config: object,
      when: string,
      ttl: string | undefined,
      expected: string,
      act?: () => Promise<unknown>,
    ];
    const cases: Record<string, Case> = {
      AGED: [aged, FAR, undefined, '1 (1) age'],
      INTEREST: [{ ...aged, retention: 'interest' }, '@every 2s', undefined, '1 (1) age'],
      OUTLIVED: [aged, '@every 2s', '1h', '1 (1) age'],
      NEVER_RAN: [{}, FAR, '3s', '1 (1) age'],
      PUSHED: [{ max_msgs: 2 }, '@every 1s', 'never', '1 (1) max_msgs'],
      ETERNAL: [aged, '@every 2s', 'never', '0'],
      ENDED: [aged, '@every 1s', '3s', '0'],
      DONE: [aged, '@at 2000-01-01T00:00:00Z', undefined, '0'],
      REPLACED: [
        { ...aged, max_msgs_per_subject: 1 },
        FAR,
        undefined,
        '0',
        () => schedule(stage, 'REPLACED', FAR, 'never'),
      ],
      PURGED: [aged, FAR, undefined, '0', () => api(stage.operator.admin, 'STREAM.PURGE.PURGED')],
    };
    for (const [name, [config, when, ttl, , act]] of Object.entries(cases)) {
      await createStream(stage, name, { subjects: [`${name}.*`], ...SCHEDULES, ...config });
      assert.match(await schedule(stage, name, when, ttl), /"seq":1\b/, name);
      await act?.();
    }
    await stage.world.sleep(8000);
    for (const [name, { 3: expected }] of Object.entries(cases))
      assert.equal(await droppedByStream(stage, name), expected, name);
  },
);

scenario('a queue with discard new refuses the schedules that its max_age would end', SINGLE, async (stage) => {
  const config = { subjects: ['Q.*'], retention: 'workqueue', discard: 'new', max_age: 5 * SECOND };
  await createStream(stage, 'Q', { ...config, ...SCHEDULES });
  await stage.addConsumer('Q.w', { filter_subject: 'Q.due' });
  for (const [when, ttl] of [[FAR], [FAR, '1h'], ['@every 1s'], ['@daily', '6s']])
    assert.match(await schedule(stage, 'Q', when!, ttl), /"err_code":10189.*Nats-TTL: never/, `${when} ${ttl}`);
  assert.match(await schedule(stage, 'Q', 'soon'), /pattern is invalid/);
  assert.match(await schedule(stage, 'Q', FAR, 'long'), /invalid per-message TTL/);
  for (const [when, ttl] of [['@at 2000-01-01T00:00:00Z'], ['@daily', '5s'], ['@every 8s', 'never']])
    assert.match(await schedule(stage, 'Q', when!, ttl), /"seq":[1-9]/, `${when} ${ttl}`);
  await stage.world.sleep(9000);
  assert.deepEqual([(await take(stage, 'Q.w', 2)).length, await droppedByStream(stage, 'Q')], [1, '0']);
});
