/**
 * Owns the workload of MQTT: devices with persistent sessions publish and subscribe with QoS 1 and 2, and move between
 * the nodes. No acknowledged message is lost, none of QoS 2 arrives twice, and the messages of a topic first arrive in
 * their order. A shared subscription gets every message, a will outlives its node, and a clean session leaves nothing.
 */
import type { IPublishPacket } from 'mqtt-packet';
import { Device } from '../clients/device.ts';
import { streamInfo } from '../clients/jetstream.ts';
import { MqttWire } from '../clients/mqtt-wire.ts';
import type { Stage, Workload } from '../stage.ts';

/** The messages of one topic, which are numbered from 1. */
interface Series {
  readonly topic: string;
  readonly qos: 1 | 2;
  readonly device: Device;
  published: number;
}

export const devices: Workload = async (stage) => {
  const { world, history, random } = stage;
  // A clock may jump by more than the default duplicate window.
  await stage.addStream('$MQTT_msgs', { subjects: ['$MQTT.msgs.>'], retention: 'interest' });
  await stage.addStream('$MQTT_sess', { subjects: ['$MQTT.sess.>'], max_msgs_per_subject: 1 });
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
  const receivers = [...subscribers.map(({ device }) => device), ...members];
  await stage.eventually('the devices have subscribed', () => receivers.every(({ isSubscribed }) => isSubscribed));
  const series = ([4, 5] as const).flatMap((version): Series[] => {
    const device = new Device(world, `sensor${version}`, { version });
    return ([1, 2] as const).map((qos) => ({ topic: `data/${device.name}/${qos}`, qos, device, published: 0 }));
  });
  const visitors = new Visitors(stage);
  const all = [...receivers, ...new Set(series.map(({ device }) => device))];

  const loads = [
    stage.repeat('publishing', 150, () => {
      const one = random.pick(series);
      for (let burst = random.integer(1, 4); burst > 0 && one.device.hasRoom; burst--) {
        one.device.publish(one.topic, String(++one.published), one.qos, () => {
          history.count(`MQTT publishes of QoS ${one.qos}`);
        });
      }
      return Promise.resolve();
    }),
    stage.repeat('moving', 1500, () => {
      random.pick(all).reconnect(random.pick([0, 200, 3000]));
      return Promise.resolve();
    }),
    stage.repeat('visiting', 3000, () => visitors.visit()),
  ];

  return async () => {
    await Promise.all(loads.map((isOver) => isOver()));
    visitors.leave();
    for (const { topic, device, published } of series) {
      await stage.eventually(`the publishes of ${device.name} are acknowledged`, () => device.openPublishes === 0);
      for (const { device: receiver, latest } of subscribers) {
        const what = (): string =>
          `${receiver.name} has ${published} messages of ${topic}, not ${latest.get(topic) ?? 0}`;
        await stage.eventually(what, () => (latest.get(topic) ?? 0) === published);
      }
      for (let number = 1; number <= published; number++)
        await stage.eventually(`the group has ${topic} ${number}`, () => shared.has(`${topic} ${number}`));
    }
    for (const name of visitors.accepted)
      await stage.eventually(`the will of ${name}`, () => subscribers[0]!.wills.has(name));
    await expectLeft(stage, '$MQTT_sess', all.length);
    await expectLeft(stage, '$MQTT_msgs', 0);
  };
};

function subscriber({ world, history }: Stage, version: 4 | 5) {
  const name = `subscriber${version}`;
  const latest = new Map<string, number>();
  const wills = new Set<string>();
  const receive = ({ topic, payload, qos }: IPublishPacket): void => {
    if (topic === 'gone') {
      wills.add(payload.toString());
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
  ] as const;
  return { device: new Device(world, name, { version, filters, receive }), latest, wills };
}

/** Clients with a clean session, a subscription and a will, which never say DISCONNECT. */
class Visitors {
  readonly accepted: string[] = [];
  readonly #stage: Stage;
  readonly #wires: MqttWire[] = [];

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  visit(): Promise<void> {
    const { world, random } = this.#stage;
    const name = `visitor${this.#wires.length + 1}`;
    const wire: MqttWire = new MqttWire(
      world,
      { node: random.pick(world.nodes), name, version: 4 },
      {
        packet: (packet) => {
          if (packet.cmd === 'connack' && packet.returnCode === 0) this.accepted.push(name);
        },
        ended: () => undefined,
      },
    );
    this.#wires.at(-3)?.close();
    this.#wires.push(wire);
    wire.send(wire.connectPacket({ clientId: name, will: { topic: 'gone', payload: Buffer.from(name), qos: 1 } }));
    wire.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 'data/sensor4/1', qos: 1 }] });
    return Promise.resolve();
  }

  leave(): void {
    for (const wire of this.#wires) wire.close();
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
