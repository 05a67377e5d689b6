/**
 * Incidents that must fire the alerts, and harmless look-alikes that must not. Each causes its trouble, lets it last,
 * and then does what the runbook says.
 */
import assert from 'node:assert/strict';
import { StorageError } from '../../src/base/errors.ts';
import { ColdRecords } from '../../src/storage/index.ts';
import { StreamDigest } from '../../src/stream/stream-digest.ts';
import { Authority } from '../harness/certificates.ts';
import { withSmallLink } from '../sim/bursts.ts';
import { faulty, withFaulty } from '../sim/faulty.ts';
import type { Client } from '../sim/clients/client.ts';
import { Device } from '../sim/clients/device.ts';
import { api, type Delivery, fetch, settledMembers, streamInfo } from '../sim/clients/jetstream.ts';
import { DutyOperator } from '../sim/disasters/duty-operator.ts';
import { flipText } from '../sim/machine/damage.ts';
import { createStream, restartLeader } from '../sim/scenario.ts';
import type { ServerNode } from '../sim/server-node.ts';
import { stallDisk } from '../sim/sick/ailments.ts';
import type { Stage } from '../sim/stage.ts';
import type { World, WorldOptions } from '../sim/world.ts';
import type { Recording } from './recording.ts';

const NS_PER_S = 1e9;
const MIB = 2 ** 20;
const PUT_OFF = `-NAK {"delay":${3600 * NS_PER_S}}`;
const CLUSTER = { nodes: 3 };

export interface Incident {
  readonly title: string;
  /** The alerts, without `Millrace` in their names. */
  readonly fires: readonly string[];
  /** Default: a single server. */
  readonly world?: Partial<WorldOptions>;
  readonly play: (scene: Scene) => Promise<void>;
}

/** The steps that incidents share. Their queue is the stream `Q` with the consumer `w`. */
export class Scene {
  readonly stage: Stage;
  readonly world: World;
  readonly recording: Recording;
  readonly client: Client;
  readonly first: ServerNode;
  readonly minutes: Recording['minutes'];

  constructor(stage: Stage, recording: Recording) {
    this.stage = stage;
    this.world = stage.world;
    this.recording = recording;
    this.client = stage.operator.admin;
    this.first = stage.world.nodes[0]!;
    this.minutes = recording.minutes.bind(recording);
  }

  stream(name: string, config: object = {}): Promise<void> {
    return createStream(this.stage, name, config);
  }

  async call(request: string, body?: object): Promise<void> {
    await this.stage.eventually(request, () => api(this.client, request, body));
  }

  async configOf(stream: string): Promise<object> {
    return (await this.stage.eventually(stream, () => streamInfo(this.client, stream))).config;
  }

  /** The stream may refuse the messages. */
  async publish(subject: string, count = 1, payload = 'job'): Promise<void> {
    await Promise.all(Array.from({ length: count }, () => this.client.request(subject, payload)));
  }

  /** `settings`: the job settings, without `millrace.` in their names. */
  async queue(jobs: number, settings: Readonly<Record<string, string>> = {}, config: object = {}): Promise<void> {
    const metadata = Object.fromEntries(Object.entries(settings).map(([key, value]) => [`millrace.${key}`, value]));
    await this.stream('Q', { num_replicas: this.world.nodes.length });
    await this.stage.addConsumer('Q.w', { metadata, ...config });
    await this.publish('Q', jobs);
  }

  /** Fetches jobs for most of the time between two scrapes, and gives each this answer, if any. */
  work(answer?: string, batch = 1000): Promise<Delivery[]> {
    const received = ({ reply }: Delivery): void => {
      if (answer !== undefined) this.client.publish(reply, answer);
    };
    return fetch(this.world, this.client, { consumer: 'Q.w', batch, expiresMs: 25_000, received });
  }

  /** Resolves with the stream's nodes, its leader first. */
  async members(stream: string): Promise<ServerNode[]> {
    const names = await this.stage.eventually(`${stream} is settled`, () => settledMembers(this.client, stream));
    return names.map((name) => this.world.node(name));
  }

  async device(name: string, topic?: string): Promise<Device> {
    const device = new Device(this.world, name, { version: 4, ...(topic && { filters: [{ topic, qos: 1 }] }) });
    await this.stage.eventually(`${name} is ready`, () => (topic ? device.isSubscribed : device.isConnected));
    return device;
  }

  /** A lamp goes to sleep, and then gets five messages. */
  async sleepingLamp(): Promise<Device> {
    const lamp = await this.device('lamp', 'lamp');
    lamp.stop();
    const wall = await this.device('wall');
    for (let count = 0; count < 5; count++) wall.publish('lamp', 'toggle', 1, () => undefined);
    return lamp;
  }
}

const OF_WORKERS: readonly Incident[] = [
  ...[{}, { order_by: 'subject' }].map((settings) => ({
    title: `the only worker dies with all jobs, under the settings ${JSON.stringify(settings)}`,
    fires: ['ConsumerStuck'],
    async play(scene: Scene) {
      await scene.queue(50, settings);
      await scene.work();
      await scene.minutes(7);
      await scene.minutes(1, () => scene.work('+ACK'));
    },
  })),
  {
    title: 'the subscriber of a push consumer dies with all jobs, and then the leader fails',
    fires: ['ConsumerStuck'],
    world: CLUSTER,
    async play(scene) {
      const die = scene.client.subscribe('pushed', () => undefined);
      await scene.queue(50, {}, { deliver_subject: 'pushed' });
      await scene.world.sleep(1000);
      die();
      await restartLeader(scene.stage, 'Q');
      await scene.minutes(7);
      scene.client.subscribe('pushed', ({ reply }) => {
        scene.client.publish(reply, '+ACK');
      });
    },
  },
  {
    title: 'a worker hangs, but its library keeps fetching',
    fires: ['ConsumerStuck', 'ConsumerRedelivers', 'Condition'],
    async play(scene) {
      await scene.queue(50, {}, { ack_wait: 10 * NS_PER_S });
      await scene.minutes(17, () => Promise.all([scene.work(), scene.publish('Q')]));
      await scene.minutes(1, () => scene.work('+ACK'));
    },
  },
  {
    title: 'all jobs become dead letters before the first scrape of their queue',
    fires: ['DeadLetters'],
    async play(scene) {
      await scene.stream('DEAD', { subjects: ['dead.>'], metadata: { 'millrace.accept_dead_letters': 'true' } });
      await scene.queue(351, { dead_letter: 'dead' }, { max_deliver: 2 });
      await scene.work('-NAK');
      await scene.minutes(16);
    },
  },
  {
    title: 'no stream stores a dead letter, and its key fills the order window',
    fires: ['DeadLettersFailing', 'OrderWindowAlmostFull', 'ConsumerStuck', 'DeadLetters'],
    async play(scene) {
      await scene.queue(12, { dead_letter: 'dead', order_by: 'subject', order_window: '5' });
      await scene.minutes(7, () => scene.work('+TERM'));
      await scene.stream('DEAD', { subjects: ['dead.>'], metadata: { 'millrace.accept_dead_letters': 'true' } });
      await scene.minutes(17, () => scene.work('+ACK'));
    },
  },
  ...[{}, { order_by: 'subject' }].map((settings) => ({
    title: `jobs are put off for an hour at their second attempt, under the settings ${JSON.stringify(settings)}`,
    fires: [],
    async play(scene: Scene) {
      await scene.queue(2, settings);
      await scene.work('-NAK', 1);
      await scene.minutes(8, () => scene.work(PUT_OFF));
    },
  })),
  {
    title: 'a worker takes long for one job of many, and says so',
    fires: [],
    async play(scene) {
      await scene.queue(5, {}, { ack_wait: 60 * NS_PER_S });
      const [job] = await scene.work(undefined, 1);
      await scene.minutes(8, () => scene.client.request(job!.reply, '+WPI'));
    },
  },
  {
    title: 'a worker hangs but sends in-progress acks, and the jobs with its key wait',
    fires: ['JobHeld', 'MessagesWait'],
    async play(scene) {
      await scene.queue(5, { order_by: 'subject' }, { ack_wait: 120 * NS_PER_S });
      const [job] = await scene.work(undefined, 1);
      await scene.minutes(67, () => Promise.all([scene.client.request(job!.reply, '+WPI'), scene.work('+ACK')]));
      scene.client.publish(job!.reply, '+ACK');
      await scene.minutes(1, () => scene.work('+ACK'));
    },
  },
  {
    title: 'a new consumer works through old messages',
    fires: [],
    async play(scene) {
      await scene.stream('Q');
      await scene.minutes(60, () => scene.publish('Q'));
      await scene.minutes(70);
      await scene.stage.addConsumer('Q.w', {});
      await scene.minutes(25, () => scene.work('+ACK', 2));
    },
  },
  {
    title: 'a limit removes jobs, and a later restart of the leader does not report them again',
    fires: ['MessagesDropped'],
    world: CLUSTER,
    async play(scene) {
      await scene.queue(0);
      await scene.call('STREAM.UPDATE.Q', { ...(await scene.configOf('Q')), max_msgs: 10 });
      await scene.publish('Q', 50);
      await scene.work('+ACK');
      await scene.minutes(16);
      await restartLeader(scene.stage, 'Q');
    },
  },
  {
    title: 'jobs match no consumer, and a limit removes some of them',
    fires: ['Condition'],
    async play(scene) {
      await scene.stream('Q', { subjects: ['jobs.*'], retention: 'workqueue', max_msgs: 3 });
      await scene.stage.addConsumer('Q.w', { filter_subject: 'jobs.mail' });
      await scene.publish('jobs.mails', 5);
      await scene.minutes(6);
      await scene.call('STREAM.PURGE.Q');
      await scene.minutes(9);
    },
  },
  {
    title: 'a rate holds jobs back',
    fires: [],
    async play(scene) {
      await scene.queue(5, { rate: '1/h' });
      await scene.work('+ACK', 1);
      const request = JSON.stringify({ batch: 1, expires: 3600 * NS_PER_S });
      void scene.client.request('$JS.API.CONSUMER.MSG.NEXT.Q.w', request, { timeoutMs: 3_600_000 });
      await scene.minutes(8);
    },
  },
  {
    title: 'a consumer is paused',
    fires: [],
    async play(scene) {
      await scene.queue(50, {}, { pause_until: '2200-01-01T00:00:00Z' });
      await scene.minutes(8);
    },
  },
  {
    title: 'a queue is idle, and then gets a job',
    fires: [],
    async play(scene) {
      await scene.queue(0);
      await scene.minutes(8);
      await scene.publish('Q');
      await scene.minutes(1);
    },
  },
];

const OF_CAPACITY: readonly Incident[] = [
  {
    title: 'another program fills the disk',
    fires: ['StorageFull', 'DiskAlmostFull', 'PublishesRefused'],
    async play(scene) {
      const { volume } = scene.first;
      await scene.stream('S');
      volume.foreignBytes = volume.freeBytes - MIB;
      await scene.minutes(7, () => scene.publish('S'));
      volume.foreignBytes = 0;
      await scene.minutes(6, () => scene.publish('S'));
    },
  },
  {
    title: 'a stream, its account and the server come close to their limits',
    fires: ['StreamAlmostFull', 'AccountAlmostFull', 'StorageAlmostFull'],
    async play(scene) {
      scene.first.kill();
      scene.first.reload((config) =>
        config
          .replace('max_file_store: 1GB', 'max_file_store: 1MB')
          .replace('jetstream: enabled', 'jetstream { max_file: 1MB }'),
      );
      scene.first.start();
      await scene.stream('S', { max_msgs: 100, discard: 'new' });
      await scene.publish('S', 95, 'x'.repeat(10_400));
      await scene.minutes(6);
      await scene.call('STREAM.PURGE.S');
    },
  },
  {
    title: 'a stream is at its limit, and drops its oldest messages',
    fires: [],
    async play(scene) {
      await scene.stream('S', { max_msgs: 10 });
      await scene.minutes(7, () => scene.publish('S', 20));
    },
  },
  {
    title: 'a disk stalls for four minutes',
    fires: ['DiskStalled', 'UnfitToLead'],
    async play(scene) {
      await scene.stream('S', {});
      const cure = stallDisk(scene.stage, scene.first);
      scene.stage.operator.admin.publish('S', 'x');
      await scene.minutes(4);
      cure();
      await scene.minutes(6);
    },
  },
  {
    title: 'memory runs short, and then out',
    fires: ['MemoryHigh', 'MemoryCritical'],
    async play({ first, minutes }) {
      first.isShortOfMemory = true;
      await minutes(6);
      first.shortageMiB = 1000;
      await minutes(2);
      first.isShortOfMemory = false;
      await minutes(3);
    },
  },
];

const OF_NODES: readonly Incident[] = [
  {
    title: 'a node is lost, with the only replica of a stream',
    fires: ['ServerDown', 'MemberOffline', 'ReplicasBehind', 'StreamsWithoutLeader'],
    world: CLUSTER,
    async play(scene) {
      await scene.stream('WIDE', { num_replicas: 3 });
      await scene.stream('SINGLE');
      const [owner] = await scene.members('SINGLE');
      owner!.cutPower();
      await scene.minutes(11);
      owner!.start();
    },
  },
  {
    title: 'a stream of a cluster is created with one replica',
    fires: ['StreamsUnreplicated'],
    world: CLUSTER,
    async play(scene) {
      await scene.stream('S');
      await scene.minutes(16);
      await scene.call('STREAM.UPDATE.S', { ...(await scene.configOf('S')), num_replicas: 3 });
    },
  },
  {
    title: 'the majority is lost, and the cluster is rescued',
    fires: [
      'ServerDown',
      'MemberOffline',
      'NoMetaLeader',
      'StreamsWithoutLeader',
      'Unhealthy',
      'RescueNeeded',
      'Rescued',
      'StreamsUnreplicated',
    ],
    world: CLUSTER,
    async play(scene) {
      const operator = new DutyOperator(scene.stage);
      await scene.stream('S', { num_replicas: 3 });
      await scene.members('S');
      const lost = scene.world.nodes.slice(1);
      for (const node of lost) node.cutPower();
      await scene.minutes(6);
      for (const node of lost) operator.gone.add(node);
      assert.equal(typeof (await operator.rescue(scene.first)), 'object');
      for (const node of lost) scene.recording.targets.delete(node);
      await scene.minutes(60);
      // The rescue has left one replica, and there is no other node for a second.
      await scene.call('STREAM.DELETE.S');
    },
  },
  {
    title: 'two old disks serve before a newer one returns, whose messages are set aside until they are deleted',
    fires: ['Rescued', 'MessagesSetAside'],
    world: { ...CLUSTER, jetstream: 'sync_interval: "2m"' },
    async play(scene) {
      const { stage, world } = scene;
      const operator = new DutyOperator(stage);
      const [newer, ...old] = world.nodes as [ServerNode, ServerNode, ServerNode];
      await scene.stream('S', { num_replicas: 3 });
      await scene.members('S');
      const disks = old.map(({ volume }) => volume.copy());
      await scene.publish('S', 5);
      await world.sleep(1000);
      for (const node of world.nodes) node.kill();
      for (const [at, node] of old.entries()) node.volume = disks[at]!;
      for (const node of old) node.start();
      await stage.eventually('S stores', async () =>
        (await scene.client.request('S', 'other'))?.payload.includes('seq'),
      );
      newer.start();
      await scene.minutes(61);
      assert.deepEqual((await operator.ask(newer, 'SETASIDE.DELETE', { id: 1 }))?.data, { deleted: true });
    },
  },
  {
    title: 'the nodes restart one after another',
    fires: [],
    world: CLUSTER,
    async play(scene) {
      await scene.queue(0);
      await scene.call('STREAM.UPDATE.Q', { ...(await scene.configOf('Q')), max_msgs: 15 });
      const load = (): Promise<unknown> => Promise.all([scene.publish('Q', 5), scene.work('+ACK')]);
      for (const node of scene.world.nodes) {
        node.beginStop('lameDuck');
        await scene.world.within(60_000, `${node.name} has stopped`, () => !node.isRunning);
        await scene.minutes(0.5, load);
        node.start();
        await scene.minutes(0.5, load);
      }
    },
  },
  {
    title: 'a stream republishes more than a slow link carries, and the node at its end crashes and returns',
    fires: [],
    world: CLUSTER,
    play: (scene) =>
      withSmallLink(async () => {
        const { stage, world } = scene;
        await scene.stream('S', { num_replicas: 3, republish: { src: 'S', dest: 'copies' } });
        const [leader, far] = (await scene.members('S')) as [ServerNode, ServerNode];
        const sender = stage.client('sender', { node: leader, stays: true });
        stage.client('reader', { node: far, stays: true }).subscribe('copies', () => undefined);
        await scene.minutes(0.5);
        const path = world.network.path(leader.host, far.host);
        const { bytesPerMs } = path;
        path.bytesPerMs = 100;
        for (let count = 0; count < 200; count++) await sender.request('S', 'x'.repeat(6000));
        far.kill();
        await world.sleep(5000);
        path.bytesPerMs = bytesPerMs;
        far.start();
        await scene.minutes(6);
      }),
  },
  {
    title: 'service discovery loses one node, and then all',
    fires: ['TargetMissing', 'Vanished'],
    world: CLUSTER,
    async play({ recording: { targets }, world, first, minutes }) {
      targets.delete(first);
      await minutes(11);
      targets.clear();
      await minutes(6);
      for (const node of world.nodes) targets.add(node);
    },
  },
  {
    title: 'a disk damages a message, and a fault of memory changes the state of a replica',
    fires: ['DiskDamaged', 'ReplicaDiffered'],
    world: CLUSTER,
    async play(scene) {
      for (const node of scene.world.nodes) node.volume.isDamaged = true;
      await scene.stream('S', { num_replicas: 3 });
      // Only the first replica that applies the message is affected.
      let isDone = false;
      const flipOnce = faulty(StreamDigest, {
        mix() {
          if (!isDone) this.value ^= 1;
          isDone = true;
        },
      });
      await withFaulty(flipOnce, async () => {
        await scene.publish('S');
        await scene.minutes(1);
      });

      const mark = 'a message that the disk will damage';
      await scene.stream('T', { num_replicas: 3 });
      await scene.publish('T', 1, mark + 'x'.repeat(65_536));
      await scene.minutes(1);
      const [leader] = await scene.members('T');
      leader!.beginStop('stop');
      await scene.stage.eventually('the node has stopped', () => !leader!.isRunning);
      flipText(leader!.volume, mark);
      leader!.start();
      await scene.stage.healthy();
      await scene.minutes(62);
    },
  },
  {
    title: 'the disk of a single server damages a message, and later refuses to list its records',
    fires: ['DamageNotMended', 'ScrubOverdue'],
    world: { jetstream: 'scrub_interval: "2m"' },
    async play(scene) {
      await scene.stream('S');
      await scene.publish('S', 1, `damaged ${'x'.repeat(65_536)}`);
      await scene.publish('S', 1, 'x'.repeat(65_536));
      flipText(scene.first.volume, 'damaged ');
      await scene.minutes(9);
      await scene.call('STREAM.MSG.DELETE.S', { seq: 1, no_erase: true });
      const refuse = faulty(ColdRecords, { listable: () => Promise.reject(new StorageError('STORAGE_READ', 'EIO')) });
      await withFaulty(refuse, () => scene.minutes(21));
      await scene.minutes(3);
    },
  },
  {
    title: 'the disk of a single server does not return a job for some minutes',
    fires: ['MessageUnreadable', 'DiskDamaged'],
    async play(scene) {
      const { volume } = scene.first;
      await scene.queue(0);
      await scene.publish('Q', 1, 'x'.repeat(65_536));
      await scene.minutes(1);
      volume.isDamaged = true;
      volume.readFaults.add({ kind: 'error', ending: '.log' });
      const pull = () => fetch(scene.world, scene.client, { consumer: 'Q.w', batch: 1, expiresMs: 60_000 });
      for (let minute = 0; minute < 3; minute++) await Promise.all([pull(), scene.minutes(1)]);
      volume.readFaults.clear();
      const [job] = await pull();
      scene.client.publish(job!.reply, '+ACK');
      await scene.minutes(62);
    },
  },
];

const OF_COPIES: readonly Incident[] = [
  {
    title: 'the origin of a mirror is missing, and later is deleted and created again',
    fires: ['MirrorFailing', 'MirrorStopped'],
    async play(scene) {
      await scene.stream('COPY', { mirror: { name: 'UP' } });
      await scene.minutes(6);
      await scene.stream('UP');
      await scene.publish('UP', 3);
      await scene.minutes(3);
      await scene.call('STREAM.DELETE.UP');
      await scene.stream('UP');
      await scene.minutes(3);
      await scene.call('STREAM.PURGE.COPY');
      await scene.minutes(3);
    },
  },
  {
    title: 'a mirror has no room for its origin',
    fires: ['MirrorBehind', 'StreamAlmostFull'],
    async play(scene) {
      await scene.stream('UP');
      for (let round = 0; round < 21; round++) await scene.publish('UP', 500);
      await scene.stream('COPY', { mirror: { name: 'UP' }, max_msgs: 10, discard: 'new' });
      await scene.minutes(12);
      await scene.call('STREAM.DELETE.COPY');
    },
  },
  {
    title: 'the nightly backup fails, and succeeds when it is repeated',
    fires: ['BackupFailing', 'BackupOld'],
    async play({ recording, minutes }) {
      const report = (times: Readonly<Record<'schedule' | 'successful', number>>, successS: number): void => {
        const ofJob = Object.entries(times).map(([what, value]) => {
          return { name: `kube_cronjob_status_last_${what}_time`, labels: { cronjob: 'nats-backup' }, value };
        });
        const name = 'millrace_backup_last_success_timestamp_seconds';
        recording.foreign = [...ofJob, { name, labels: { directory: '/backups' }, value: successS }];
      };
      // The recording begins at the time 0.
      report({ schedule: 86_400, successful: 600 }, -100_000);
      await minutes(121);
      report({ schedule: 86_400, successful: 94_000 }, 7200);
    },
  },
];

const OF_CLIENTS: readonly Incident[] = [
  {
    title: 'a program leaks connections, and another has a wrong login',
    fires: ['ConnectionsAlmostAll', 'LoginsRefused'],
    world: { settings: 'max_connections: 30' },
    async play({ stage, minutes }) {
      const clients = Array.from({ length: 26 }, () => stage.client('leaked'));
      clients.push(stage.client('stranger', { user: 'unknown', reconnectMs: 2000 }));
      await minutes(9);
      for (const client of clients) client.close();
      await minutes(5);
    },
  },
  {
    title: 'a certificate has two days left, and is renewed',
    fires: ['CertificateExpiring'],
    async play({ first, world, minutes }) {
      const authority = new Authority();
      try {
        const [old, renewed] = [authority.issue(), authority.issue({ days: 90 })];
        const tls = ({ certFile, keyFile }: typeof old): string => `cert_file: "${certFile}", key_file: "${keyFile}"`;
        first.kill();
        first.setClock(Date.now() - world.clients.wallUs() / 1000);
        first.reload((config) => `${config}\nallow_non_tls: true\ntls { ${tls(old)} }`);
        first.start();
        await minutes(6);
        first.reload((config) => config.replace(tls(old), tls(renewed)));
      } finally {
        authority.remove();
      }
    },
  },
  {
    title: 'a device sleeps while messages wait for it',
    fires: [],
    world: { mqtt: '' },
    async play(scene) {
      await scene.sleepingLamp();
      await scene.minutes(8);
    },
  },
  {
    title: 'the session of a retired device expires',
    fires: [],
    world: { mqtt: 'max_session_expiry: "2m"' },
    async play(scene) {
      await scene.sleepingLamp();
      await scene.minutes(4);
    },
  },
  {
    title: 'the queue of a sleeping device overflows',
    fires: ['MqttMessagesDropped'],
    world: { mqtt: 'max_queued_messages: 2' },
    async play(scene) {
      const lamp = await scene.sleepingLamp();
      lamp.reconnect(5000);
      await scene.minutes(11);
    },
  },
  {
    title: 'the account of the devices has no JetStream',
    fires: ['MqttUnavailable'],
    world: { mqtt: '' },
    async play({ first, world, minutes }) {
      first.kill();
      first.reload((config) => config.replace('jetstream: enabled', 'jetstream: disabled'));
      first.start();
      const lamp = new Device(world, 'lamp', { version: 4 });
      await minutes(7);
      first.kill();
      first.reload((config) => config.replace('jetstream: disabled', 'jetstream: enabled'));
      first.start();
      await minutes(3);
      assert.ok(lamp.isConnected);
    },
  },
];

export const INCIDENTS: readonly Incident[] = [...OF_WORKERS, ...OF_CAPACITY, ...OF_NODES, ...OF_COPIES, ...OF_CLIENTS];
