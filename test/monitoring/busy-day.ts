/**
 * A load that uses every feature with a metric, and causes the small troubles that the dashboards' panels should show.
 */
import { MqttWire } from '../sim/clients/mqtt-wire.ts';
import type { Incident, Scene } from './incidents.ts';

export const BUSY_DAY: Omit<Incident, 'title' | 'fires'> = {
  world: { nodes: 3, mqtt: '', settings: 'write_deadline: 1s' },
  async play(scene) {
    for (const node of scene.world.nodes) {
      node.kill();
      node.reload((config) => config.replace('jetstream: enabled', 'jetstream { max_file: 500MB }'));
      node.start();
    }
    await scene.stage.healthy();
    await scene.minutes(1);
    await useStreams(scene);
    await useDevices(scene);
    await readSlowly(scene);
    await scene.minutes(1, () => scene.work('+TERM', 1));

    // So much that the log is cut, and a new replica needs a snapshot.
    await scene.stream('LATEST', { num_replicas: 3, max_msgs: 1 });
    await scene.stage.addConsumer('LATEST.behind', { ack_wait: 3600e9 });
    await scene.publish('LATEST', 2);
    await scene.client.request('$JS.API.CONSUMER.MSG.NEXT.LATEST.behind', '1');
    await scene.minutes(1);
    for (let count = 0; count < 40; count++) await scene.publish('LATEST', 1, 'x'.repeat(500_000));
    const [owner] = await scene.members('SINGLE');
    owner!.cutPower();
    await scene.minutes(2, () => scene.publish('Q'));
    owner!.replaceDisk();
    owner!.start();
    await scene.minutes(1);
  },
};

async function useStreams(scene: Scene): Promise<void> {
  await scene.queue(12, { dead_letter: 'dead', order_by: 'subject', order_window: '5' });
  await scene.work('-NAK {"delay":40000000000}', 1);
  await scene.stream('SINGLE', { storage: 'memory', max_msgs: 10, max_bytes: 10_000, discard: 'new' });
  await scene.publish('SINGLE', 11);
  await scene.stream('UNREAD', { num_replicas: 3, retention: 'workqueue', max_msgs: 1 });
  await scene.publish('UNREAD', 2);
  await scene.stream('COPY', { mirror: { name: 'MISSING' } });
  await scene.stream('READ', { num_replicas: 3, allow_direct: true, metadata: { 'millrace.reads': 'linearizable' } });
  await scene.publish('READ');
  // The leader answers under its lease. Only a follower has to ask for a confirmation.
  const [, follower] = await scene.members('READ');
  const getter = scene.stage.client('getter', { node: follower! });
  await scene.world.sleep(500);
  await getter.request('$JS.API.DIRECT.GET.READ.READ', '');
  await scene.publish('$JS.API.STREAM.INFO.MISSING', 1, '');
}

async function useDevices(scene: Scene): Promise<void> {
  const { world, first: node } = scene;
  (await scene.sleepingLamp()).reconnect(40_000);
  const ignored = { packet: () => undefined, ended: () => undefined };
  const will = { topic: 'gone', payload: Buffer.from('twin') };
  for (const isLast of [false, true]) {
    const twin = new MqttWire(world, { node, name: 'twin', version: 4 }, ignored);
    twin.send(twin.connectPacket({ clientId: 'twin', will }));
    await world.sleep(2000);
    if (isLast) twin.write(Buffer.from('\0\0'));
  }
  await scene.call('STREAM.UPDATE.$MQTT_rmsgs', { ...(await scene.configOf('$MQTT_rmsgs')), max_msg_size: 1 });
  const sensor = new MqttWire(world, { node, name: 'sensor', version: 4 }, ignored);
  sensor.send(sensor.connectPacket({ clientId: 'sensor' }));
  sensor.send({ cmd: 'publish', topic: 'heat', payload: 'refused', qos: 1, messageId: 1, dup: false, retain: true });
  await world.sleep(2000);
}

async function readSlowly({ stage, world, first: node }: Scene): Promise<void> {
  const reader = stage.client('reader', { node });
  reader.subscribe('news', () => undefined);
  await world.sleep(500);
  const mend = world.network.cut(node.host, world.clients.host);
  for (let count = 0; count < 8; count++) reader.publish('news', 'x'.repeat(500_000));
  await world.sleep(3500);
  mend();
}
