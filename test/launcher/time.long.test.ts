/** `advanceTime` and `reset` on a single server. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { jetstreamManager, type JsMsg } from '@nats-io/jetstream';
import { Kvm } from '@nats-io/kv';
import { connect, nanos } from '@nats-io/transport-node';
import mqtt from 'mqtt';
import { LAUNCHER_VARIABLE } from '../../src/base/launch-protocol.ts';
import { EXECUTABLE } from '../../src/launcher/executable.ts';
import { startServer } from '../../src/launcher/index.ts';
import { freePorts } from '../harness/free-ports.ts';
import { PATIENT } from '../harness/patience.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { headersOf, HOUR_MS, messagesIn, MINUTE_MS, runFailingJob } from './timed-work.ts';

const IMPATIENT = { workerTimeoutMs: 0 };

/** Whole hours by which the server's time is ahead. */
async function hoursAhead(url: string): Promise<number> {
  const connection = await connect({ servers: url });
  const { created } = await (await jetstreamManager(connection, PATIENT)).streams.add({ name: 'CLOCK' });
  await (await jetstreamManager(connection, PATIENT)).streams.delete('CLOCK');
  await connection.close();
  return Math.abs(Math.round((Date.parse(created) - Date.now()) / HOUR_MS));
}

test('all that is due has happened when advanceTime resolves', async (t) => {
  await using server = await startServer();
  const connection = await connect({ servers: server.url, reconnect: false });
  t.after(() => connection.close());
  const manager = await jetstreamManager(connection, PATIENT);
  const stream = manager.jetstream();
  t.beforeEach(() => server.reset());

  await t.test('back-offs lead to a dead letter', () => runFailingJob({ manager, replicas: 1 }, server.advanceTime));

  await t.test('the clock waits for a slow worker, also after it has ignored an attempt', async () => {
    await manager.streams.add({ name: 'S', subjects: ['s'] });
    await manager.consumers.add('S', { name: 'c', ack_policy: 'explicit', ack_wait: nanos(MINUTE_MS) });
    const attempts: number[] = [];
    const work = async (job: JsMsg): Promise<void> => {
      await delay(50);
      attempts.push(job.info.deliveryCount);
      if (attempts.length === 1) job.nak(MINUTE_MS);
      if (attempts.length === 3) job.ack();
    };
    const messages = await (await stream.consumers.get('S', 'c')).consume({ callback: (job) => void work(job) });
    await stream.publish('s');
    await server.advanceTime('1h');
    assert.deepEqual([attempts, (await manager.consumers.info('S', 'c')).num_ack_pending], [[1, 2, 3], 0]);
    assert.equal(Math.round((server.now().getTime() - Date.now()) / MINUTE_MS), 60);
    messages.stop();
  });

  await t.test('the wait for a silent worker does not add to the jump, and is made once', async () => {
    await manager.streams.add({ name: 'S', subjects: ['s'] });
    await manager.consumers.add('S', { name: 'c', ack_policy: 'explicit', ack_wait: nanos(MINUTE_MS) });
    const attempts: number[] = [];
    const consumer = await stream.consumers.get('S', 'c');
    const messages = await consumer.consume({ callback: ({ info }) => void attempts.push(info.deliveryCount) });
    await stream.publish('s');
    await server.advanceTime('58s', { workerTimeoutMs: 2500 });
    assert.deepEqual(attempts, [1]);
    const aheadMs = (): number => server.now().getTime() - Date.now();
    const beforeMs = aheadMs();
    await server.advanceTime(0, { workerTimeoutMs: 2500 });
    assert.equal(Math.round(Math.abs(aheadMs() - beforeMs) / 1000), 0);
    await server.advanceTime('2s', IMPATIENT);
    assert.deepEqual(attempts, [1, 2]);
    messages.stop();
  });

  await t.test('a worker that is between two jobs at the call is waited for', async () => {
    await manager.streams.add({ name: 'S', subjects: ['s'] });
    await manager.consumers.add('S', { durable_name: 'c', ack_policy: 'explicit' });
    for (let job = 0; job < 3; job++) await stream.publish('s');
    const consumer = await stream.consumers.get('S', 'c');
    const work = async (): Promise<unknown> => (await consumer.next())!.ackAck();
    await work();
    const second = delay(100).then(work);
    await server.advanceTime('1h', { workerTimeoutMs: 1500 });
    assert.equal((await manager.consumers.info('S', 'c')).ack_floor.stream_seq, 2);
    await second;
  });

  await t.test('a worker that takes one job at a time finishes its backlog, and the jobs that it adds', async () => {
    await manager.streams.add({ name: 'S', subjects: ['s.*'] });
    await manager.consumers.add('S', { name: 'c', ack_policy: 'explicit' });
    for (let job = 0; job < 20; job++) await stream.publish('s.first');
    const consumer = await stream.consumers.get('S', 'c');
    const done: number[] = [];
    const first = await consumer.next();
    const worker = (async (): Promise<void> => {
      for (let job = first; job !== null; job = done.length < 40 ? await consumer.next() : null) {
        await delay(10);
        if (job.subject === 's.first') await stream.publish('s.second');
        done.push(job.seq);
        job.ack();
        await delay(10);
      }
    })();
    await server.advanceTime('1h');
    assert.deepEqual([done.length, new Set(done).size], [40, 40]);
    await worker;
  });

  await t.test('a job that is rejected without end does not keep the clock waiting', async () => {
    await manager.streams.add({ name: 'S', subjects: ['s'] });
    await manager.consumers.add('S', { name: 'c', ack_policy: 'explicit' });
    const reject = (job: JsMsg): void => void delay(10).then(job.nak.bind(job, undefined));
    const messages = await (await stream.consumers.get('S', 'c')).consume({ callback: reject });
    await stream.publish('s');
    await server.advanceTime('1m', { workerTimeoutMs: 100 });
    assert.equal(Math.round((server.now().getTime() - Date.now()) / MINUTE_MS), 1);
    messages.stop();
  });

  await t.test('a schedule fires each time, at its time, and its messages expire', async () => {
    await manager.streams.add({ name: 'S', subjects: ['s.*'], allow_msg_schedules: true, allow_msg_ttl: true });
    const schedule = { 'Nats-Schedule': '@every 10m', 'Nats-Schedule-Target': 's.tick', 'Nats-Schedule-TTL': '25m' };
    await stream.publish('s.plan', '', { headers: headersOf(schedule) });
    await server.advanceTime('61m');
    const { state } = await manager.streams.info('S');
    assert.deepEqual([state.last_seq, state.messages], [7, 4]);
    assert.equal(Math.round((Date.parse(state.last_ts) - Date.parse(state.first_ts)) / MINUTE_MS), 60);
  });

  await t.test('a message is redelivered until it expires, and its id is forgotten', async () => {
    await manager.streams.add({ name: 'S', subjects: ['s'], max_age: nanos(25 * MINUTE_MS) });
    await manager.consumers.add('S', { name: 'c', ack_policy: 'explicit', ack_wait: nanos(10 * MINUTE_MS) });
    const delivered: number[] = [];
    const messages = await (
      await stream.consumers.get('S', 'c')
    ).consume({ callback: ({ seq }) => void delivered.push(seq) });
    await stream.publish('s', '', { msgID: 'a' });
    await server.advanceTime('1m', IMPATIENT);
    assert.equal((await stream.publish('s', '', { msgID: 'a' })).duplicate, true);
    await server.advanceTime('1h', IMPATIENT);
    assert.deepEqual([delivered, await messagesIn(manager, 'S')], [[1, 1, 1], 0]);
    messages.stop();
    assert.equal((await stream.publish('s', '', { msgID: 'a' })).duplicate, false);
  });

  await t.test('a key expires, and then its marker', async () => {
    const bucket = await new Kvm(connection).create('B', { markerTTL: MINUTE_MS });
    await bucket.create('key', 'value', '1h');
    await server.advanceTime('59m');
    assert.equal((await bucket.get('key'))?.string(), 'value');
    await server.advanceTime('3m');
    assert.equal(await messagesIn(manager, 'KV_B'), 0);
  });

  await t.test('an idle consumer is deleted, while a pull request outlasts the jump and a pause', async () => {
    await manager.streams.add({ name: 'S', subjects: ['s'] });
    for (const name of ['idle', 'busy']) {
      await manager.consumers.add('S', { name, ack_policy: 'none', inactive_threshold: nanos(MINUTE_MS) });
    }
    await manager.consumers.pause('S', 'busy', new Date(Date.now() + HOUR_MS));
    await stream.publish('s', 'late');
    const next = (await stream.consumers.get('S', 'busy')).next();
    await server.advanceTime('1h1s');
    assert.equal((await next)?.string(), 'late');
    assert.deepEqual(
      (await manager.consumers.list('S').next()).map(({ name }) => name),
      ['busy'],
    );
  });

  await assert.rejects(server.advanceTime('soon'), /must be milliseconds or a text such as/);
  await assert.rejects(server.advanceTime(-1), /but got -1/);
  await assert.rejects(server.advanceTime('1s', { workerTimeoutMs: HOUR_MS }), /workerTimeoutMs must be/);
});

test('a delayed will is published at its time, and a shared client works after the restart of a reset', async (t) => {
  await using server = await startServer({ mqtt: true });
  const connection = await connect({ servers: server.url, reconnectTimeWait: 700, maxReconnectAttempts: -1 });
  t.after(() => connection.close());
  const manager = await jetstreamManager(connection, PATIENT);
  await manager.streams.add({ name: 'WILLS', subjects: ['gone'] });
  const will = { topic: 'gone', payload: Buffer.from('bye'), properties: { willDelayInterval: 600 } };
  const session = { clientId: 'lamp', clean: false, properties: { sessionExpiryInterval: 86_400 } };
  const device = await mqtt.connectAsync(server.mqttUrl!, { protocolVersion: 5, reconnectPeriod: 0, will, ...session });
  device.stream.destroy();
  await server.advanceTime('9m');
  assert.equal(await messagesIn(manager, 'WILLS'), 0);
  await server.advanceTime('1h');
  const { state, created } = await manager.streams.info('WILLS');
  assert.equal(Math.round((Date.parse(state.last_ts) - Date.parse(created)) / MINUTE_MS), 10);

  await server.reset();
  assert.deepEqual(await manager.streams.names().next(), []);
});

test('a restart and a later launch keep the new time, and a reset of a server that is down forgets it', async () => {
  const storeDir = temporaryDirectory('launcher');
  {
    await using first = await startServer({ storeDir });
    await Promise.all([first.advanceTime('1h'), first.advanceTime('2h')]);
    await first.kill();
    await first.start();
    assert.equal(await hoursAhead(first.url), 3);
  }
  await using second = await startServer({ storeDir });
  assert.equal(await hoursAhead(second.url), 3);
  await second.kill();
  await second.reset();
  assert.equal(await hoursAhead(second.url), 0);
});

test('a deadline that was set before a restart is met after it', async () => {
  await using server = await startServer();
  const deliveryCounts = async (then: () => Promise<void>): Promise<number[]> => {
    const connection = await connect({ servers: server.url });
    const manager = await jetstreamManager(connection, PATIENT);
    await manager.streams.add({ name: 'S', subjects: ['s'], duplicate_window: nanos(24 * HOUR_MS) });
    await manager.consumers.add('S', { durable_name: 'c', ack_policy: 'explicit', ack_wait: nanos(3 * HOUR_MS) });
    await manager.jetstream().publish('s', '', { msgID: 'only' });
    const counts: number[] = [];
    const consumer = await manager.jetstream().consumers.get('S', 'c');
    await consumer.consume({ callback: ({ info }) => void counts.push(info.deliveryCount) });
    await then();
    await connection.close();
    return counts;
  };
  assert.deepEqual(await deliveryCounts(() => server.advanceTime('2h', IMPATIENT)), [1]);
  // A kill could come before the delivery is recorded, which takes a moment of real time.
  await server.stop({ restartable: true });
  await server.start();
  assert.deepEqual(await deliveryCounts(() => server.advanceTime('59m', IMPATIENT)), []);
  assert.deepEqual(await deliveryCounts(() => server.advanceTime('1m', IMPATIENT)), [2]);
});

test("a server that was started another way ignores the launcher's variable, its file and its calls", async (t) => {
  const [port] = await freePorts(1);
  const storeDir = temporaryDirectory('launcher');
  writeFileSync(join(storeDir, 'skipped-ms'), String(HOUR_MS));
  const env = { ...process.env, [LAUNCHER_VARIABLE]: String(process.ppid) };
  const child = spawn(EXECUTABLE, ['-a', '127.0.0.1', '-p', String(port), '-js', '-sd', storeDir], { env });
  t.after(() => child.kill('SIGKILL') && once(child, 'close'));
  const question = { skippedMs: HOUR_MS, peers: [], isFirst: true };
  child.stdin.write(`${JSON.stringify(question)}\n${JSON.stringify({ id: 1, name: 'setTime', question })}\n`);
  for await (const line of createInterface({ input: child.stderr })) if (line.includes('Server is ready')) break;
  assert.equal(await hoursAhead(`nats://127.0.0.1:${port}`), 0);
});
