/** Tests that what the broker holds for devices is charged to the memory budget, bounded, and released again. */
import assert from 'node:assert/strict';
import { scenario } from '../sim/scenario.ts';
import type { Stage } from '../sim/stage.ts';
import { connect, knock, LASTING, type Probe, QUIET_MS } from './probe.ts';

const ONE = { nodes: 1, mqtt: '' };
const KIB = 1024;
const LARGE = Buffer.alloc(400 * KIB, 'x');
const SERVER_BUSY = 0x89;
const QUOTA_EXCEEDED = 0x97;
/** Longer than the node needs to measure its memory. */
const NOTICE_MS = 3000;

function held({ world }: Stage, share: string): number {
  return world.node('n1').heldMemory()[share]!;
}

function setSyncMs({ world }: Stage, syncMs: number): void {
  world.node('n1').volume.syncMs = syncMs;
}

async function setShort({ world }: Stage, isShort: boolean): Promise<void> {
  world.node('n1').isShortOfMemory = isShort;
  await world.sleep(NOTICE_MS);
}

async function retain(stage: Stage, count: number, payload: Buffer): Promise<Probe> {
  const publisher = await connect(stage, 'pub');
  for (let at = 0; at < count; at++) await publisher.publish(`kept/${at}`, payload, { qos: 1, retain: true });
  return publisher;
}

scenario('a large packet that waits for the ack of an earlier one keeps its room', ONE, async (stage) => {
  const device = await connect(stage, 'device');
  // A sync takes at least half of this, which outlasts the pauses below.
  setSyncMs(stage, 5 * QUIET_MS);
  const ids = [device.send('a', 'small', { qos: 1 })];
  await stage.world.sleep(QUIET_MS);
  const packet = device.wire.encode({
    cmd: 'publish',
    topic: 'a',
    payload: LARGE,
    qos: 1,
    messageId: 9,
    dup: false,
    retain: false,
  });
  ids.push(9);
  for (const piece of [packet.subarray(0, KIB), packet.subarray(KIB)]) {
    device.wire.write(piece);
    await stage.world.sleep(10);
  }
  await stage.world.sleep(QUIET_MS);
  assert.ok(held(stage, 'input') >= LARGE.length);
  assert.equal(held(stage, 'unparsed'), 0);
  for (const id of ids) assert.equal((await device.next('puback')).messageId, id);
  assert.deepEqual(device.node.bytesInTransit(), []);
});

scenario('the first message of QoS 2 is charged while the record of its session is written', ONE, async (stage) => {
  const device = await connect(stage, 'device');
  setSyncMs(stage, 1000);
  device.send('a', LARGE, { qos: 2 });
  await stage.world.sleep(QUIET_MS);
  assert.ok(held(stage, 'publishes') >= LARGE.length);
  await device.next('pubrec');
  assert.deepEqual(device.node.bytesInTransit(), []);
});

scenario(
  'large and small messages that are released together keep their order',
  { ...ONE, nodes: 3 },
  async (stage) => {
    const [subscriber, device] = [
      await connect(stage, 'sub', { at: 1 }),
      await connect(stage, 'device', { version: 5 }),
    ];
    await subscriber.subscribe({ '+': 1 });
    const ids = [1, 2, 3, 4, 5, 6];
    for (const id of ids) {
      device.send(`${id}`, id % 2 === 1 ? LARGE : 'small', { qos: 2, messageId: id });
      await device.next('pubrec');
    }
    const released = [1, 2, 3, 99, 4, 5, 6];
    device.wire.write(Buffer.concat(released.map((messageId) => device.wire.encode({ cmd: 'pubrel', messageId }))));
    for (const id of released) {
      const { messageId, reasonCode = 0 } = await device.next('pubcomp');
      assert.deepEqual([messageId, reasonCode], [id, id === 99 ? 0x92 : 0]);
    }
    assert.deepEqual(
      (await subscriber.drain()).map(({ topic }) => Number(topic)),
      ids,
    );
  },
);

scenario('retained messages wait while a persistent session owes acks for a MiB of them', ONE, async (stage) => {
  await retain(stage, 12, LARGE);
  const first = await connect(stage, 'device', LASTING);
  await first.subscribe({ 'kept/#': 1 });
  const unacknowledged = await first.drain({ acknowledges: false });
  assert.ok(unacknowledged.length >= 3 && unacknowledged.length < 9, `${unacknowledged.length} were sent`);
  for (const { messageId } of unacknowledged) first.wire.send({ cmd: 'puback', messageId: messageId! });
  const topics = [...unacknowledged, ...(await first.drain())].map(({ topic }) => topic);
  assert.deepEqual(
    topics,
    Array.from({ length: 12 }, (_, at) => `kept/${at}`),
  );
});

scenario(
  'subscriptions that are repeated or ended while their retained messages wait do not pile up',
  ONE,
  async (stage) => {
    await retain(stage, 4, Buffer.from('value'));
    const device = await connect(stage, 'device', { version: 5, properties: { receiveMaximum: 1 } });
    await device.subscribe({ 'kept/0': 1, 'kept/1': 1, '+/1': 1 });
    const [first] = await device.drain({ acknowledges: false });
    for (let repeat = 0; repeat < 5; repeat++) await device.subscribe({ 'kept/2': 1, 'kept/3': 1 });
    await device.unsubscribe('kept/3');
    device.wire.send({ cmd: 'puback', messageId: first!.messageId! });
    assert.deepEqual(
      (await device.drain()).map(({ topic }) => topic),
      ['kept/1', 'kept/1', 'kept/2'],
    );
  },
);

scenario(
  'one message for many sessions that have to queue it stays within the share for output',
  ONE,
  async (stage) => {
    const publisher = await retain(stage, 2, Buffer.from('value'));
    const settings = { version: 5, properties: { receiveMaximum: 1 } } as const;
    const devices = await Promise.all(Array.from({ length: 120 }, (_, at) => connect(stage, `device${at}`, settings)));
    await Promise.all(devices.map((device) => device.subscribe({ 'kept/#': 1, live: 0 })));
    await publisher.publish('kept/new', 'waits for the window', { qos: 1 });
    await stage.world.sleep(QUIET_MS);
    publisher.send('live', Buffer.alloc(1000 * KIB));
    await stage.world.sleep(QUIET_MS);
    // The share of a simulated node has 96 MiB.
    assert.ok(held(stage, 'output') < 98 * KIB * KIB, `${held(stage, 'output')} bytes are held`);
    const closed = devices.filter(({ wire }) => !wire.isOpen);
    assert.ok(closed.length > 0 && closed.length < 30, `${closed.length} devices were closed`);
    for (const { wire } of devices) wire.close();
    await stage.eventually('the output is released', () => Promise.resolve(held(stage, 'output') === 0));
  },
);

scenario(
  'devices that read nothing share the payload of a large message, and later get it whole',
  ONE,
  async (stage) => {
    const settings = (at: number) =>
      at % 2 === 0 ? {} : ({ version: 5, properties: { topicAliasMaximum: 4 } } as const);
    const devices = await Promise.all(
      Array.from({ length: 20 }, (_, at) => connect(stage, `device${at}`, settings(at))),
    );
    const filterOf = (at: number): string => (at < 10 ? 'live' : `$share/group${at}/live`);
    await Promise.all(devices.map((device, at) => device.subscribe({ [filterOf(at)]: 0 })));
    const publisher = await connect(stage, 'pub');
    for (const { wire } of devices) wire.pause();
    const payloads = ['a', 'b', 'c'].map((letter) => Buffer.alloc(1000 * KIB, letter));
    for (const payload of payloads) publisher.send('live', payload);
    await stage.world.sleep(QUIET_MS);
    assert.ok(
      held(stage, 'output') > 0 && held(stage, 'output') < 4 * KIB * KIB,
      `${held(stage, 'output')} bytes are held`,
    );
    for (const device of devices) {
      device.wire.resume();
      const got = await device.drain();
      assert.deepEqual(
        got.map(({ payload }, at) => payloads[at]?.equals(payload as Buffer)),
        [true, true, true],
      );
    }
  },
);

scenario('a will and topic aliases are charged until the session has ended', ONE, async (stage) => {
  await (await connect(stage, 'first')).disconnect();
  await stage.world.sleep(NOTICE_MS);
  const before = held(stage, 'kept');
  const device = await connect(stage, 'device', { version: 5, will: { topic: 'w', payload: Buffer.alloc(60 * KIB) } });
  const withWill = held(stage, 'kept');
  assert.ok(withWill - before > 60 * KIB);
  for (const topicAlias of [1, 2, 1])
    await device.publish('a'.repeat(3000), '', { qos: 1, properties: { topicAlias } });
  assert.equal(held(stage, 'kept') - withWill, 6000);
  device.wire.close();
  await stage.eventually('all is released', () => Promise.resolve(held(stage, 'kept') === before));
});

scenario('under pressure, a device gets in only with a small will, few aliases and few filters', ONE, async (stage) => {
  const filters = Object.fromEntries(Array.from({ length: 100 }, (_, at) => [`a/${at}`, 0 as const]));
  const large = await connect(stage, 'large', LASTING);
  await large.subscribe(filters);
  await large.disconnect();
  await setShort(stage, true);
  const willOf = (bytes: number) => ({ version: 5, will: { topic: 'w', payload: Buffer.alloc(bytes) } }) as const;
  assert.equal(await knock(stage, 'heavy', willOf(60 * KIB)).ended(), SERVER_BUSY);
  assert.equal(await knock(stage, 'large', LASTING).ended(), SERVER_BUSY);
  const light = await connect(stage, 'light', willOf(KIB));
  for (let topicAlias = 1; topicAlias <= 10; topicAlias++)
    light.send('a'.repeat(3000), '', { properties: { topicAlias } });
  assert.equal(await light.ended(), QUOTA_EXCEEDED);
  await setShort(stage, false);
  const resumed = await connect(stage, 'large', LASTING);
  await resumed.publish('a/7', 'again');
  assert.deepEqual(await resumed.messages(), ['a/7=again q0']);
});

scenario('the wills of many devices that vanish together are stored a megabyte at a time', ONE, async (stage) => {
  const watcher = await connect(stage, 'watcher');
  await watcher.subscribe({ will: 1 });
  const will = { topic: 'will', payload: LARGE.subarray(0, 60 * KIB), qos: 1, retain: false } as const;
  const devices: Probe[] = [];
  while (devices.length < 60) devices.push(await connect(stage, `device${devices.length}`, { will }));
  setSyncMs(stage, 5 * QUIET_MS);
  for (const { wire } of devices) wire.close();
  await stage.world.sleep(QUIET_MS);
  const bytes = held(stage, 'publishes');
  // A will is stored in several places, each of which is charged.
  assert.ok(bytes > 0 && bytes < 6000 * KIB, `${bytes} bytes wait for the disk`);
  setSyncMs(stage, 1);
  await stage.world.sleep(NOTICE_MS);
  assert.equal((await watcher.drain()).length, devices.length);
});
