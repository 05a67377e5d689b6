/**
 * Looks inside the servers of a simulated run. It checks Raft's invariants on every frame that a node sends and on
 * every entry that a replica applies, and shows the replicas of a stream to the model that watches it.
 */
import assert from 'node:assert/strict';
import { createConsumers, type ConsumerSet, type Outlet } from '../../src/consumer/index.ts';
import {
  createRaftHost,
  type CheckpointPolicy,
  type Entry,
  type GroupHandle,
  type GroupId,
  type LogIndex,
  type RaftHost,
  type GroupMessage,
  type RaftTransport,
  type StateMachine,
} from '../../src/raft/index.ts';
import type { Sliced } from '../../src/base/concurrency/slices.ts';
import type { NodeId } from '../../src/base/brand.ts';
import { decodeRaft, encodeRaft } from '../../src/cluster/wire/raft-frames.ts';
import type { Factories } from '../../src/node/assembly/machine.ts';
import { Group } from '../../src/raft/group/group.ts';
import type { KeyValueDisk } from '../../src/storage/index.ts';
import { chainChecksum } from '../../src/storage/format/record.ts';
import {
  createStream,
  ReadBudget,
  type StreamConfig,
  type StreamIndex,
  type StreamInstance,
} from '../../src/stream/index.ts';
import { afterApplying } from '../harness/after-applying.ts';
import { StreamAudit } from '../harness/stream-audit.ts';
import { withFrameFaults } from './machine/frame-faults.ts';
import type { Process } from './machine/process.ts';
import type { Volume } from './machine/volume.ts';
import { LogChecker, PromiseChecker } from './models/checkers.ts';
import { privateOf } from './probed.ts';
import type { ServerNode } from './server-node.ts';
import type { World } from './world.ts';

/** Messages that one entry of a purge removes from a modelled stream. So few that most purges need several entries. */
const PURGE_STEP = 7;
const BLOCK_CACHE_BYTES = 16 * 1024;

/** One process of a node. */
export interface Inside {
  readonly node: NodeId;
  readonly process: Process;
  readonly host: RaftHost;
  readonly disk: KeyValueDisk;
}

/** A stream in one process. */
export interface Replica extends Inside {
  readonly handle: GroupHandle;
  readonly instance: StreamInstance & StreamIndex;
  readonly consumers: ConsumerSet;
}

/** Follows all replicas of one stream. */
export interface StreamWatcher {
  /** A process opens a replica. Returns the outlet of its consumers, in place of the server's own. */
  opening?(inside: Inside, outlet: Outlet): Outlet;
  /** The first replica is about to apply this entry. */
  committed?(entry: Entry): void;
  applied?(replica: Replica, index: LogIndex): void;
  /** The replica has loaded the state after entry `index`. */
  restored?(replica: Replica, index: LogIndex): void;
  statusChanged?(): void;
}

interface InspectedStream {
  readonly log: LogChecker;
  readonly watcher: StreamWatcher | undefined;
  replicas: Replica[];
}

export class Inspector {
  readonly #world: World;
  readonly #promises: PromiseChecker;
  readonly #watcherMakers = new Map<string, (config: StreamConfig, log: LogChecker) => StreamWatcher>();
  readonly #groups = new Map<GroupId, InspectedStream>();
  /** The latest stream of each name. */
  readonly #streams = new Map<string, InspectedStream>();
  /** The latest group of each name, whether it is inspected or not. */
  readonly #groupIds = new Map<string, GroupId>();
  readonly #checkpointOffers = new Map<GroupId, number>();
  /** The latest process of each node, and the disk on which it started. */
  readonly #latest = new Map<ServerNode, Inside & { readonly volume: Volume }>();

  constructor(world: World) {
    this.#world = world;
    this.#promises = new PromiseChecker(world.history.complainAbout('Raft'));
  }

  /**
   * Inspects the processes that start from now on. No rescue may happen.
   * With `checkpoints`, the nodes follow that policy, and let even the smallest writes overlap.
   */
  attach(checkpoints?: Partial<CheckpointPolicy>): void {
    for (const node of this.#world.nodes) node.factories = (process) => this.#factories(node, process, checkpoints);
  }

  /** Call it before the stream is created. `make` gets the stream's first configuration, with the server's defaults. */
  watch(stream: string, make: (config: StreamConfig, log: LogChecker) => StreamWatcher): void {
    this.#watcherMakers.set(stream, make);
  }

  /** The processes that run now, and have opened their store. */
  get processes(): Inside[] {
    return [...this.#latest.values()].filter(({ process }) => process.isAlive);
  }

  /** The replicas that take part in replication now. */
  replicasOf(stream: string): Replica[] {
    const replicas = this.#streams.get(stream)?.replicas ?? [];
    return replicas.filter(({ process, host, handle }) => process.isAlive && host.group(handle.id) === handle);
  }

  replicaOn(stream: string, { name }: ServerNode): Replica {
    return (
      this.replicasOf(stream).find(({ node }) => node === name) ?? assert.fail(`${name} has no replica of ${stream}`)
    );
  }

  /** How often the stream's leaders have offered a checkpoint to a follower. */
  checkpointOffersOf(stream: string): number {
    const group = this.#groupIds.get(stream);
    return group === undefined ? 0 : (this.#checkpointOffers.get(group) ?? 0);
  }

  #factories(node: ServerNode, process: Process, checkpoints: Partial<CheckpointPolicy> | undefined): Factories {
    const inside = (): Inside => this.#latest.get(node)!;
    // Small blocks, of another size on each node, and a cache that holds few of them.
    const blockSlots = 8 * (this.#world.nodes.indexOf(node) + 1);
    const smallSizes = { purgeStep: PURGE_STEP, reads: new ReadBudget({ blockSlots, blockBytes: BLOCK_CACHE_BYTES }) };
    return {
      createRaftHost: (options) => {
        const { disk } = options.storage;
        if (checkpoints !== undefined) Object.defineProperty(disk, 'overlapBytes', { value: 1 });
        this.#promises.reborn(options.node, this.#latest.get(node)?.volume !== node.volume);
        const transport = withFrameFaults(options.transport, this.#world.network.frameFaults, process);
        const checked = this.#checked(options.node, process, transport);
        const host = createRaftHost({ ...options, transport: checked, ...(checkpoints && { checkpoints }) });
        this.#latest.set(node, { node: options.node, process, host, disk, volume: node.volume });
        return host;
      },
      createStream: (options) => {
        this.#groupIds.set(options.config.name, options.group.id);
        const stream = this.#inspected(options.group.id, options.config);
        if (stream === undefined) return createStream(options);
        let consumers: ConsumerSet | undefined;
        const instance = createStream({
          ...options,
          ...(stream.watcher && smallSizes),
          createConsumerMachine: (host) => (consumers = options.createConsumerMachine(host) as ConsumerSet),
        });
        const replica = { ...inside(), handle: options.group, instance, consumers: consumers! };
        stream.replicas = [...stream.replicas.filter((other) => other.node !== replica.node), replica];
        intercept(instance, replica, stream);
        return instance;
      },
      createConsumers: (host, options) => {
        const outlet = this.#streams.get(host.config.name)?.watcher?.opening?.(inside(), options.outlet);
        return createConsumers(host, { ...options, ...(outlet && { outlet }) });
      },
    };
  }

  /** Undefined for a stream without a model that may start again empty: one in memory, or one with a single replica. */
  #inspected(group: GroupId, config: StreamConfig): InspectedStream | undefined {
    const { name, storage, numReplicas } = config;
    const make = this.#watcherMakers.get(name);
    if (make === undefined && (storage === 'memory' || numReplicas === 1)) return undefined;
    if (!this.#groups.has(group)) {
      const log = new LogChecker(this.#world.history.complainAbout(name));
      const stream = { log, watcher: make?.(config, log), replicas: [] };
      this.#groups.set(group, stream);
      this.#streams.set(name, stream);
    }
    return this.#groups.get(group);
  }

  #checked(from: NodeId, process: Process, transport: RaftTransport): RaftTransport {
    return {
      ...transport,
      send: (to, frame, link) => {
        if (!process.isAlive) return;
        const messages = 'kind' in frame ? [] : decodeRaft(encodeRaft(frame), { from, to });
        if (typeof messages === 'string') this.#world.history.violation(`${from} sent a bad frame: ${messages}`);
        else for (const message of messages as readonly GroupMessage[]) this.#sent(message);
        transport.send(to, frame, link);
      },
    };
  }

  #sent({ group, message }: GroupMessage): void {
    this.#promises.said(group, message);
    if (message.kind === 'installSnapshot')
      this.#checkpointOffers.set(group, (this.#checkpointOffers.get(group) ?? 0) + 1);
  }
}

export function groupOf(handle: GroupHandle): Group {
  const group = privateOf(handle, '#group');
  assert(group instanceof Group);
  return group;
}

/** Makes the state machine report each of its changes. */
function intercept(machine: StateMachine, replica: Replica, { log, watcher }: InspectedStream): void {
  const { node } = replica;
  const apply = machine.apply.bind(machine);
  const restore = machine.restore.bind(machine);
  const statusChanged = machine.statusChanged.bind(machine);
  const audit = new StreamAudit(machine);
  const applyChecked = (entries: readonly Entry[]): Sliced<void> | undefined => {
    for (const entry of entries) {
      const { index, term, record } = entry;
      if (log.applying(node, { index, term, checksum: chainChecksum(record) })) watcher?.committed?.(entry);
    }
    return afterApplying(apply(entries), () => {
      audit.applied(entries.length);
      const { index } = entries.at(-1)!;
      log.applied(node, index, machine.digest());
      watcher?.applied?.(replica, index);
    });
  };
  const applySingly = (entries: readonly Entry[]): Sliced<void> | undefined => {
    for (const [at, entry] of entries.entries()) {
      const rest = applyChecked([entry]);
      if (rest !== undefined) return afterApplying(rest, () => applySingly(entries.slice(at + 1)));
    }
    return undefined;
  };
  // A model is compared with the replica after each entry.
  machine.apply = watcher === undefined ? applyChecked : applySingly;
  machine.restore = async (checkpoint) => {
    await restore(checkpoint);
    // A replica that was closed meanwhile keeps its old state.
    if (privateOf(machine, '#isClosed') === true) return;
    watcher?.restored?.(replica, checkpoint.appliedIndex);
    log.restored(node, checkpoint.appliedIndex, machine.digest());
  };
  machine.statusChanged = (status) => {
    watcher?.statusChanged?.();
    statusChanged(status);
  };
}
