/**
 * The steps before the first node. Most can show their effect only on the new version, so they return a proof that runs
 * after the last node. There, a twin that went without the step shows that it was needed.
 */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { jetstream, type JsMsg } from '@nats-io/jetstream';
import { connect as connectDevice } from 'mqtt';
import { PATIENT } from '../../harness/patience.ts';
import { withServers } from '../../harness/server-process.ts';
import { waitFor } from '../../harness/wait-for.ts';
import { CommandLine } from '../../tool/command-line.ts';
import { fromApp, type Load, payloadsOf } from './load.ts';
import { PASSWORD, type Site } from './site.ts';

export type Proof = () => Promise<void>;

export const OLD_MQTT_LIMITS = 'max_queued_messages: 100000, max_message_age: "168h"';
export const OLD_QUEUE_LIMIT = 100_000;
const READINGS_AT_ONCE = 1000;
const LARGE = 'x'.repeat(2000);

export async function closeClusterPort(site: Site): Promise<Proof> {
  const login = 'authorization { user: node, password: "A_LONG_SECRET" },';
  await site.edit('cluster {', `$& ${login}`);
  await site.reload();
  // A port on loopback needs no login, so `-t` checks a copy of the configuration that has it on all addresses.
  return async () => {
    const own = await readFile(site.servers.first.configFile, 'utf8');
    const exposed = own.replace(/(?<=cluster \{.*listen: ")127\.0\.0\.1/, '0.0.0.0');
    const configFile = join(site.servers.directory, 'exposed.conf');
    await writeFile(configFile, exposed);
    assert.equal(await site.complaints({ configFile }), undefined);
    await writeFile(configFile, exposed.replace(login, ''));
    assert.match((await site.complaints({ configFile })) ?? '', /MILLRACE_OPEN_CLUSTER_PORT/);
  };
}

export async function correctEmptySettings(site: Site): Promise<Proof> {
  const complaints = await site.complaints(site.servers.first);
  for (const setting of [/allow/, /key/]) assert.match(complaints ?? '', setting);
  await site.edit('allow: []', 'allow: ">"');
  await site.edit('key: ""', '');
  for (const node of site.nodes) assert.equal(await site.complaints(node), undefined);
  const publish = async (): Promise<void> => {
    await jetstream(await site.connect('legacy'), PATIENT).publish('NOTES');
  };
  await publish();
  return publish;
}

/** The library's type hides the subject. */
export function replyOf(message: JsMsg): string {
  return (message as unknown as { reply: string }).reply;
}

export async function ackOnReplySubject(site: Site): Promise<Proof> {
  const connection = await site.connect('app');
  const manager = await site.manager('app');
  const unacked = async (): Promise<number> => (await manager.consumers.info('NOTES', 'reader')).num_ack_pending;
  /** Creates the consumer again. Acks its first message on a subject that is built from numbers, and its second as usual. */
  const ackBothWays = async (): Promise<JsMsg> => {
    await manager.consumers.delete('NOTES', 'reader');
    await manager.consumers.add('NOTES', { durable_name: 'reader', ack_policy: 'explicit', ack_wait: 600e9 });
    const reader = await jetstream(connection, PATIENT).consumers.get('NOTES', 'reader');
    const [first, second] = [(await reader.next())!, (await reader.next())!];
    connection.publish(replyOf(first).replace(/\.0+(?=\d+\.)/g, '.'), '+ACK');
    await second.ackAck(PATIENT);
    return first;
  };
  await ackBothWays();
  assert.equal(await unacked(), 0);
  return async () => {
    const first = await ackBothWays();
    assert.equal(await unacked(), 1);
    await first.ackAck(PATIENT);
    assert.equal(await unacked(), 0);
  };
}

export async function superviseByProbe(site: Site): Promise<Proof> {
  const node = site.servers.first;
  assert.equal((await site.get(node, '/healthz?probe=1')).status, 200);
  return async () => {
    await node.kill('SIGTERM');
    // A repair that may have lost data leaves this file.
    const store = join(site.environmentOf(node).HOME, '.local', 'state', 'millrace', 'jetstream');
    await writeFile(join(store, 'possible-loss'), '');
    await site.start(node);
    await node.ready();
    await waitFor('the failure', async () =>
      /data may be missing/.test(await (await site.get(node, '/healthz')).text()),
    );
    await site.tool('admin', `server acknowledge-loss ${node.name}`);
  };
}

/** Sends the numbers in [from, to) to the absent sessions `meter1` and `meter2`. */
export function sendReadings(site: Site, from: number, to: number): Promise<void> {
  return site.withDevice('stats', undefined, async (device) => {
    for (let next = from; next < to;) {
      const length = Math.min(READINGS_AT_ONCE, to - next);
      await Promise.all(Array.from({ length }, () => device.publishAsync('meter', `${next++}`, { qos: 1 })));
    }
  });
}

export function oldestReading(site: Site, session: string): Promise<number> {
  return site.withDevice('stats', session, async (_, received) =>
    Number(await waitFor('a reading', () => received[0])),
  );
}

/** `liftMqttLimits` later shows what happens without them. */
export async function keepMqttLimits(site: Site): Promise<Proof> {
  for (const session of ['meter1', 'meter2']) await site.leaveSession('stats', session, 'meter');
  await site.edit('mqtt {', `$& ${OLD_MQTT_LIMITS},`);
  return async () => {
    await sendReadings(site, 0, OLD_QUEUE_LIMIT + 10);
    assert.equal(await oldestReading(site, 'meter1'), 10);
  };
}

/** Sends a large message of QoS 2 as a device that reconnects. False: it is still sending after three disconnections. */
function isDeviceRidOf(site: Site, topic: string): Promise<boolean> {
  const session = { clientId: crypto.randomUUID(), clean: false, reconnectPeriod: 100 };
  const device = connectDevice({ ...site.deviceLogin('app'), ...session }).on('error', () => undefined);
  let disconnections = 0;
  let isDone = false;
  device.on('close', () => disconnections++);
  device.publish(topic, LARGE, { qos: 2 }, (error) => (isDone = !error));
  return waitFor('the fate of the message', () => isDone || disconnections >= 3)
    .then(() => isDone)
    .finally(() => device.end(true));
}

export async function raiseStreamLimits(site: Site): Promise<Proof> {
  const manager = await site.manager('app');
  for (const name of ['RAISED', 'NARROW']) await manager.streams.add({ name, num_replicas: 3, max_msg_size: 1000 });
  assert.equal(await isDeviceRidOf(site, 'NARROW'), true);
  await manager.streams.update('RAISED', { max_msg_size: 10_000 });
  return async () => {
    assert.equal(await isDeviceRidOf(site, 'NARROW'), false);
    assert.equal(await isDeviceRidOf(site, 'RAISED'), true);
    assert.deepEqual(await payloadsOf(manager, 'RAISED'), [LARGE]);
  };
}

export async function allowDeletingConsumers(site: Site): Promise<Proof> {
  const [app, stats] = [await site.manager('app'), await site.manager('stats')];
  const consumersOf = async (stream: string): Promise<number> => (await app.streams.info(stream)).state.consumer_count;
  await app.streams.add({ name: 'FORGOTTEN', num_replicas: 3, retention: 'interest' });
  await stats.streams.add({ name: 'COPY', num_replicas: 3, sources: [fromApp('FORGOTTEN')] });
  await waitFor('the consumer of the copy', async () => (await consumersOf('FORGOTTEN')) === 1);
  const [former] = await app.consumers.list('OUTBOX').next();

  const call = 'API.CONSUMER.DELETE.OUTBOX.*';
  await site.edit('exports: [', `$& { service: "$$JS.${call}" }`);
  await site.edit('imports: [', `$& { service: { account: APP, subject: "$$JS.${call}" }, to: "APP.${call}" }`);
  return async () => {
    await waitFor('the new consumer alone', async () => {
      const consumers = await app.consumers.list('OUTBOX').next();
      return consumers.length === 1 && consumers[0]!.name !== former!.name;
    });
    await app.jetstream().publish('FORGOTTEN');
    await waitFor('the former consumer beside the new one', async () => (await consumersOf('FORGOTTEN')) === 2);
    await waitFor('the warning', async () =>
      /origin\.consumerMayRemain.*FORGOTTEN/.test((await Promise.all(site.nodes.map((node) => node.log()))).join('')),
    );
  };
}

export async function widenConsolePermissions(site: Site): Promise<Proof> {
  const added = ['STREAM.INFO', 'CONSUMER.INFO', 'STREAM.MSG.GET'].map((call) => `"$$JS.API.${call}.>", `);
  await site.edit(/user: editor, [^[]*\[/, `$&${added.join('')}`);
  return async () => {
    const { timestamp: time } = (await (await site.manager('app')).streams.getMessage('NOTES', { seq: 1 }))!;
    const edits = [{ field: 'description', to: 'edited' }];
    const actions = {
      saveStream: { edits },
      saveConsumer: { consumer: 'reader', edits },
      deleteMessage: { seq: 1, time },
    };
    for (const [action, input] of Object.entries(actions)) {
      for (const [user, status] of Object.entries({ forgotten: 403, editor: 200 })) {
        const answer = await site.get(site.servers.first, `/console/do/${action}`, {
          method: 'POST',
          headers: { 'Content-Type': 'application/json', Authorization: `Basic ${btoa(`${user}:${PASSWORD}`)}` },
          body: JSON.stringify({ account: 'APP', stream: 'NOTES', ...input }),
        });
        assert.equal(answer.status, status, `${action} by ${user}: ${await answer.text()}`);
      }
    }
  };
}

export async function makeBackup(site: Site, { orders }: Load): Promise<Proof> {
  const { backups, oldBinary } = site;
  const lastSeq = Math.max(...Array.from(orders.ledger.acks.values(), ({ seq }) => seq));
  const made = await site.execute(oldBinary, 'server', 'backup', backups, '--user', 'backup', '--password', PASSWORD);
  assert.equal(made.code, 0, made.stderr);
  return () =>
    withServers({ nodes: 3, binary: oldBinary }, async ({ first }) => {
      const oldTool = new CommandLine(first.url, oldBinary);
      for (const words of [
        ['server', 'restore', backups],
        ['stream', 'get', 'ORDERS', `${lastSeq}`],
      ]) {
        const { code, stdout, stderr } = await oldTool.start(words).ended;
        assert.equal(code, 0, stdout + stderr);
      }
    });
}
