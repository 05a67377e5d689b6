/** Owns the product's route of dead letters on the simulated network, with a catalogue that all nodes share. */
import type { NodeId } from '../../../src/base/brand.ts';
import { UnavailableError } from '../../../src/base/errors.ts';
import type { Runtime } from '../../../src/base/runtime.ts';
import type { CatalogueListener, RequestHandler, StreamAssignment } from '../../../src/cluster/index.ts';
import type { DeadLetterPort } from '../../../src/consumer/index.ts';
import { DeadLetterRoute } from '../../../src/jetstream/consume/dead-letter-route.ts';
import { LeaderRoute } from '../../../src/jetstream/leader-route.ts';
import type { SimulatedNetwork } from '../../storage/simulated-network.ts';
import type { SimulatedNode, StreamSpec } from './simulated-node.ts';

const ACCOUNT = 'A';
/** A real link reports the loss of a frame by breaking. Here a request without an answer fails after this time. */
const LOST_AFTER_MS = 150;
/** One of this many requests and answers is lost even without a fault, because these losses matter most. */
const LOST_EVERY = 3;

export class DeadLetterNetwork {
  readonly #network: SimulatedNetwork;
  readonly #nodes: readonly SimulatedNode[];
  readonly #listed: StreamAssignment[] = [];
  /** The latest process of each node registers its request handler and its catalogue listener here. */
  readonly #handlers = new Map<NodeId, RequestHandler>();
  readonly #listeners = new Map<NodeId, CatalogueListener>();
  readonly #ports = new WeakMap<Runtime, DeadLetterPort>();
  #frames = 0;

  constructor(network: SimulatedNetwork, nodes: readonly SimulatedNode[]) {
    this.#network = network;
    this.#nodes = nodes;
  }

  /** Adds a stream to the catalogue. Until then, no consumer finds it. */
  list({ group, config }: StreamSpec): void {
    const current = { account: ACCOUNT, name: config.name, group, config } as unknown as StreamAssignment;
    this.#listed.push(current);
    for (const listener of this.#listeners.values()) listener({ previous: undefined, current });
  }

  /** The port of the process with this runtime. */
  portOf(node: SimulatedNode, runtime: Runtime): DeadLetterPort {
    if (!this.#ports.has(runtime)) this.#ports.set(runtime, this.#newRoute(node, runtime).portFor(ACCOUNT));
    return this.#ports.get(runtime)!;
  }

  #newRoute(node: SimulatedNode, runtime: Runtime): DeadLetterRoute {
    const leaders: ConstructorParameters<typeof LeaderRoute>[0] = {
      node: node.id,
      leaders: {
        leaderOf: (group) => node.streams.get(group)?.handle.status.leader,
        termOf: () => 0,
        onChange: () => undefined,
      },
      isResponsive: (other) => other === node.id || this.#network.isLinked(node.id, other),
    };
    return new DeadLetterRoute({
      cluster: {
        node: node.id,
        catalogue: { streams: () => this.#listed, onChange: (listener) => void this.#listeners.set(node.id, listener) },
        serve: (_service, handler) => void this.#handlers.set(node.id, handler),
        request: (to, _service, body) => this.#request({ from: node.id, to }, body, runtime),
      },
      route: new LeaderRoute(leaders, runtime),
      localStream: (group) => node.streams.get(group)?.instance,
      hasJetStream: () => true,
    });
  }

  #request({ from, to }: Record<'from' | 'to', NodeId>, body: Buffer, runtime: Runtime): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      runtime.after(LOST_AFTER_MS, () => {
        reject(new UnavailableError('timeout', `no answer from ${to}`));
      });
      this.#carry(from, to, () => {
        void this.#handlers
          .get(to)?.(from, body)
          .then((answer) => {
            this.#carry(to, from, () => {
              resolve(answer);
            });
          });
      });
    });
  }

  #carry(from: NodeId, to: NodeId, task: () => void): void {
    if (this.#frames++ % LOST_EVERY === 0) return;
    this.#network.carry(from, to, () => this.#nodes.find(({ id }) => id === to)!.runtime?.whenAwake(task));
  }
}
