/** Tests a connection's bytes and their limits: refusals, bad packets, pipelining, and clients that read slowly. */
import assert from 'node:assert/strict';
import { shortHash } from '../../src/base/text/short-hash.ts';
import { THIRD_TIER } from '../harness/seeds.ts';
import { scenario } from '../sim/scenario.ts';
import { connect, knock, login, Probe, type ProbeSettings, QUIET_MS } from './probe.ts';

const ONE = { nodes: 1, mqtt: '' };
const SMALL = { ...ONE, settings: 'max_payload: 2048' };
const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');

scenario(
  'CONNECT is refused with the code of its version',
  { nodes: 1, mqtt: 'reject_qos2_publish: true' },
  async (stage) => {
    const will = { topic: 'a', payload: Buffer.from('x') };
    const refusals: [ProbeSettings, number | undefined, number][] = [
      [login('stranger'), 5, 0x87],
      [{ will: { ...will, topic: 'a/#' } }, undefined, 0x90],
      [{ will: { ...will, qos: 2 } }, 0x10, 0x9b],
    ];
    for (const [settings, old, modern] of refusals)
      assert.deepEqual(
        [await knock(stage, 'c', settings).ended(), await knock(stage, 'c', { ...settings, version: 5 }).ended()],
        [old, modern],
      );
    assert.equal(await knock(stage, 'c', { version: 5, properties: { authenticationMethod: 'SCRAM' } }).ended(), 0x8c);
    const record = JSON.stringify({ id: 'another' });
    await (await connect(stage, 'first')).disconnect();
    await stage.operator.admin.request(`$MQTT.sess.${shortHash('same hash')}`, record);
    assert.equal(await knock(stage, 'same hash').ended(), 2, 'the hash of the client id is taken');
    const raw: [what: string, bytes: string, code: number | undefined][] = [
      ['level 6', '10 0c 0004 4d515454 06 02 0000 0000', 1],
      ['the name of 3.1 with level 4', '10 0e 0006 4d5149736470 04 02 0000 0000', 1],
      ['level 5 as a bridge', '10 0c 0004 4d515454 85 02 0000 0000', 1],
      ['an empty id without a clean session', '10 0c 0004 4d515454 04 00 0000 0000', 2],
      ['the reserved flag', '10 0c 0004 4d515454 04 03 0000 0000', undefined],
      ['another packet first', 'c0 00', undefined],
      ['silence', '', undefined],
    ];
    for (const [what, bytes, code] of raw) {
      const probe = new Probe(stage);
      probe.wire.write(hex(bytes));
      assert.equal(await probe.ended(), code, what);
    }
    const { properties } = (await connect(stage, '', { version: 5 })).connack!;
    assert.match(properties!.assignedClientIdentifier!, /^\w{22}$/);
    assert.deepEqual([properties!.maximumQoS, properties!.maximumPacketSize], [1, 2 ** 20]);
  },
);

scenario('a CONNECT that announces more than max_payload is refused before its body arrives', SMALL, async (stage) => {
  const probe = new Probe(stage);
  const startedMs = stage.world.nowMs;
  probe.wire.write(hex('10 80 20 0004 4d515454'));
  await probe.ended();
  assert.ok(stage.world.nowMs - startedMs < QUIET_MS);
});

scenario('a bad packet ends the connection with its reason code, and with a line in the log', ONE, async (stage) => {
  const packets: [logged: string, bytes: string, code: number][] = [
    ['more than four bytes', '30 ff ff ff ff 01', 0x81],
    ['the packet id is 0', '32 06 0001 61 0000 00', 0x82],
    ['QoS 3', '36 06 0001 61 0001 00', 0x81],
    ['has a wildcard', '30 04 0001 23 00', 0x90],
    ['invalid UTF-8', '30 04 0001 ff 00', 0x81],
    ['neither a topic nor a known alias', '30 06 0000 03 230001', 0x82],
    ['topic alias 0', '30 07 0001 61 03 230000', 0x94],
    ['more than 1048576', '30 ff ff 7f', 0x95],
    ['a second CONNECT', '10 00', 0x82],
    ['wrong flags', '80 07 0001 00 0001 61 00', 0x81],
    ['has No Local', '82 10 0001 00 000a 2473686172652f672f61 04', 0x82],
    ['gives an expiry', 'e0 07 00 05 11 00000001', 0x82],
  ];
  for (const [logged, bytes, code] of packets) {
    const probe = await connect(stage, 'c', { version: 5 });
    probe.wire.write(hex(bytes));
    assert.equal(await probe.ended(), code, logged);
    assert.ok(
      [...probe.node.logged].some((line) => line.includes(logged)),
      logged,
    );
    await stage.world.sleep(11_000);
  }
  const flood = await connect(stage, 'c', { version: 5 });
  for (let sent = 0; sent <= flood.connack!.properties!.receiveMaximum!; sent++) flood.send('a', '', { qos: 2 });
  assert.equal(await flood.ended(), 0x93);
});

scenario(
  'packets before CONNACK count, byte by byte too, and also if the client closes right after them',
  ONE,
  async (stage) => {
    const watcher = await connect(stage, 'watcher');
    await watcher.subscribe({ t: 1 });
    for (const isBytewise of [false, true]) {
      const { wire } = new Probe(stage);
      const message = { cmd: 'publish', topic: 't', qos: 1, dup: false, retain: false } as const;
      const bytes = Buffer.concat([
        wire.encode(wire.connectPacket({ clientId: 'hasty', will: { topic: 't', payload: Buffer.from('will') } })),
        wire.encode({ ...message, payload: '1', messageId: 1 }),
        wire.encode({ cmd: 'subscribe', messageId: 2, subscriptions: [{ topic: 'other', qos: 1 }] }),
        wire.encode({ ...message, payload: '2', messageId: 3 }),
        wire.encode({ cmd: 'disconnect' }),
      ]);
      for (const piece of isBytewise ? Array.from(bytes, (byte) => Buffer.of(byte)) : [bytes]) {
        wire.write(piece);
        if (isBytewise) await stage.world.sleep(1);
      }
      wire.close();
      assert.deepEqual(await watcher.messages(), ['t=1 q1', 't=2 q1']);
    }
  },
);

scenario(
  'a backlog of large messages waits in its stream, and reaches a slow client whole and in order, beside stuck ones with #',
  { nodes: 3, mqtt: '', ...THIRD_TIER },
  async (stage) => {
    const devices = await Promise.all([0, 1].map((at) => connect(stage, `slow${at}`, { at })));
    for (const device of devices) await device.subscribe({ t: 1 });
    const publisher = await connect(stage, 'publisher', { at: 2 });
    const stuck = await Promise.all([0, 1, 2].map((at) => connect(stage, `stuck${at}`, { at })));
    for (const each of stuck) await each.subscribe({ '#': 0 });
    const numbers = Array.from({ length: 24 }, (_, at) => at);
    for (const { wire } of [...devices, ...stuck]) wire.pause();
    for (const number of numbers) await publisher.publish('t', Buffer.alloc(500_000, number), { qos: 1 });
    for (const device of devices) {
      device.wire.resume();
      assert.deepEqual(
        (await device.drain()).map(({ payload }) => payload[0]),
        numbers,
      );
    }
    for (const { wire } of stuck) wire.close();
    for (const node of stage.world.nodes)
      await stage.eventually('the memory is released', () => node.bytesInTransit().length === 0);
  },
);
