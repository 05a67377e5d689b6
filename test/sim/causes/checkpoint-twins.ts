/**
 * Restores each checkpoint into a twin as soon as it is durable, and compares that with the state from which it was
 * taken. A replica that restores a checkpoint from its disk, or a leader's snapshot, must arrive at that state too.
 */
import assert from 'node:assert/strict';
import { silentLogger } from '../../../src/base/logger.ts';
import { CatalogueMachine } from '../../../src/cluster/catalogue/catalogue-machine.ts';
import { CatalogueState } from '../../../src/cluster/catalogue/catalogue-state.ts';
import { createConsumers, type Outlet } from '../../../src/consumer/index.ts';
import type { GroupHandle, LogIndex, Pages, StateMachine } from '../../../src/raft/index.ts';
import { createStream, Stream, type StreamOptions } from '../../../src/stream/stream.ts';
import type { StreamReplica } from '../../../src/stream/stream-replica.ts';
import type { ConsumerMachine } from '../../../src/stream/types.ts';
import type { Volume } from '../machine/volume.ts';
import { privateOf } from '../probed.ts';
import type { World } from '../world.ts';
import { InstantProcess } from './instant-process.ts';
import { difference, pictureOf } from './picture.ts';

/** By keys in latin1. */
type PageMap = Map<string, Buffer>;

export interface CheckpointedReplica {
  readonly node: string;
  /** The group's name. */
  readonly name: string;
  readonly handle: GroupHandle;
  readonly machine: StateMachine;
  readonly volume: Volume;
}

export class CheckpointTwins {
  readonly #world: World;
  /** By the group, index and digest of a checkpoint. Replicas may cut their blocks differently, so there are several. */
  readonly #pictures = new Map<string, unknown[]>();

  constructor(world: World) {
    this.#world = world;
  }

  watch(replica: CheckpointedReplica): void {
    const { machine, handle, name } = replica;
    const [begin, write] = [machine.beginCheckpoint.bind(machine), machine.writePages.bind(machine)];
    const [end, restore] = [machine.endCheckpoint.bind(machine), machine.restore.bind(machine)];
    let stored: PageMap = new Map();
    let open: { readonly index: LogIndex; readonly picture: unknown; readonly pages: PageMap } | undefined;
    machine.beginCheckpoint = () => {
      begin();
      const index = handle.status.lastApplied;
      open = { index, picture: this.#take(replica, machine), pages: new Map(stored) };
      const key = `${name} ${index} ${machine.digest()}`;
      this.#pictures.set(key, [...(this.#pictures.get(key) ?? []), open.picture]);
    };
    machine.writePages = (sink, maxBytes) => {
      const { pages } = open!;
      const put = (key: Buffer, value: Buffer): void => {
        pages.set(key.toString('latin1'), Buffer.from(value));
        sink.put(key, value);
      };
      const remove = (key: Buffer): void => {
        pages.delete(key.toString('latin1'));
        sink.delete(key);
      };
      return write({ put, delete: remove }, maxBytes);
    };
    machine.endCheckpoint = (durable) => {
      end(durable);
      if (!durable || open === undefined) return;
      stored = open.pages;
      void this.#compareWithTwin(replica, open);
    };
    machine.restore = async ({ appliedIndex, pages }) => {
      const loaded: PageMap = new Map();
      open = undefined;
      await restore({ appliedIndex, pages: noted(pages, loaded) });
      stored = loaded;
      const known = this.#pictures.get(`${name} ${appliedIndex} ${machine.digest()}`);
      if (known === undefined) return;
      this.#compare(replica, `has restored the checkpoint at ${appliedIndex}`, known, this.#take(replica, machine));
      this.#world.history.count('restores compared');
    };
  }

  async #compareWithTwin(
    replica: CheckpointedReplica,
    { index, picture, pages }: { readonly index: LogIndex; readonly picture: unknown; readonly pages: PageMap },
  ): Promise<void> {
    const twin = twinOf(replica, pages, new InstantProcess(this.#world.time));
    await twin.restore({ appliedIndex: index, pages: inOrder(pages) });
    this.#compare(replica, `has a checkpoint at ${index}`, [picture], this.#take(replica, twin));
    twin.close();
    this.#world.history.count('checkpoints compared');
  }

  #compare({ node, handle }: CheckpointedReplica, what: string, known: readonly unknown[], restored: unknown): void {
    if (restored === UNREADABLE || known.includes(UNREADABLE)) return;
    const differences = known.map((live) => difference(live, restored));
    if (differences.includes(undefined)) return;
    this.#world.history.violation(`group ${handle.id}: ${node} ${what}, in which ${differences[0]!.slice(1)}`);
  }

  #take({ volume }: CheckpointedReplica, machine: StateMachine): unknown {
    if (machine instanceof CatalogueMachine) return pictureOf(machine);
    const { replica, consumers } = machine as unknown as { replica: StreamReplica; consumers: ConsumerMachine };
    try {
      return pictureOf({ stream: replica.state, consumers: consumers.registry });
    } catch (error) {
      if (volume.isDamaged) return UNREADABLE;
      throw error;
    }
  }
}

/** In place of the picture of a state whose pages are damaged. */
const UNREADABLE = Symbol('unreadable');

/** A new state machine of the same kind, which never leads and tells the server nothing. */
function twinOf({ machine, handle }: CheckpointedReplica, pages: PageMap, runtime: InstantProcess): StateMachine {
  const nothing = (): void => undefined;
  if (machine instanceof CatalogueMachine) {
    const listener = { applied: nothing, statusChanged: nothing, canProposeAgain: nothing, closed: nothing };
    return new CatalogueMachine(new CatalogueState(), listener);
  }
  assert(machine instanceof Stream);
  const { account, config, revision, createdUs } = privateOf(machine, '#options') as StreamOptions;
  const { outlet } = privateOf(machine['consumers'], '#options') as { outlet: Outlet };
  const status = { ...handle.status, role: 'learner', ready: false, leader: undefined };
  const pageReader = () => (key: Buffer) => pages.get(key.toString('latin1'));
  const around = { runtime, logger: silentLogger };
  return createStream({
    ...{ account, config, revision, createdUs, ...around },
    group: { id: handle.id, status, pageReader } as unknown as GroupHandle,
    createConsumerMachine: (host) => createConsumers(host, { ...around, outlet }),
  });
}

async function* noted(pages: Pages, into: PageMap): Pages {
  for await (const page of pages) {
    into.set(page[0].toString('latin1'), Buffer.from(page[1]));
    yield page;
  }
}

// oxlint-disable-next-line typescript/require-await -- a state machine expects its pages to come from a disk
async function* inOrder(pages: PageMap): Pages {
  for (const key of [...pages.keys()].sort()) yield [Buffer.from(key, 'latin1'), pages.get(key)!];
}
