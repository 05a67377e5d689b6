/**
 * Runs hosts with random crashes, power failures, network partitions and, on a minority, losses of synced data. Each
 * run is determined by a seed.
 */
import assert from 'node:assert/strict';
import test from 'node:test';
import { seedsUpTo } from '../harness/seeds.ts';
import { Random } from '../sim/random.ts';
import { recordOf } from './counting-machine.ts';
import { HostCluster, type TestNode } from './host-cluster.ts';

const SEEDS = 8;
const STEPS = 60;
/**
 * Other nodes store what they know about a node's journal only with their next batches. So if a disk loses synced data
 * just when all nodes lose power, this can't be detected, and is not simulated.
 */
const REMEMBERED_AFTER_MS = 2000;

/**
 * Records the messages that were applied on the leader that proposed them. These count as acknowledged and must never
 * be lost.
 */
class Publisher {
  readonly acknowledged: string[] = [];
  readonly #cluster: HostCluster;
  #waiting: { readonly text: string; readonly node: TestNode; readonly life: number }[] = [];
  #count = 0;

  constructor(cluster: HostCluster) {
    this.#cluster = cluster;
  }

  propose(): void {
    for (const node of this.#cluster.nodes) {
      if (node.group?.status.ready !== true || !node.group.canPropose) continue;
      const text = `m${++this.#count}`;
      if (node.group.propose(recordOf(text)) === undefined) continue;
      this.#waiting.push({ text, node, life: node.starts });
    }
  }

  collect(): void {
    this.#waiting = this.#waiting.filter(({ text, node, life }) => {
      if (node.starts !== life || node.host === undefined) return false;
      if (!node.machine!.bodies.includes(text)) return true;
      this.acknowledged.push(text);
      return false;
    });
  }
}

async function disturb(cluster: HostCluster, random: Random, powerCut: { atMs: number }): Promise<void> {
  const node = random.pick(cluster.nodes);
  const down = cluster.nodes.filter((each) => each.host === undefined);
  if (down.length > 0 && random.chance(0.5)) {
    await cluster.start(random.pick(down));
    return;
  }
  switch (random.integer(0, 6)) {
    case 0:
      if (node.host !== undefined) cluster.crash(node, random.pick(['lose', 'keep', 1] as const));
      return;
    case 1:
      // Only one node at a time loses data, because a majority can't protect from more.
      if (node.host === undefined || down.length > 0 || node.disk.syncedBatches < 10) return;
      if (cluster.nodes.some((each) => each.group!.status.repairing)) return;
      if (cluster.time.nowMs - powerCut.atMs < REMEMBERED_AFTER_MS) return;
      cluster.links.heal();
      cluster.crash(node);
      if (random.chance(0.5)) node.disk.loseTail(random.integer(1, 6));
      else node.disk.loseSynced(random.integer(0, 6));
      await cluster.start(node);
      // No second node may lose data before this one knows what it lost.
      await cluster.time.run(3000);
      return;
    case 2:
      cluster.links.partition(
        [node.id],
        cluster.voters.filter((id) => id !== node.id),
      );
      return;
    case 3:
      cluster.links.cut(node.id, random.pick(cluster.voters));
      return;
    case 4:
      powerCut.atMs = cluster.time.nowMs;
      for (const each of cluster.nodes) if (each.host !== undefined) cluster.crash(each, 'lose');
      for (const each of cluster.nodes) await cluster.start(each);
      return;
    default:
      cluster.links.heal();
  }
}

for (const seed of seedsUpTo(SEEDS)) {
  test(`no acknowledged message is lost, and all replicas end up equal (SIM_SEED=${seed})`, async () => {
    const random = new Random(seed * 7919);
    const storage = seed % 4 === 0 ? 'memory' : 'file';
    const cluster = new HostCluster({
      nodes: 3,
      seed,
      scriptedDisks: true,
      checkpoints: { afterEntries: 12, trailingEntries: 3 },
      storage,
    });
    await cluster.startAll();
    const publisher = new Publisher(cluster);
    const powerCut = { atMs: 0 };
    for (let step = 0; step < STEPS; step++) {
      // A memory group loses its data with the process, so a majority of the processes must continue.
      if (storage === 'file') await disturb(cluster, random, powerCut);
      else if (random.chance(0.2)) cluster.links.partition([random.pick(cluster.voters)], cluster.voters);
      else cluster.links.heal();
      for (let burst = random.integer(1, 8); burst > 0; burst--) {
        publisher.propose();
        await cluster.time.run(random.integer(1, 150));
        publisher.collect();
      }
    }
    cluster.links.heal();
    for (const node of cluster.nodes) if (node.host === undefined) await cluster.start(node);
    await cluster.publish('the end');
    await cluster.untilEqual();
    await cluster.until('all count again', () => cluster.nodes.every((node) => !node.group!.status.repairing));
    assert.ok(publisher.acknowledged.length > 5, `only ${publisher.acknowledged.length} were acknowledged`);
    for (const node of cluster.nodes) {
      const bodies = new Set(node.machine!.bodies);
      assert.equal(bodies.size, node.machine!.bodies.length, 'nothing twice');
      const lost = publisher.acknowledged.filter((text) => !bodies.has(text));
      assert.deepEqual(lost, [], node.id);
      assert.deepEqual(node.machine!.bodies, cluster.nodes[0]!.machine!.bodies);
    }
  });
}
