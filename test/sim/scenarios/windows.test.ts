/**
 * Tests that a burst for another node waits at its sender, and that nothing waits in a circle meanwhile. The window is
 * small here, so that a burst fills it about twenty times.
 */
import assert from 'node:assert/strict';
import { SECOND_TIER, THIRD_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { Device } from '../clients/device.ts';
import { fetch, NS_PER_MS, streamInfo, api } from '../clients/jetstream.ts';
import { MqttWire } from '../clients/mqtt-wire.ts';
import { OrderedConsumer } from '../clients/ordered-consumer.ts';
import { withSmallLimits } from '../probed.ts';
import { createStream, type Scenario, scenario, type ScenarioOptions } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import { HUB, startEdge } from '../sites.ts';
import type { Stage } from '../stage.ts';
import { WEBSOCKET_PORT } from '../world.ts';

const READERS = 16;
const BURST = 300;
const MESSAGE_BYTES = 500;
const QUIET_MS = 300;
/** A burst needs about 1.5 s on such a path. */
const THIN_BYTES_PER_MS = 100;
const WEBSOCKET = { settings: `websocket { port: ${WEBSOCKET_PORT}, no_tls: true }`, ...SECOND_TIER };
const MQTT = { mqtt: '', ...SECOND_TIER };

/** Unless the options say otherwise, there are three nodes. */
function windowScenario(title: string, options: Partial<ScenarioOptions>, script: Scenario['script']): void {
  scenario(title, { nodes: 3, isTestOnly: true, ...options }, (stage) =>
    withSmallLimits(['router/nodes/send-window.ts WINDOW_BYTES'], () => script(stage)),
  );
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

  /** `subscriptionOf` returns the filter and the queue group of a subscriber. */
  constructor(stage: Stage, node: string, subscriptionOf = (_at: number): [string, string?] => ['wide']) {
    const client = clientOf(stage, node);
    this.#stage = stage;
    this.#counts = Array.from({ length: READERS }, (_, at) => {
      const next = new Map<string, number>();
      const [filter, queue] = subscriptionOf(at);
      const receive = ({ payload }: { readonly payload: string }): void => {
        const [sender = '', number] = payload.split(' ');
        assert.equal(Number(number), next.get(sender) ?? 0);
        next.set(sender, Number(number) + 1);
        this.#counts[at]!++;
      };
      client.subscribe(filter, receive, queue);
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

  /** Like `gets`, and checks that a window has held the last tenth back. */
  async getsPaced(count: number, withinMs?: number): Promise<void> {
    await this.gets(count * 0.9, withinMs);
    assert.ok(this.count < count, 'the messages arrive in parts');
    await this.gets(count, withinMs);
  }
}

/** Delays the packets between all nodes. A burst then takes about fifty times as long. */
function delayLinks({ world }: Stage, delayMs: number): void {
  for (const from of world.nodes)
    for (const to of world.nodes) world.network.path(from.host, to.host).extraDelayMs = delayMs;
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

async function fill(stage: Stage, stream: string, count = BURST): Promise<void> {
  const { admin } = stage.operator;
  await Promise.all(Array.from({ length: count }, (_, at) => admin.request(stream, payloadOf('stream', at))));
}

/** Returns a function that makes a request from the first node to a service on the second. */
function bystander(stage: Stage): () => Promise<void> {
  const [client, service] = [clientOf(stage, 'n1'), clientOf(stage, 'n2')];
  service.subscribe('service', ({ reply }) => {
    service.publish(reply);
  });
  return async () => {
    assert.equal((await client.request('service'))?.status, 0);
  };
}

/** Returns the client of an edge that is linked to the first node. */
async function edgeClient(stage: Stage, settings = ''): Promise<Client> {
  const { world } = stage;
  const client = clientOf(stage, startEdge(world, 'west', settings, [world.node('n1')]));
  const service = clientOf(stage, 'n2');
  service.subscribe('hub', ({ reply }) => {
    service.publish(reply);
  });
  await stage.eventually('the link is up', async () => (await client.request('hub'))?.status === 0);
  return client;
}

/** Prepares a sender on the first node, and returns a function that starts its burst to `wide`. */
type Sender = (stage: Stage) => Promise<() => unknown> | (() => unknown);

function pushConsumer(config: object): Sender {
  return async (stage) => {
    await streamOn(stage, 'n1', 'S');
    await fill(stage, 'S');
    return () => stage.addConsumer('S.C', { ...config, deliver_subject: 'wide' });
  };
}

function pullConsumer(batch: number): Sender {
  return async (stage) => {
    await streamOn(stage, 'n1', 'S');
    await fill(stage, 'S');
    await stage.addConsumer('S.C', {});
    const client = clientOf(stage, 'n1');
    return () => {
      for (let asked = 0; asked < BURST; asked += batch)
        client.publish('$JS.API.CONSUMER.MSG.NEXT.S.C', `{"batch":${batch}}`, { reply: 'wide' });
    };
  };
}

function importer(exported: string, imported: string): Partial<ScenarioOptions> {
  return {
    accounts: `OTHER { users: [{ user: other, password: secret }], ${exported} }`,
    app: imported,
    ...SECOND_TIER,
  };
}

const fromOtherAccount: Sender = (stage) => {
  const client = stage.client('other', { node: stage.world.node('n1'), stays: true, user: 'other' });
  return sendBurst.bind(undefined, client);
};

const SENDERS: [name: string, options: Partial<ScenarioOptions>, sender: Sender][] = [
  ['a client', {}, (stage) => sendBurst.bind(undefined, clientOf(stage, 'n1'))],
  [
    'many clients',
    {},
    (stage) => {
      const clients = Array.from({ length: 30 }, () => clientOf(stage, 'n1'));
      return () => {
        for (const client of clients) sendBurst(client, 'wide', BURST / clients.length);
      };
    },
  ],
  [
    'a stream import',
    importer('exports: [{ stream: wide }]', 'imports: [{ stream: { account: OTHER, subject: wide } }]'),
    fromOtherAccount,
  ],
  [
    'a service import',
    importer('imports: [{ service: { account: APP, subject: wide } }]', 'exports: [{ service: wide }]'),
    fromOtherAccount,
  ],
  ['a leaf link', { ...HUB, ...SECOND_TIER }, async (stage) => sendBurst.bind(undefined, await edgeClient(stage))],
  ['a push consumer with acks', SECOND_TIER, pushConsumer({})],
  ['a push consumer without acks', {}, pushConsumer({ ack_policy: 'none' })],
  ['one large pull request', SECOND_TIER, pullConsumer(BURST)],
  ['many small pull requests', SECOND_TIER, pullConsumer(1)],
];

async function expectShortWait(stage: Stage, audience: Audience, sender: Sender): Promise<void> {
  const request = bystander(stage);
  const start = await sender(stage);
  await stage.world.sleep(QUIET_MS);
  thinLink(stage);
  void start();
  await audience.gets(BURST / 10);
  await request();
  assert.ok(audience.count < BURST / 2, `the request has waited for ${audience.count} messages`);
  await audience.gets(BURST);
}

for (const [name, options, sender] of SENDERS) {
  windowScenario(`a request overtakes the burst of ${name}`, options, (stage) =>
    expectShortWait(stage, new Audience(stage, 'n2'), sender),
  );
}

windowScenario('wildcard subscribers and queue groups add up in a window', {}, (stage) => {
  // No filter has enough subscribers by itself.
  const filters = ['a.wide', 'a.*', 'a.>'];
  const audience = new Audience(stage, 'n2', (at) => (at < 7 ? [filters[at % 3]!] : [filters[at % 3]!, `group${at}`]));
  return expectShortWait(stage, audience, () => sendBurst.bind(undefined, clientOf(stage, 'n1'), 'a.wide'));
});

// Copies that waited would all be published at once when the leader's term ends, and close these subscribers.
windowScenario(
  "no window holds republished copies back from the subscribers of the stream's node",
  {},
  async (stage) => {
    const [near, far] = [new Audience(stage, 'n1'), new Audience(stage, 'n2')];
    await streamOn(stage, 'n1', 'S', { subjects: ['S'], republish: { src: 'S', dest: 'wide' } });
    const sender = clientOf(stage, 'n1');
    await stage.world.sleep(QUIET_MS);
    thinLink(stage);
    sendBurst(sender, 'S');
    await near.gets(BURST);
    assert.ok(far.count < BURST / 2, `the copies have waited until the other node had ${far.count}`);
    await far.gets(BURST);
  },
);

windowScenario('bursts in all directions between three nodes arrive', {}, async (stage) => {
  const { world } = stage;
  const audiences = world.nodes.map(({ name }) => new Audience(stage, name));
  const senders = world.nodes.map((node) => clientOf(stage, node));
  await world.sleep(QUIET_MS);
  delayLinks(stage, 10);
  for (const sender of senders) sendBurst(sender);
  // No window is lifted in this time.
  await Promise.all(audiences.map((audience) => audience.getsPaced(3 * BURST, 950)));
});

windowScenario('bursts cross a hub node in both directions of a leaf link', HUB, async (stage) => {
  const atEdge = await edgeClient(stage);
  const [onSecond, onFirst] = [new Audience(stage, 'n2'), new Audience(stage, 'n1', () => ['back'])];
  const sender = clientOf(stage, 'n2');
  let returned = 0;
  atEdge.subscribe('back', () => returned++);
  await stage.world.sleep(QUIET_MS);
  delayLinks(stage, 10);
  sendBurst(atEdge);
  sendBurst(sender, 'back');
  await Promise.all([onSecond.getsPaced(BURST, 950), onFirst.getsPaced(BURST, 950)]);
  await stage.eventually('the edge gets the other burst', () => returned === BURST);
});

windowScenario(
  'a paused leaf link is read ahead, so that its server drops nothing',
  { ...HUB, ...THIRD_TIER },
  async (stage) => {
    const atEdge = await edgeClient(stage, 'max_pending: 1MB');
    const audience = new Audience(stage, 'n2');
    await stage.world.sleep(QUIET_MS);
    delayLinks(stage, 10);
    for (let at = 0; at < 100; at++) {
      atEdge.publish('wide', payloadOf('edge', at).padEnd(50_000));
      await stage.world.sleep(2);
    }
    await audience.gets(100);
  },
);

const IMPATIENT = { settings: 'ping_interval: 200ms, ping_max: 1' };

windowScenario('a paused worker is not closed as stale, and its acks and pulls count', IMPATIENT, async (stage) => {
  const { world, operator } = stage;
  await streamOn(stage, 'n2', 'JOBS');
  await fill(stage, 'JOBS', 10);
  await stage.addConsumer('JOBS.C', { max_ack_pending: 1, ack_wait: 60_000 * NS_PER_MS });
  const [audience, worker] = [new Audience(stage, 'n2'), clientOf(stage, 'n1')];
  await world.sleep(QUIET_MS);
  delayLinks(stage, 50);
  let jobs = 0;
  const pull = (): void => {
    worker.publish('$JS.API.CONSUMER.MSG.NEXT.JOBS.C', '{"batch":1}', { reply: 'jobs' });
  };
  worker.subscribe('jobs', ({ reply }) => {
    for (let at = 0; at < 100; at++) worker.publish('wide', payloadOf(`job${jobs}`, at));
    worker.publish(reply);
    if (++jobs < 3) pull();
  });
  pull();
  await audience.getsPaced(300);
  await stage.eventually('the acks have arrived', async () => {
    const info = await api<{ ack_floor: { stream_seq: number } }>(operator.admin, 'CONSUMER.INFO.JOBS.C');
    return info?.ack_floor.stream_seq === 3;
  });
  assert.ok(worker.hasStayed);
});

windowScenario('a client whose PONG waits behind its burst is not closed as stale', IMPATIENT, async (stage) => {
  const audience = new Audience(stage, 'n2');
  await stage.world.sleep(QUIET_MS);
  delayLinks(stage, 50);
  // The server pings a new client even while that is active.
  const client = clientOf(stage, 'n1');
  await client.connected();
  sendBurst(client);
  await audience.getsPaced(BURST);
  assert.ok(client.hasStayed);
});

windowScenario(
  'an ordered reader continues after its answer to flow control was paused',
  SECOND_TIER,
  async (stage) => {
    const { world, operator } = stage;
    await streamOn(stage, 'n2', 'LOG');
    for (let at = 0; at < 60; at++) await operator.admin.request('LOG', 'x'.repeat(100_000));
    const [audience, client] = [new Audience(stage, 'n2'), clientOf(stage, 'n1')];
    await world.sleep(QUIET_MS);
    delayLinks(stage, 50);
    const seqs: number[] = [];
    const reader = new OrderedConsumer(world, client, 'LOG', ({ consumerSeq }) => {
      if (seqs.push(consumerSeq) === 1) sendBurst(client);
    });
    await audience.gets(BURST / 2);
    assert.ok(reader.lastSeq < 60, 'the consumer waits for the answer');
    await audience.getsPaced(BURST);
    await stage.eventually('the reader has all messages', () => reader.lastSeq === 60);
    assert.equal(seqs.at(-1), 60, 'the reader has kept its consumer');
  },
);

windowScenario('an expiring fetch without acks gets its messages during a burst', SECOND_TIER, async (stage) => {
  await streamOn(stage, 'n1', 'S');
  await fill(stage, 'S', 5);
  await stage.addConsumer('S.C', { ack_policy: 'none' });
  const [audience, sender, reader] = [new Audience(stage, 'n2'), clientOf(stage, 'n1'), clientOf(stage, 'n2')];
  await stage.world.sleep(QUIET_MS);
  thinLink(stage, THIN_BYTES_PER_MS / 2);
  sendBurst(sender);
  await audience.gets(10);
  assert.equal((await fetch(stage.world, reader, { consumer: 'S.C', batch: 10, expiresMs: 200 })).length, 5);
  assert.ok(audience.count < BURST / 2);
});

/** Starts a burst from the first node to the second, and resolves when its sender is paused. */
async function midBurst(stage: Stage): Promise<{ audience: Audience; sender: Client; nearCount: () => number }> {
  const [audience, sender] = [new Audience(stage, 'n2'), clientOf(stage, 'n1')];
  let nearCount = 0;
  clientOf(stage, 'n3').subscribe('wide', () => nearCount++);
  await stage.world.sleep(QUIET_MS);
  thinLink(stage, THIN_BYTES_PER_MS / 2);
  sendBurst(sender);
  await audience.gets(BURST / 10);
  assert.ok(nearCount < BURST / 2, 'the sender is paused');
  return { audience, sender, nearCount: () => nearCount };
}

windowScenario('a paused publisher that closes loses nothing', {}, async (stage) => {
  const { audience, sender } = await midBurst(stage);
  sender.close();
  await audience.gets(BURST);
});

/** Starts a burst, and resolves when the first node has had the time to read it, but has passed on only its beginning. */
async function heldBurst<T>(stage: Stage, sender: T, send: (sender: T) => void): Promise<Audience> {
  const audience = new Audience(stage, 'n2');
  await stage.world.sleep(QUIET_MS);
  delayLinks(stage, 20);
  send(sender);
  await audience.gets(10);
  assert.ok(audience.count < BURST / 2);
  return audience;
}

function firstFrontEnd({ world }: Stage) {
  return world.node('n1').server!.controlled.frontEnd;
}

/** The first node's end of the connection that has sent the burst. */
function burstConnection(stage: Stage) {
  return [...firstFrontEnd(stage).connections()].find(({ traffic }) => traffic.inBytes > 10 * MESSAGE_BYTES)!;
}

async function expectNothingHeld(stage: Stage): Promise<void> {
  await stage.eventually('the memory is free', () => stage.world.node('n1').bytesInTransit().length === 0);
  assert.equal(firstFrontEnd(stage).clientMemory.rests.size, 0);
}

for (const overWebSocket of [false, true]) {
  const title = `a paused publisher whose ${overWebSocket ? 'WebSocket' : 'socket'} is reset loses nothing, and is not overtaken`;
  windowScenario(title, overWebSocket ? WEBSOCKET : {}, async (stage) => {
    const sender = stage.client('client', { node: stage.world.node('n1'), stays: true, overWebSocket });
    const audience = await heldBurst(stage, sender, sendBurst);
    stage.world.network.reset(stage.world.node('n1').host, stage.world.clients.host);
    sender.abort();
    const next = clientOf(stage, 'n1');
    let countAtNext = 0;
    clientOf(stage, 'n2').subscribe('next', () => (countAtNext = audience.count));
    await stage.world.sleep(60);
    next.publish('next', '');
    await audience.gets(BURST);
    await stage.eventually('the next message arrives', () => countAtNext > 0);
    assert.equal(countAtNext, BURST);
    assert.ok(firstFrontEnd(stage).traffic.total().inMessages > BURST, 'all messages are counted');
    await expectNothingHeld(stage);
  });
}

for (const isKicked of [true, false]) {
  const title = `the rest of a burst ends at another CONNECT that ${isKicked ? 'comes after the close' : 'is refused'}`;
  windowScenario(title, {}, async (stage) => {
    const sender = clientOf(stage, 'n1');
    clientOf(stage, 'n2').subscribe('later', () => assert.fail('a later message has reached the first account'));
    const audience = await heldBurst(stage, sender, () => {
      sendBurst(sender);
      sender.logInAgain({ user: 'other', pass: 'wrong' });
      // Enough that some are still held when the CONNECT is parsed.
      sendBurst(sender, 'later');
    });
    if (isKicked) burstConnection(stage).kick();
    await audience.gets(BURST);
    await stage.world.sleep(QUIET_MS);
    await expectNothingHeld(stage);
  });
}

windowScenario('without memory to read a burst ahead, its messages pass the window', {}, async (stage) => {
  const { bursts } = firstFrontEnd(stage).memoryBudget.shares;
  const takenBytes = bursts.limitBytes - 20 * MESSAGE_BYTES;
  const [audience, sender] = [new Audience(stage, 'n2'), clientOf(stage, 'n1')];
  await stage.world.sleep(QUIET_MS);
  delayLinks(stage, 20);
  bursts.reserve(takenBytes);
  sendBurst(sender);
  await stage.world.sleep(10);
  sender.abort();
  await audience.gets(BURST, 100);
  bursts.release(takenBytes);
  await expectNothingHeld(stage);
});

const ENDINGS: [name: string, options: Partial<ScenarioOptions>, end: (stage: Stage, sender: Client) => void][] = [
  [
    'is kicked',
    {},
    (stage) => {
      burstConnection(stage).kick();
    },
  ],
  [
    'is a slow consumer',
    { settings: 'max_pending: 4MB', ...SECOND_TIER },
    (stage, sender) => {
      sender.stopReading();
      const flooder = clientOf(stage, 'n1');
      void flooder.connected().then(() => {
        for (let at = 0; at < 12; at++) flooder.publish(`_INBOX.${sender.name}.answer.0`, 'x'.repeat(500_000));
      });
    },
  ],
  [
    'loses its user in a reload',
    SECOND_TIER,
    ({ world }) => {
      world.node('n1').reload((config) => config.replace('user: app,', 'user: other,'));
    },
  ],
];

for (const [name, options, end] of ENDINGS) {
  windowScenario(`the burst of a paused publisher that ${name} arrives`, options, async (stage) => {
    const sender = clientOf(stage, 'n1');
    const audience = await heldBurst(stage, sender, sendBurst);
    const connection = burstConnection(stage);
    delayLinks(stage, 200);
    end(stage, sender);
    await stage.world.within(1000, 'the connection is closed', () => connection.closed, 1);
    assert.ok(audience.count < BURST / 2);
    await audience.gets(BURST);
    await expectNothingHeld(stage);
  });
}

/** Connects the device `job`, whose will goes to the topic `will`. */
async function job(stage: Stage, node: string): Promise<MqttWire> {
  const { world } = stage;
  let isAccepted = false;
  const events = { packet: () => (isAccepted = true), ended: () => undefined };
  const wire = new MqttWire(world, { node: world.node(node), name: 'job', version: 4 }, events);
  wire.send(wire.connectPacket({ clientId: 'job', will: { topic: 'will', payload: Buffer.from('gone') } }));
  await world.within(10_000, 'the device is connected', () => isAccepted, 1);
  return wire;
}

/** Sends the messages of a burst from `first` on, and DISCONNECT. */
function runJob(wire: MqttWire, { first = 0, count = BURST }: { first?: number; count?: number }): void {
  const publish = { cmd: 'publish', topic: 'wide', qos: 0, dup: false, retain: false } as const;
  for (let at = first; at < first + count; at++) wire.send({ ...publish, payload: payloadOf('job', at) });
  wire.send({ cmd: 'disconnect' });
}

for (const node of ['n1', 'n3']) {
  const title = `a takeover on ${node} follows a device's burst, which no window pauses, and its DISCONNECT`;
  windowScenario(title, MQTT, async (stage) => {
    let wills = 0;
    clientOf(stage, 'n2').subscribe('will', () => wills++);
    const earlier = await job(stage, 'n1');
    const audience = new Audience(stage, 'n2');
    await stage.world.sleep(QUIET_MS);
    delayLinks(stage, 20);
    runJob(earlier, {});
    await audience.gets(10);
    earlier.abort();
    runJob(await job(stage, node), { first: BURST, count: 10 });
    await audience.gets(BURST + 10);
    await stage.world.sleep(2000);
    assert.equal(wills, 0);
    await expectNothingHeld(stage);
  });
}

windowScenario(
  'the will of a device that is kicked follows its burst, which is still in the link',
  MQTT,
  async (stage) => {
    const wire = await job(stage, 'n1');
    const publish = { cmd: 'publish', topic: 'wide', qos: 0, dup: false, retain: false } as const;
    let hasWill = false;
    let messages = 0;
    const watcher = clientOf(stage, 'n2');
    watcher.subscribe('wide', () => (messages += hasWill ? 0 : 1));
    watcher.subscribe('will', () => (hasWill = true));
    await heldBurst(stage, wire, () => {
      thinLink(stage);
      for (let at = 0; at < BURST; at++) wire.send({ ...publish, payload: payloadOf('job', at) });
    });
    burstConnection(stage).kick();
    await stage.eventually('the will arrives', () => hasWill);
    assert.equal(messages, BURST);
  },
);

for (const how of ['is kicked', 'loses its login']) {
  windowScenario(`the burst of a paused leaf link that ${how} arrives`, { ...HUB, ...SECOND_TIER }, async (stage) => {
    const audience = await heldBurst(stage, await edgeClient(stage), sendBurst);
    const frontEnd = firstFrontEnd(stage);
    const clients = new Set<unknown>(frontEnd.connections());
    const link = frontEnd.rightsHolders().find((holder) => !clients.has(holder))!;
    if (how === 'is kicked') link.kick();
    else link.close('Credentials Revoked');
    await audience.gets(BURST, 200);
  });
}

windowScenario('a stop waits for the rest of a burst that a full link holds up', THIRD_TIER, async (stage) => {
  const { world } = stage;
  const [audience, sender] = [new Audience(stage, 'n2'), clientOf(stage, 'n1')];
  await world.sleep(QUIET_MS);
  thinLink(stage, 3000);
  for (let at = 0; at < 60; at++) sender.publish('wide', payloadOf(sender.name, at).padEnd(500_000));
  await audience.gets(1);
  sender.abort();
  world.node('n1').beginStop('stop');
  await audience.gets(60, 20_000);
});

for (const how of ['stop', 'lameDuck'] as const) {
  windowScenario(`a node delivers the burst of a paused publisher before its ${how} ends`, {}, async (stage) => {
    const { audience } = await midBurst(stage);
    thinLink(stage, THIN_BYTES_PER_MS / 4);
    stage.world.node('n1').beginStop(how);
    await audience.gets(BURST);
    await stage.world.within(1000, 'the node ends', () => !stage.world.node('n1').isRunning);
  });
}

windowScenario('a node that stops delivers the burst of a device', MQTT, async (stage) => {
  const { world } = stage;
  const audience = new Audience(stage, 'n2');
  const device = new Device(world, 'device', { version: 4, node: world.node('n1') });
  await stage.eventually('the device is connected', () => device.isConnected);
  delayLinks(stage, 50);
  for (let at = 0; at < BURST; at++) device.tell('wide', payloadOf('device', at));
  await audience.gets(10);
  world.node('n1').beginStop('stop');
  await audience.gets(BURST);
});

windowScenario('a stop waits only for seconds for a frozen node', {}, async (stage) => {
  const { world } = stage;
  await midBurst(stage);
  world.node('n2').freeze(60_000);
  world.node('n1').beginStop('stop');
  await world.within(6000, 'the node ends', () => !world.node('n1').isRunning);
});

windowScenario('paused publishers continue at once when the link breaks', {}, async (stage) => {
  const { world } = stage;
  const { sender, nearCount } = await midBurst(stage);
  world.node('n2').kill();
  await world.within(500, 'the third node has the burst', () => nearCount() === BURST, 10);
  assert.ok(sender.hasStayed);
});

/** Publishes 100 messages a second for the second node, and returns the delay of each at the third. */
async function steadyDelays(stage: Stage, audience: Audience, count: number, begin: () => void): Promise<number[]> {
  const { world } = stage;
  const sender = clientOf(stage, 'n1');
  const [sentMs, delaysMs]: [number[], number[]] = [[], []];
  clientOf(stage, 'n3').subscribe('wide', () => delaysMs.push(world.nowMs - sentMs[delaysMs.length]!));
  await world.sleep(QUIET_MS);
  begin();
  for (let at = 0; at < count; at++) {
    sentMs.push(world.nowMs);
    sender.publish('wide', payloadOf(sender.name, at));
    await world.sleep(10);
  }
  assert.equal(delaysMs.length, count);
  thinLink(stage, Infinity);
  await audience.gets(count);
  return delaysMs;
}

windowScenario('a frozen node holds up the others for a second, once, and gets its window back', {}, async (stage) => {
  const audience = new Audience(stage, 'n2');
  const delaysMs = await steadyDelays(stage, audience, 500, () => {
    stage.world.node('n2').freeze(5500);
  });
  assert.ok(Math.max(...delaysMs) > 900 && Math.max(...delaysMs) < 1100);
  assert.ok(Math.max(...delaysMs.slice(150)) < 10);
  await stage.world.sleep(1000);
  await midBurst(stage);
});

windowScenario('a node that stays slow stops pacing the others, and loses nothing', {}, async (stage) => {
  const delaysMs = await steadyDelays(stage, new Audience(stage, 'n2'), 800, () => {
    thinLink(stage, 5);
  });
  assert.ok(Math.max(...delaysMs) > 1000 && Math.max(...delaysMs) < 4500);
  assert.ok(Math.max(...delaysMs.slice(550)) < 10);
});
