/** Tests that a session's subscriptions survive changes of its consumer by a node that was frozen, or by an operator. */
import assert from 'node:assert/strict';
import type { ConsumerInfo } from '../../src/mqtt/store/consumers.ts';
import { MESSAGES, SESSIONS } from '../../src/mqtt/store/streams.ts';
import { api, streamInfo } from '../sim/clients/jetstream.ts';
import { scenario } from '../sim/scenario.ts';
import type { ServerNode } from '../sim/server-node.ts';
import type { Stage } from '../sim/stage.ts';
import { connect, knock, LASTING, type Probe } from './probe.ts';

/** Long enough for a device to move to another node. */
const FREEZE_MS = 3000;
/** The devices begin their changes this far apart, so that one freeze meets each step of the work. */
const STEP_MS = 0.5;
const IDS = Array.from({ length: 20 }, (_, at) => `device${at}`);

const CHANGES: Record<string, (stage: Stage, device: Probe, id: string) => void> = {
  SUBSCRIBE(_, { wire }) {
    wire.send({ cmd: 'subscribe', messageId: 9, subscriptions: [{ topic: 'other', qos: 1 }] });
  },
  UNSUBSCRIBE(_, { wire }) {
    wire.send({ cmd: 'unsubscribe', messageId: 9, unsubscriptions: ['old'] });
  },
  'CONNECT with another window'(stage, { node }, id) {
    knock(stage, id, { ...LASTING, node, properties: { ...LASTING.properties, receiveMaximum: 7 } });
  },
};

/** Returns a node whose freeze needs no election for sessions or their consumers. */
async function follower(stage: Stage): Promise<ServerNode> {
  await (await connect(stage, 'first')).disconnect();
  const infos = await Promise.all([SESSIONS, MESSAGES].map((name) => streamInfo(stage.operator.admin, name)));
  return stage.world.nodes.find(({ name }) => infos.every((info) => info?.cluster?.leader !== name))!;
}

for (const [packet, change] of Object.entries(CHANGES)) {
  scenario(`a late ${packet} doesn't undo a later subscription`, { nodes: 3, mqtt: '' }, async (stage) => {
    const { world } = stage;
    const frozen = await follower(stage);
    const sound = { ...LASTING, node: world.nodes.find((node) => node !== frozen) };
    const formers = await Promise.all(IDS.map((id) => connect(stage, id, { ...LASTING, node: frozen })));
    await Promise.all(formers.map((former) => former.subscribe({ old: 1 })));
    for (const [at, former] of formers.entries()) {
      change(stage, former, IDS[at]!);
      await world.sleep(STEP_MS);
    }
    frozen.freeze(FREEZE_MS);
    const thawsAtMs = world.nowMs + FREEZE_MS;

    // Each has a topic of its own, because the stream keeps a message as long as any consumer wants it.
    await Promise.all(IDS.map(async (id) => (await connect(stage, id, sound)).subscribe({ [id]: 1 })));
    assert.ok(world.nowMs < thawsAtMs);
    await world.sleep(thawsAtMs - world.nowMs + FREEZE_MS);
    const publisher = await connect(stage, 'publisher', sound);
    for (const id of IDS) {
      await publisher.publish(id, 'news', { qos: 1 });
      // A late CONNECT has ended the later connection, as that of any other client with this id would.
      const topics = (await (await connect(stage, id, sound)).drain()).map(({ topic }) => topic);
      assert.deepEqual(topics, [id]);
    }
  });
}

for (const description of ['boiler', 'boiler in hall 3 ', 'two\nlines']) {
  const title = `a device changes its subscriptions although its consumer is described as ${JSON.stringify(description)}`;
  scenario(title, { nodes: 1, mqtt: '' }, async (stage) => {
    const { admin } = stage.operator;
    const list = async () =>
      ((await api(admin, `CONSUMER.LIST.${MESSAGES}`)) as { consumers: ConsumerInfo[] }).consumers;
    const describe = async (): Promise<void> => {
      const [{ name, config }] = (await list()) as [ConsumerInfo];
      const request = { stream_name: MESSAGES, config: { ...config, description } };
      assert.ok(await api(admin, `CONSUMER.CREATE.${MESSAGES}.${name}`, request));
    };
    const device = await connect(stage, 'device', LASTING);
    await device.subscribe({ old: 1 });
    await describe();
    assert.deepEqual(await device.subscribe({ new: 1 }), [1]);
    await (await connect(stage, 'publisher')).publish('new', 'news', { qos: 1 });
    assert.deepEqual(await device.messages(), ['new=news q1']);
    await describe();
    await device.unsubscribe('old', 'new');
    assert.deepEqual(await list(), []);
  });
}
