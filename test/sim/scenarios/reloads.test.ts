/** Tests that clients at work notice nothing of a reload that changes every option but takes nothing from them. */
import assert from 'node:assert/strict';
import type { IPublishPacket } from 'mqtt-packet';
import { RULES } from '../../../src/config/reload.ts';
import { fetch } from '../clients/jetstream.ts';
import type { Message } from '../clients/message-reader.ts';
import { MqttWire } from '../clients/mqtt-wire.ts';
import { createStream, scenario } from '../scenario.ts';
import type { World } from '../world.ts';

/** The reload raises the numbers that are written as 7001, and turns the variable FLAG on. */
const CHANGING = {
  prepare({ nodes }: World): void {
    const cluster = `ping_interval: "20.7001s", ping_max: 7001, no_advertise: $FLAG, routes: [`;
    for (const node of nodes) {
      node.reload((config) =>
        `FLAG: false\n${config}`
          .replace('routes: [', cluster)
          .replace('user: node, password: secret', 'user: node, password: secret7001')
          .replace(/max_file_store: .*/, 'max_file_store: 7001MB, max_memory_store: 7001KB'),
      );
    }
  },
  settings: `max_connections: 7001, max_payload: 700100, max_control_line: 7001, ping_interval: 7001s, ping_max: 7001
    write_deadline: 7001s, server_tags: [tag7001], server_metadata: { key: value7001 }, max_traced_msg_len: 7001
    client_advertise: "192.0.2.1:7001", authorization { timeout: 7001 }, no_auth_user: spare7001, allow_non_tls: $FLAG
    feature_flags { hold_apply_level: $FLAG }
    debug: $FLAG, trace: $FLAG, trace_verbose: $FLAG, trace_headers: $FLAG, logtime: $FLAG, logtime_utc: $FLAG
    leafnodes { port: 7422, reconnect: 7001s, write_deadline: 7001s, authorization { timeout: 7001 }
      ping_interval: 7001s, ping_max: 7001
      remotes: [{ url: "nats://192.0.2.9:7001", account: SPARE7001 }]
    }`,
  jetstream: `balance_leaders: $FLAG, scrub_interval: 7001s, sick_leader_patience: 7001s
    limits { max_ack_pending: 7001, max_request_batch: 7001, duplicate_window: 7001s, default_max_consumers: 7001 }`,
  mqtt: `ack_wait: 7001s, max_ack_pending: 7001, js_api_timeout: 7001s, stream_replicas: 3
    consumer_inactive_threshold: 7001s, reject_qos2_publish: $FLAG, downgrade_qos2_subscribe: $FLAG
    max_queued_messages: 7001, max_queued_bytes: 7001KB, max_filters: 7001, max_message_age: 7001s
    max_session_expiry: 7001s, max_retained_messages: 7001, max_keep_alive: 7001s, no_auth_user: spare7001`,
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

/** All other options must change. So a new one fails this test until it has joined `CHANGING`. */
const UNCHANGED = [
  // Simulated servers have neither TLS nor files beside their store. conformance/tls.nightly.test.ts renews certificates.
  'tls, cluster tls, websocket tls, MQTT tls, leafnodes tls, resolver_tls',
  'pid_file, ports_file_dir, log_file, remote_syslog, syslog, log_format, console',
  // These exclude the accounts of this configuration. test/auth/ reloads them.
  'resolver, resolver_preload, authorization token, websocket authorization',
  // A start has used these, or another rule refuses their change.
  'jetstream prev_key, cluster name, MQTT host, MQTT port',
].flatMap((line) => line.split(', '));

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
  const changed = new Set<unknown>();
  for (const node of [...world.nodes, leaf]) {
    node.onLog = (event, fields) => {
      // No server has the address of the new route and the new remote.
      if (!JSON.stringify(fields).includes('192.0.2.9')) events.add(event);
      if (event === 'config.changed') changed.add((fields['facts'] as { option: string }).option);
    };
  }
  const answers = [asker, farAsker].flatMap((client) => ['work.nats', 'work.mqtt'].map((to) => client.request(to)));
  const pulled = fetch(world, asker, { consumer: 'JOBS.worker', batch: 1, expiresMs: 4000 });
  await stage.eventually('the requests have arrived', () => owed.length === 2 && owedByDevice.length === 2);
  const edit = (config: string): string =>
    config
      .replaceAll('7001', '7002')
      .replace('FLAG: false', 'FLAG: true')
      .replace('replicas: 3', 'replicas: 2')
      .replace('routes: [', 'routes: ["nats://192.0.2.9:6222", ');
  for (const node of world.nodes) node.reload(edit);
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
  const reloadable = [...RULES].filter((rule) => rule.reloadable).map(({ name }) => name);
  assert.deepEqual(
    reloadable.filter((option) => !changed.has(option) && !UNCHANGED.includes(option)),
    [],
  );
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

scenario(
  'connected clients get one INFO for each reload that changes it, and none for other reloads',
  {
    nodes: 3,
    settings: 'max_payload: 9000',
    accounts: 'SMALL { limits { max_payload: 1000 }, users: [{ user: small, password: secret }] }',
  },
  async (stage) => {
    const { world } = stage;
    const node = world.node('n1');
    const clients = [
      stage.client('plain', { node }),
      stage.client('limited', { node, user: 'small' }),
      stage.client('elsewhere', { node: world.node('n2') }),
    ];
    await world.sleep(1000);
    const told = async (field: string, change: (config: string) => string): Promise<unknown[][]> => {
      const values = clients.map((client) => {
        const own: unknown[] = [];
        client.onInfo = (info) => own.push(info[field]);
        return own;
      });
      node.reload(change);
      await world.sleep(1000);
      return values;
    };
    const limits = (server: number, account: number) => (config: string) =>
      config
        .replace(/(?<!\{ )max_payload: \d+/, `max_payload: ${server}`)
        .replace(/(?<=\{ max_payload: )\d+/, `${account}`);
    assert.deepEqual(await told('max_payload', limits(8000, 1000)), [[8000], [], []]);
    assert.deepEqual(await told('max_payload', limits(8000, 5000)), [[], [5000], []]);
    assert.deepEqual(await told('max_payload', limits(4000, 3000)), [[4000], [3000], []]);
    assert.deepEqual(await told('max_payload', (config) => `${config}\nmax_connections: 99`), [[], [], []]);
    const urls = await told('connect_urls', (config) => `${config}\nclient_advertise: "front.test:1234"`);
    for (const own of urls)
      assert.deepEqual(
        own.map((list) => String(list).includes('front.test:1234')),
        [true],
      );
    const hidden = await told('connect_urls', (config) => config.replace('routes: [', 'no_advertise: true, routes: ['));
    assert.deepEqual(hidden[0], [undefined]);
  },
);
