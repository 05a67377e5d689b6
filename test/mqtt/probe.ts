/** An MQTT client for scenarios on simulated servers. It answers nothing by itself, so a test sees every packet. */
import assert from 'node:assert/strict';
import type { IConnackPacket, IPublishPacket, ISubscribePacket, ISubscription, Packet } from 'mqtt-packet';
import type { Client } from '../sim/clients/client.ts';
import { streamInfo } from '../sim/clients/jetstream.ts';
import type { Message } from '../sim/clients/message-reader.ts';
import { type ConnectSettings, MqttWire } from '../sim/clients/mqtt-wire.ts';
import type { ServerNode } from '../sim/server-node.ts';
import type { Stage } from '../sim/stage.ts';

type Qos = 0 | 1 | 2;
type Of<C extends Packet['cmd']> = Extract<Packet, { cmd: C }>;
export type PublishSettings = Partial<Pick<IPublishPacket, 'qos' | 'retain' | 'dup' | 'messageId' | 'properties'>>;

export interface ProbeSettings extends Partial<ConnectSettings> {
  readonly version?: 4 | 5;
  /** Index of the node. Default: the first. */
  readonly at?: number;
  /** Any server, in place of `at`. */
  readonly node?: ServerNode | undefined;
}

const PATIENCE_MS = 15_000;
/** Far longer than a message needs without faults. */
export const QUIET_MS = 300;
export const LASTING = { version: 5, clean: false, properties: { sessionExpiryInterval: 3600 } } as const;

export class Probe {
  readonly wire: MqttWire;
  connack: IConnackPacket | undefined;
  readonly #stage: Stage;
  readonly #packets: Packet[] = [];
  #wake: (() => void) | undefined;
  #lastId = 0;

  /** Opens a connection, and sends nothing. */
  constructor(stage: Stage, { version = 4, at = 0, node, clientId = 'probe' }: ProbeSettings = {}) {
    this.#stage = stage;
    const place = { node: node ?? stage.world.nodes[at]!, name: clientId, version };
    this.wire = new MqttWire(stage.world, place, {
      packet: (packet) => {
        this.#packets.push(packet);
        this.#wake?.();
      },
      ended: () => this.#wake?.(),
    });
  }

  get node(): ServerNode {
    return this.wire.node;
  }

  /** Waits for the next packet, which must be of this kind. */
  async next<C extends Packet['cmd']>(cmd: C): Promise<Of<C>> {
    await this.#until(() => this.#packets.length > 0);
    const packet = this.#packets.shift();
    assert.equal(packet?.cmd, cmd, `expected ${cmd}, got ${packet?.cmd ?? (this.wire.isOpen ? 'nothing' : 'the end')}`);
    return packet as Of<C>;
  }

  /** Waits until the server closes. Returns the code of its last packet; undefined if it sent none. */
  async ended(): Promise<number | undefined> {
    await this.#until(() => false);
    assert.ok(!this.wire.isOpen, 'the connection stays open');
    const last = this.#packets.at(-1) as Partial<IConnackPacket> | undefined;
    return last?.reasonCode ?? last?.returnCode;
  }

  /** Returns the granted codes. */
  async subscribe(
    filters: Record<string, Qos | Omit<ISubscription, 'topic'>>,
    properties?: ISubscribePacket['properties'],
  ) {
    const subscriptions = Object.entries(filters).map(([topic, settings]) =>
      typeof settings === 'number' ? { topic, qos: settings } : { topic, ...settings },
    );
    this.wire.send({ cmd: 'subscribe', messageId: ++this.#lastId, subscriptions, ...(properties && { properties }) });
    return (await this.next('suback')).granted;
  }

  async unsubscribe(...unsubscriptions: string[]): Promise<number[] | undefined> {
    this.wire.send({ cmd: 'unsubscribe', messageId: ++this.#lastId, unsubscriptions });
    return (await this.next('unsuback')).granted;
  }

  /** Sends a PUBLISH, and returns its packet id. */
  send(topic: string, payload: string | Buffer, settings: PublishSettings = {}): number {
    const { messageId = ++this.#lastId } = settings;
    this.wire.send({ cmd: 'publish', topic, payload, qos: 0, retain: false, dup: false, ...settings, messageId });
    return messageId;
  }

  /** Sends a PUBLISH, completes its handshake, and returns the reason code. Other packets stay unread. */
  async publish(topic: string, payload: string | Buffer, settings: PublishSettings = {}): Promise<number> {
    const messageId = this.send(topic, payload, settings);
    if (!settings.qos) return 0;
    const { reasonCode = 0 } = await this.#pick(settings.qos === 1 ? 'puback' : 'pubrec');
    if (settings.qos === 1 || reasonCode >= 0x80) return reasonCode;
    this.wire.send({ cmd: 'pubrel', messageId });
    return (await this.#pick('pubcomp')).reasonCode ?? 0;
  }

  /** Waits until nothing more arrives. Returns the messages, whose handshakes it completes if `acknowledges`. */
  async drain({ acknowledges = true } = {}): Promise<IPublishPacket[]> {
    const messages: IPublishPacket[] = [];
    for (;;) {
      await this.#until(() => this.#packets.length > 0, QUIET_MS);
      const packet = this.#packets.shift();
      if (packet === undefined) return messages;
      const messageId = packet.messageId!;
      if (packet.cmd === 'pubrel') {
        this.wire.send({ cmd: 'pubcomp', messageId });
        continue;
      }
      assert.ok(packet.cmd === 'publish', `unexpected ${packet.cmd}`);
      messages.push(packet);
      if (acknowledges && packet.qos > 0) this.wire.send({ cmd: packet.qos === 1 ? 'puback' : 'pubrec', messageId });
    }
  }

  /** Like `drain`, with each message as `topic=payload q1`, and ` retain` and ` dup` for its flags. */
  async messages(options?: { acknowledges: boolean }): Promise<string[]> {
    return (await this.drain(options)).map(textOf);
  }

  async disconnect(settings: Omit<Of<'disconnect'>, 'cmd'> = {}): Promise<void> {
    this.wire.send({ cmd: 'disconnect', ...settings });
    await this.ended();
  }

  async #pick<C extends 'puback' | 'pubrec' | 'pubcomp'>(cmd: C): Promise<Of<C>> {
    const position = (): number => this.#packets.findIndex((packet) => packet.cmd === cmd);
    await this.#until(() => position() >= 0);
    assert.ok(position() >= 0, `no ${cmd}`);
    return this.#packets.splice(position(), 1)[0] as Of<C>;
  }

  async #until(holds: () => boolean, limitMs = PATIENCE_MS): Promise<void> {
    const { world } = this.#stage;
    const endMs = world.nowMs + limitMs;
    while (!holds() && this.wire.isOpen && world.nowMs < endMs) {
      await new Promise<void>((resolve) => {
        const timer = world.clients.after(endMs - world.nowMs + 1, resolve);
        this.#wake = () => {
          timer.cancel();
          resolve();
        };
      });
    }
  }
}

export function textOf({ topic, payload, qos, retain, dup }: IPublishPacket): string {
  return `${topic}=${payload.toString()} q${qos}${retain ? ' retain' : ''}${dup ? ' dup' : ''}`;
}

/** Sends CONNECT, and doesn't wait for the answer. */
export function knock(stage: Stage, clientId: string, { version, at, node, ...settings }: ProbeSettings = {}): Probe {
  const probe = new Probe(stage, { clientId, version: version ?? 4, at: at ?? 0, node });
  probe.wire.send(probe.wire.connectPacket({ ...settings, clientId }));
  return probe;
}

export async function connect(stage: Stage, clientId: string, settings: ProbeSettings = {}): Promise<Probe> {
  const probe = knock(stage, clientId, settings);
  probe.connack = await probe.next('connack');
  assert.equal(probe.connack.reasonCode ?? probe.connack.returnCode, 0, `${clientId} is refused`);
  return probe;
}

export function login(user: string): ProbeSettings {
  return { username: user, password: Buffer.from('secret') };
}

/** Returns a NATS client, and the list that the messages of its subscription go to. */
export async function listen(
  stage: Stage,
  subject: string,
  queue?: string,
): Promise<{ client: Client; got: Message[] }> {
  const client = stage.client('nats');
  const got: Message[] = [];
  client.subscribe(subject, (message) => got.push(message), queue);
  await client.connected();
  await stage.world.sleep(QUIET_MS);
  return { client, got };
}

/** Waits until no stream of the broker has a message or a consumer. */
export async function expectNothingLeft(stage: Stage): Promise<void> {
  for (const stream of ['$MQTT_sess', '$MQTT_msgs', '$MQTT_qos2in', '$MQTT_out', '$MQTT_rmsgs']) {
    await stage.eventually(`${stream} is empty`, async () => {
      const { state } = (await streamInfo(stage.operator.admin, stream)) ?? {};
      return state?.messages === 0 && (state as { consumer_count?: number }).consumer_count === 0;
    });
  }
}
