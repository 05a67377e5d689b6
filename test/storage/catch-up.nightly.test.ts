/** Tests how a node that was away catches up, with real hosts on virtual time and a thin link to that node. */
import assert from 'node:assert/strict';
import type { NodeId } from '../../src/base/brand.ts';
import { encodeRaft } from '../../src/cluster/wire/raft-frames.ts';
import { type HeldGroup, LogHolds } from '../../src/raft/group/catch-up/log-holds.ts';
import { LogSizes } from '../../src/raft/group/log-sizes.ts';
import type { CheckpointPolicy, GroupId, LogIndex } from '../../src/raft/index.ts';
import { test } from '../harness/computing-test.ts';
import { type CountingMachine, recordOf } from './counting-machine.ts';
import { GROUP, HostCluster, type TestNode } from './host-cluster.ts';

const KIB = 1024;
/** 10 Mbit/s. */
const BYTES_PER_MS = 1250;

/** Three nodes with many groups, which the first one leads. All frames to the last node queue up on one thin link. */
class Sites extends HostCluster {
  sentBytes = 0;
  longestQueueMs = 0;
  losesChunks = false;
  /** Chunks that have passed the link wait for this. */
  bulkLinkIsUp = Promise.resolve();
  readonly #groups: GroupId[];
  readonly #machines = new Map<NodeId, CountingMachine[]>();
  #freeAtMs = 0;

  constructor(groups: number, checkpoints: Partial<CheckpointPolicy> = {}, scriptedDisks = false) {
    super({ nodes: 3, checkpoints, scriptedDisks });
    this.#groups = Array.from({ length: groups }, (_, at) => (GROUP + 1 + at) as GroupId);
    // A link keeps the order of its frames. With random delays, a short last chunk would overtake the one before it.
    this.links.fixDelay(2);
    const transportOf = this.links.transportOf.bind(this.links);
    this.links.transportOf = (runtime) => {
      const plain = transportOf(runtime);
      return {
        pendingBytes: () => 0,
        send: (to, frame, link) => {
          if (to !== this.far.id) plain.send(to, frame, link);
          else if (this.far.host !== undefined && !(this.losesChunks && link === 'bulk')) {
            const copy = 'kind' in frame ? frame : [...frame];
            runtime.after(this.#queue(encodeRaft(frame)), () => {
              if (link === 'control') plain.send(to, copy, link);
              else void this.bulkLinkIsUp.then(plain.send.bind(plain, to, copy, link));
            });
          }
        },
      };
    };
  }

  get far(): TestNode {
    return this.nodes[2]!;
  }

  /** The link carries nothing for a while, and then all that has waited. */
  stall(ms: number): void {
    this.#freeAtMs = Math.max(this.#freeAtMs, this.nodes[0]!.runtime.monotonicMs()) + ms;
  }

  /** Returns the time until the frame has passed the link. */
  #queue({ length }: Buffer): number {
    const nowMs = this.nodes[0]!.runtime.monotonicMs();
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs) + length / BYTES_PER_MS;
    this.sentBytes += length;
    this.longestQueueMs = Math.max(this.longestQueueMs, this.#freeAtMs - nowMs);
    return this.#freeAtMs - nowMs;
  }

  /** A node accepts the named leader of a new group only when it has heard from its peers, so another group comes first. */
  override async startAll(): Promise<void> {
    await Promise.all(this.nodes.map((node) => super.start(node)));
    await this.untilLeader();
    await Promise.all(this.nodes.map((node) => this.#openGroups(node)));
  }

  override async start(node: TestNode): Promise<void> {
    await super.start(node);
    await this.#openGroups(node);
  }

  async #openGroups(node: TestNode): Promise<void> {
    const machines: CountingMachine[] = [];
    for (const group of this.#groups) {
      await this.openGroup(node, group);
      machines.push(node.machine!);
    }
    this.#machines.set(node.id, machines);
  }

  machinesOf({ id }: TestNode): CountingMachine[] {
    return this.#machines.get(id)!;
  }

  /** Adds an entry of `bytes` to every group, and waits until the leader has applied them. */
  async write(bytes: number): Promise<void> {
    const machines = this.machinesOf(this.nodes[0]!);
    await this.until('all groups take proposals', () => machines.every(({ group }) => group.canPropose));
    const count = machines[0]!.bodies.length + 1;
    for (const { group } of machines) group.propose(recordOf(`${count}`.padEnd(bytes, 'x')));
    await Promise.resolve();
    await this.until('the entries are applied', () => machines.every(({ bodies }) => bodies.length === count));
  }

  /** The most entries that a replica on the far node lacks. */
  get lag(): number {
    const written = this.machinesOf(this.nodes[0]!)[0]!.bodies.length;
    return Math.max(...this.machinesOf(this.far).map(({ bodies }) => written - bodies.length));
  }
}

for (const [from, checkpoints, copies] of [
  ['logs', {}, 1],
  // The pages of the counting machine repeat the bodies of its entries.
  ['checkpoints', { afterEntries: 4, trailingEntries: 0 }, 2],
] as const) {
  test(`a hundred groups catch up from their ${from} over 10 Mbit/s, without sending anything twice`, async () => {
    const [groups, entries, entryBytes] = [100, 8, 12 * KIB];
    const sites = new Sites(groups, checkpoints);
    await sites.startAll();
    await sites.write(10);
    sites.crash(sites.far);
    for (let entry = 0; entry < entries; entry++) await sites.write(entryBytes);
    await sites.time.run(2500);
    await sites.start(sites.far);
    sites.sentBytes = 0;
    const lackedBytes = groups * entries * entryBytes * copies;
    let seconds = 0;
    for (; sites.lag > 1 && seconds < 60; seconds++) {
      await sites.write(100);
      await sites.time.run(1000);
    }
    assert.ok(seconds < (1.5 * lackedBytes) / (BYTES_PER_MS * 1000), `${seconds} s`);
    assert.ok(sites.sentBytes < 1.2 * lackedBytes, `${sites.sentBytes / lackedBytes} bytes for each that was lacked`);
    assert.ok(sites.longestQueueMs < 1000, `frames waited for ${sites.longestQueueMs} ms`);
    await sites.time.run(3000);
    const { events } = sites.nodes[0]!;
    assert.deepEqual(
      ['peer.catchingUp', 'peer.backlogSent', 'snapshot.timedOut'].map((event) => events.includes(event)),
      [true, true, false],
    );
  });
}

const INTERRUPTIONS: Record<string, (sites: Sites) => Promise<void>> = {
  'the link stalls': async (sites) => {
    sites.stall(4000);
    await sites.time.run(4000);
  },
  'chunks are lost': async (sites) => {
    sites.losesChunks = true;
    await sites.time.run(500);
    sites.losesChunks = false;
  },
  'the node is restarted': async (sites) => {
    sites.crash(sites.far);
    // A replica refuses the chunks of its former process once it knows its leader. Earlier ones would have to time out.
    sites.bulkLinkIsUp = new Promise((resolve) => sites.time.schedule(2500, resolve));
    await sites.start(sites.far);
  },
};

for (const [what, interrupt] of Object.entries(INTERRUPTIONS)) {
  test(`groups that take turns with their checkpoints go on catching up after ${what}`, async () => {
    const [groups, entries, entryBytes] = [30, 4, 64 * KIB];
    // The time depends on how many chunks are in flight, and with the storage engine that varies from seed to seed.
    const sites = new Sites(groups, { afterEntries: 2, trailingEntries: 0 }, true);
    await sites.startAll();
    await sites.write(10);
    sites.crash(sites.far);
    for (let entry = 0; entry < entries; entry++) await sites.write(entryBytes);
    await sites.time.run(2500);
    await sites.start(sites.far);
    await sites.time.run(2000);
    assert.ok(sites.lag >= entries);
    await interrupt(sites);
    const sendingMs = (2 * groups * entries * entryBytes) / BYTES_PER_MS;
    await sites.until('the node has caught up', () => sites.lag === 0, 2 * sendingMs);
  });
}

test('the follower of a busy group gets one checkpoint, however many the leader takes meanwhile', async () => {
  const sites = new Sites(1, { afterEntries: 20, trailingEntries: 2 });
  await sites.startAll();
  await sites.write(10);
  sites.crash(sites.far);
  for (let entry = 0; entry < 30; entry++) await sites.write(32 * KIB);
  await sites.start(sites.far);
  for (let entry = 0; entry < 300; entry++) {
    await sites.write(100);
    await sites.time.run(10);
  }
  assert.ok(sites.lag < 20, `${sites.lag} entries behind`);
  assert.equal(sites.far.machine!.restored, 1);
});

test('the log is kept for a follower only until it has caught up, has failed, or is too far behind', () => {
  const follower = 'n2' as NodeId;
  const sizes = new LogSizes(0 as LogIndex);
  for (let index = 1; index <= 100; index++) sizes.applied(index as LogIndex, 10 * KIB);
  const cuts = (...steps: readonly { matchIndex?: number; isAlive?: boolean; sentBytes?: number }[]): number[] => {
    const holds = new LogHolds();
    holds.begin(follower, 10 as LogIndex);
    return steps.map(({ matchIndex = 0, isAlive = true, sentBytes = 500 * KIB }) => {
      holds.sent(follower, sentBytes);
      const peers = new Map([[follower, { matchIndex, state: { kind: matchIndex > 0 ? 'replicate' : 'snapshot' } }]]);
      const group = { core: { peers }, sizes, lastApplied: 100, isAlive: () => isAlive };
      return holds.limit(90, group as unknown as HeldGroup, 100 * KIB);
    });
  };
  assert.deepEqual(cuts({}, { matchIndex: 40 }, { matchIndex: 95 }, {}), [10, 40, 90, 90]);
  assert.deepEqual(cuts({ isAlive: false }, {}), [90, 90]);
  assert.deepEqual(cuts({ sentBytes: 100 * KIB }, {}), [90, 90]);
});
