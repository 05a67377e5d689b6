/** Tests that the writes to one retained topic keep their order, also while the first waits for its stream. */
import assert from 'node:assert/strict';
import { StreamLink } from '../../src/mqtt/store/stream-link.ts';
import { RETAINED_PREFIX } from '../../src/mqtt/store/streams.ts';
import { SubjectRouter } from '../../src/router/index.ts';
import { api, streamInfo } from '../sim/clients/jetstream.ts';
import { faulty, sound, withFaulty } from '../sim/faulty.ts';
import { scenario } from '../sim/scenario.ts';
import type { Stage } from '../sim/stage.ts';
import { connect, login } from './probe.ts';

const APP = login('app');

async function retained(stage: Stage): Promise<string[]> {
  await stage.world.sleep(6000);
  const reader = await connect(stage, 'reader', APP);
  await reader.subscribe({ '#': 0 });
  return reader.messages();
}

for (const qos of [0, 1] as const) {
  scenario(`a write of QoS ${qos} that waits doesn't undo a later clearing`, { nodes: 1, mqtt: '' }, async (stage) => {
    const { admin } = stage.operator;
    const [first, second] = [await connect(stage, 'first', APP), await connect(stage, 'second', APP)];
    const { config } = (await streamInfo(admin, '$MQTT_rmsgs'))!;
    await api(admin, 'STREAM.UPDATE.$MQTT_rmsgs', { ...config, subjects: ['elsewhere'] });
    const written = first.publish('state', 'on', { qos, retain: true });
    await stage.world.sleep(10);
    await api(admin, 'STREAM.UPDATE.$MQTT_rmsgs', config);
    await second.publish('state', '', { retain: true });
    assert.deepEqual([await written, await retained(stage)], [0, []]);
  });
}

scenario("a clearing doesn't overtake a released message of QoS 2", { nodes: 1, mqtt: '' }, async (stage) => {
  const device = await connect(stage, 'device', APP);
  const messageId = device.send('state', 'on', { qos: 2, retain: true });
  await device.next('pubrec');
  device.wire.send({ cmd: 'pubrel', messageId });
  device.send('state', '', { retain: true });
  assert.deepEqual(await retained(stage), []);
});

scenario(
  'a node that learns late of the new streams lets no device write before',
  { nodes: 3, mqtt: '' },
  async (stage) => {
    const { world } = stage;
    const addCapture = sound(SubjectRouter, 'addCapture');
    const routers: SubjectRouter[] = [];
    const lateOnFirstNode = faulty(SubjectRouter, {
      addCapture(account, subjects, handler) {
        if (!subjects.includes('$MQTT.rmsgs.>') || routers.push(this) > 1)
          return addCapture.call(this, account, subjects, handler);
        world.clients.after(200, () => addCapture.call(this, account, subjects, handler));
        return () => undefined;
      },
    });
    await withFaulty(lateOnFirstNode, async () => {
      const devices = await Promise.all([0, 1, 2].map((at) => connect(stage, `device${at}`, { ...APP, at })));
      for (const [at, device] of devices.entries()) device.send(`state/${at}`, 'on', { retain: true });
      await world.sleep(50);
      for (const [at, device] of devices.entries()) device.send(`state/${(at + 1) % 3}`, '', { retain: true });
      assert.deepEqual(await retained(stage), []);
    });
  },
);

for (const [published, subscribed] of [
  [0, 0],
  [0, 1],
  [1, 0],
] as const) {
  const title = `a new subscription of QoS ${subscribed} gets a value of QoS ${published} that is routed, but not stored yet`;
  scenario(title, { nodes: 3, mqtt: '' }, async (stage) => {
    const [writer, reader] = [await connect(stage, 'writer', APP), await connect(stage, 'reader', { ...APP, at: 1 })];
    await writer.publish('state', 'old', { qos: 1, retain: true });
    const send = sound(StreamLink, 'send');
    const slowWrites = faulty(StreamLink, {
      send(request, awaiting) {
        if (!request.subject.startsWith(RETAINED_PREFIX)) send.call(this, request, awaiting);
        else
          stage.world.clients.after(
            200,
            send.bind(this, { ...request, payload: Buffer.from(request.payload) }, awaiting),
          );
      },
    });
    await withFaulty(slowWrites, async () => {
      writer.send('state', 'new', { qos: published, retain: true });
      await stage.world.sleep(20);
      await reader.subscribe({ '+': subscribed });
      assert.deepEqual(await reader.messages(), ['state=new q0 retain']);
    });
  });
}
