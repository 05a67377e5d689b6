/** Tests what permissions mean for the publishes that the broker makes later, and for other users' sessions. */
import assert from 'node:assert/strict';
import { shortHash } from '../../src/base/text/short-hash.ts';
import { addConsumer, addStream, api, streamInfo } from '../sim/clients/jetstream.ts';
import { scenario } from '../sim/scenario.ts';
import type { Stage } from '../sim/stage.ts';
import { MQTT_PORT } from '../sim/world.ts';
import { connect, knock, LASTING, login } from './probe.ts';

const user = (name: string, permissions = ''): string =>
  `{ user: ${name}, password: secret, permissions { ${permissions} } }`;
const USERS = [
  user('owner'),
  user('leaving'),
  user('half', 'subscribe { deny: "jobs.secret" }'),
  user('mute', 'publish { deny: ">" }'),
  user('helper', 'publish { deny: ["out.>", "$JS.>"] }, allow_responses: true'),
  user('plant', 'publish: "spBv1//0.>"'),
  user('hidden', 'publish { deny: "$sparkplug.>" }'),
];
const ONE = { nodes: 1, mqtt: '', accounts: `HOME { jetstream: enabled, users: [${USERS.join(', ')}] }` };
const THREE = { ...ONE, nodes: 3 };
const as = (name: string, settings = {}) => ({ ...login(name), ...settings });

function removeLeaving({ world }: Stage): void {
  for (const node of world.nodes) node.reload((config) => config.replace(`${user('leaving')},`, ''));
}

scenario("another node doesn't publish the will of a user that is gone, and says so", THREE, async (stage) => {
  const watcher = await connect(stage, 'watcher', as('owner', { at: 1 }));
  await watcher.subscribe({ 'will/#': 1 });
  for (const name of ['owner', 'leaving'])
    await connect(stage, name, as(name, { will: { topic: `will/${name}`, payload: Buffer.from('gone'), qos: 1 } }));
  stage.world.nodes[0]!.kill();
  removeLeaving(stage);
  await stage.world.sleep(10_000);
  assert.deepEqual(await watcher.messages(), ['will/owner=gone q1']);
  assert.ok(stage.world.nodes.some(({ logged }) => logged.has('mqtt.willDenied')));
});

scenario(
  'a reload says which retained messages it removes, and frees the sessions of that user',
  ONE,
  async (stage) => {
    const device = await connect(stage, 'lamp', as('leaving', LASTING));
    await device.subscribe({ 'jobs/+': 1 });
    await device.publish('state', 'on', { qos: 1, retain: true });
    removeLeaving(stage);
    await stage.eventually('the line', () => stage.world.nodes[0]!.logged.has('mqtt.retainedRemoved'));
    const successor = await connect(stage, 'lamp', as('half', LASTING));
    await successor.subscribe({ state: 1 });
    assert.deepEqual([successor.connack?.sessionPresent, await successor.messages()], [true, []]);
  },
);

scenario(
  'a user with fewer rights neither evicts a device nor takes what it has yet to publish',
  THREE,
  async (stage) => {
    const device = await connect(stage, 'meter', as('owner', LASTING));
    const messageId = device.send('reading', '7', { qos: 2 });
    await device.next('pubrec');
    await device.disconnect();
    const reader = await connect(stage, 'reader', as('owner'));
    await reader.subscribe({ reading: 1, 'jobs/+': 1 });
    for (const at of [0, 1]) {
      assert.equal(await knock(stage, 'meter', as('mute', { at, version: 5 })).ended(), 0x87);
      assert.equal(await knock(stage, 'reader', as('half', { at })).ended(), 5);
    }
    (await connect(stage, 'meter', as('owner', LASTING))).wire.send({ cmd: 'pubrel', messageId });
    assert.deepEqual(await reader.messages(), ['reading=7 q1']);
  },
);

scenario('a shared message waits for an absent member that may read it, and for no other', THREE, async (stage) => {
  const left = async (): Promise<number | undefined> =>
    (await streamInfo(stage.client('admin', { user: 'owner' }), '$MQTT_msgs'))?.state.messages;
  const half = await connect(stage, 'half', as('half', { at: 1 }));
  await half.subscribe({ '$share/g/jobs/+': 1 });
  const publisher = await connect(stage, 'publisher', as('owner'));
  await publisher.publish('jobs/secret', 'for no member', { qos: 1 });
  assert.deepEqual([await half.messages(), await left()], [[], 0]);
  const whole = await connect(stage, 'whole', as('owner', { ...LASTING, at: 2 }));
  await whole.subscribe({ '$share/g/jobs/+': 1 });
  await whole.disconnect();
  for (const topic of ['jobs/secret', 'jobs/open']) await publisher.publish(topic, 'x', { qos: 1 });
  assert.deepEqual(await half.messages(), ['jobs/open=x q1']);
  const back = await connect(stage, 'whole', as('owner', { ...LASTING, at: 2 }));
  await stage.world.sleep(6000);
  assert.deepEqual(await back.messages(), ['jobs/secret=x q1']);
});

scenario('allow_responses covers an answer of QoS 2, but no response topic that begins with $', ONE, async (stage) => {
  const asker = await connect(stage, 'asker', as('owner', { version: 5 }));
  const helper = await connect(stage, 'helper', as('helper', { version: 5 }));
  await Promise.all([asker.subscribe({ 'out/#': 2 }), helper.subscribe({ ask: 0 })]);
  const topics = ['out/answer', '$JS/API/STREAM/DELETE/ORDERS'];
  for (const responseTopic of topics) await asker.publish('ask', '?', { qos: 1, properties: { responseTopic } });
  await helper.drain();
  const codes = [];
  for (const topic of topics) codes.push(await helper.publish(topic, '!', { qos: 2 }));
  assert.deepEqual([codes, await asker.messages()], [[0, 0x87], ['out/answer=! q2']]);
});

scenario(
  'only a deny rule keeps the broker from retaining the certificate of a Sparkplug birth',
  ONE,
  async (stage) => {
    for (const name of ['plant', 'hidden'])
      await (await connect(stage, name, as(name))).publish(`spBv1.0/g/NBIRTH/${name}`, 'b', { qos: 1 });
    const host = await connect(stage, 'host', as('owner'));
    await host.subscribe({ '$sparkplug/#': 1 });
    assert.deepEqual(await host.messages(), ['$sparkplug/certificates/spBv1.0/g/NBIRTH/plant=b q1 retain']);
  },
);

scenario(
  'messages for an absent member hold up no others, and are bounded',
  { ...ONE, mqtt: 'max_ack_pending: 16, max_queued_messages: 40' },
  async (stage) => {
    const whole = await connect(stage, 'whole', as('owner', LASTING));
    const half = await connect(stage, 'half', as('half'));
    for (const member of [whole, half]) await member.subscribe({ '$share/g/jobs/+': 1 });
    await whole.disconnect();
    const publisher = await connect(stage, 'publisher', as('owner'));
    for (let n = 0; n < 100; n++) await publisher.publish('jobs/secret', `${n}`, { qos: 1 });
    await publisher.publish('jobs/open', 'x', { qos: 1 });
    await stage.world.sleep(1000);
    assert.deepEqual(await half.messages(), ['jobs/open=x q1']);
    const back = await connect(stage, 'whole', as('owner', LASTING));
    await stage.world.sleep(6000);
    assert.equal((await back.messages()).length, 16 + 40);
  },
);

scenario("another consumer's messages don't reach a shared subscription", ONE, async (stage) => {
  const member = await connect(stage, 'member', as('owner'));
  await member.subscribe({ '$share/g/jobs/+': 1 });
  const client = stage.client('worker', { user: 'owner' });
  const [name] = (await api<{ consumers: string[] }>(client, 'CONSUMER.NAMES.$MQTT_msgs'))!.consumers;
  await addStream(client, 'OWN', { subjects: ['0123456789.jobs.open'] });
  await addConsumer(client, 'OWN.w', {});
  await client.request('0123456789.jobs.open', 'forged');
  client.publish('$JS.API.CONSUMER.MSG.NEXT.OWN.w', '1', { reply: `$MQTT.sub.${name!}` });
  assert.deepEqual(await member.messages(), []);
});

const HUB = { ...ONE, jetstream: 'domain: hub', settings: 'leafnodes { port: 7422, compression: off }' };
const SITE = `leafnodes { remotes: [{ url: "nats://owner:secret@192.0.2.1:7422", compression: off }] }
  mqtt { listen: "192.0.2.50:${MQTT_PORT}", js_domain: hub }
  authorization { users: [${user('plug')}, ${user('leaving')}] }`;

scenario("a hub publishes the will that a site's earlier version has stored", HUB, async (stage) => {
  const watcher = await connect(stage, 'watcher', as('owner'));
  await watcher.subscribe({ state: 1 });
  const node = stage.world.addOutsider('site', '192.0.2.50', SITE);
  node.start();
  await stage.world.sleep(4000);
  await connect(stage, 'plug', as('plug', { node, will: { topic: 'state', payload: Buffer.from('off'), qos: 1 } }));
  node.kill();
  const admin = stage.client('admin', { user: 'owner' });
  const subject = `$MQTT.sess.hub.${shortHash('plug')}`;
  const stored = await api<{ message: { data: string } }>(admin, 'STREAM.MSG.GET.$MQTT_sess', {
    last_by_subj: subject,
  });
  const record = JSON.parse(atob(stored!.message.data)) as { millrace: { login: { site?: object } } };
  delete record.millrace.login.site;
  await admin.request(subject, JSON.stringify(record));
  await stage.world.sleep(15_000);
  assert.deepEqual(await watcher.messages(), ['state=off q1']);
});

scenario("a hub's reload leaves the retained messages of a site's user with the same name", HUB, async (stage) => {
  const site = stage.world.addOutsider('site', '192.0.2.50', SITE);
  site.start();
  await stage.world.sleep(4000);
  for (const node of [stage.world.nodes[0]!, site])
    await (await connect(stage, node.name, as('leaving', { node }))).publish(node.name, 'on', { qos: 1, retain: true });
  removeLeaving(stage);
  await stage.eventually('the line', () => stage.world.nodes[0]!.logged.has('mqtt.retainedRemoved'));
  const reader = await connect(stage, 'reader', as('owner'));
  await reader.subscribe({ '+': 0 });
  assert.deepEqual(await reader.messages(), ['site=on q0 retain']);
});
