/** The subscribers of the permission tester, on every kind of connection. */
import { connect, LASTING, login, type Probe, type ProbeSettings } from '../../mqtt/probe.ts';
import type { Client, ClientOptions } from '../../sim/clients/client.ts';
import type { Stage } from '../../sim/stage.ts';
import { subjectOf } from './generator.ts';

export interface Arrival {
  readonly subject: string;
  readonly payload: string;
}

export interface Reader {
  readonly name: string;
  readonly user: string;
  /** As a subject. */
  readonly filter: string;
  /** Readers with the same key get each message once. */
  readonly key: string;
  /** Returns the messages that have come since the last call. */
  take(): Promise<Arrival[]>;
  close(): void;
}

type Settings = Pick<Reader, 'user' | 'filter'> & { readonly isShared: boolean };

export class NatsReader implements Reader {
  readonly name: string;
  readonly user: string;
  readonly filter: string;
  readonly key: string;
  readonly client: Client;
  readonly #arrivals: Arrival[] = [];

  constructor(stage: Stage, { user, filter, isShared }: Settings, options: ClientOptions) {
    this.client = stage.client(user, { user, stays: true, ...options });
    this.name = this.client.name;
    this.user = user;
    this.filter = filter;
    this.key = isShared ? `queue${filter}` : this.name;
    this.client.subscribe(filter, (message) => this.#arrivals.push(message), isShared ? groupOf(filter) : undefined);
  }

  take(): Promise<Arrival[]> {
    return Promise.resolve(this.#arrivals.splice(0));
  }

  close(): void {
    this.client.close();
  }
}

export class DeviceReader implements Reader {
  readonly name: string;
  readonly user: string;
  readonly filter: string;
  readonly key: string;
  readonly isShared: boolean;
  readonly qos: 0 | 1 | 2;
  /** Undefined while the device is away. */
  probe: Probe | undefined;
  readonly #stage: Stage;
  readonly #settings: ProbeSettings;

  constructor(stage: Stage, name: string, { user, filter, isShared }: Settings) {
    const { random } = stage;
    this.name = name;
    this.user = user;
    this.filter = filter;
    this.isShared = isShared;
    this.qos = random.pick([0, 1, 1, 2] as const);
    this.key = isShared ? `share${Math.min(this.qos, 1)}${filter}` : name;
    this.#stage = stage;
    const lasting = random.chance(0.5) ? LASTING : { clean: false };
    this.#settings = { ...login(user), ...(!isShared && lasting) };
  }

  async connect(): Promise<void> {
    const at = this.#stage.random.below(this.#stage.world.nodes.length);
    this.probe = await connect(this.#stage, this.name, { ...this.#settings, at });
  }

  /** Returns false if the subscription is refused. */
  async subscribe(): Promise<boolean> {
    const topic = this.filter.replaceAll('.', '/').replaceAll('*', '+');
    const prefix = this.isShared ? `$share/${groupOf(this.key)}/` : '';
    const [code] = await this.probe!.subscribe({ [prefix + topic]: this.qos });
    return code !== 0x80;
  }

  async take(): Promise<Arrival[]> {
    const packets = (await this.probe?.drain()) ?? [];
    return packets.map(({ topic, payload }) => ({ subject: subjectOf(topic), payload: payload.toString() }));
  }

  close(): void {
    this.probe?.wire.close();
    this.probe = undefined;
  }
}

/** The router merges the queue groups of one name, whatever their filters. */
function groupOf(key: string): string {
  return key.replace(/\W/g, '_');
}
