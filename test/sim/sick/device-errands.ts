/** The errands of MQTT devices with persistent sessions, in a run with sick nodes. */
import { Device } from '../clients/device.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';
import type { Errand, Visit } from './visit.ts';

const TRAVELLER = 'traveller';

export class DeviceErrands {
  readonly #stage: Stage;
  /** One device for each node, connected from before the faults. */
  readonly #residents = new Map<ServerNode, Device>();
  readonly #received = new Set<string>();
  #traveller: Device | undefined;
  #names = 0;

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  async setUp(nodes: readonly ServerNode[], sick: ServerNode): Promise<void> {
    for (const node of nodes) this.#residents.set(node, this.#connect(`resident-${node.name}`, node));
    this.#traveller = this.#connect(TRAVELLER, sick);
    const devices = [...this.#residents.values(), this.#traveller];
    await this.#stage.eventually('the devices have subscribed', () => devices.every((device) => device.isSubscribed));
  }

  readonly message: Errand = (visit) => this.#echo(visit, this.#residents.get(visit.client.node)!);

  readonly newSession: Errand = (visit) => this.#session(visit, `device${++this.#names}`);

  /** A device leaves the sick node, and resumes its session on a healthy one. */
  readonly takeOver: Errand = (visit) => {
    this.#traveller!.stop();
    return this.#session(visit, TRAVELLER);
  };

  async #session(visit: Visit, name: string): Promise<void> {
    const device = this.#connect(name, visit.client.node);
    try {
      await visit.until('an MQTT CONNECT', () => device.isConnected);
      await visit.until('an MQTT SUBSCRIBE', () => device.isSubscribed);
      await this.#echo(visit, device);
    } finally {
      device.stop();
    }
  }

  #connect(name: string, node: ServerNode): Device {
    const { world, random } = this.#stage;
    return new Device(world, name, {
      node,
      version: random.pick([4, 5]),
      filters: [{ topic: `echo/${name}`, qos: 2 }],
      receive: ({ payload }) => this.#received.add(payload.toString()),
    });
  }

  /** The device publishes to its own subscription. */
  async #echo(visit: Visit, device: Device): Promise<void> {
    const { random } = this.#stage;
    const payload = `echo ${++this.#names}`;
    let isAcknowledged = false;
    if (!device.hasCapacity) visit.fail('an MQTT publish', 'finds too many earlier ones open');
    // New subscriptions wait for a retained write that was lost with its leader, sick or dead
    // (docs/rare-cases.md).
    const more = { retain: random.chance(0.3) && visit.terms.isBinding };
    device.publish(`echo/${device.name}`, payload, random.pick([1, 2]), () => (isAcknowledged = true), more);
    await visit.until('an MQTT publish', () => isAcknowledged);
    await visit.until('an MQTT delivery', () => this.#received.has(payload));
  }
}
