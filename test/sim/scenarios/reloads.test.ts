/** Tests that clients at work notice nothing of a reload that changes every option but takes nothing from them. */
import assert from 'node:assert/strict';
import type { IPublishPacket } from 'mqtt-packet';
import { fetch } from '../clients/jetstream.ts';
import type { Message } from '../clients/message-reader.ts';
import { MqttWire } from '../clients/mqtt-wire.ts';
import { createStream, scenario } from '../scenario.ts';

/** Each reload raises the numbers that are written as 7001. */
const CHANGING = {
  settings: `max_connections: 7001, max_payload: 700100, max_control_line: 7001, ping_interval: 7001s, ping_max: 7001
    write_deadline: 7001s, server_tags: [tag7001], server_metadata: { key: value7001 }, max_traced_msg_len: 7001
    client_advertise: "192.0.2.1:7001", authorization { timeout: 7001 }
    leafnodes { port: 7422, reconnect: 7001, write_deadline: 7001s }`,
  jetstream: 'limits { max_ack_pending: 7001, max_request_batch: 7001, duplicate_window: 7001s }',
  mqtt: 'ack_wait: 7001s, max_ack_pending: 7001, max_queued_messages: 7001, max_retained_messages: 7001',
  app: `mappings: { old: new7001 }, limits: { max_connections: 7001, max_subscriptions: 7001 }
    imports: [{ service: { account: SHOP, subject: "work.*" } }, { stream: { account: SHOP, subject: news7001 } }]`,
  accounts: `SPARE7001 { users: [{ user: spare7001, password: secret }] }
    SHOP { jetstream: { max_streams: 7001 }
      exports: [{ service: "work.*", response_threshold: 7001s }, { stream: news7001 }]
      users: [{ user: service, password: secret, permissions: {
        subscribe: ["work.*", "_INBOX.>", more7001], allow_responses: { max: 1, expires: 7001s }
      } }]
    }`,
};

scenario('a reload of all options leaves the work in progress alone', { nodes: 3, ...CHANGING }, async (stage) => {
  const { world, operator } = stage;
  await stage.addStream('JOBS', {});
  await stage.addConsumer('JOBS.worker', { ack_policy: 'explicit' });
  await createStream(stage, 'COPY', { mirror: { name: 'JOBS' } });
  const [asker, service] = [stage.client('asker'), stage.client('service', { user: 'service' })];
  const owed: Message[] = [];
  service.subscribe('work.nats', (request) => owed.push(request));

  const owedByDevice: IPublishPacket[] = [];
  const device = new MqttWire(
    world,
    { node: world.nodes[0]!, name: 'device', version: 5 },
    { packet: (packet) => packet.cmd === 'publish' && owedByDevice.push(packet), ended: () => undefined },
  );
  device.send(device.connectPacket({ clientId: 'device', username: 'service' }));
  device.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 'work/mqtt', qos: 0 }] });

  const leaf = world.addOutsider(
    'leaf',
    '192.0.2.50',
    'leafnodes { remotes: [{ url: "nats://app:secret@192.0.2.1:7422" }] }',
  );
  leaf.start();
  const farAsker = stage.client('far', { node: leaf, stays: true });
  await world.sleep(3000);

  const events = new Set<string>();
  for (const node of [...world.nodes, leaf]) node.onLog = (event) => events.add(event);
  const answers = [asker, farAsker].flatMap((client) => ['work.nats', 'work.mqtt'].map((to) => client.request(to)));
  const pulled = fetch(world, asker, { consumer: 'JOBS.worker', batch: 1, expiresMs: 4000 });
  await stage.eventually('the requests have arrived', () => owed.length === 2 && owedByDevice.length === 2);
  for (const node of world.nodes) node.reload((config) => config.replaceAll('7001', '7002'));
  await world.sleep(500);

  for (const { reply } of owed) service.publish(reply, 'done');
  for (const { properties } of owedByDevice) {
    device.send({
      cmd: 'publish',
      topic: properties!.responseTopic!,
      payload: 'done',
      qos: 0,
      dup: false,
      retain: false,
    });
  }
  operator.admin.publish('JOBS', 'job');
  assert.deepEqual(
    (await Promise.all(answers)).map((answer) => answer?.payload),
    ['done', 'done', 'done', 'done'],
  );
  assert.deepEqual(
    (await pulled).map(({ payload }) => payload),
    ['job'],
  );
  assert.deepEqual(
    [asker, farAsker, service].map(({ connections }) => connections),
    [1, 1, 1],
  );
  assert.ok(device.isOpen);
  assert.deepEqual([...events].sort(), ['config.changed', 'config.reloaded']);
});

scenario(
  'a stream that finds no room is told that a removed account still reserves it',
  { nodes: 1, accounts: 'GONE { jetstream: enabled, users: [{ user: gone, password: secret }] }' },
  async (stage) => {
    const [node] = stage.world.nodes;
    const large = { max_bytes: 600 * 2 ** 20 };
    const tenant = stage.client('tenant', { user: 'gone' });
    await createStream(stage, 'OLD', large, tenant);
    tenant.close();
    node!.reload((config) => config.replace(/GONE .*/, ''));
    assert.ok(node!.logged.has('account.streamsLeft'));
    const refusal = await stage.operator.admin.request(
      '$JS.API.STREAM.CREATE.NEW',
      JSON.stringify({ name: 'NEW', ...large }),
    );
    assert.match(refusal!.payload, /10047.*still reserve room, until a system user sends \$JS.API.ACCOUNT.PURGE/);
    assert.doesNotMatch(refusal!.payload, /GONE/);
    await stage.operator.system.request('$JS.API.ACCOUNT.PURGE.GONE');
    await createStream(stage, 'NEW', large);
  },
);
