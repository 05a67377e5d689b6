/**
 * The client's end of one MQTT connection on the simulated network. It speaks through `mqtt-packet`, not the broker's
 * own codec.
 */
import { generate, type IConnectPacket, type Packet, parser } from 'mqtt-packet';
import type { Socket } from '../machine/network.ts';
import type { ServerNode } from '../server-node.ts';
import { MQTT_PORT, type World } from '../world.ts';

export type ConnectSettings = Partial<IConnectPacket> & { readonly clientId: string };

export interface WireEvents {
  packet(packet: Packet): void;
  /** The server has ended the connection. */
  ended(): void;
}

export class MqttWire {
  readonly node: ServerNode;
  readonly version: 4 | 5;
  isOpen = true;
  readonly #world: World;
  readonly #name: string;
  readonly #socket: Socket;

  /** Opens the connection, and sends nothing. */
  constructor(world: World, place: { node: ServerNode; name: string; version: 4 | 5 }, events: WireEvents) {
    const { history, network, clients } = world;
    this.node = place.node;
    this.version = place.version;
    this.#world = world;
    this.#name = place.name;
    const reader = parser({ protocolVersion: place.version });
    reader.on('error', (error: Error) => {
      history.violation(`${place.name} got a malformed packet: ${error.message}`);
    });
    reader.on('packet', (packet) => {
      history.traffic?.(place.name, `< ${place.node.name}`, summaryOf(packet));
      if (this.isOpen) events.packet(packet);
    });
    this.#socket = network.connect(clients, `${place.node.host}:${MQTT_PORT}`);
    this.#socket.events = {
      data: (bytes) => {
        history.received(bytes);
        reader.parse(bytes);
      },
      ended: () => {
        if (!this.isOpen) return;
        this.close();
        events.ended();
      },
    };
  }

  /** By default the client is the user `app`, with a clean session and no keep-alive. */
  connectPacket(settings: ConnectSettings): IConnectPacket {
    const login = { username: 'app', password: Buffer.from('secret') };
    return { cmd: 'connect', protocolVersion: this.version, clean: true, keepalive: 0, ...login, ...settings };
  }

  encode(packet: Packet): Buffer {
    return generate(packet, { protocolVersion: this.version });
  }

  send(packet: Packet): void {
    this.#world.history.traffic?.(this.#name, `> ${this.node.name}`, summaryOf(packet));
    this.write(this.encode(packet));
  }

  write(bytes: Buffer): void {
    if (this.isOpen) this.#socket.write(bytes);
  }

  /** Stops reading, until `resume`. */
  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  /** Closes, and loses what the server has not read. A real socket does that when the server next writes to it. */
  abort(): void {
    this.#socket.vanish();
    this.isOpen = false;
  }

  /** Ends the connection after what was written. */
  close(): void {
    if (this.isOpen) this.#socket.close();
    this.isOpen = false;
  }
}

function summaryOf(packet: Packet): string {
  const message = packet.cmd === 'publish' ? [packet.topic, packet.payload.toString(), `qos ${packet.qos}`] : [];
  return [packet.cmd, packet.messageId ?? '', ...message].join(' ');
}
