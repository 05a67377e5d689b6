/** Each alert must fire when its fault happens to real servers, and not before. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connectAsync } from 'mqtt';
import { AckPolicy, connect, DiscardPolicy, type ConnectionOptions, type NatsConnection, type NatsError } from 'nats';
import { spaceMarks } from '../../src/storage/disk-space.ts';
import { PATIENT, REPEATED } from '../harness/patience.ts';
import { startServers, type ServerProcess, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { wholeBatch } from '../harness/whole-batch.ts';
import { SmallDisk } from '../storage/small-disk.ts';
import { CommandLine } from '../tool/command-line.ts';
import { ALERTS } from './alert-rules.ts';
import { ScrapedServers } from './scraped-servers.ts';

const DISK_BYTES = 200 * 1024 * 1024;
/** Values of this size are stored in the log and not in its index, so damage to them is found when they are read. */
const LARGE_BYTES = 64 * 1024;

/** Their faults take hours, a broken machine, or a Prometheus. See incidents.test.ts. */
const ONLY_SIMULATED = [
  'MillraceVanished',
  'MillraceMessagesDropped',
  'MillraceJobHeld',
  'MillraceMessagesWait',
  'MillraceCondition',
  'MillraceTargetMissing',
  'MillraceMemoryCritical',
  'MillraceMemoryHigh',
  'MillraceDiskStalled',
  'MillraceUnfitToLead',
  'MillraceDeadLetters',
  'MillraceDamageNotMended',
  'MillraceMessageUnreadable',
  'MillraceScrubOverdue',
  'MillraceReplicaDiffered',
  'MillraceMessagesSetAside',
  'MillraceCertificateExpiring',
  'MillraceBackupFailing',
  'MillraceBackupOld',
];

/** Alerts whose fault has been caused. In the end all must be here. */
const caused = new Set<string>();

/** Waits until the alert fires, because some faults need time to show. */
async function mustFire(prometheus: ScrapedServers, name: string, limit?: number): Promise<void> {
  await waitFor(`the alert ${name}`, () => prometheus.fires(name, limit));
  caused.add(name);
}

/** A machine that is busy may hold up a replica or a leader for a moment, so the alerts get time to end. */
async function mustBeQuiet(prometheus: ScrapedServers, names: readonly string[]): Promise<void> {
  let firing: readonly string[] = [];
  await waitFor('no alert without its fault', async () => {
    firing = await prometheus.firing(names);
    return firing.length === 0;
  }).catch((error: unknown) => {
    throw new Error(`without their faults these alerts fire: ${firing.join(', ')}`, { cause: error });
  });
}

/** Returns the error code of the API. Undefined: the message was stored. */
function refusalOf(publish: Promise<unknown>): Promise<number | undefined> {
  return publish.then(
    () => undefined,
    (error: unknown) => (error as NatsError).api_error?.err_code ?? 0,
  );
}

const LONE_SERVER = `
max_connections: 6
accounts {
  BIG { jetstream: enabled, users: [ { user: big, password: secret } ] }
  SMALL { jetstream { max_file: 100KB }, users: [ { user: small, password: secret } ] }
}`;

test('alerts of a single server: room, limits, consumers, mirrors and logins', async (t) => {
  const disk = SmallDisk.mount(DISK_BYTES);
  const storeRoot = disk && { storeRoot: disk.directory };
  const servers = await startServers({ nodes: 1, config: LONE_SERVER, jetstream: 'max_file_store: 4MB', ...storeRoot });
  const connections: NatsConnection[] = [];
  const login = async (user: string, pass = 'secret', more: ConnectionOptions = {}): Promise<NatsConnection> => {
    const connection = await connect({ servers: servers.urls, user, pass, ...more });
    connections.push(connection);
    return connection;
  };
  try {
    const prometheus = new ScrapedServers(servers.nodes);
    const big = await login('big');
    const small = await login('small');
    await mustBeQuiet(
      prometheus,
      ALERTS.map(({ name }) => name).filter((name) => disk !== undefined || name !== 'MillraceDiskAlmostFull'),
    );

    const jsm = await big.jetstreamManager(PATIENT);
    const js = big.jetstream(PATIENT);
    await jsm.streams.add({ name: 'FULL', subjects: ['full'], max_msgs: 12, discard: DiscardPolicy.New });
    for (let i = 0; i < 12; i++) await js.publish('full', 'x');
    await mustFire(prometheus, 'MillraceStreamAlmostFull');
    assert.equal(await refusalOf(js.publish('full', 'x')), 10077);
    await mustFire(prometheus, 'MillracePublishesRefused');

    // One consumer has no client, and the messages of the other are delivered again and again.
    await jsm.consumers.add('FULL', { durable_name: 'idle', ack_policy: AckPolicy.Explicit });
    await jsm.consumers.add('FULL', { durable_name: 'failing', ack_policy: AckPolicy.Explicit });
    await mustFire(prometheus, 'MillraceConsumerStuck', 0);
    const failing = await js.consumers.get('FULL', 'failing');
    for (let round = 0; round < 2; round++) {
      for (const message of await wholeBatch(failing.fetch({ max_messages: 12, expires: 5_000 }))) {
        if (round === 0) message.nak();
      }
    }
    await mustFire(prometheus, 'MillraceConsumerRedelivers');

    // All messages have one key. Its first one has no stream for its dead letter, so the others fill the window.
    const metadata = { 'millrace.order_by': 'subject', 'millrace.order_window': '5', 'millrace.dead_letter': 'dead' };
    await jsm.consumers.add('FULL', { durable_name: 'queue', ack_policy: AckPolicy.Explicit, metadata });
    const jobs = await (
      await js.consumers.get('FULL', 'queue')
    ).consume({
      callback: (job) => {
        job.term();
      },
    });
    await mustFire(prometheus, 'MillraceDeadLettersFailing');
    await mustFire(prometheus, 'MillraceOrderWindowAlmostFull');
    await jobs.close();

    await jsm.streams.add({ name: 'COPY', mirror: { name: 'MISSING' } });
    await mustFire(prometheus, 'MillraceMirrorFailing');
    await jsm.streams.add({ name: 'GONE' });
    await js.publish('GONE');
    await jsm.streams.add({ name: 'KEPT', mirror: { name: 'GONE' } });
    await waitFor('the copy', async () => (await jsm.streams.info('KEPT')).state.messages === 1);
    await jsm.streams.delete('GONE');
    await jsm.streams.add({ name: 'GONE' });
    await mustFire(prometheus, 'MillraceMirrorStopped');

    const smallJsm = await small.jetstreamManager(PATIENT);
    await smallJsm.streams.add({ name: 'S', subjects: ['s'] });
    for (let i = 0; i < 19; i++) await small.jetstream(PATIENT).publish('s', Buffer.alloc(5_000));
    await mustFire(prometheus, 'MillraceAccountAlmostFull');

    await jsm.streams.add({ name: 'ROOM', subjects: ['room'] });
    let refusal: number | undefined;
    while (refusal === undefined) refusal = await refusalOf(js.publish('room', Buffer.alloc(200_000)));
    assert.equal(refusal, 10023);
    await mustFire(prometheus, 'MillraceStorageAlmostFull');
    // The mirror lacks the space to copy its origin.
    await jsm.streams.add({ name: 'BEHIND', mirror: { name: 'ROOM' } });
    await mustFire(prometheus, 'MillraceMirrorBehind', 0);

    await assert.rejects(login('big', 'wrong', { reconnect: false }));
    await mustFire(prometheus, 'MillraceLoginsRefused', 0);
    for (let i = 0; i < 4; i++) await login('big');
    await mustFire(prometheus, 'MillraceConnectionsAlmostAll');

    if (disk === undefined) {
      t.diagnostic('needs root, to fill a small file system: alerts of the disk');
    } else {
      disk.fill(spaceMarks(DISK_BYTES).lowWaterBytes / 4);
      await mustFire(prometheus, 'MillraceStorageFull');
      await mustFire(prometheus, 'MillraceDiskAlmostFull');
    }
  } finally {
    await Promise.all(connections.map((connection) => connection.close()));
    await servers.stop('SIGKILL');
    disk?.unmount();
  }
});

/** Changes a byte of a stored message on the disk. */
function damage(servers: Servers, node: ServerProcess, mark: string): void {
  const directory = join(servers.directory, node.name, 'jetstream', 'log');
  for (const name of readdirSync(directory)) {
    const path = join(directory, name);
    const content = readFileSync(path);
    const at = content.indexOf(mark);
    if (at < 0) continue;
    content[at]! ^= 1;
    writeFileSync(path, content);
    return;
  }
  throw new Error(`no file in ${directory} has the message`);
}

test('alerts of a cluster: damage, servers that are gone, and leaders', async () => {
  const config = 'accounts { SYS { users: [{ user: admin, password: secret }] } }\nsystem_account: SYS';
  const servers = await startServers({ nodes: 3, config });
  const connection = await connect({ servers: servers.urls, maxReconnectAttempts: -1, reconnectTimeWait: 100 });
  try {
    const prometheus = new ScrapedServers(servers.nodes);
    const jsm = await connection.jetstreamManager(PATIENT);
    const asking = await connection.jetstreamManager(REPEATED);
    const leaderOf = async (stream: string): Promise<ServerProcess> =>
      servers.byName(
        await waitFor(`a leader of ${stream}`, async () => (await asking.streams.info(stream)).cluster?.leader),
      );
    await jsm.streams.add({ name: 'WIDE', subjects: ['wide'], num_replicas: 3 });
    const mark = 'a message that the disk will damage';
    await connection.jetstream(PATIENT).publish('wide', Buffer.concat([Buffer.from(mark), Buffer.alloc(LARGE_BYTES)]));
    await mustBeQuiet(
      prometheus,
      ALERTS.map(({ name }) => name).filter((name) => name !== 'MillraceDiskAlmostFull'),
    );

    await jsm.streams.add({ name: 'SINGLE', subjects: ['single'], num_replicas: 1 });
    await mustFire(prometheus, 'MillraceStreamsUnreplicated');
    const owner = await leaderOf('SINGLE');
    const [damaged, other] = servers.nodes.filter((node) => node !== owner) as [ServerProcess, ServerProcess];
    await damaged.kill('SIGTERM');
    damage(servers, damaged, mark);
    damaged.start();
    await damaged.ready();
    await prometheus.scrape();
    await waitFor('the damaged replica being read', async () => {
      if ((await leaderOf('WIDE')) !== damaged) {
        const request = JSON.stringify({ placement: { preferred: damaged.name } });
        await connection.request('$JS.API.STREAM.LEADER.STEPDOWN.WIDE', request, REPEATED);
        return false;
      }
      return (await asking.streams.getMessage('WIDE', { seq: 1 })).data.length > LARGE_BYTES;
    });
    await mustFire(prometheus, 'MillraceDiskDamaged');

    await owner.kill('SIGKILL');
    await mustFire(prometheus, 'MillraceServerDown');
    await mustFire(prometheus, 'MillraceMemberOffline');
    await mustFire(prometheus, 'MillraceStreamsWithoutLeader');
    await mustFire(prometheus, 'MillraceReplicasBehind');
    await other.kill('SIGKILL');
    await mustFire(prometheus, 'MillraceNoMetaLeader');
    await mustFire(prometheus, 'MillraceUnhealthy');
    await mustFire(prometheus, 'MillraceRescueNeeded');
    await new CommandLine(damaged.url).output([
      'server',
      'rescue',
      '--force',
      '--user',
      'admin',
      '--password',
      'secret',
    ]);
    await mustFire(prometheus, 'MillraceRescued');
    await mustBeQuiet(prometheus, ['MillraceRescueNeeded', 'MillraceNoMetaLeader']);
  } finally {
    await connection.close();
    await servers.stop('SIGKILL');
  }
});

test('alerts of the MQTT broker: a full queue, and an account that can store no sessions', async () => {
  const config = `accounts {
    HOME { jetstream: enabled, users: [ { user: home, password: secret } ] }
    BARE { users: [ { user: bare, password: secret } ] }
  }`;
  const servers = await startServers({ nodes: 1, config, mqtt: 'max_queued_messages: 2' });
  const join = (username: string, clientId: string) =>
    connectAsync({
      host: '127.0.0.1',
      port: servers.first.mqttPort,
      username,
      password: 'secret',
      clientId,
      clean: false,
      reconnectPeriod: 0,
    });
  try {
    const prometheus = new ScrapedServers(servers.nodes);
    const lamp = await join('home', 'lamp');
    await lamp.subscribeAsync('lamp', { qos: 1 });
    await lamp.endAsync();
    await mustBeQuiet(prometheus, ['MillraceMqttMessagesDropped', 'MillraceMqttUnavailable']);
    const wall = await join('home', 'wall');
    for (let i = 0; i < 5; i++) await wall.publishAsync('lamp', 'toggle', { qos: 1 });
    await join('home', 'lamp');
    await mustFire(prometheus, 'MillraceMqttMessagesDropped');
    await assert.rejects(join('bare', 'lamp'));
    await mustFire(prometheus, 'MillraceMqttUnavailable');
  } finally {
    await servers.stop('SIGKILL');
  }
});

test('no alert was left out, except those that only simulated incidents cause', () => {
  const left = ALERTS.map(({ name }) => name).filter((name) => !caused.has(name) && !ONLY_SIMULATED.includes(name));
  const needDisk = ['MillraceStorageFull', 'MillraceDiskAlmostFull'];
  assert.deepEqual(
    left.filter((name) => !needDisk.includes(name)),
    [],
  );
});
