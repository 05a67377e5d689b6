/** Assembles the `Machine` on which one simulated server process runs. */
import { encodeNkey, RAW_KEY_BYTES } from '../../../src/base/logins/nkey.ts';
import { NodeLinks } from '../../../src/cluster/transport/node-links.ts';
import type { Factories, Machine } from '../../../src/node/assembly/machine.ts';
import type { ServerIdentity } from '../../../src/server/server-identity.ts';
import type { MemoryMeter } from '../../../src/node/memory/process-memory.ts';
import type { Network } from './network.ts';
import type { Process } from './process.ts';
import { simulatedDial, simulatedAcceptor } from './simulated-door.ts';
import { SimulatedEndpoint } from './simulated-endpoint.ts';
import { SimulatedFiles } from './simulated-files.ts';
import { simulatedIndexes } from './simulated-index.ts';
import type { Volume } from './volume.ts';

const MIB = 2 ** 20;

export interface MachineParts {
  readonly process: Process;
  readonly network: Network;
  readonly volume: Volume;
  /** See `FileSystem.writesCanSync`. */
  readonly writesCanSync: boolean;
  readonly memoryMiB?: number | undefined;
  readonly processMiB: () => number;
  readonly factories?: Factories | undefined;
}

export function simulatedMachine(parts: MachineParts): Machine {
  const { process, network, volume, writesCanSync, factories } = parts;
  const files = new SimulatedFiles(volume, process, writesCanSync);
  return {
    runtime: process,
    store: { files, indexes: simulatedIndexes(files) },
    peers: {
      createLinks: (options) => Promise.resolve(new NodeLinks(options, new SimulatedEndpoint(network, process))),
      resolve: (host) => Promise.resolve([host]),
    },
    createClientAcceptor: (accept) => simulatedAcceptor(network, process, accept),
    createMqttAcceptor: (accept) => simulatedAcceptor(network, process, accept),
    createWebSocketAcceptor: (accept) => simulatedAcceptor(network, process, accept),
    leafLinks: {
      createAcceptor: (admit) => simulatedAcceptor(network, process, admit),
      dial: simulatedDial(network, process),
    },
    memory: memoryMeter(parts),
    createIdentity: () => identityOf(process),
    factories,
  };
}

/** The real process holds all nodes, so its size says nothing about one of them. */
function memoryMeter({ memoryMiB = 1024, processMiB }: MachineParts): MemoryMeter {
  return {
    limits: { process: memoryMiB * MIB, heap: (memoryMiB / 2) * MIB },
    read: () => ({ process: processMiB() * MIB, heap: 32 * MIB }),
    collect: () => Promise.resolve(),
    compact: () => Promise.resolve(),
  };
}

/** Only auth callouts use the private keys. A simulated service checks no signature, and asks for no encryption. */
function identityOf(process: Process): ServerIdentity {
  const key = (): Buffer => Buffer.from(Array.from({ length: RAW_KEY_BYTES }, () => process.random() * 256));
  const missing = (): never => {
    throw new Error('a simulated server has no private keys');
  };
  return {
    serverId: encodeNkey('server', key()),
    curveKey: encodeNkey('curve', key()),
    sign: () => Buffer.alloc(2 * RAW_KEY_BYTES),
    curveSecret: missing,
  };
}
