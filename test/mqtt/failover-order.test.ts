/** Tests that a failing leader neither reorders a device's messages nor makes the broker double them. */
import assert from 'node:assert/strict';
import { api, settledMembers, storedPayloads } from '../sim/clients/jetstream.ts';
import { createStream, leaderOf, scenario } from '../sim/scenario.ts';
import { cutOneWay, stallDisk } from '../sim/sick/ailments.ts';
import type { Stage } from '../sim/stage.ts';
import { connect, LASTING } from './probe.ts';

/** The first message fills a submission, so the second one goes into the next. */
const PAYLOADS = ['1'.repeat(300_000), '2'];

/** Creates the stream S, and connects a device to a node that doesn't lead it. */
async function deviceBesideLeader(stage: Stage, replicas: number) {
  await connect(stage, 'first');
  await createStream(stage, 'S', { subjects: ['t'], num_replicas: replicas });
  const leader = await leaderOf(stage, 'S');
  const node = stage.world.nodes.find((each) => each !== leader)!;
  return { leader, node, device: await connect(stage, 'device', { node }) };
}

for (const stream of ['$MQTT_msgs', 'S']) {
  const title = `${stream} stores a batch in order after its leader has lost the first message and refused the second`;
  scenario(title, { nodes: 3, mqtt: '' }, async (stage) => {
    const { world, operator } = stage;
    if (stream === 'S') await createStream(stage, 'S', { subjects: ['t'], num_replicas: 3 });
    const reader = await connect(stage, 'reader', LASTING);
    await reader.subscribe({ t: 1 });
    await reader.disconnect();
    const members = await stage.eventually('the stream is settled', () => settledMembers(operator.admin, stream));
    const [leader, ...others] = members.map((name) => world.node(name));
    const device = await connect(stage, 'device', { node: leader });

    // The cut keeps the first message from the followers, and the stall keeps the second out of the leader's log.
    const endFaults = [
      stallDisk(stage, leader!),
      ...others.flatMap(({ host }) => [world.network.cut(leader!.host, host), world.network.cut(host, leader!.host)]),
    ];
    const packets = PAYLOADS.map((payload, at) =>
      device.wire.encode({ cmd: 'publish', topic: 't', payload, qos: 1, messageId: at + 1, retain: false, dup: false }),
    );
    device.wire.write(Buffer.concat(packets));
    await world.sleep(1500);
    for (const end of endFaults) end();
    for (const id of [1, 2]) assert.equal((await device.next('puback')).messageId, id);

    assert.notEqual(
      (await stage.eventually('it is settled again', () => settledMembers(operator.admin, stream)))[0],
      leader!.name,
    );
    const stored =
      stream === 'S'
        ? await storedPayloads(operator.admin, 'S')
        : (await (await connect(stage, 'reader', LASTING)).drain()).map(({ payload }) => payload.toString());
    // QoS 1 may repeat a message.
    assert.deepEqual([...new Set(stored.map((payload) => payload[0]))], ['1', '2']);
  });
}

for (const isLost of [true, false]) {
  const fate = isLost ? 'was lost on its way to the leader' : 'has found no leader';
  scenario(`a message that ${fate} is stored once after a long outage`, { nodes: 3, mqtt: '' }, async (stage) => {
    const { world, operator } = stage;
    const { leader, node, device } = await deviceBesideLeader(stage, 1);

    const mend = world.network.cut(node.host, leader.host);
    let acknowledged = isLost ? device.publish('t', 'x', { qos: 1 }) : undefined;
    await world.sleep(150);
    leader.kill();
    mend();
    await world.sleep(100);
    acknowledged ??= device.publish('t', 'x', { qos: 1 });
    // The broker's own repetition is due after 2.5 s, and the node waits 4 s for a leader.
    await world.sleep(2900);
    leader.start();
    await acknowledged;
    await world.sleep(2000);
    assert.deepEqual(await storedPayloads(operator.admin, 'S'), ['x']);
  });
}

for (const timeout of ['5s', '10s']) {
  const title = `a batch behind QoS 0 keeps its order if a former leader doesn't hear its node, with a timeout of ${timeout}`;
  scenario(title, { nodes: 3, mqtt: `js_api_timeout: "${timeout}"` }, async (stage) => {
    const { world, operator } = stage;
    await connect(stage, 'first');
    await createStream(stage, 'S', { subjects: ['t'], num_replicas: 3 });
    const members = await stage.eventually('S is settled', () => settledMembers(operator.admin, 'S'));
    const [leader, node] = members.map((name) => world.node(name));
    const device = await connect(stage, 'device', { node });

    const mend = cutOneWay(stage, { from: node!, to: leader! });
    const packets = ['0', ...PAYLOADS, '3'].map((payload, at) =>
      device.wire.encode({
        cmd: 'publish',
        topic: 't',
        payload,
        qos: at === 0 ? 0 : 1,
        messageId: at,
        retain: false,
        dup: false,
      }),
    );
    device.wire.write(Buffer.concat(packets));
    for (const id of [1, 2, 3]) assert.equal((await device.next('puback')).messageId, id);
    const stored = await storedPayloads(operator.admin, 'S');
    assert.deepEqual(
      stored.map((payload) => payload[0]),
      ['1', '2', '3'],
    );
    mend();
  });
}

scenario(
  'a lost message is not repeated ahead of one that waits for a leader',
  { nodes: 3, mqtt: '' },
  async (stage) => {
    const { world, operator } = stage;
    const { leader, node, device } = await deviceBesideLeader(stage, 1);
    await device.publish('other', 'x', { qos: 1, retain: true });
    await stage.eventually("the device's node leads the retained messages", async () => {
      if ((await settledMembers(operator.admin, '$MQTT_rmsgs'))?.[0] === node.name) return true;
      await api(operator.admin, 'STREAM.LEADER.STEPDOWN.$MQTT_rmsgs', { placement: { preferred: node.name } });
      return false;
    });

    // All messages wait for the retained copy of the first, and then leave together, in two submissions. The message
    // of QoS 0 keeps the node from repeating the second submission, while the first waits for a leader.
    const mend = world.network.cut(node.host, leader.host);
    const packets = [...PAYLOADS, '0'].map((payload, at) => {
      const qos = payload === '0' ? 0 : 1;
      return device.wire.encode({
        cmd: 'publish',
        topic: 't',
        payload,
        qos,
        messageId: at + 1,
        retain: at === 0,
        dup: false,
      });
    });
    device.wire.write(Buffer.concat(packets));
    await world.sleep(150);
    leader.kill();
    mend();
    await world.sleep(3900);
    leader.start();
    for (const id of [1, 2]) assert.equal((await device.next('puback')).messageId, id);
    const stored = await storedPayloads(operator.admin, 'S');
    assert.deepEqual(
      stored.map((payload) => payload[0]),
      ['1', '2'],
    );
  },
);

scenario(
  "a NATS publish behind a device's gets the answer of a former leader",
  { nodes: 3, mqtt: '' },
  async (stage) => {
    const { world } = stage;
    const { leader, node, device } = await deviceBesideLeader(stage, 3);
    const [publisher, admin] = [stage.client('publisher', { node }), stage.client('admin', { node: leader })];
    await Promise.all([publisher.connected(), admin.connected()]);
    await world.sleep(500);

    const mend = cutOneWay(stage, { from: node, to: leader });
    device.send('t', 'device', { qos: 1 });
    await world.sleep(3);
    const answer = publisher.request('t', 'client');
    await world.sleep(3);
    const preferred = world.nodes.find((each) => each !== leader && each !== node)!.name;
    void admin.request('$JS.API.STREAM.LEADER.STEPDOWN.S', JSON.stringify({ placement: { preferred } }));
    await world.sleep(1500);
    mend();
    assert.notEqual(await answer, undefined);
    assert.deepEqual(await storedPayloads(stage.operator.admin, 'S'), ['device', 'client']);
  },
);

for (const isBehindDevice of [false, true]) {
  const title = `a NATS publish with an id${isBehindDevice ? ', behind QoS 2,' : ''} is repeated although one without follows`;
  scenario(title, { nodes: 3, mqtt: 'js_api_timeout: "10s"' }, async (stage) => {
    const { leader, node, device } = await deviceBesideLeader(stage, 3);
    const publisher = stage.client('publisher', { node });
    await publisher.connected();
    await device.publish('t', 'early', { qos: 2 });
    await stage.world.sleep(500);

    const mend = cutOneWay(stage, { from: node, to: leader });
    if (isBehindDevice) device.send('t', 'device', { qos: 2 });
    await stage.world.sleep(3);
    const answer = publisher.request('t', 'first', { headers: { 'Nats-Msg-Id': 'first' } });
    await stage.world.sleep(3);
    void publisher.request('t', 'second');
    assert.notEqual(await answer, undefined);
    mend();
  });
}
