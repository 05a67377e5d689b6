/**
 * A simulated MQTT client with a persistent session, which keeps the standard's rules: it reconnects to any node,
 * repeats its open packets in order, and takes a message of QoS 2 once for each use of its packet id.
 */
import type { IPublishPacket, Packet } from 'mqtt-packet';
import type { Timer } from '../../../src/base/runtime.ts';
import type { ServerNode } from '../server-node.ts';
import type { World } from '../world.ts';
import { type ConnectSettings, MqttWire } from './mqtt-wire.ts';

/** A server that has sent nothing for three of these intervals is given up. */
const PING_MS = 2000;
const RECONNECT_MS = 200;
/** Few ids, so that each is soon used again. */
const PACKET_IDS = 16;
const MAX_OPEN = 8;
const IMPATIENCE_MS = 300;
const BREAK_CHANCE = 0.5;

interface Open {
  readonly packet: IPublishPacket;
  readonly acknowledged: () => void;
  step: 'new' | 'sent' | 'released';
}

export interface DeviceOptions {
  readonly version: 4 | 5;
  /** The only node to which it connects. Default: any, each time. */
  readonly node?: ServerNode;
  readonly filters?: readonly { readonly topic: string; readonly qos: 0 | 1 | 2 }[];
  readonly will?: ConnectSettings['will'];
  /** Default: `PACKET_IDS`. */
  readonly packetIds?: number;
  /** True: it acknowledges no message. */
  readonly isSilent?: boolean;
  /** While this returns true, it gives a connection up when an answer is late, and some break before a packet leaves. */
  readonly isFlaky?: () => boolean;
  /** The topic whose messages it gives up when they are refused. */
  readonly givesUp?: string;
  readonly receive?: (packet: IPublishPacket) => void;
}

export class Device {
  readonly name: string;
  isConnected = false;
  /** True from the first SUBACK on. */
  isSubscribed = false;
  readonly #world: World;
  readonly #options: DeviceOptions;
  /** By packet id, oldest first. */
  readonly #open = new Map<number, Open>();
  readonly #received = new Set<number>();
  #wire: MqttWire | undefined;
  #timer: Timer | undefined;
  #silentIntervals = 0;
  #lastId = 0;
  #hasSession = false;

  constructor(world: World, name: string, options: DeviceOptions) {
    this.name = name;
    this.#world = world;
    this.#options = options;
    this.#connect();
  }

  get openPublishes(): number {
    return this.#open.size;
  }

  get hasCapacity(): boolean {
    return this.#open.size < Math.min(MAX_OPEN, this.#options.packetIds ?? PACKET_IDS);
  }

  publish(
    topic: string,
    payload: string,
    qos: 1 | 2,
    acknowledged: () => void,
    more: Partial<IPublishPacket> = {},
  ): void {
    do this.#lastId = (this.#lastId % (this.#options.packetIds ?? PACKET_IDS)) + 1;
    while (this.#open.has(this.#lastId));
    const packet = { cmd: 'publish', topic, payload, qos, messageId: this.#lastId, dup: false, retain: false } as const;
    const open: Open = { packet: { ...packet, ...more }, acknowledged, step: 'new' };
    this.#open.set(this.#lastId, open);
    if (this.isConnected) this.#send(open);
  }

  /** Publishes with QoS 0, if it is connected. */
  tell(topic: string, payload: string): void {
    if (this.isConnected) this.#wire!.send({ cmd: 'publish', topic, payload, qos: 0, dup: false, retain: false });
  }

  /** Drops the connection without DISCONNECT, and makes another after `pauseMs`. */
  reconnect(pauseMs = RECONNECT_MS): void {
    this.stop();
    this.#timer = this.#world.clients.after(pauseMs, () => {
      this.#connect();
    });
  }

  /** Starts again without its open publishes, like a device that keeps them only in memory. */
  reboot(): void {
    this.#open.clear();
    this.reconnect(0);
  }

  /** Drops the connection, and makes no other. */
  stop(): void {
    this.isConnected = false;
    this.#timer?.cancel();
    this.#wire?.close();
  }

  #connect(): void {
    const { version, will } = this.#options;
    const { random, nodes } = this.#world;
    const wire = new MqttWire(
      this.#world,
      { node: this.#options.node ?? random.pick(nodes), name: this.name, version },
      {
        packet: (packet) => {
          this.#take(packet, wire);
        },
        ended: () => {
          this.reconnect();
        },
      },
    );
    this.#wire = wire;
    const properties = { sessionExpiryInterval: 86_400, receiveMaximum: 5 };
    wire.send(
      wire.connectPacket({
        clientId: this.name,
        clean: false,
        ...(will && { will }),
        ...(version === 5 && { properties }),
      }),
    );
    this.#silentIntervals = 0;
    this.#pingLater();
  }

  #pingLater(): void {
    this.#timer = this.#world.clients.after(PING_MS, () => {
      if (++this.#silentIntervals > 3) {
        this.reconnect();
        return;
      }
      if (this.isConnected) this.#wire!.send({ cmd: 'pingreq' });
      this.#pingLater();
    });
  }

  #send(open: Open): void {
    const { packet, step } = open;
    if (step === 'new') open.step = 'sent';
    if (this.#options.isFlaky?.() === true && this.#breaks(open, step)) return;
    if (step === 'released') this.#wire!.send({ cmd: 'pubrel', messageId: packet.messageId! });
    else this.#wire!.send({ ...packet, dup: step === 'sent' });
  }

  #breaks(open: Open, step: Open['step']): boolean {
    const { clients, random } = this.#world;
    const [wire, sentStep] = [this.#wire, open.step];
    clients.after(IMPATIENCE_MS, () => {
      const isOpen = this.#open.get(open.packet.messageId!) === open && open.step === sentStep;
      if (isOpen && wire === this.#wire && this.isConnected) this.reconnect(0);
    });
    if (step !== 'new' || !random.chance(BREAK_CHANCE)) return false;
    this.reconnect(0);
    return true;
  }

  #take(packet: Packet, wire: MqttWire): void {
    const { history } = this.#world;
    const messageId = packet.messageId!;
    const open = this.#open.get(messageId);
    this.#silentIntervals = 0;
    if (packet.cmd === 'connack' && !(packet.reasonCode ?? packet.returnCode)) {
      history.check(packet.sessionPresent || !this.#hasSession, () => `the session of ${this.name} is lost`);
      history.note(this.name, `is connected to ${wire.node.name}`);
      this.isConnected = this.#hasSession = true;
      for (const each of this.#open.values()) if (wire === this.#wire) this.#send(each);
      const { filters = [] } = this.#options;
      if (!this.isSubscribed && filters.length > 0)
        wire.send({ cmd: 'subscribe', messageId: 99, subscriptions: [...filters] });
    } else if (packet.cmd === 'suback') {
      this.isSubscribed = packet.granted.every((code) => typeof code === 'number' && code <= 2);
      if (!this.isSubscribed) this.reconnect();
    } else if (packet.cmd === 'publish') {
      if (this.#options.isSilent === true) return;
      if (packet.qos < 2 || !this.#received.has(messageId)) this.#options.receive?.(packet);
      if (packet.qos === 2) this.#received.add(messageId);
      if (packet.qos > 0) wire.send({ cmd: packet.qos === 1 ? 'puback' : 'pubrec', messageId });
    } else if (packet.cmd === 'pubrel') {
      this.#received.delete(messageId);
      wire.send({ cmd: 'pubcomp', messageId });
    } else if ((packet.cmd === 'puback' || packet.cmd === 'pubrec') && (packet.reasonCode ?? 0) >= 0x80) {
      // Any other refused message is sent again, before the later ones.
      if (open !== undefined && open.packet.topic === this.#options.givesUp) this.#open.delete(messageId);
      else this.reconnect();
    } else if (packet.cmd === 'pubrec' && open !== undefined) {
      open.step = 'released';
      this.#send(open);
    } else if ((packet.cmd === 'puback' || packet.cmd === 'pubcomp') && open !== undefined) {
      this.#open.delete(messageId);
      open.acknowledged();
    }
  }
}
