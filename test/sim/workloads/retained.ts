/**
 * An MQTT workload with retained messages. Visitors of both protocol versions come through any node, with all kinds of
 * sessions and subscriptions, and leave in all ways. Each gets a topic's last acknowledged value or a later one, with its
 * properties, and nothing once it has unsubscribed. A visitor's request finds its way to NATS, and the answer back.
 * Once the faults are over, a visitor that subscribes while a value is being replaced ends with the new one.
 */
import type { IPublishPacket, Packet } from 'mqtt-packet';
import { Device } from '../clients/device.ts';
import { MqttWire } from '../clients/mqtt-wire.ts';
import type { Stage, Workload } from '../stage.ts';
import { addBrokerStreams } from './devices.ts';

const TOPICS = ['state/a', 'state/b', 'state/c/d'];
const FILTERS = [['state/#'], ['state/+', 'state/c/d'], ['state/a', 'state/b', 'state/c/#']];
const PROPERTIES = { contentType: 'text/plain', userProperties: { unit: 'steps' }, messageExpiryInterval: 86_400 };
const VISITOR_IDS = 3;

export const retained: Workload = async (stage) => {
  const { world, random, history } = stage;
  await addBrokerStreams(stage);
  const device = new Device(world, 'thermostat', { version: 5 });
  const acknowledged = new Map<string, number>();
  let value = 0;
  const desk = stage.client('desk');
  desk.subscribe('ask.*', ({ reply, payload }) => {
    if (reply !== '') desk.publish(reply, payload);
  });
  const loads = [
    stage.repeat('retaining', 300, () => {
      const [topic, number] = [random.pick(TOPICS), ++value];
      const more = { retain: true, properties: PROPERTIES };
      const noted = () => acknowledged.set(topic, Math.max(number, acknowledged.get(topic) ?? 0));
      // Only messages of one QoS keep their order.
      if (device.hasCapacity) device.publish(topic, String(number), topic === TOPICS[0] ? 2 : 1, noted, more);
      if (random.chance(0.2)) desk.publish('bulletin.flash', 'news');
      return Promise.resolve();
    }),
    stage.repeat('looking in', 500, () => new Visit(stage, acknowledged).play()),
  ];
  return async () => {
    for (const isOver of loads) await isOver();
    await stage.eventually('the thermostat has its acknowledgements', () => device.openPublishes === 0);
    await stage.eventually('a visitor gets all retained messages', () => new Visit(stage, acknowledged).play());
    for (const topic of TOPICS) {
      const number = ++value;
      const replace = (): void => {
        const more = { retain: true, properties: PROPERTIES };
        device.publish(topic, String(number), topic === TOPICS[0] ? 2 : 1, () => acknowledged.set(topic, number), more);
      };
      await new Visit(stage, acknowledged).race(replace, { topic, number });
    }
    history.count('retained messages found');
  };
};

class Visit {
  readonly #stage: Stage;
  readonly #wire: MqttWire;
  readonly #acknowledged: ReadonlyMap<string, number>;
  readonly #seen = new Map<string, number>();
  readonly #aliases = new Map<number, string>();
  readonly #got = new Set<Packet['cmd']>();
  /** The values that were acknowledged before this visitor subscribed. */
  #least: ReadonlyMap<string, number> = new Map();

  constructor(stage: Stage, acknowledged: ReadonlyMap<string, number>) {
    const { world, random } = stage;
    this.#stage = stage;
    this.#acknowledged = acknowledged;
    const place = { node: random.pick(world.nodes), name: 'guest', version: random.pick([4, 5, 5] as const) };
    this.#wire = new MqttWire(world, place, { packet: this.#take.bind(this), ended: () => undefined });
  }

  /** Resolves with true if the visitor has seen every topic. */
  async play(): Promise<boolean> {
    const { random } = this.#stage;
    const wire = this.#wire;
    const ofVersion5 = <T>(properties: T) => wire.version === 5 && { properties };
    const will = {
      topic: 'left',
      payload: Buffer.from('left'),
      qos: random.pick([0, 1, 2] as const),
      retain: random.chance(0.3),
    };
    wire.send(
      wire.connectPacket({
        clientId: random.chance(0.2) ? '' : `guest${random.below(VISITOR_IDS)}`,
        keepalive: random.pick([0, 1]),
        ...(random.chance(0.5) && { will: { ...will, ...ofVersion5({ willDelayInterval: random.pick([0, 1]) }) } }),
        ...ofVersion5({ sessionExpiryInterval: random.pick([0, 1, 3]), topicAliasMaximum: 2, maximumPacketSize: 4096 }),
      }),
    );
    if (await this.#until(() => this.#got.has('connack'))) await this.#lookAround();
    const hasSeenAll = this.#got.has('suback') && this.#hasSeenAll();
    if (random.chance(0.5)) wire.send({ cmd: 'disconnect', reasonCode: random.pick([0, 4]) });
    // Some fall silent, until their keep-alive ends or another visitor takes their name.
    this.#stage.world.clients.after(random.pick([0, 0, 2500]), wire.close.bind(wire));
    return hasSeenAll;
  }

  /** Subscribes at about the time of `replace`. Another workload's ending may still restart a node, and QoS 0 is lost then. */
  async race(replace: () => void, { topic, number }: { topic: string; number: number }): Promise<void> {
    const { random, world } = this.#stage;
    const [wire, beganMs] = [this.#wire, world.nowMs];
    wire.send(wire.connectPacket({ clientId: '' }));
    await this.#until(() => this.#got.has('connack'));
    world.clients.after(20 * random.next(), replace);
    await world.sleep(20 * random.next());
    const subscriptions = [{ topic, qos: random.pick([0, 1, 2] as const) }];
    const identified = wire.version === 5 && { properties: { subscriptionIdentifier: 7 } };
    wire.send({ cmd: 'subscribe', messageId: 1, subscriptions, ...identified });
    const hasRestarted = () => world.nodes.some(({ starts }) => starts.some(({ atMs }) => atMs >= beganMs));
    await this.#stage.eventually(`a new subscription gets ${number} of ${topic}`, () => {
      if (this.#acknowledged.get(topic) !== number) return false;
      return this.#seen.get(topic) === number || !wire.isOpen || hasRestarted();
    });
    wire.close();
  }

  async #lookAround(): Promise<void> {
    const { random } = this.#stage;
    const wire = this.#wire;
    const isNew = wire.version === 5;
    const filters = random.pick(FILTERS);
    const options = isNew && { nl: random.chance(0.3), rap: random.chance(0.5), rh: random.pick([0, 1]) };
    const subscriptions = [...filters, 'answers', 'bulletin/#'].map((topic) => ({
      topic,
      qos: random.pick([0, 1, 2] as const),
      ...options,
    }));
    this.#least = new Map(this.#acknowledged);
    wire.send({
      cmd: 'subscribe',
      messageId: 1,
      subscriptions,
      ...(isNew && { properties: { subscriptionIdentifier: 7 } }),
    });
    if (!(await this.#until(() => this.#got.has('suback') && this.#hasSeenAll()))) return;
    const request = { responseTopic: 'answers', correlationData: Buffer.from('mine'), topicAlias: 1 };
    const flags = { qos: random.pick([0, 1] as const), messageId: 3, dup: false, retain: false };
    wire.send({
      cmd: 'publish',
      topic: 'ask/desk',
      payload: 'question',
      ...flags,
      ...(isNew && { properties: request }),
    });
    // An empty retained message removes the will of an earlier visitor.
    wire.send({ cmd: 'publish', topic: 'left', payload: '', ...flags, messageId: 4, retain: true });
    if (random.chance(0.5)) wire.send({ cmd: 'unsubscribe', messageId: 2, unsubscriptions: [...filters, 'never'] });
    await this.#stage.world.sleep(100);
  }

  #hasSeenAll(): boolean {
    return [...this.#least.keys()].every((topic) => this.#seen.has(topic));
  }

  async #until(holds: () => boolean): Promise<boolean> {
    for (let tries = 0; tries < 10 && !holds() && this.#wire.isOpen; tries++) await this.#stage.world.sleep(100);
    return holds();
  }

  #take(packet: Packet): void {
    const { messageId = 0 } = packet;
    if (packet.cmd !== 'connack' || !(packet.reasonCode ?? packet.returnCode)) this.#got.add(packet.cmd);
    if (packet.cmd === 'pubrel') this.#wire.send({ cmd: 'pubcomp', messageId });
    if (packet.cmd !== 'publish') return;
    if (packet.qos > 0) this.#wire.send({ cmd: packet.qos === 1 ? 'puback' : 'pubrec', messageId });
    this.#judge(packet);
  }

  #judge({ topic: named, payload, retain, properties = {} }: IPublishPacket): void {
    const { history } = this.#stage;
    const { topicAlias = 0, correlationData, contentType, subscriptionIdentifier } = properties;
    if (named !== '') this.#aliases.set(topicAlias, named);
    const topic = this.#aliases.get(topicAlias) ?? '';
    // Every visitor gets the answers to all, but version 3.1.1 has no properties.
    if (topic === 'answers' && this.#wire.version === 5)
      history.check(correlationData?.toString() === 'mine', () => 'an answer has lost its correlation data');
    if (topic === 'answers' || topic === 'bulletin/flash') return;
    const [value, least] = [Number(payload.toString()), this.#least.get(topic) ?? 0];
    history.check(TOPICS.includes(topic), () => `a visitor got a message of "${topic}"`);
    history.check(
      !retain || value >= least,
      () => `a visitor got the retained ${value} of ${topic}, after ${least} was acknowledged`,
    );
    const hasProperties = contentType === PROPERTIES.contentType && subscriptionIdentifier !== undefined;
    history.check(this.#wire.version === 4 || hasProperties, () => `${value} of ${topic} has lost its properties`);
    this.#seen.set(topic, value);
  }
}
