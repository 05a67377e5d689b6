/** Tests spreading leaders by load: real balancers on a virtual clock, with streams that only count messages. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { silentLogger } from '../../src/base/logger.ts';
import type { StreamAssignment } from '../../src/cluster/index.ts';
import type { Term } from '../../src/raft/index.ts';
import { LeaderBalancer, type LeaderBalancerOptions } from '../../src/jetstream/upkeep/leader-balancer.ts';
import { BALANCING_PERIOD_MS } from '../../src/jetstream/time-limits.ts';
import { Random } from '../sim/random.ts';
import { SimulatedRuntime, VirtualTime } from '../sim/virtual-time.ts';

const NODES = ['n1', 'n2', 'n3'] as NodeId[];
const [N1, N2, N3] = NODES as [NodeId, NodeId, NodeId];

interface Stream {
  readonly group: number;
  /** Messages a second. */
  rate: number;
  lastSeq: number;
  leader: NodeId;
  term: number;
  config: object;
  lagging?: NodeId;
}

class Cluster {
  readonly streams: Stream[];
  readonly balancers = new Map<NodeId, LeaderBalancer>();
  readonly disabled = new Set<NodeId>();
  readonly recovering = new Set<NodeId>();
  moves = 0;
  #countedUntilMs = 0;
  readonly #time = new VirtualTime();
  readonly #handlers = new Map<NodeId, (question: object) => unknown>();
  readonly #listeners = new Map<NodeId, (from: NodeId, frame: Buffer) => void>();

  /** The first node leads all streams. */
  constructor(rates: readonly number[], seed = 1) {
    this.streams = rates.map((rate, group) => ({ group, rate, lastSeq: 0, leader: N1, term: 1, config: {} }));
    const runtime = new SimulatedRuntime(this.#time, new Random(seed));
    for (const node of NODES) {
      const parts = {
        ...this.#partsOf(node),
        runtime,
        logger: silentLogger,
        isEnabled: () => !this.disabled.has(node),
      };
      const balancer = new LeaderBalancer(parts as unknown as LeaderBalancerOptions);
      this.balancers.set(node, balancer);
      balancer.start();
    }
  }

  get loads(): number[] {
    return NODES.map((node) => this.streams.reduce((sum, { leader, rate }) => sum + (leader === node ? rate : 0), 0));
  }

  async run(periods: number): Promise<void> {
    await this.#time.run(periods * BALANCING_PERIOD_MS);
    for (const stream of this.streams) stream.lastSeq = this.#lastSeqOf(stream);
    this.#countedUntilMs = this.#time.nowMs;
  }

  /** Messages arrive evenly, so that a measurement doesn't depend on the random length of its period. */
  #lastSeqOf({ lastSeq, rate }: Stream): number {
    return lastSeq + (rate * (this.#time.nowMs - this.#countedUntilMs)) / 1000;
  }

  #partsOf(node: NodeId): object {
    return {
      cluster: {
        node,
        nodes: () => NODES.map((each) => ({ node: each, up: true, tags: [each] })),
        host: { fitness: { gradeOf: (each: NodeId) => Number(this.recovering.has(each)) } },
        leaders: { onChange: () => undefined },
        calls: {
          serve: (_: string, answer: () => unknown) => this.#handlers.set(node, answer),
          call: (to: NodeId, _: string, question: object) => Promise.resolve(this.#handlers.get(to)!(question)),
        },
        onTraffic: (_: number, listener: () => void) => this.#listeners.set(node, listener),
        send: (to: NodeId, _: number, frame: Buffer) => this.#listeners.get(to)?.(node, frame),
      },
      streams: {
        all: () => this.streams.map((stream) => this.#replica(node, stream)),
        get: (group: number) => this.#replica(node, this.streams[group]!),
      },
    };
  }

  #replica(node: NodeId, stream: Stream): object {
    const { group, term, leader, config, lagging } = stream;
    const leads = leader === node;
    const others = leads ? NODES.filter((other) => other !== node) : [];
    const peers = others.map((other) => ({ node: other, keepsUp: other !== lagging }));
    const status = { role: leads ? 'leader' : 'follower', ready: leads, term, voters: NODES, peers };
    const transferBetweenBatches = (to: NodeId): Promise<boolean> => {
      Object.assign(stream, { leader: to, term: term + 1 });
      this.moves++;
      return Promise.resolve(true);
    };
    const instance = { status, config, state: () => ({ lastSeq: this.#lastSeqOf(stream) }), transferBetweenBatches };
    return { assignment: { group, members: NODES }, instance, consumers: { deliveriesInTerm: 0 } };
  }
}

test('a node that leads all busy streams gives a few away at a time, until the loads are even', async () => {
  const cluster = new Cluster(new Array<number>(30).fill(100));
  await cluster.run(1.5);
  assert.equal(cluster.moves, 0);
  await cluster.run(1);
  assert.equal(cluster.moves, 4);
  await cluster.run(20);
  assert.ok(Math.min(...cluster.loads) >= 0.75 * Math.max(...cluster.loads), cluster.loads.join(' '));
});

test('leaders are spread by their load, not by their number', async () => {
  const cluster = new Cluster([1000, 1000, ...new Array<number>(10).fill(100)]);
  await cluster.run(20);
  assert.deepEqual(cluster.loads, [1000, 1000, 1000]);
});

for (let seed = 1; seed <= 10; seed++) {
  test(`under a steady load the leaders come to rest, and the busiest node is no busier than before (seed ${seed})`, async () => {
    const random = new Random(seed);
    const rates = Array.from({ length: 2 + random.below(12) }, () => 2 ** random.below(12));
    const cluster = new Cluster(rates, seed);
    for (const stream of cluster.streams) stream.leader = NODES[random.below(3)]!;
    const highest = Math.max(...cluster.loads);
    await cluster.run(20);
    const { moves } = cluster;
    await cluster.run(140);
    assert.equal(cluster.moves, moves);
    assert.ok(Math.max(...cluster.loads) <= highest);
  });
}

const REASONS_TO_STAY: Record<string, (cluster: Cluster) => unknown> = {
  'the load is small': ({ streams }) => streams.map((stream) => (stream.rate = 10)),
  'one stream has all the load': ({ streams }) => streams.slice(1).map((stream) => (stream.rate = 0)),
  'the streams allow atomic batches': ({ streams }) => streams.map((stream) => (stream.config = { allowAtomic: true })),
  'no other node has the tags of their placement': ({ streams }) =>
    streams.map((stream) => (stream.config = { placement: { tags: [N1] } })),
  'the leader has balancing switched off': ({ disabled }) => disabled.add(N1),
  'one other node has it switched off, and one was emptied': ({ disabled, balancers }) => {
    disabled.add(N2);
    balancers.get(N3)!.declineLeaderships();
  },
  'the other nodes were unfit a moment ago': ({ recovering }) => recovering.add(N2).add(N3),
  'one other node lags, and one is stopping': ({ streams, balancers }) => {
    for (const stream of streams) stream.lagging = N2;
    balancers.get(N3)!.stop();
  },
};

for (const [reason, arrange] of Object.entries(REASONS_TO_STAY)) {
  test(`no leader moves if ${reason}`, async () => {
    const cluster = new Cluster([500, 500, 500]);
    arrange(cluster);
    await cluster.run(10);
    assert.equal(cluster.moves, 0);
  });
}

test('a burst within one period moves no leader', async () => {
  const cluster = new Cluster([0, 0, 0]);
  await cluster.run(3.4);
  for (const stream of cluster.streams) stream.lastSeq += 1_000_000;
  await cluster.run(10);
  assert.equal(cluster.moves, 0);
});

test('a leader that an operator has chosen stays for its term', async () => {
  const cluster = new Cluster([500, 500, 500]);
  for (const stream of cluster.streams) {
    const assignment = { group: stream.group, members: NODES } as unknown as StreamAssignment;
    cluster.balancers.get(N1)!.operatorChooses(assignment, 1 as Term);
    Object.assign(stream, { leader: N2, term: 2 });
  }
  await cluster.run(10);
  assert.deepEqual(cluster.loads, [0, 1500, 0]);
  for (const stream of cluster.streams) stream.term++;
  await cluster.run(10);
  assert.deepEqual(cluster.loads, [500, 500, 500]);
});

test('a stream that comes back to its node is not given away again within an hour', async () => {
  const cluster = new Cluster([500, 500]);
  for (let round = 0; round < 10; round++) {
    await cluster.run(5);
    for (const stream of cluster.streams) Object.assign(stream, { leader: N1, term: stream.term + 1 });
  }
  assert.equal(cluster.moves, 2);
});
