/**
 * An MQTT workload: devices with persistent sessions publish and subscribe with QoS 1 and 2, and move between the
 * nodes. No acknowledged message is lost, none of QoS 2 arrives twice, and the messages of a topic first arrive in
 * their order. A shared subscription gets every message, a will outlives its node, and a clean session leaves nothing.
 *
 * A stream that captures a topic of QoS 2 has each acknowledged message once and in order, or has refused it.
 *
 * Neither a silent member nor a stream's refusal holds the others up, no device stays connected after its will, and
 * a device that forgets its open publishes loses no later one. Once the faults are over, QoS 0 doesn't overtake an acknowledged message.
 */
import type { IPublishPacket } from 'mqtt-packet';
import { Device } from '../clients/device.ts';
import { readStream, streamInfo } from '../clients/jetstream.ts';
import { MqttWire } from '../clients/mqtt-wire.ts';
import type { Stage, Workload } from '../stage.ts';

/** The messages of one topic, which are numbered from 1. */
interface Series {
  readonly topic: string;
  readonly qos: 1 | 2;
  readonly device: Device;
  published: number;
}

/** Its window, and what its node keeps for it. */
const HELD_BY_SILENT = 13;
/** The stream refuses such a message if its subject has one. */
const ONLY_THE_FIRST = { properties: { userProperties: { 'Nats-Expected-Last-Subject-Sequence': '0' } } };

/** The broker would create them itself, but a clock may jump by more than the default duplicate window. */
export async function addBrokerStreams(stage: Stage): Promise<void> {
  await stage.addStream('$MQTT_msgs', { subjects: ['$MQTT.msgs.>'], retention: 'interest' });
  await stage.addStream('$MQTT_sess', { subjects: ['$MQTT.sess.>'], max_msgs_per_subject: 1 });
}

export const devices: Workload = async (stage) => {
  const { world, history, random } = stage;
  await addBrokerStreams(stage);
  await stage.addStream('CAPTURED', { subjects: ['data.*.2', 'refused'] });
  const subscribers = ([4, 5] as const).map((version) => subscriber(stage, version));
  const shared = new Set<string>();
  const members = [1, 2].map(
    (number) =>
      new Device(world, `member${number}`, {
        version: 5,
        filters: [{ topic: '$share/group/data/#', qos: 1 }],
        receive: ({ topic, payload }) => shared.add(`${topic} ${payload.toString()}`),
      }),
  );
  const silent = new Device(world, 'silent', {
    version: 5,
    filters: [{ topic: '$share/group/data/#', qos: 1 }],
    isSilent: true,
  });
  const receivers = [...subscribers.map(({ device }) => device), ...members, silent];
  await stage.eventually('the devices have subscribed', () => receivers.every(({ isSubscribed }) => isSubscribed));
  const series = ([4, 5] as const).flatMap((version): Series[] => {
    const flaky = { packetIds: 2, givesUp: 'refused', isFlaky: () => !stage.faultsAreOver };
    const device = new Device(world, `sensor${version}`, { version, ...(version === 5 && flaky) });
    return ([1, 2] as const).map((qos) => ({ topic: `data/${device.name}/${qos}`, qos, device, published: 0 }));
  });
  const forgetful = new Device(world, 'forgetful', { version: 4, packetIds: 1, isFlaky: () => !stage.faultsAreOver });
  const remembered: string[] = [];
  let thoughts = 0;
  const strict = { tried: 0, accepted: [] as string[] };
  const visitors = new Visitors(stage);
  const all = [forgetful, ...receivers, ...new Set(series.map(({ device }) => device))];

  const loads = [
    stage.repeat('publishing', 150, () => {
      const one = random.pick(series);
      for (let burst = random.integer(1, 4); burst > 0 && one.device.hasCapacity; burst--) {
        one.device.publish(one.topic, String(++one.published), one.qos, () => {
          history.count(`MQTT publishes of QoS ${one.qos}`);
          if (random.chance(0.3)) one.device.tell('note', '');
        });
      }
      // Version 3.1.1 can't be told of a refusal, and would send the message again for ever.
      if (one.device.name === 'sensor5' && one.device.hasCapacity && random.chance(0.5)) {
        const number = String(++strict.tried);
        one.device.publish('refused', number, 2, () => strict.accepted.push(number), ONLY_THE_FIRST);
      }
      return Promise.resolve();
    }),
    stage.repeat('forgetting', 400, async () => {
      const thought = String(++thoughts);
      if (forgetful.hasCapacity) forgetful.publish('thought', thought, 2, () => remembered.push(thought));
      await world.sleep(20 * random.next());
      if (random.chance(0.4)) forgetful.reboot();
    }),
    stage.repeat('moving', 1500, () => {
      random.pick(all).reconnect(random.pick([0, 200, 3000]));
      return Promise.resolve();
    }),
    stage.repeat('visiting', 3000, () => visitors.visit()),
  ];

  return async () => {
    await Promise.all(loads.map((isOver) => isOver()));
    await stage.eventually('no visitor is served after its will', async () =>
      (await visitors.served()).every((name) => !subscribers[0]!.wills.has(name)),
    );
    visitors.leave();
    for (const { topic, device, published } of series) {
      await stage.eventually(`the publishes of ${device.name} are acknowledged`, () => device.openPublishes === 0);
      for (const { device: receiver, latest } of subscribers) {
        const what = (): string =>
          `${receiver.name} has ${published} messages of ${topic}, not ${latest.get(topic) ?? 0}`;
        await stage.eventually(what, () => (latest.get(topic) ?? 0) === published);
      }
    }
    const captured = await stage.eventually('CAPTURED is read', () =>
      readStream(world, stage.operator.admin, 'CAPTURED'),
    );
    for (const { topic, published } of series.filter(({ qos }) => qos === 2)) {
      const numbers = captured
        .filter(({ subject }) => subject === topic.replaceAll('/', '.'))
        .map(({ payload }) => payload);
      history.check(
        numbers.length === published && numbers.every((number, at) => Number(number) === at + 1),
        () => `of ${published} messages of ${topic}, their stream has ${numbers.join()}`,
      );
    }
    const kept = captured.filter(({ subject }) => subject === 'refused').map(({ payload }) => payload);
    for (const number of strict.accepted)
      history.check(kept.includes(number), () => `a stream has dropped message ${number} after its PUBREC`);
    for (const thought of remembered)
      await stage.eventually(`the acknowledged thought ${thought} arrives`, () =>
        subscribers[0]!.thoughts.has(thought),
      );
    const total = series.reduce((sum, { published }) => sum + published, 0);
    await stage.eventually(
      'the silent member holds up no more than a few messages',
      () => shared.size >= total - HELD_BY_SILENT,
    );
    silent.stop();
    await stage.eventually(
      () => `the group has ${total} messages, not ${shared.size}`,
      () => shared.size === total,
    );
    await expectOneOrder(stage, series[0]!, subscribers);
    for (const name of visitors.accepted)
      await stage.eventually(`the will of ${name}`, () => subscribers[0]!.wills.has(name));
    await expectLeft(stage, '$MQTT_sess', all.length);
    await expectLeft(stage, '$MQTT_msgs', 0);
  };
};

async function expectOneOrder(stage: Stage, one: Series, subscribers: ReturnType<typeof subscriber>[]): Promise<void> {
  const { device, topic, qos } = one;
  const { nodes, nowMs: beganMs } = stage.world;
  await stage.eventually('the subscribers get QoS 0', () => {
    device.tell('note', '0');
    return subscribers.every(({ notes }) => notes.length > 0);
  });
  const number = ++one.published;
  device.publish(topic, String(number), qos, () => {
    device.tell('note', String(number));
  });
  for (const { device: receiver, notes } of subscribers) {
    const note = await stage.eventually('the last note', () => {
      // The ending of another workload may restart a node, and QoS 0 is lost with a connection.
      const mayBeLost = nodes.some(({ starts }) => starts.some(({ atMs }) => atMs >= beganMs));
      if (mayBeLost && device.openPublishes === 0) device.tell('note', String(number));
      return notes.find(({ after }) => after === number);
    });
    stage.history.check(note.had(topic) === number, () => `${receiver.name} got QoS 0 before an acknowledged message`);
  }
}

function subscriber({ world, history }: Stage, version: 4 | 5) {
  const name = `subscriber${version}`;
  const latest = new Map<string, number>();
  const [wills, thoughts] = [new Set<string>(), new Set<string>()];
  /** The messages of QoS 0 that name a number, and what had arrived before each. */
  const notes: { readonly after: number; readonly had: (topic: string) => number | undefined }[] = [];
  const receive = ({ topic, payload, qos }: IPublishPacket): void => {
    if (topic === 'gone' || topic === 'thought') {
      (topic === 'gone' ? wills : thoughts).add(payload.toString());
      return;
    }
    if (topic === 'note') {
      const before = new Map(latest);
      if (payload.length > 0) notes.push({ after: Number(payload.toString()), had: (each) => before.get(each) });
      return;
    }
    const [number, before] = [Number(payload.toString()), latest.get(topic) ?? 0];
    history.check(number <= before + 1, () => `${name} got message ${number} of ${topic} after ${before}`);
    history.check(number > before || qos < 2, () => `${name} got message ${number} of ${topic} twice`);
    latest.set(topic, Math.max(number, before));
  };
  const filters = [
    { topic: 'data/#', qos: 2 },
    { topic: 'gone', qos: 1 },
    { topic: 'thought', qos: 1 },
    { topic: 'note', qos: 0 },
  ] as const;
  return { device: new Device(world, name, { version, filters, receive }), latest, wills, thoughts, notes };
}

/** Clients with a clean session, a subscription and a will, which never say DISCONNECT. */
class Visitors {
  readonly accepted: string[] = [];
  /** By client id, oldest first. */
  readonly #wires = new Map<string, MqttWire>();
  readonly #stage: Stage;
  readonly #answering: string[] = [];

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  visit(): Promise<void> {
    const { world, random } = this.#stage;
    const name = `visitor${this.#wires.size + 1}`;
    const wire: MqttWire = new MqttWire(
      world,
      { node: random.pick(world.nodes), name, version: 4 },
      {
        packet: (packet) => {
          if (packet.cmd === 'connack' && packet.returnCode === 0) this.accepted.push(name);
          if (packet.cmd === 'pingresp') this.#answering.push(name);
        },
        ended: () => undefined,
      },
    );
    this.#wires.get(`visitor${this.#wires.size - 2}`)?.close();
    this.#wires.set(name, wire);
    wire.send(wire.connectPacket({ clientId: name, will: { topic: 'gone', payload: Buffer.from(name), qos: 1 } }));
    wire.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 'data/sensor4/1', qos: 1 }] });
    return Promise.resolve();
  }

  /** Returns the visitors whose ping is answered. A node that has lost power never closes their connections. */
  async served(): Promise<string[]> {
    for (const wire of this.#wires.values()) wire.send({ cmd: 'pingreq' });
    await this.#stage.world.sleep(300);
    return this.#answering.splice(0);
  }

  leave(): void {
    for (const wire of this.#wires.values()) wire.close();
  }
}

async function expectLeft(stage: Stage, stream: string, count: number): Promise<void> {
  let found: number | undefined;
  await stage.eventually(
    () => `${stream} has ${count} messages, not ${found ?? 'an unknown number'}`,
    async () => {
      const info = await streamInfo(stage.operator.admin, stream);
      found = info?.state.messages;
      return found === count;
    },
  );
}
