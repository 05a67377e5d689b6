/** The steps around the first backup, and after the last node. Each shows the new default first, and then acts. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { ConsumerInfo } from '@nats-io/jetstream';
import { Kvm } from '@nats-io/kv';
import { PATIENT } from '../../harness/patience.ts';
import { waitFor } from '../../harness/wait-for.ts';
import { OLD_MQTT_LIMITS, OLD_QUEUE_LIMIT, oldestReading, replyOf, sendReadings } from './before.ts';
import { type Load, payloadsOf } from './load.ts';
import { ACK_FLAG, type Site } from './site.ts';

const RATE = 'millrace.rate';
const WEEK_NS = 168 * 3600 * 1e9;

/** Creates what the steps work on, while the cluster still runs 0.10.0. */
export async function addOldData(site: Site): Promise<void> {
  const manager = await site.manager('app');
  const { streams, consumers } = manager;
  const js = manager.jetstream();
  await streams.add({ name: 'NOTES', num_replicas: 3 });
  for (const note of ['first', 'second']) await js.publish('NOTES', note);
  await consumers.add('NOTES', { durable_name: 'reader', ack_policy: 'explicit' });
  await consumers.add('NOTES', { durable_name: 'paced', ack_policy: 'explicit', metadata: { [RATE]: '5/s' } });

  await (await new Kvm(js).create('limits', { replicas: 3 })).put('key', 'value');

  await streams.add({ name: 'EVENTS', subjects: ['events.*'], num_replicas: 3 });
  for (const kind of ['b', 'a']) await js.publish(`events.${kind}`, `old ${kind}`);
  for (const name of ['BOUNDED', 'UNBOUNDED'])
    await streams.add({ name, num_replicas: 3, sources: [{ name: 'EVENTS', filter_subject: 'events.a' }] });
}

export async function letBackupLearnAccount(site: Site): Promise<undefined> {
  const restoreElsewhere = `server restore ${site.backups} --stream NOTES --dry-run`;
  await site.tool('backup', `server backup ${site.backups}`);
  await site.tool('spare', restoreElsewhere);
  await site.edit(/user: backup, [^[]*\[/, '$&"$$SYS.REQ.USER.INFO", ');
  await site.reload();
  await site.tool('backup', `server backup ${site.backups}`);
  assert.match(await site.tool('spare', restoreElsewhere, 1), /APP/);
}

export async function closeBackups(site: Site): Promise<undefined> {
  const openFiles = (): string[] =>
    ['', ...readdirSync(site.backups, { recursive: true, encoding: 'utf8' })].filter(
      (name) => (statSync(join(site.backups, name)).mode & 0o077) !== 0,
    );
  assert.notDeepEqual(openFiles(), []);
  await promisify(execFile)('chmod', ['-R', 'go=', site.backups]);
  await site.tool('backup', `server backup ${site.backups}`);
  assert.deepEqual(openFiles(), []);
}

export async function askForRefusedThings(site: Site): Promise<undefined> {
  await site.leaveSession('spare', 'lamp', 'lamp');
  await site.withDevice('spare', undefined, (device) => device.publishAsync('lamp', 'newer', { qos: 1 }));
  const restore = `server restore ${site.backups}`;
  assert.match(await site.tool('spare', `${restore} --dry-run`, 1), /--map-account/);
  assert.match(await site.tool('spare', `${restore} --map-account APP=SPARE --dry-run`, 1), /--drop-newer-queues/);
  await site.tool('spare', `${restore} --map-account APP=SPARE --drop-newer-queues`);

  await (await site.manager('app')).jetstream().publish('NOTES', 'later');
  await site.tool('backup', `stream backup NOTES ${join(site.backups, 'NOTES')} --incremental`);
  const line = `import NOTES EVENTS --from ${site.backups} --map-account APP=IMPORTED`;
  assert.match(await site.tool('imported', line, 1), /--partial/);
  await site.tool('imported', `${line} --partial`);
  assert.equal((await payloadsOf(await site.manager('imported'), 'NOTES')).at(-1), 'later');
}

export async function choosePlainGets(site: Site): Promise<undefined> {
  await site.tool('app', 'kv edit limits --reads plain');
  const connection = await site.connect('app');
  const read = async (bucket: string, key: string): Promise<string> =>
    (await connection.request(`$JS.API.DIRECT.GET.KV_${bucket}.$KV.${bucket}.${key}`, '', PATIENT)).string();
  assert.equal(await read('prices', '0'), '0');
  const majority = site.nodes.slice(1);
  await Promise.all(majority.map((node) => node.kill('SIGKILL')));
  await waitFor('a get that fails', () =>
    read('prices', '0').then(
      () => false,
      (error: unknown) => /no responders/i.test(String(error)),
    ),
  );
  assert.equal(await read('limits', 'key'), 'value');
  await site.start(...majority);
}

export async function removeSettingByEmptyValue(site: Site): Promise<undefined> {
  const connection = await site.connect('app');
  // The library's `update` would send the present settings along.
  const declare = async (metadata: Record<string, string>): Promise<string | undefined> => {
    const body = { stream_name: 'NOTES', config: { durable_name: 'paced', ack_policy: 'explicit', metadata } };
    const answer = await connection.request('$JS.API.CONSUMER.CREATE.NOTES.paced', JSON.stringify(body), PATIENT);
    return answer.json<ConsumerInfo>().config.metadata?.[RATE];
  };
  assert.equal(await declare({}), '5/s');
  assert.equal(await declare({ [RATE]: '' }), undefined);
}

/** The operator has kept the old limits at first, and now gives them up. */
export async function liftMqttLimits(site: Site): Promise<undefined> {
  await site.edit(`${OLD_MQTT_LIMITS},`, '');
  await site.reload();
  for (const user of ['app', 'stats']) {
    const { streams } = await site.manager(user);
    assert.equal((await streams.info('$MQTT_msgs')).config.max_age, WEEK_NS);
    await site.tool(user, "stream edit '$MQTT_msgs' --max-age 0");
    assert.equal((await streams.info('$MQTT_msgs')).config.max_age, 0);
  }
  await sendReadings(site, OLD_QUEUE_LIMIT + 10, OLD_QUEUE_LIMIT + 20);
  assert.ok((await oldestReading(site, 'meter2')) <= 10);
}

export async function boundEditedSource(site: Site): Promise<undefined> {
  const manager = await site.manager('app');
  await manager.streams.update('BOUNDED', { sources: [{ name: 'EVENTS', opt_start_seq: 3 }] });
  await manager.streams.update('UNBOUNDED', { sources: [{ name: 'EVENTS' }] });
  await manager.jetstream().publish('events.b', 'new b');
  const expected = { BOUNDED: ['old a', 'new b'], UNBOUNDED: ['old a', 'old b', 'new b'] };
  for (const [name, payloads] of Object.entries(expected)) {
    await waitFor(`the new message in ${name}`, async () => (await payloadsOf(manager, name)).includes('new b'));
    assert.deepEqual(await payloadsOf(manager, name), payloads);
  }
}

/** Whether messages were left depends on the moment of the change. The audit requires an empty queue and a whole copy. */
export async function purgeCopiedMessages(site: Site): Promise<undefined> {
  const [copier] = await (await site.manager('app')).consumers.list('OUTBOX').next();
  const [, begin] = /Begins: +at sequence ([\d,]+)/.exec(
    await site.tool('app', `consumer info OUTBOX ${copier!.name}`),
  )!;
  await site.tool('app', `stream purge OUTBOX --before ${begin!.replaceAll(',', '')} --force`);
}

export async function removeAckFlag(site: Site, load: Load): Promise<undefined> {
  if (!site.hasAckFlag) return;
  const tokensOfAck = async (): Promise<number> => {
    const manager = await site.manager('app');
    const { name } = await manager.consumers.add('NOTES', { ack_policy: 'explicit' });
    const reader = await manager.jetstream().consumers.get('NOTES', name);
    return replyOf((await reader.next())!).split('.').length;
  };
  assert.equal(await tokensOfAck(), 12);
  await site.edit(ACK_FLAG, '');
  for (const node of site.nodes) {
    await node.kill('SIGUSR2');
    await site.start(node);
    await load.progress();
  }
  assert.equal(await tokensOfAck(), 9);
}
