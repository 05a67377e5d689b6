/**
 * The interface between a server and the operating system. Clock, randomness, sockets, links to peers, files and the
 * index come from a `Machine`, so that the simulator can run whole servers and repeat a run from its seed.
 */
import { type Runtime, SystemRuntime } from '../../base/runtime.ts';
import { type createCluster, type PeerNetwork, systemNetwork } from '../../cluster/index.ts';
import type { createRaftHost } from '../../raft/index.ts';
import { type StoreDevices, systemDevices } from '../../storage/index.ts';
import {
  type AcceptConnection,
  type Client,
  type Acceptor,
  createServerIdentity,
  type FrontEndOptions,
  type ServerIdentity,
} from '../../server/index.ts';
import type { CreateWebSocketAcceptor } from '../../server/websocket/index.ts';
import { type MemoryMeter, ProcessMemory } from '../memory/process-memory.ts';
import type { StreamFactories } from '../../jetstream/index.ts';
import type { LeafNetwork } from '../../leafnode/index.ts';

/** The functions that create a node's replicated parts. The simulator wraps them, so that its checkers can look inside. */
export interface Factories extends StreamFactories {
  readonly createRaftHost: typeof createRaftHost;
  readonly createCluster?: typeof createCluster;
}

export interface Machine {
  readonly runtime: Runtime;
  readonly store: StoreDevices;
  readonly peers: PeerNetwork;
  /** Undefined: clients connect over TCP. */
  readonly createClientAcceptor?: FrontEndOptions['createAcceptor'];
  /** Undefined: MQTT clients connect over TCP. */
  readonly createMqttAcceptor?: ((accept: AcceptConnection<Client>) => Acceptor) | undefined;
  /** Undefined: WebSocket clients connect over TCP. */
  readonly createWebSocketAcceptor?: CreateWebSocketAcceptor;
  /** Undefined: leaf links use TCP. */
  readonly leafLinks?: LeafNetwork;
  readonly memory: MemoryMeter;
  readonly createIdentity: () => ServerIdentity;
  /** Undefined: the parts are created directly. */
  readonly factories?: Factories | undefined;
}

/** The machine on which this process runs. */
export function systemMachine(): Machine {
  return {
    runtime: new SystemRuntime(),
    store: systemDevices,
    peers: systemNetwork,
    memory: new ProcessMemory(),
    createIdentity: createServerIdentity,
  };
}
