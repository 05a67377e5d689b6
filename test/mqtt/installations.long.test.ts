/** Tests what houses and fleets do to a broker: frozen nodes, full stores, silent workers, many filters, and bridges. */
import assert from 'node:assert/strict';
import { shortHash } from '../../src/base/text/short-hash.ts';
import { StoreError } from '../../src/mqtt/store/store-error.ts';
import { StreamLink } from '../../src/mqtt/store/stream-link.ts';
import { THIRD_TIER } from '../harness/seeds.ts';
import { api, streamInfo } from '../sim/clients/jetstream.ts';
import { faulty, sound, withFaulty } from '../sim/faulty.ts';
import { createStream, scenario } from '../sim/scenario.ts';
import type { ServerNode } from '../sim/server-node.ts';
import type { Stage } from '../sim/stage.ts';
import { connect, knock, LASTING, listen, Probe, QUIET_MS, textOf } from './probe.ts';

const ONE = { nodes: 1, mqtt: '' };
const THREE = { nodes: 3, mqtt: '' };
const SMALL_STORE = 'max_file_store: 4MB';
const KIB = 1024;

const range = (length: number): number[] => Array.from({ length }, (_, at) => at);
const willOf = (name: string) =>
  ({ topic: `state/${name}`, payload: Buffer.from('off'), qos: 1, retain: true }) as const;

/** The index of the stream's leader, and that of another node. */
async function places({ world, operator }: Stage, stream: string): Promise<[leader: number, other: number]> {
  const name = (await streamInfo(operator.admin, stream))?.cluster?.leader;
  const leader = world.nodes.findIndex((node) => node.name === name);
  return [leader, (leader + 1) % world.nodes.length];
}

async function removeSession({ operator }: Stage, clientId: string): Promise<unknown> {
  const answer = await operator.admin.request('$MQTT.API.SESSION.DELETE', JSON.stringify({ client_id: clientId }));
  return JSON.parse(answer!.payload);
}

// ---- a connection and its session ---------------------------------------------------------------------------------

function isolate({ world }: Stage, node: ServerNode): void {
  for (const other of world.nodes.filter((each) => each !== node)) {
    world.network.cut(node.host, other.host);
    world.network.cut(other.host, node.host);
  }
}

for (const fault of ['frozen', 'cut off'] as const) {
  scenario(`a node that was ${fault} closes the connections whose sessions others have ended`, THREE, async (stage) => {
    await (await connect(stage, 'first')).disconnect();
    const [, at] = await places(stage, '$MQTT_sess');
    const devices = [
      await connect(stage, 'clean', { at, will: willOf('clean') }),
      await connect(stage, 'lasting', { ...LASTING, at, will: willOf('lasting') }),
      await connect(stage, 'plain', { at }),
    ];
    await devices[0]!.subscribe({ set: 1 });
    await stage.world.sleep(2000);
    if (fault === 'frozen') devices[0]!.node.freeze(14_000);
    else isolate(stage, devices[0]!.node);
    await stage.world.sleep(18_000);
    assert.deepEqual(
      devices.map(({ wire }) => wire.isOpen),
      [false, false, false],
    );
  });
}

scenario('a change of leader closes no connection', THREE, async (stage) => {
  await (await connect(stage, 'first')).disconnect();
  const [leader, at] = await places(stage, '$MQTT_sess');
  const device = await connect(stage, 'device', { at });
  stage.world.nodes[leader]!.kill();
  await stage.world.sleep(15_000);
  assert.ok(device.wire.isOpen);
});

// ---- no client stops the others -----------------------------------------------------------------------------------

scenario(
  'an absent and a silent session lose their oldest messages, and the store stays open to others',
  { ...ONE, jetstream: SMALL_STORE, ...THIRD_TIER },
  async (stage) => {
    for (const [name, filter] of [
      ['absent', 'flood'],
      ['modest', 'rare'],
    ] as const) {
      const device = await connect(stage, name, LASTING);
      await device.subscribe({ [filter]: 1 });
      await device.disconnect();
    }
    const silent = await connect(stage, 'silent', {
      ...LASTING,
      properties: { ...LASTING.properties, receiveMaximum: 1 },
    });
    await silent.subscribe({ flood: 1, '$share/g/flood': 1 });
    const sensor = await connect(stage, 'sensor', { version: 5 });
    await sensor.publish('rare', 'kept', { qos: 1 });
    for (const number of range(200)) {
      assert.equal(await sensor.publish('flood', String(number).padEnd(50 * KIB), { qos: 1 }), 0);
      await stage.world.sleep(20);
    }
    assert.equal(await silent.ended(), 0x97);
    const numbers = (await (await connect(stage, 'absent', LASTING)).drain()).map(({ payload }) => Number(payload));
    assert.ok(numbers.length >= 10 && numbers.length <= 30, `${numbers.length} messages have waited`);
    assert.deepEqual(numbers, range(200).slice(-numbers.length));
    assert.deepEqual(await (await connect(stage, 'modest', LASTING)).messages(), ['rare=kept q1']);
  },
);

for (const [limit, settings] of Object.entries({
  server: { jetstream: SMALL_STORE },
  account: { app: 'jetstream { max_file: 4MB }' },
})) {
  scenario(
    `all that frees room works at the ${limit}'s limit`,
    { nodes: 1, mqtt: 'max_queued_bytes: 0', ...settings },
    async (stage) => {
      for (const name of ['reader', 'restarted', 'removed']) {
        const device = await connect(stage, name, LASTING);
        await device.subscribe({ data: 1, 'state/#': 1 });
        await device.disconnect();
      }
      const { got: wills } = await listen(stage, 'state.*');
      const polite = await connect(stage, 'polite', { ...LASTING, will: willOf('polite') });
      const lost = await connect(stage, 'lost', {
        ...LASTING,
        will: { ...willOf('lost'), payload: Buffer.alloc(8 * KIB) },
      });
      const sensor = await connect(stage, 'sensor', { version: 5 });
      await sensor.publish('kept', 'x', { qos: 1, retain: true });
      const messageId = sensor.send('data', 'held'.padEnd(KIB), { qos: 2 });
      await sensor.next('pubrec');
      let stored = 0;
      for (const bytes of [100 * KIB, 2 * KIB, 1])
        while ((await sensor.publish('data', Buffer.alloc(bytes), { qos: 1 })) === 0) stored++;
      sensor.wire.send({ cmd: 'pubrel', messageId });
      await polite.disconnect();
      lost.wire.close();
      sensor.send('kept', '', { retain: true });
      await stage.world.sleep(5000);
      assert.deepEqual(
        wills.map(({ subject }) => subject),
        ['state.lost'],
      );
      await sensor.subscribe({ kept: 0 });
      assert.deepEqual(await sensor.messages(), []);
      assert.deepEqual(
        [await removeSession(stage, 'lost'), await removeSession(stage, 'removed')],
        [{ success: true }, { success: true }],
      );
      assert.equal((await connect(stage, 'lost', LASTING)).connack?.sessionPresent, false);
      await connect(stage, 'restarted');
      const reader = await connect(stage, 'reader', LASTING);
      const messages = await reader.drain();
      assert.equal((await sensor.next('pubcomp')).reasonCode, 0, 'a release waits for room');
      assert.equal(messages.length + (await reader.drain()).length, stored + 1);
    },
  );
}

for (const [where, at] of [
  ['the same', 1],
  ['another', 2],
] as const) {
  scenario(
    `a silent member on ${where} node keeps only a few messages of its group`,
    { ...THREE, ...(where === 'the same' && THIRD_TIER) },
    async (stage) => {
      const settings = { version: 5, properties: { receiveMaximum: 10 } } as const;
      const [healthy, silent] = [
        await connect(stage, 'healthy', { ...settings, at: 1 }),
        await connect(stage, 'silent', { ...settings, at }),
      ];
      for (const member of [healthy, silent]) await member.subscribe({ '$share/g/jobs': 1 });
      const publisher = await connect(stage, 'publisher');
      for (const number of range(2500)) publisher.send('jobs', String(number), { qos: 1 });
      const done = new Set<string>();
      const reach = (count: number) =>
        stage.eventually(
          () => `${count} jobs are done, not ${done.size}`,
          async () => {
            for (const { payload } of await healthy.drain()) done.add(payload.toString());
            return done.size >= count;
          },
        );
      await reach(2480);
      silent.wire.close();
      await reach(2500);
    },
  );
}

// ---- one order ----------------------------------------------------------------------------------------------------

scenario(
  'messages keep their order whatever their QoS, with a small window and after a resume',
  THREE,
  async (stage) => {
    const settings = { ...LASTING, properties: { ...LASTING.properties, receiveMaximum: 2 }, at: 1 };
    let subscriber = await connect(stage, 'subscriber', settings);
    await subscriber.subscribe({ 't/+': 2, 't/#': 1 });
    const publisher = await connect(stage, 'publisher', { at: 2 });
    const sent: string[] = [];
    const publish = async (qos: 0 | 1 | 2): Promise<void> => {
      // Equal messages must keep their places too.
      const payload = `${qos}-${qos === 0 ? sent.length : stage.random.below(2)}`;
      sent.push(payload);
      await publisher.publish('t/a', payload, { qos });
    };
    // Overlapping filters each bring a copy of QoS 0.
    const received = async (): Promise<string[]> =>
      (await subscriber.drain())
        .map(({ payload }) => payload.toString())
        .filter((each, at, all) => !each.startsWith('0') || each !== all[at - 1]);
    for (let count = 0; count < 200; count++) await publish(stage.random.pick([0, 1, 2] as const));
    assert.deepEqual(await received(), sent.splice(0));
    await subscriber.disconnect();
    for (let count = 0; count < 20; count++) await publish(1);
    subscriber = await connect(stage, 'subscriber', settings);
    await stage.world.sleep(50);
    for (const qos of [0, 1, 0] as const) await publish(qos);
    assert.deepEqual(await received(), sent);
  },
);

scenario("a device's birth of QoS 0 follows its old will, and comes before its next one", THREE, async (stage) => {
  const watcher = await connect(stage, 'watcher', LASTING);
  await watcher.subscribe({ 'state/+': 1 });
  for (const at of [1, 2, 0, 0]) {
    const plug = await connect(stage, 'plug', { at, will: willOf('plug') });
    plug.send('state/plug', 'on', { retain: true });
    await stage.world.sleep(1);
  }
  assert.equal((await watcher.drain()).map(({ payload }) => payload.toString()).join(' '), 'on off on off on off on');
});

scenario('QoS 0 waits only for a moment behind a message that the stream has refused', ONE, async (stage) => {
  const subscriber = await connect(stage, 'subscriber');
  await subscriber.subscribe({ t: 1 });
  await stage.operator.admin.request(
    '$JS.API.STREAM.UPDATE.$MQTT_msgs',
    JSON.stringify({ name: '$MQTT_msgs', subjects: ['$MQTT.msgs.>'], retention: 'interest', max_msg_size: 100 }),
  );
  const publisher = await connect(stage, 'publisher', { version: 5 });
  assert.equal(await publisher.publish('t', Buffer.alloc(200), { qos: 1 }), 0x83);
  publisher.send('t', 'next');
  assert.deepEqual(await subscriber.messages(), ['t=next q0']);
});

scenario(
  "a NATS message with a device's headers reaches subscriptions of QoS 1 on every node",
  THREE,
  async (stage) => {
    const devices = await Promise.all(range(3).map((at) => connect(stage, `device${at}`, { at })));
    for (const device of devices) await device.subscribe({ copy: 1 });
    const { client } = await listen(stage, 'other');
    client.publish('copy', 'x', { headers: { 'Nmqtt-Pub': 1 } });
    for (const device of devices) assert.deepEqual(await device.messages(), ['copy=x q0']);
  },
);

scenario('the last retained value of QoS 0 outlasts the death of another node', THREE, async (stage) => {
  await (await connect(stage, 'first')).disconnect();
  const [leader, at] = await places(stage, '$MQTT_rmsgs');
  const sensor = await connect(stage, 'sensor', { at });
  await sensor.publish('value', 'old', { qos: 1, retain: true });
  stage.world.nodes[leader]!.cutPower();
  for (const topic of ['value', 'changed']) sensor.send(topic, 'new', { retain: true });
  await stage.world.sleep(2000);
  sensor.send('changed', 'newer', { retain: true });
  await stage.world.sleep(5000);
  await sensor.subscribe({ value: 0, changed: 0 });
  assert.deepEqual((await sensor.messages()).sort(), ['changed=newer q0 retain', 'value=new q0 retain']);
});

scenario(
  'a will or a message of QoS 0 removes the retained value that it replaces, also in a full store, but only once',
  { nodes: 1, mqtt: '', jetstream: SMALL_STORE },
  async (stage) => {
    const retained = async (): Promise<string[]> => {
      await stage.world.sleep(10_000);
      const reader = await connect(stage, 'reader');
      await reader.subscribe({ 'state/+': 0 });
      return (await reader.messages()).map((text) => text.slice(0, 16)).sort();
    };
    const large = Buffer.alloc(8 * KIB, 'x');
    const lamp = await connect(stage, 'lamp', { will: willOf('lamp') });
    const pump = await connect(stage, 'pump', { will: { ...willOf('pump'), payload: large } });
    const sensor = await connect(stage, 'sensor', { version: 5 });
    for (const name of ['lamp', 'pump', 'door', 'gate'])
      await sensor.publish(`state/${name}`, 'on'.padEnd(KIB / 2), { qos: 1, retain: true });
    await createStream(stage, 'FILL');
    for (const bytes of [100 * KIB, 2 * KIB, 1])
      while ((await sensor.publish('FILL', Buffer.alloc(bytes), { qos: 1 })) === 0);
    assert.equal(await sensor.publish('state/gate', large, { qos: 1, retain: true }), 0x97);
    lamp.wire.close();
    await stage.world.sleep(1000);
    pump.wire.close();
    sensor.send('state/door', large, { retain: true });
    assert.deepEqual(await retained(), ['state/gate=on   ', 'state/lamp=off q']);
    sensor.send('state/pump', 'back', { retain: true });
    assert.ok((await retained()).includes('state/pump=back '), 'the postponed will removes nothing');
  },
);

// ---- many filters -------------------------------------------------------------------------------------------------

scenario(
  'a session has 9,000 filters of QoS 1, gets their retained messages, is refused too many, and resumes',
  { ...ONE, ...THIRD_TIER },
  async (stage) => {
    const topicOf = (number: number): string => `house/room${number >> 4}/sensor/value${number}/state`;
    const sensor = await connect(stage, 'sensor');
    for (const number of range(900)) sensor.send(topicOf(10 * number), '21', { retain: true });
    await sensor.publish('house/room0/sensor/other/state', 'x', { qos: 1, retain: true });
    const app = await connect(stage, 'app', LASTING);
    const packets = range(24).map((packet) =>
      app.wire.encode({
        cmd: 'subscribe',
        messageId: packet + 1,
        subscriptions: range(500).map((at) => ({ topic: topicOf(500 * packet + at), qos: 1 })),
      }),
    );
    app.wire.write(Buffer.concat(packets));
    for (const packet of range(24)) {
      const { messageId, granted } = await app.next('suback');
      const expected = packet < 18 ? [1] : packet === 18 ? [1, 0x97] : [0x97];
      assert.deepEqual([messageId, new Set(granted as number[])], [packet + 1, new Set(expected)]);
    }
    assert.equal(new Set(await app.messages()).size, 900);
    assert.deepEqual([await app.subscribe({ more: 0 }), await app.subscribe({ 'more/+/#': 1 })], [[0], [0x97]]);
    await app.disconnect();
    for (const topic of ['house/room0/sensor/other/state', topicOf(11_999), topicOf(8999)])
      await sensor.publish(topic, '22', { qos: 1 });
    assert.deepEqual(await (await connect(stage, 'app', LASTING)).messages(), [`${topicOf(8999)}=22 q1`]);
  },
);

const filtersOf = (count: number): Record<string, 1> =>
  Object.fromEntries(range(count).map((at) => [`device/${at}/set`, 1]));

async function queued({ operator }: Stage): Promise<number | undefined> {
  return (await streamInfo(operator.admin, '$MQTT_msgs'))?.state.messages;
}

scenario('the queue of a session with 1,200 filters holds only what they match', ONE, async (stage) => {
  const app = await connect(stage, 'app', LASTING);
  assert.deepEqual(new Set(await app.subscribe({ ...filtersOf(1200), '+/0/+': 1, '+/+/get': 1 })), new Set([1]));
  await app.disconnect();
  const sender = await connect(stage, 'sender');
  for (const topic of ['device/7/set', 'device/foreign/set']) await sender.publish(topic, 'x', { qos: 1 });
  assert.equal(await queued(stage), 1);
  assert.deepEqual(await (await connect(stage, 'app', LASTING)).messages(), ['device/7/set=x q1']);
});

const call = sound(StreamLink, 'call');
/** As on a node with little memory. */
const REFUSES_MANY_FILTERS = faulty(StreamLink, {
  call<T>(name: string, body?: { config?: { filter_subjects?: string[] } }, headers?: Buffer): Promise<T> {
    if ((body?.config?.filter_subjects?.length ?? 0) <= 1000) return call.call(this, name, body, headers) as Promise<T>;
    return Promise.reject(new StoreError(10023, 'insufficient resources'));
  },
});

scenario(
  'a session with more filters than a consumer can get now still resumes and unsubscribes',
  ONE,
  async (stage) => {
    const { admin } = stage.operator;
    const sender = await connect(stage, 'sender');
    const first = await connect(stage, 'app', LASTING);
    await first.subscribe(filtersOf(1200));
    await first.disconnect();
    await sender.publish('device/7/set', 'x', { qos: 1 });
    await withFaulty(REFUSES_MANY_FILTERS, async () => {
      // Another window needs a change of the consumer.
      const app = await connect(stage, 'app', { ...LASTING, properties: { ...LASTING.properties, receiveMaximum: 5 } });
      assert.deepEqual(await app.messages(), ['device/7/set=x q1']);
      assert.deepEqual([await app.unsubscribe('device/0/set'), await app.subscribe({ more: 1 })], [[0], [0x97]]);
      await app.disconnect();
      await api(admin, `CONSUMER.DELETE.$MQTT_msgs.mqtt_${shortHash('app')}`);
      const last = await connect(stage, 'app', LASTING);
      for (const topic of ['more', 'device/8/set']) await sender.publish(topic, 'y', { qos: 1 });
      assert.deepEqual(await last.messages(), ['device/8/set=y q1']);
    });
  },
);

scenario('max_filters refuses further filters', { nodes: 1, mqtt: 'max_filters: 2' }, async (stage) => {
  assert.deepEqual(await (await connect(stage, 'app', { version: 5 })).subscribe({ a: 0, b: 1, c: 0 }), [0, 1, 0x97]);
});

scenario('live messages pass retained ones that take long, and no older value follows them', ONE, async (stage) => {
  const sensor = await connect(stage, 'sensor');
  for (const topic of ['t/1', 't/2', 't/3']) await sensor.publish(topic, 'old', { qos: 1, retain: true });
  const app = await connect(stage, 'app', { version: 5, properties: { receiveMaximum: 1 } });
  await app.subscribe({ 't/+': 1 });
  const first = await app.next('publish');
  sensor.send('t/2', 'new', { retain: true });
  await stage.world.sleep(QUIET_MS);
  assert.deepEqual([textOf(first), await app.messages()], ['t/1=old q1 retain', ['t/2=new q0']]);
  app.wire.send({ cmd: 'puback', messageId: first.messageId! });
  assert.deepEqual(await app.messages(), ['t/3=old q1 retain']);
});

// ---- older versions and bridges -----------------------------------------------------------------------------------

scenario('a client of MQTT 3.1 has a lasting session, and may mark a repeated SUBSCRIBE', ONE, async (stage) => {
  const settings = { protocolId: 'MQIsdp', protocolVersion: 3, clean: false } as const;
  const phone = await connect(stage, 'phone', settings);
  phone.wire.write(Buffer.from('8a06000100017401', 'hex'));
  assert.deepEqual((await phone.next('suback')).granted, [1]);
  await phone.disconnect();
  await (await connect(stage, 'publisher')).publish('t', 'x', { qos: 1 });
  const back = await connect(stage, 'phone', settings);
  assert.deepEqual([back.connack?.sessionPresent, await back.messages()], [false, ['t=x q1']]);
  assert.equal(await knock(stage, 'phone', { ...settings, username: 'stranger' }).ended(), 5);
});

for (const [level, name] of [
  [3, 'MQIsdp'],
  [4, 'MQTT'],
] as const) {
  scenario(`a bridge of level ${level} gets no echo, and the retain flag as published`, ONE, async (stage) => {
    const bridge = new Probe(stage);
    const packet = bridge.wire.encode(
      bridge.wire.connectPacket({ clientId: 'site', protocolId: name, protocolVersion: level }),
    );
    packet[4 + name.length] = 0x80 | level;
    bridge.wire.write(packet);
    await bridge.next('connack');
    await bridge.subscribe({ 'site/#': 1 });
    const centre = await connect(stage, 'centre');
    for (const qos of [0, 1] as const) {
      await bridge.publish('site/up', 'x', { qos });
      await centre.publish('site/down', 'x', { qos, retain: true });
    }
    assert.deepEqual(await bridge.messages(), ['site/down=x q0 retain', 'site/down=x q1 retain']);
  });
}
