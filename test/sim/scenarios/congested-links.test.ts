/**
 * Tests bursts that fill the link to another node: their senders wait, nothing is lost while the link makes progress, and a
 * stop delivers the backlog. The link's limit is small here.
 */
import assert from 'node:assert/strict';
import { LONGEST_STOP_MS } from '../../../src/base/time-limits.ts';
import { SECOND_TIER } from '../../harness/seeds.ts';
import { CONGESTED_BYTES, linkTo, withSmallLink } from '../bursts.ts';
import type { Client } from '../clients/client.ts';
import { Device } from '../clients/device.ts';
import { fetch, NS_PER_MS, streamInfo, api } from '../clients/jetstream.ts';
import { MqttWire } from '../clients/mqtt-wire.ts';
import { createStream, type Scenario, scenario, type ScenarioOptions } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import { HUB, startEdge } from '../sites.ts';
import type { Stage } from '../stage.ts';

const READERS = 2;
const BURST = 200;
const MESSAGE_BYTES = 6000;
const QUIET_MS = 300;
/** A burst needs about 1.5 s on such a path. */
const THIN_BYTES_PER_MS = 800;
const MQTT = { mqtt: '', ...SECOND_TIER };

/** Unless the options say otherwise, there are three nodes. */
function linkScenario(title: string, options: Partial<ScenarioOptions>, script: Scenario['script']): void {
  scenario(title, { nodes: 3, isTestOnly: true, ...options }, (stage) => withSmallLink(() => script(stage)));
}

function clientOf(stage: Stage, node: string | ServerNode): Client {
  return stage.client('client', { node: typeof node === 'string' ? stage.world.node(node) : node, stays: true });
}

function payloadOf(sender: string, at: number): string {
  return `${sender} ${at} `.padEnd(MESSAGE_BYTES, '.');
}

function sendBurst(client: Client, subject = 'wide', count = BURST): void {
  assert.ok(client.isConnected);
  for (let at = 0; at < count; at++) client.publish(subject, payloadOf(client.name, at));
}

/** The subscribers of one node. Each checks that the messages of every sender arrive in order, and without a gap. */
class Audience {
  readonly #stage: Stage;
  readonly #counts: number[];

  constructor(stage: Stage, node: string, subject = 'wide') {
    const client = clientOf(stage, node);
    this.#stage = stage;
    this.#counts = Array.from({ length: READERS }, (_, at) => {
      const next = new Map<string, number>();
      const receive = ({ payload }: { readonly payload: string }): void => {
        // Such a message only sets a topic alias.
        if (payload === '') return;
        const [sender = '', number] = payload.split(' ');
        assert.equal(Number(number), next.get(sender) ?? 0);
        next.set(sender, Number(number) + 1);
        this.#counts[at]!++;
      };
      client.subscribe(subject, receive);
      return 0;
    });
  }

  /** The number of messages that all subscribers have. */
  get count(): number {
    return Math.min(...this.#counts);
  }

  async gets(count: number, withinMs = 10_000): Promise<void> {
    const what = (): string => `the subscribers have ${this.count} of ${count} messages`;
    await this.#stage.world.within(withinMs, what, () => this.count >= count, 10);
  }
}

function thinLink({ world }: Stage, bytesPerMs = THIN_BYTES_PER_MS): void {
  world.network.path(world.node('n1').host, world.node('n2').host).bytesPerMs = bytesPerMs;
}

/** Creates a stream that has its only replica on the node, so that storing messages puts no load on the links. */
async function streamOn(stage: Stage, node: string, name: string, config: object = {}): Promise<void> {
  const { admin } = stage.operator;
  await createStream(stage, name, { num_replicas: 3, ...config });
  await stage.eventually(`${node} leads ${name}`, async () => {
    if ((await streamInfo(admin, name))?.cluster?.leader === node) return true;
    await api(admin, `STREAM.LEADER.STEPDOWN.${name}`, { placement: { preferred: node } });
    return false;
  });
  await stage.eventually(`${name} has one replica`, async () => {
    await api(admin, `STREAM.UPDATE.${name}`, { name, ...config, num_replicas: 1 });
    const cluster = (await streamInfo(admin, name))?.cluster;
    return cluster?.leader === node && (cluster.replicas ?? []).length === 0;
  });
}

/** Returns the client of an edge that is linked to the first node. */
async function edgeClient(stage: Stage): Promise<Client> {
  const { world } = stage;
  const client = clientOf(stage, startEdge(world, 'west', '', [world.node('n1')]));
  const service = clientOf(stage, 'n2');
  service.subscribe('hub', ({ reply }) => {
    service.publish(reply);
  });
  await stage.eventually('the link is up', async () => (await client.request('hub'))?.status === 0);
  return client;
}

function firstFrontEnd({ world }: Stage) {
  return world.node('n1').server!.controlled.frontEnd;
}

function linkToSecond({ world }: Stage) {
  return linkTo(world.node('n1'), world.node('n2'));
}

async function expectNothingHeld(stage: Stage): Promise<void> {
  await stage.eventually('the memory is free', () => stage.world.node('n1').bytesInTransit().length === 0);
}

linkScenario('bursts in all directions between three nodes arrive', {}, async (stage) => {
  const { world } = stage;
  const audiences = world.nodes.map(({ name }) => new Audience(stage, name));
  const senders = world.nodes.map((node) => clientOf(stage, node));
  await world.sleep(QUIET_MS);
  for (const from of world.nodes)
    for (const to of world.nodes) world.network.path(from.host, to.host).bytesPerMs = THIN_BYTES_PER_MS;
  for (const sender of senders) sendBurst(sender);
  await Promise.all(audiences.map((audience) => audience.gets(3 * BURST)));
});

linkScenario('bursts cross a hub node in both directions of a leaf link', { ...HUB, ...SECOND_TIER }, async (stage) => {
  const atEdge = await edgeClient(stage);
  const [audience, sender] = [new Audience(stage, 'n2'), clientOf(stage, 'n2')];
  let returned = 0;
  atEdge.subscribe('back', () => returned++);
  await stage.world.sleep(QUIET_MS);
  thinLink(stage);
  sendBurst(atEdge);
  sendBurst(sender, 'back');
  await audience.gets(BURST);
  await stage.eventually('the edge gets the other burst', () => returned === BURST);
});

scenario(
  "a worker's ack doesn't wait for the readers of its own burst",
  { nodes: 3, isTestOnly: true },
  async (stage) => {
    const { world, operator } = stage;
    await streamOn(stage, 'n1', 'JOBS');
    await operator.admin.request('JOBS', 'job');
    await stage.addConsumer('JOBS.C', { max_deliver: 1, ack_wait: 500 * NS_PER_MS });
    const [reader, worker] = [clientOf(stage, 'n2'), clientOf(stage, 'n1')];
    let copies = 0;
    for (let at = 0; at < 100; at++) reader.subscribe('wide', () => copies++);
    await world.sleep(QUIET_MS);
    thinLink(stage, THIN_BYTES_PER_MS / 8);
    const [job] = await fetch(world, worker, { consumer: 'JOBS.C', batch: 1, expiresMs: 200 });
    sendBurst(worker, 'wide', BURST / 2);
    const sentMs = world.nowMs;
    assert.equal((await worker.request(job!.reply))?.status, 0);
    assert.ok(world.nowMs - sentMs < 100 && copies < 100 * 10);
    // The copies are not needed, and would take most of the test's time.
    reader.close();
  },
);

linkScenario(
  'a client whose PONG waits behind its burst is not closed as stale',
  { settings: 'ping_interval: 200ms, ping_max: 1' },
  async (stage) => {
    const audience = new Audience(stage, 'n2');
    await stage.world.sleep(QUIET_MS);
    thinLink(stage, THIN_BYTES_PER_MS / 2);
    // The server pings a new client even while that is active.
    const client = clientOf(stage, 'n1');
    await client.connected();
    sendBurst(client);
    await audience.gets(BURST);
    assert.ok(client.hasStayed);
  },
);

/** Starts a burst from the first node to the second, and resolves when its sender is paused. */
async function midBurst(stage: Stage): Promise<{ audience: Audience; sender: Client; nearCount: () => number }> {
  const [audience, sender] = [new Audience(stage, 'n2'), clientOf(stage, 'n1')];
  let nearCount = 0;
  clientOf(stage, 'n3').subscribe('wide', () => nearCount++);
  await stage.world.sleep(QUIET_MS);
  thinLink(stage, THIN_BYTES_PER_MS / 2);
  readInPieces(stage);
  sendBurst(sender);
  await audience.gets(BURST / 10);
  assert.ok(nearCount < BURST * 0.8, 'the sender is paused');
  return { audience, sender, nearCount: () => nearCount };
}

linkScenario('a paused publisher that closes loses nothing', {}, async (stage) => {
  const { audience, sender } = await midBurst(stage);
  sender.close();
  await audience.gets(BURST);
});

/** Messages then span several reads, as large ones do in a real socket. */
function readInPieces({ world }: Stage): void {
  world.network.path(world.clients.host, world.node('n1').host).maxReadBytes = 2048;
}

/** Connects a device, whose will goes to the topic `will`. */
async function deviceOf(stage: Stage, name: string, version: 4 | 5 = 4): Promise<MqttWire> {
  const { world } = stage;
  let isAccepted = false;
  const events = { packet: () => (isAccepted = true), ended: () => undefined };
  const wire = new MqttWire(world, { node: world.node('n1'), name, version }, events);
  wire.send(wire.connectPacket({ clientId: name, will: { topic: 'will', payload: Buffer.from('gone') } }));
  await world.within(10_000, 'the device is connected', () => isAccepted, 1);
  return wire;
}

function tell(wire: MqttWire, payload: string): void {
  wire.send({ cmd: 'publish', topic: 'wide', qos: 0, dup: false, retain: false, payload });
}

const CROWD = 100;

/** Each connects a sender, and returns a function that sends its one message. */
const CROWDS: [name: string, options: Partial<ScenarioOptions>, (stage: Stage, at: number) => Promise<() => void>][] = [
  ['clients', {}, (stage) => Promise.resolve(sendBurst.bind(undefined, clientOf(stage, 'n1'), 'wide', 1))],
  [
    'clients in another account',
    {
      accounts: `OTHER { users: [{ user: other, password: secret }], imports: [{ service: { account: APP, subject: wide } }] }`,
      app: 'exports: [{ service: wide }]',
      ...SECOND_TIER,
    },
    (stage) => {
      const client = stage.client('other', { node: stage.world.node('n1'), stays: true, user: 'other' });
      return Promise.resolve(sendBurst.bind(undefined, client, 'wide', 1));
    },
  ],
  [
    'clients whose subject is mapped',
    { app: 'mappings: { "old": "wide" }', ...SECOND_TIER },
    (stage) => Promise.resolve(sendBurst.bind(undefined, clientOf(stage, 'n1'), 'old', 1)),
  ],
  [
    'devices',
    MQTT,
    async (stage, at) => tell.bind(undefined, await deviceOf(stage, `device${at}`), payloadOf(`device${at}`, 0)),
  ],
  [
    'devices with a topic alias',
    MQTT,
    async (stage, at) => {
      const wire = await deviceOf(stage, `device${at}`, 5);
      const publish = { cmd: 'publish', qos: 0, dup: false, retain: false, properties: { topicAlias: 1 } } as const;
      wire.send({ ...publish, topic: 'wide', payload: '' });
      return wire.send.bind(wire, { ...publish, topic: '', payload: payloadOf(`device${at}`, 0) });
    },
  ],
];

async function crowdOf(stage: Stage, connect = CROWDS[0]![2]): Promise<() => Promise<void>> {
  const senders = await Promise.all(Array.from({ length: CROWD }, (_, at) => connect(stage, at)));
  await stage.world.sleep(QUIET_MS);
  readInPieces(stage);
  // A real server reads one socket after another, whereas the simulated network would interleave the pieces.
  return async () => {
    for (const send of senders) {
      send();
      await stage.world.sleep(0.5);
    }
  };
}

for (const [name, options, connect] of CROWDS) {
  linkScenario(
    `a crowd of ${name} leaves its messages in the sockets until the link has room`,
    options,
    async (stage) => {
      const audience = new Audience(stage, 'n2');
      const send = await crowdOf(stage, connect);
      thinLink(stage);
      await send();
      let mostBytes = 0;
      const hasArrived = (): boolean => {
        mostBytes = Math.max(mostBytes, linkToSecond(stage).pendingBytes);
        return audience.count === CROWD;
      };
      await stage.world.within(10_000, 'all messages arrive', hasArrived, 1);
      assert.ok(
        mostBytes > 3 * CONGESTED_BYTES && mostBytes < 5 * CONGESTED_BYTES,
        `the link has held ${mostBytes} bytes`,
      );
      await expectNothingHeld(stage);
    },
  );
}

linkScenario(
  'a weighted mapping takes the messages of a crowd the way that was foreseen for them',
  { app: 'mappings: { "old": [{ dest: wide, weight: 50% }, { dest: near, weight: 50% }] }', ...SECOND_TIER },
  async (stage) => {
    const { world } = stage;
    const [far, near] = [new Audience(stage, 'n2'), new Audience(stage, 'n1', 'near')];
    const connect = () => Promise.resolve(sendBurst.bind(undefined, clientOf(stage, 'n1'), 'old', 1));
    const crowds = [await crowdOf(stage, connect), await crowdOf(stage, connect)];
    world.node('n2').freeze(4000);
    for (const send of crowds) await send();
    await near.gets(0.8 * CROWD, 100);
    const { congestion, pendingBytes } = linkToSecond(stage);
    assert.ok(congestion.isFull && pendingBytes < 5 * CONGESTED_BYTES, `the link holds ${pendingBytes} bytes`);
    await stage.eventually('all messages arrive', () => far.count + near.count === 2 * CROWD);
  },
);

linkScenario(
  "a frozen node loses none of a crowd's messages, and delays no message for other receivers",
  {},
  async (stage) => {
    const { world } = stage;
    const [near, bystander] = [new Audience(stage, 'n1', 'near'), clientOf(stage, 'n1')];
    clientOf(stage, 'n2').subscribe('wide', () => undefined);
    const send = await crowdOf(stage);
    world.node('n2').freeze(4000);
    await send();
    assert.ok(linkToSecond(stage).congestion.isFull);
    sendBurst(bystander, 'near', 5);
    await near.gets(5, 50);
    const arrived = linkTo(world.node('n2'), world.node('n1')).statistics;
    await stage.eventually('all messages arrive', () => arrived.inBytes >= CROWD * MESSAGE_BYTES);
    await expectNothingHeld(stage);
  },
);

linkScenario(
  "messages that a full link drops for a sender that can't wait are logged and counted",
  {},
  async (stage) => {
    const { world } = stage;
    await streamOn(stage, 'n1', 'S', { subjects: ['S'], republish: { src: 'S', dest: 'wide' } });
    const sender = clientOf(stage, 'n1');
    let copies = 0;
    clientOf(stage, 'n2').subscribe('wide', () => copies++);
    await world.sleep(QUIET_MS);
    thinLink(stage);
    sendBurst(sender, 'S');
    const { statistics } = linkToSecond(stage);
    await stage.eventually('each copy arrives or is counted', () => copies + statistics.dropped >= BURST);
    assert.ok(statistics.dropped > 0 && world.node('n1').logged.has('peer.messagesDropped'));
  },
);

linkScenario('frames that a broken link still held are logged and counted', {}, async (stage) => {
  const { world } = stage;
  const { sender, nearCount } = await midBurst(stage);
  // While the link writes a packet, it queues the next frames.
  const other = clientOf(stage, 'n1');
  await other.connected();
  sendBurst(other, 'wide', 1);
  await world.sleep(20);
  world.node('n2').kill();
  await world.within(500, 'the third node has the burst', () => nearCount() === BURST + 1, 10);
  assert.ok(sender.hasStayed);
  const second = world
    .node('n1')
    .server!.monitored.sources.nodes()
    .find(({ name }) => name === 'n2')!;
  assert.ok(second.dropped.frames > 0 && world.node('n1').logged.has('peer.framesDropped'));
});

linkScenario(
  'the will of a device that is kicked follows the messages that are still in the link',
  MQTT,
  async (stage) => {
    const wire = await deviceOf(stage, 'job');
    let hasWill = false;
    let messages = 0;
    const watcher = clientOf(stage, 'n2');
    watcher.subscribe('wide', () => (messages += hasWill ? 0 : 1));
    watcher.subscribe('will', () => (hasWill = true));
    await stage.world.sleep(QUIET_MS);
    thinLink(stage, THIN_BYTES_PER_MS / 8);
    for (let at = 0; at < 10; at++) tell(wire, payloadOf('job', at));
    await stage.world.sleep(50);
    assert.ok(messages < 5);
    [...firstFrontEnd(stage).connections()].find(({ traffic }) => traffic.inBytes > 5 * MESSAGE_BYTES)!.kick();
    await stage.eventually('the will arrives', () => hasWill);
    assert.equal(messages, 10);
  },
);

for (const how of ['stop', 'lameDuck'] as const) {
  linkScenario(`a node delivers the burst of a paused publisher before its ${how} ends`, {}, async (stage) => {
    const { audience } = await midBurst(stage);
    thinLink(stage, THIN_BYTES_PER_MS / 4);
    stage.world.node('n1').beginStop(how);
    await audience.gets(BURST);
    await stage.world.within(3000, 'the node ends', () => !stage.world.node('n1').isRunning);
  });
}

linkScenario(
  'a node that stops lets a resumed publisher continue, although it no longer fills the link',
  {},
  async (stage) => {
    const { world } = stage;
    const { audience, sender } = await midBurst(stage);
    world.node('n1').beginStop('stop');
    thinLink(stage, Infinity);
    for (let at = BURST; at < 3 * BURST; at++) {
      sender.publish('wide', payloadOf(sender.name, at));
      await world.sleep(6);
    }
    assert.ok(sender.hasStayed);
    await audience.gets(3 * BURST);
  },
);

linkScenario('a node that stops delivers the messages of a crowd that waits for a link', {}, async (stage) => {
  const audience = new Audience(stage, 'n2');
  const send = await crowdOf(stage);
  thinLink(stage, THIN_BYTES_PER_MS / 8);
  await send();
  await stage.world.sleep(50);
  stage.world.node('n1').beginStop('stop');
  await audience.gets(CROWD);
});

linkScenario('a node that stops delivers the burst of a device', MQTT, async (stage) => {
  const { world } = stage;
  const audience = new Audience(stage, 'n2');
  const device = new Device(world, 'device', { version: 4, node: world.node('n1') });
  await stage.eventually('the device is connected', () => device.isConnected);
  thinLink(stage);
  for (let at = 0; at < BURST; at++) device.tell('wide', payloadOf('device', at));
  await audience.gets(10);
  world.node('n1').beginStop('stop');
  await audience.gets(BURST);
});

linkScenario('a stop waits only for seconds for a frozen node', {}, async (stage) => {
  const { world } = stage;
  await midBurst(stage);
  world.node('n2').freeze(60_000);
  world.node('n1').beginStop('stop');
  await world.within(8000, 'the node ends', () => !world.node('n1').isRunning);
});

linkScenario(
  'a stop keeps its limit although all its waits stay worthwhile',
  { ...HUB, ...SECOND_TIER },
  async (stage) => {
    const { world } = stage;
    const [atEdge, sender] = [await edgeClient(stage), clientOf(stage, 'n1')];
    const audience = new Audience(stage, 'n2');
    await world.sleep(QUIET_MS);
    thinLink(stage, 8);
    sendBurst(sender);
    sendBurst(atEdge);
    await world.sleep(100);
    world.node('n1').beginStop('stop');
    await world.sleep(LONGEST_STOP_MS - 5000);
    assert.ok(world.node('n1').isRunning && audience.count < BURST);
    await world.within(5000, 'the node ends', () => !world.node('n1').isRunning);
  },
);
