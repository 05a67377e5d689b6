/** Tests who gets a message, and how: topics, QoS, retained messages, the features of version 5, and NATS clients. */
import assert from 'node:assert/strict';
import { THIRD_TIER } from '../harness/seeds.ts';
import { api, streamInfo } from '../sim/clients/jetstream.ts';
import { createStream, scenario } from '../sim/scenario.ts';
import { connect, expectNothingLeft, LASTING, listen, login, QUIET_MS, textOf } from './probe.ts';

const ONE = { nodes: 1, mqtt: '' };
const THREE = { nodes: 3, mqtt: '' };
const QOS = [0, 1, 2] as const;

scenario(
  'each QoS of a publisher reaches each QoS of a subscriber on another node exactly once',
  THREE,
  async (stage) => {
    const subscribers = await Promise.all(
      QOS.map((qos) => connect(stage, `sub${qos}`, { at: 1, version: qos === 1 ? 5 : 4 })),
    );
    for (const qos of QOS) assert.deepEqual(await subscribers[qos]!.subscribe({ 'a/+': qos }), [qos]);
    for (const qos of QOS) {
      const absent = await connect(stage, `absent${qos}`, LASTING);
      await absent.subscribe({ 'a/+': qos });
      await absent.disconnect();
    }
    const { client, got } = await listen(stage, 'a.*');
    const publisher = await connect(stage, 'pub', { at: 2 });
    for (const qos of QOS) {
      await publisher.publish('a/b', `m${qos}`, { qos });
      for (const own of QOS)
        assert.deepEqual(await subscribers[own]!.messages(), [`a/b=m${qos} q${Math.min(qos, own)}`]);
    }
    assert.deepEqual(
      got.map(({ subject, reply, headers }) => [subject, reply, headers]),
      QOS.map((qos) => ['a.b', '', `NATS/1.0\r\nNmqtt-Pub:${qos}\r\n\r\n`]),
    );
    client.publish('a.c', 'nats');
    for (const each of subscribers) assert.deepEqual(await each.messages(), ['a/c=nats q0']);
    const kept = [[], ['a/b=m1 q1', 'a/b=m2 q1'], ['a/b=m1 q1', 'a/b=m2 q2']];
    for (const qos of QOS)
      assert.deepEqual(await (await connect(stage, `absent${qos}`, LASTING)).messages(), kept[qos]);
    const info = await api<{ config: { num_replicas: number } }>(stage.operator.admin, 'STREAM.INFO.$MQTT_msgs');
    assert.equal(info?.config.num_replicas, 3);

    await publisher.publish('kept', 'new', { qos: 1, retain: true });
    await subscribers[0]!.subscribe({ kept: 0 });
    assert.deepEqual(await subscribers[0]!.messages(), ['kept=new q0 retain'], 'set on one node, at once on another');
  },
);

scenario(
  'filters: # has its parent and no $ topic, blanks and stars are ordinary, bad ones are refused',
  ONE,
  async (stage) => {
    for (const qos of [0, 1] as const) {
      const [probe, publisher] = [await connect(stage, 'host.example.com'), await connect(stage, 'a b*>')];
      const received = async (filter: string, ...topics: string[]): Promise<string[]> => {
        await probe.subscribe({ [filter]: qos });
        for (const topic of topics) await publisher.publish(topic, '', { qos });
        const messages = await probe.drain();
        await probe.unsubscribe(filter);
        return messages.map(({ topic }) => topic);
      };
      assert.deepEqual(await received('a/#', 'a', 'a/', 'a/b/c', 'ab'), ['a', 'a/', 'a/b/c']);
      assert.deepEqual(await received('#', '$x', 'x/$y', '/'), ['x/$y', '/']);
      assert.deepEqual(await received('+/y', '$x/y', '/y'), ['/y']);
      assert.deepEqual(await received('$x/+', '$x/y'), ['$x/y']);
      assert.deepEqual(await received('living room/+', 'living room/é 1.5'), ['living room/é 1.5']);
      assert.deepEqual(await received('a/*', 'a/b', 'a/*'), ['a/*']);
      const refused = await probe.subscribe({ 'a#': qos, 'a/#/b': qos, 'a/+b': qos, ok: qos, '$MQTT/#': qos });
      assert.deepEqual(refused, [0x80, 0x80, 0x80, qos, 0x80]);
    }
  },
);

scenario(
  'a publish that follows a SUBSCRIBE of another client reaches it, without a wait for SUBACK',
  ONE,
  async (stage) => {
    const [probe, publisher] = [await connect(stage, 'sub'), await connect(stage, 'pub')];
    for (const [messageId, topic] of [
      [1, 'first'],
      [2, 'second'],
    ] as const) {
      probe.wire.send({ cmd: 'subscribe', messageId, subscriptions: [{ topic, qos: 1 }] });
      await stage.world.sleep(1);
      await publisher.publish(topic, 'x', { qos: 1 });
      await probe.next('suback');
      assert.deepEqual(await probe.messages(), [`${topic}=x q1`]);
    }
  },
);

scenario(
  'a session has 100 filters of QoS 1, and a new one gets nothing from before',
  { ...ONE, ...THIRD_TIER },
  async (stage) => {
    const [probe, keeper] = [
      await connect(stage, 'many', { ...LASTING, properties: { receiveMaximum: 1 } }),
      await connect(stage, 'keeper'),
    ];
    for (let at = 0; at < 100; at++) assert.deepEqual(await probe.subscribe({ [`f/${at}/#`]: 1 }), [1]);
    await keeper.subscribe({ old: 1 });
    for (const topic of ['f/0', 'f/99/x', 'old']) await keeper.publish(topic, 'early', { qos: 1 });
    const first = await probe.next('publish');
    await probe.subscribe({ old: 1 });
    await keeper.publish('old', 'late', { qos: 1 });
    assert.deepEqual(await probe.messages(), [], 'the receive maximum is 1');
    probe.wire.send({ cmd: 'puback', messageId: first.messageId! });
    assert.deepEqual(await probe.messages(), ['f/99/x=early q1', 'old=late q1']);
  },
);

scenario(
  'retained messages: replaced, deleted, 10,000 at once, and never after a newer live one',
  { ...ONE, ...THIRD_TIER },
  async (stage) => {
    const [publisher, probe] = [await connect(stage, 'pub'), await connect(stage, 'sub')];
    await probe.subscribe({ 'r/a': 2 });
    await publisher.publish('r/a', 'first', { qos: 1, retain: true });
    await publisher.publish('r/a', 'second', { qos: 2, retain: true });
    assert.deepEqual(await probe.messages(), ['r/a=first q1', 'r/a=second q2']);
    await probe.subscribe({ 'r/a': 1 });
    assert.deepEqual(await probe.messages(), ['r/a=second q1 retain']);
    await publisher.publish('r/a', '', { qos: 1, retain: true });
    assert.deepEqual(await probe.messages(), ['r/a= q1']);
    const late = await connect(stage, 'late');
    await late.subscribe({ 'r/#': 1 });
    assert.deepEqual(await late.messages(), []);
    assert.equal((await streamInfo(stage.operator.admin, '$MQTT_rmsgs'))?.state.messages, 0);

    for (let at = 0; at < 10_000; at++) publisher.send(`many/${at}`, 'old', { retain: true });
    await publisher.publish('many/last', 'old', { qos: 1, retain: true });
    await late.subscribe({ 'many/#': 1 });
    publisher.send('many/9999', 'live');
    const messages = await late.messages();
    assert.equal(new Set(messages).size, 10_002);
    assert.equal(messages.at(-1), 'many/9999=live q0');
  },
);

scenario(
  'version 5: properties arrive unchanged, live, stored and retained, and are headers for NATS',
  ONE,
  async (stage) => {
    const [publisher, probe, old] = [
      await connect(stage, 'pub', { version: 5 }),
      await connect(stage, 'sub', { version: 5 }),
      await connect(stage, 'old'),
    ];
    const { client, got } = await listen(stage, 'p');
    const properties = {
      payloadFormatIndicator: true,
      contentType: 'text/plain',
      responseTopic: 'answers/here',
      correlationData: Buffer.of(0, 255, 13, 10),
      userProperties: {
        'a: b': [' one\r\n', '100%'],
        'Nats-Expected-Last-Sequence': '77',
        'Nmqtt-Pub': '0',
        plain: 'é',
      },
    };
    const seen = async (): Promise<unknown> =>
      JSON.parse(JSON.stringify((await probe.drain()).map((each) => each.properties)));
    await Promise.all([probe.subscribe({ p: 2 }), old.subscribe({ p: 0 })]);
    for (const qos of QOS) {
      assert.equal(await publisher.publish('p', 'x', { qos, properties, retain: true }), 0);
      assert.deepEqual(await seen(), JSON.parse(JSON.stringify([properties])));
    }
    await probe.subscribe({ p: 1 });
    assert.deepEqual(await seen(), JSON.parse(JSON.stringify([properties])));
    assert.deepEqual(await old.messages(), ['p=x q0', 'p=x q0', 'p=x q0']);
    assert.match(got[0]!.headers, /\r\nContent-Type:text\/plain\r\n.*\r\na%3A%20b:100%\r\n/s);
    client.publish('p', 'y', { headers: { Trace: 'abc' } });
    assert.deepEqual(await seen(), [{ userProperties: { Trace: 'abc' } }]);
  },
);

scenario('version 5: requests go from a device to a NATS service and back, and the other way', ONE, async (stage) => {
  const device = await connect(stage, 'device', { version: 5 });
  const { client } = await listen(stage, 'unused');
  client.subscribe('time', ({ reply }) => {
    client.publish(reply, 'noon');
  });
  await createStream(stage, 'ASKED', { subjects: ['time'] });
  await device.subscribe({ 'back/+': 1, lamp: 0 });
  for (const qos of [0, 1] as const) {
    const correlationData = Buffer.from(`id ${qos}`);
    await device.publish('time', '?', { qos, properties: { responseTopic: 'back/1', correlationData } });
    const answers = await device.drain();
    assert.deepEqual(answers.map(textOf), ['back/1=noon q0'], 'no acknowledgement of the stream is among them');
    assert.deepEqual(answers[0]!.properties?.correlationData, correlationData);
  }
  const asked = client.request('lamp', 'on?');
  await device.publish((await device.next('publish')).properties!.responseTopic!, 'yes', { qos: 1 });
  assert.equal((await asked)?.payload, 'yes');
});

scenario(
  'version 5: subscription options and identifiers, aliases, expiry and the maximum packet size',
  ONE,
  async (stage) => {
    const probe = await connect(stage, 'options', { version: 5 });
    await probe.subscribe({ own: { qos: 1, nl: true }, flag: { qos: 1, rap: true } }, { subscriptionIdentifier: 7 });
    await probe.subscribe({ 'flag/#': { qos: 1, rh: 2 } }, { subscriptionIdentifier: 268_435_455 });
    for (const qos of [0, 1] as const) await probe.publish('own', 'x', { qos });
    await probe.publish('flag', 'x', { qos: 1, retain: true });
    const [both, ...rest] = await probe.drain();
    assert.deepEqual(
      [textOf(both!), both!.properties?.subscriptionIdentifier, rest],
      ['flag=x q1 retain', [7, 268_435_455], []],
    );
    for (const [filter, rh, count] of [
      ['flag', 1, 0],
      ['+', 1, 1],
      ['#', 2, 0],
      ['#', 0, 1],
    ] as const) {
      await probe.subscribe({ [filter]: { qos: 0, rh } });
      assert.equal((await probe.drain()).length, count, `retain handling ${rh} for ${filter}`);
    }
    assert.deepEqual(await probe.unsubscribe('+', '#', 'never'), [0, 0, 0x11]);

    const settings = { ...LASTING, properties: { ...LASTING.properties, topicAliasMaximum: 1, maximumPacketSize: 64 } };
    let small = await connect(stage, 'small', settings);
    await small.subscribe({ 's/+': 1 });
    await probe.publish('s/a', '1', { qos: 1, properties: { topicAlias: 3 } });
    await probe.publish('', 'x'.repeat(64), { qos: 1, properties: { topicAlias: 3 } });
    await probe.publish('', '2', { qos: 1, properties: { topicAlias: 3 } });
    await probe.publish('s/b', '3', { qos: 1 });
    const aliased = (await small.drain()).map((each) => [textOf(each), each.properties?.topicAlias]);
    assert.deepEqual(aliased, [
      ['s/a=1 q1', 1],
      ['=2 q1', 1],
      ['s/b=3 q1', undefined],
    ]);

    await small.disconnect();
    for (const seconds of [2, 60])
      await probe.publish(`s/${seconds}`, 'x', {
        qos: 1,
        retain: true,
        properties: { messageExpiryInterval: seconds },
      });
    await stage.world.sleep(10_000);
    small = await connect(stage, 'small', LASTING);
    const left = async (): Promise<unknown> =>
      (await small.drain()).map((each) => [each.topic, each.properties?.messageExpiryInterval]);
    assert.deepEqual(await left(), [['s/60', 50]]);
    await small.subscribe({ 's/+': 1 });
    assert.deepEqual(await left(), [['s/60', 50]]);
  },
);

scenario(
  'a shared subscription gives each message to one member, and ends with its last session',
  THREE,
  async (stage) => {
    const members = await Promise.all(
      [0, 1].map((at) => connect(stage, `member${at}`, { at, version: at === 0 ? 4 : 5 })),
    );
    const publisher = await connect(stage, 'pub', { at: 2 });
    await publisher.publish('jobs/kept', 'x', { qos: 1, retain: true });
    for (const member of members) assert.deepEqual(await member.subscribe({ '$share/g/jobs/#': 2 }), [1]);
    const { got } = await listen(stage, 'jobs.>', 'g');
    const all = async (): Promise<string[][]> => Promise.all(members.map((member) => member.messages()));
    for (let at = 0; at < 30; at++) publisher.send('jobs/a', `${at}`);
    const live = await all();
    assert.equal(live.flat().length + got.length, 30, 'NATS members of the queue group take their share of QoS 0');
    assert.ok(got.length > 0 && live.every(({ length }) => length > 0));

    for (let at = 0; at < 30; at++) await publisher.publish('jobs/a', `${at}`, { qos: 1 });
    const [done, dropped] = [await members[0]!.messages(), await members[1]!.messages({ acknowledges: false })];
    await stage.world.sleep(12_000);
    assert.deepEqual([done.length + dropped.length, await all()], [30, [[], []]], 'a slow member keeps its messages');
    members[1]!.wire.close();
    await stage.world.sleep(6000);
    assert.deepEqual((await members[0]!.messages()).sort(), dropped.sort());

    await publisher.publish('jobs/kept', '', { retain: true });
    for (const probe of [members[0]!, publisher]) await probe.disconnect();
    await expectNothingLeft(stage);
  },
);

scenario(
  'a NATS client sends with QoS 1 to an absent device, and sets and reads retained messages',
  ONE,
  async (stage) => {
    const { client } = await listen(stage, 'unused');
    const publish = async (subject: string, payload: string, headers = {}): Promise<unknown> =>
      JSON.parse((await client.request(subject, payload, { headers: { Via: 'nats', ...headers } }))!.payload);
    assert.deepEqual(
      await publish('$MQTT.pub.state', 'on', { 'Nmqtt-Retain': 1 }),
      { success: true },
      'before any device',
    );
    let device = await connect(stage, 'device', { clean: false });
    await device.subscribe({ cmd: 2, state: 1, raw: 1 });
    assert.deepEqual(await device.messages(), ['state=on q1 retain']);
    await device.disconnect();
    await publish('$MQTT.pub.cmd', 'one');
    await publish('$MQTT.pub.cmd', 'two', { 'Nmqtt-Pub': 2 });
    await publish('$MQTT.msgs.cmd', 'three', { 'Nmqtt-Pub': 1 });
    await publish('$MQTT.rmsgs.raw', 'four', { 'Nmqtt-RTopic': 'raw', 'Nmqtt-RFlags': 3 });
    device = await connect(stage, 'device', { clean: false });
    assert.deepEqual(await device.messages(), ['cmd=one q1', 'cmd=two q2', 'cmd=three q1']);
    await device.subscribe({ raw: 2 });
    assert.deepEqual(await device.messages(), ['raw=four q1 retain']);
    const read = await api<{ message: { data: string } }>(client, 'STREAM.MSG.GET.$MQTT_rmsgs', {
      last_by_subj: '$MQTT.rmsgs.state',
    });
    assert.equal(atob(read!.message.data), 'on');
  },
);

scenario("PUBACK waits for a user's stream, whose refusal is not hidden", ONE, async (stage) => {
  await createStream(stage, 'FULL', { subjects: ['full'], max_msgs: 2, discard: 'new' });
  await createStream(stage, 'SILENT', { subjects: ['silent'], no_ack: true });
  const [old, probe] = [await connect(stage, 'old'), await connect(stage, 'new', { version: 5 })];
  const withId = { qos: 1, properties: { userProperties: { 'Nats-Msg-Id': 'same' } } } as const;
  assert.deepEqual([await probe.publish('full', 'a', withId), await probe.publish('full', 'a', withId)], [0, 0]);
  assert.deepEqual(
    [await probe.publish('full', 'b', { qos: 2 }), await probe.publish('full', 'c', { qos: 1 })],
    [0, 0x97],
  );
  assert.equal(await probe.publish('silent', 'a', { qos: 1 }), 0);
  const kept = await connect(stage, 'kept', LASTING);
  assert.equal(await kept.publish('full', 'held', { qos: 2 }), 0x97);
  await createStream(stage, 'SMALL', { subjects: ['small'], max_msg_size: 100 });
  const sizes = [
    await kept.publish('small', 'x'.repeat(101), { qos: 2 }),
    await kept.publish('small', 'x', { qos: 2 }),
  ];
  assert.deepEqual(sizes, [0x83, 0], 'a refusal that can be foreseen comes in PUBREC');
  const lasting = await connect(stage, 'lasting', { clean: false });
  lasting.send('full', 'held', { qos: 2 });
  assert.equal(await lasting.ended(), undefined, '3.1.1 closes without PUBREC');
  old.send('full', 'd', { qos: 1 });
  assert.equal(await old.ended(), undefined, '3.1.1 closes without PUBACK');
  for (const [stream, count] of [
    ['FULL', 2],
    ['SILENT', 1],
  ] as const)
    assert.equal((await streamInfo(stage.operator.admin, stream))?.state.messages, count);
});

const ACCOUNTS = `
  FARM { jetstream: enabled, exports: [{ stream: ">" }, { service: "orders.*" }], mappings: { "old.*": "ok.$1", "orders.*": "todo.$1" }, users: [
    { user: farmer, password: secret }
    { user: limited, password: secret, permissions: {
      publish: ["ok.>"], subscribe: { allow: ["ok", "ok.>", "half.>", "ask"], deny: ["ok.secret"] }, allow_responses: true } }
  ] }
  SHOP { jetstream: enabled, users: [{ user: shop, password: secret }]
    imports: [{ stream: { account: FARM, subject: ">" }, prefix: farm }
      { service: { account: FARM, subject: "orders.*" }, to: "buy.*" }] }
  BARE { users: [{ user: bare, password: secret }] }`;

scenario(
  'permissions hold for publishes, wills and filters, and for denied subjects on every way',
  { ...ONE, accounts: ACCOUNTS },
  async (stage) => {
    const farmer = await connect(stage, 'farmer', { ...login('farmer'), version: 5 });
    await farmer.subscribe({ 'no/#': 1 });
    for (const topic of ['ok/open', 'ok/secret']) await farmer.publish(topic, 'kept', { qos: 1, retain: true });
    const will = { topic: 'no/will', payload: Buffer.from('x'), qos: 1 } as const;
    const limited = await connect(stage, 'limited', { ...login('limited'), will });
    assert.deepEqual(await limited.subscribe({ 'half/#': 1, 'ok/#': 1, other: 0 }), [0x80, 1, 0x80]);
    for (const qos of [0, 1] as const)
      for (const topic of ['ok/secret', 'old/mapped']) await farmer.publish(topic, 'x', { qos });
    assert.deepEqual(await limited.messages(), ['ok/open=kept q1 retain', 'ok/mapped=x q0', 'ok/mapped=x q1']);
    for (const qos of QOS) await limited.publish('no/way', 'x', { qos, retain: true });
    limited.wire.close();
    const modern = await connect(stage, 'modern', { ...login('limited'), version: 5 });
    assert.deepEqual(
      [await modern.publish('no/way', 'x', { qos: 1 }), await modern.publish('no/way', 'x', { qos: 2 })],
      [0x87, 0x87],
    );
    await farmer.subscribe({ 'no/#': 1 });
    assert.deepEqual(await farmer.messages(), []);

    await modern.subscribe({ ask: 1 });
    await farmer.publish('ask', '?', { qos: 1, properties: { responseTopic: 'no/answer' } });
    await modern.drain();
    const answers = [
      await modern.publish('no/answer', '1', { qos: 1 }),
      await modern.publish('no/answer', '2', { qos: 1 }),
    ];
    assert.deepEqual(answers, [0, 0x87], 'allow_responses lets one answer through');
  },
);

scenario('QoS 1 and 2 cross an import, also to an absent session', { ...ONE, accounts: ACCOUNTS }, async (stage) => {
  const settings = { ...login('shop'), clean: false };
  let shop = await connect(stage, 'same id', settings);
  const farmer = await connect(stage, 'same id', login('farmer'));
  await shop.subscribe({ 'farm/+': 2 });
  for (const qos of QOS) await farmer.publish('milk', 'x', { qos });
  assert.deepEqual(await shop.messages(), ['farm/milk=x q0', 'farm/milk=x q1', 'farm/milk=x q2']);
  await shop.disconnect();
  await farmer.publish('eggs', 'y', { qos: 1 });
  await stage.world.sleep(QUIET_MS);
  shop = await connect(stage, 'same id', settings);
  assert.deepEqual(await shop.messages(), ['farm/eggs=y q1']);
  await assert.rejects(connect(stage, 'x', login('bare')), { actual: 3 }, 'an account without JetStream');
});

scenario('QoS 1 and 2 follow a service import and its mappings', { ...ONE, accounts: ACCOUNTS }, async (stage) => {
  const farmer = await connect(stage, 'farmer', login('farmer'));
  const shop = await connect(stage, 'shop', login('shop'));
  await farmer.subscribe({ 'todo/+': 2 });
  for (const qos of QOS) await shop.publish('buy/milk', 'x', { qos });
  assert.deepEqual(await farmer.messages(), ['todo/milk=x q0', 'todo/milk=x q1', 'todo/milk=x q2']);
});

scenario(
  'Sparkplug: a birth is retained as a certificate, and a death gets the time of its delivery',
  ONE,
  async (stage) => {
    const host = await connect(stage, 'host');
    await host.subscribe({ '$sparkplug/#': 1, 'spBv1.0/+/NDEATH/+': 1 });
    const will = { topic: 'spBv1.0/g/NDEATH/edge', payload: Buffer.of(0x08, 1, 0x18, 5), qos: 1 } as const;
    const edge = await connect(stage, 'edge', { will });
    await edge.publish('spBv1.0/g/DBIRTH/edge/pump 1', 'born', { qos: 1 });
    const certificate = ['$sparkplug/certificates/spBv1.0/g/DBIRTH/edge/pump 1=born q1 retain'];
    assert.deepEqual(await host.messages(), certificate);
    await host.subscribe({ '$sparkplug/#': 1 });
    assert.deepEqual(await host.messages(), certificate);
    edge.wire.close();
    const death = Buffer.from((await host.next('publish')).payload);
    assert.deepEqual([death.length, death[0], ...death.subarray(-2)], [9, 0x08, 0x18, 5]);
  },
);

scenario('many devices and clients get a burst of all kinds of messages whole, and in order', ONE, async (stage) => {
  const devices = await Promise.all(
    Array.from({ length: 9 }, (_, at) => connect(stage, `crowd${at}`, { version: at % 2 === 0 ? 4 : 5 })),
  );
  for (const [at, device] of devices.entries())
    await device.subscribe({ [at < 2 ? '#' : 'a/+']: at % 3 === 0 ? 1 : 0 });
  const clients = [await listen(stage, 'a.*'), await listen(stage, 'a.*')];
  const publisher = await connect(stage, 'pub');
  const sent = Array.from({ length: 120 }, (_, at) => ({
    topic: at % 31 === 30 ? 'a/needs escapes' : `a/${at % 3}`,
    payload: `${at}`.padEnd(at % 17 === 16 ? 3000 : 200, '.'),
    qos: at % 50 === 49 ? (1 as const) : (0 as const),
  }));
  for (const { topic, payload, qos } of sent) publisher.send(topic, payload, { qos });
  await stage.world.sleep(QUIET_MS);
  const expected = sent.map(({ topic, payload }) => `${topic}=${payload}`);
  for (const device of devices) {
    const packets = await device.drain();
    assert.deepEqual(
      packets.map(({ topic, payload }) => `${topic}=${payload.toString()}`),
      expected,
    );
  }
  for (const { got } of clients)
    assert.deepEqual(
      got.map(({ payload }) => payload),
      sent.map(({ payload }) => payload),
    );
});
