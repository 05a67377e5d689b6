/**
 * Tests the read leases of followers: no get is stale whatever ends a lease, and puts wait for a holder only briefly.
 */
import assert from 'node:assert/strict';
import type { NodeId } from '../../../src/base/brand.ts';
import type { Group } from '../../../src/raft/group/group.ts';
import { LEASE_GRANT_MS } from '../../../src/raft/index.ts';
import { THIRD_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { api, outcomeOf, type PubAck, settledMembers, streamInfo } from '../clients/jetstream.ts';
import { headerOf, type Message } from '../clients/message-reader.ts';
import { isolate } from '../faults.ts';
import type { Replica } from '../inspector.ts';
import { privateOf } from '../probed.ts';
import { createStream, scenario, type ScenarioOptions, watchCalls } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import { cutLink, slowDisk, stallDisk } from '../sick/ailments.ts';
import type { Stage } from '../stage.ts';

const GET = '$JS.API.DIRECT.GET.B';
/** The longest time for which a holder that fails may delay a put. */
const LONGEST_DELAY_MS = 250;
/** Far less than a lease or a heartbeat, and enough for a few round trips and syncs. */
const PROMPT_MS = 30;

/** The stream B, with a client on each node. Every get of its key `B.key` is checked against the puts before it. */
class Bucket {
  readonly stage: Stage;
  /** Its members when it was created, the leader first. */
  readonly nodes: readonly [ServerNode, ServerNode, ServerNode, ...ServerNode[]];
  /** How long each put of `keepPutting` took. */
  readonly putsMs: number[] = [];
  readonly #clients: Map<ServerNode, Client>;
  #known = 0;
  #isBusy = true;

  constructor(stage: Stage, members: readonly string[]) {
    const { world } = stage;
    this.stage = stage;
    this.nodes = members.map((name) => world.node(name)) as unknown as Bucket['nodes'];
    this.#clients = new Map(world.nodes.map((node) => [node, stage.client('user', { node, stays: true })]));
  }

  at(node: ServerNode): Client {
    return this.#clients.get(node)!;
  }

  replica(node: ServerNode): Replica {
    return this.stage.inspector.replicaOn('B', node);
  }

  group(node: ServerNode): Group {
    return privateOf(this.replica(node).handle, '#group') as Group;
  }

  holdsLease(node: ServerNode): boolean {
    return this.replica(node).handle.leases!.index !== undefined;
  }

  /** Resolves with false unless the put was acknowledged. */
  async put(node: ServerNode, value = '', timeoutMs = 2000): Promise<boolean> {
    const outcome = outcomeOf<PubAck>(await this.at(node).request('B.key', value, { timeoutMs }));
    if (outcome.kind === 'done') this.#known = Math.max(this.#known, outcome.value.seq);
    return outcome.kind === 'done';
  }

  /** Resolves with undefined if the get failed. */
  async get(node: ServerNode, timeoutMs = 5000): Promise<string | undefined> {
    const least = this.#known;
    const answer = await this.at(node).request(`${GET}.B.key`, '', { timeoutMs });
    if (answer === undefined || answer.status === 503) return undefined;
    const seq = Number(headerOf(answer, 'Nats-Sequence') ?? 0);
    this.stage.history.check(seq >= least, () => `a get through ${node.name} returned ${seq} after ${least}`);
    this.#known = Math.max(this.#known, seq);
    return answer.payload;
  }

  /** Resolves just after each of the followers has got a new lease. */
  async lease(...followers: ServerNode[]): Promise<void> {
    const { world } = this.stage;
    await world.sleep(LEASE_GRANT_MS);
    const allHold = async (): Promise<boolean> => {
      // An idle group grants no lease for a single get.
      for (let count = 0; count < 2; count++) await Promise.all(followers.map((node) => this.get(node)));
      return followers.every((node) => this.holdsLease(node));
    };
    await world.within(10_000, 'the followers hold leases', allHold, LEASE_GRANT_MS);
  }

  /** Gets the key through each of the nodes every few milliseconds, until the scenario ends. */
  keepGetting(...nodes: ServerNode[]): void {
    this.#repeat(async () => {
      for (const node of nodes) if (this.at(node).isConnected) void this.get(node, 500);
      await this.stage.world.sleep(8);
    });
  }

  /** Puts one value after another, until the scenario ends. A put that fails takes for ever. */
  keepPutting(node: ServerNode, pauseMs = 5): void {
    const { world } = this.stage;
    this.#repeat(async () => {
      const startMs = world.nowMs;
      this.putsMs.push((await this.put(node)) ? world.nowMs - startMs : Infinity);
      await world.sleep(pauseMs);
    });
  }

  /** Returns the durations of the puts that end within the next `durationMs`. */
  async putsDuring(durationMs: number): Promise<number[]> {
    const before = this.putsMs.length;
    await this.stage.world.sleep(durationMs);
    return this.putsMs.slice(before);
  }

  /** Puts through `writer` as early as that is possible, and then gets through `reader`. */
  async putThenGet(writer: ServerNode, reader: ServerNode): Promise<string | undefined> {
    await this.stage.world.within(20_000, 'a put', () => this.put(writer, 'new', 20), 1);
    return this.get(reader, 500);
  }

  async timed<T>(work: Promise<T>): Promise<[result: T, tookMs: number]> {
    const startMs = this.stage.world.nowMs;
    return [await work, this.stage.world.nowMs - startMs];
  }

  end(): void {
    this.#isBusy = false;
  }

  #repeat(step: () => Promise<void>): void {
    void (async () => {
      while (this.#isBusy) await step();
    })();
  }
}

interface BucketOptions extends Partial<ScenarioOptions> {
  readonly config?: object;
}

/** The scenarios count on their timing. Random runs have leases in their workloads. */
function withBucket(
  title: string,
  { config, ...options }: BucketOptions,
  script: (bucket: Bucket) => Promise<void>,
): void {
  scenario(title, { nodes: 3, inspected: {}, isTestOnly: true, ...options }, async (stage) => {
    const settings = { subjects: ['B.*'], allow_direct: true, max_msgs_per_subject: 1, num_replicas: 3 };
    await createStream(stage, 'B', { ...settings, ...config });
    const bucket = new Bucket(
      stage,
      await stage.eventually('B is settled', () => settledMembers(stage.operator.admin, 'B')),
    );
    assert.ok(await bucket.put(bucket.nodes[0], 'old'));
    await script(bucket);
    bucket.end();
  });
}

// --- What a lease saves ---

withBucket('a follower answers gets of every form alone, and asks only to renew its lease', {}, async (bucket) => {
  const [, follower] = bucket.nodes;
  await bucket.lease(follower);
  const calls = watchCalls(follower);
  const bodies = [{ seq: 1 }, { seq: 1, batch: 10 }, { multi_last: ['B.*'] }];
  for (let round = 0; round < 50; round++) {
    assert.equal(await bucket.get(follower), 'old');
    assert.equal((await bucket.at(follower).request(GET, JSON.stringify(bodies[round % 3])))?.payload, 'old');
    await bucket.stage.world.sleep(10);
    assert.ok(bucket.holdsLease(follower));
  }
  assert.ok(calls.length <= 10, calls.join());
});

withBucket('gets keep a bucket awake; without them its leases end, and it hibernates', {}, async (bucket) => {
  const [leader, follower] = bucket.nodes;
  await bucket.lease(follower);
  for (let round = 0; round < 30; round++) {
    await bucket.get(follower);
    await bucket.stage.world.sleep(40);
    assert.ok(bucket.holdsLease(follower) && !bucket.group(leader).isResting);
  }
  await bucket.stage.world.sleep(1500);
  assert.ok(!bucket.holdsLease(follower) && bucket.group(leader).isResting);
  assert.equal(await bucket.get(follower), 'old');
  assert.equal(await bucket.putThenGet(leader, follower), 'new');
});

withBucket('a follower without gets is spare, and its first get waits for no heartbeat', THIRD_TIER, async (bucket) => {
  const [leader, ...followers] = bucket.nodes;
  const { world } = bucket.stage;
  bucket.keepPutting(leader);
  await world.sleep(300);
  const writesOf = (): number[] => followers.map(({ volume }) => volume.writes);
  const before = writesOf();
  const { length: puts } = await bucket.putsDuring(500);
  const writes = writesOf().map((count, at) => count - before[at]!);
  assert.ok(writes[0]! + writes[1]! < 1.4 * puts, `${writes.join(' and ')} writes for ${puts} puts`);
  for (let round = 0; round < 6; round++) {
    const [value, tookMs] = await bucket.timed(bucket.get(followers[round % 2]!));
    assert.ok(value !== undefined && tookMs < 10, `${tookMs} ms`);
    await world.sleep(2 * LEASE_GRANT_MS + 17);
  }
});

// --- Pending entries ---

/** Publishes a message whose commit waits for the grant of one follower, and resolves with the other one. */
async function withPending(bucket: Bucket, subject: string, headers = {}): Promise<Client> {
  const [leader, reader, stalled] = bucket.nodes;
  await bucket.lease(reader, stalled);
  stallDisk(bucket.stage, stalled);
  void bucket.at(leader).request(subject, 'new', { headers });
  await bucket.stage.world.sleep(PROMPT_MS);
  return bucket.at(reader);
}

/** Each message takes more than half of it. */
const SMALL = { max_bytes: 60 };

for (const [what, config, subject, headers, expected] of [
  ['its own key', {}, 'B.key', {}, 'new'],
  ['a key that displaces it under max_bytes', { ...SMALL, discard: 'old' }, 'B.other', {}, 404],
  ['a key that displaces it under max_msgs', { max_msgs: 1, discard: 'old' }, 'B.other', {}, 404],
  ['a rollup of all keys', { allow_rollup_hdrs: true }, 'B.other', { 'Nats-Rollup': 'all' }, 404],
] as const) {
  withBucket(`a get waits for a pending put of ${what}`, { config }, async (bucket) => {
    const answer = await (await withPending(bucket, subject, headers)).request(`${GET}.B.key`);
    assert.equal(answer?.status === 0 ? answer.payload : answer?.status, expected);
  });
}

for (const [what, config] of [
  ['', {}],
  [', which a bucket with max_bytes may refuse', { ...SMALL, discard: 'new' }],
] as const) {
  withBucket(`a get does not wait for a pending put of another key${what}`, { config }, async (bucket) => {
    const reader = await withPending(bucket, 'B.other');
    const [answer, tookMs] = await bucket.timed(reader.request(`${GET}.B.key`));
    assert.deepEqual([answer?.payload, tookMs < PROMPT_MS], ['old', true]);
  });
}

withBucket('batches, wildcards and sequences wait for a pending put of any key', {}, async (bucket) => {
  const reader = await withPending(bucket, 'B.other');
  const bodies = [{ seq: 2 }, { seq: 2, batch: 10 }, { multi_last: ['B.other'] }, { last_by_subj: 'B.*' }];
  const gets: Promise<Message | undefined>[] = bodies.map((body) => reader.request(GET, JSON.stringify(body)));
  for (const answer of await Promise.all([...gets, reader.request(`${GET}.B.*`)])) assert.equal(answer?.payload, 'new');
});

const FIVE = { nodes: 5, config: { num_replicas: 5 } };

withBucket(
  'a get that waits for an entry which the next leader drops is answered all the same',
  FIVE,
  async (bucket) => {
    const [leader, holder, other] = bucket.nodes;
    const { world } = bucket.stage;
    await bucket.lease(holder);
    const heal = isolate(world, [leader, holder]);
    for (let count = 0; count < 5; count++) {
      void bucket.put(leader, 'dropped');
      await world.sleep(5);
    }
    assert.ok(
      bucket.holdsLease(holder) && bucket.group(holder).core.lastIndex > bucket.group(other).core.lastIndex + 2,
    );
    const waiting = bucket.get(holder);
    await bucket.stage.eventually('a new leader', () =>
      bucket.nodes.slice(2).some((node) => bucket.group(node).core.ready),
    );
    leader.kill();
    heal();
    assert.equal(await waiting, 'old');
    assert.equal(await bucket.putThenGet(other, holder), 'new');
  },
);

// --- Holders that fail ---

const HOLDER_FAULTS: Record<string, (stage: Stage, holder: ServerNode) => unknown> = {
  'is killed': (_stage, holder) => {
    holder.kill();
  },
  freezes: (_stage, holder) => {
    holder.freeze(600);
  },
  'is cut off': ({ world }, holder) => isolate(world, [holder]),
  'has a stalled disk': (stage, holder) => stallDisk(stage, holder),
};

for (const [what, strike] of Object.entries(HOLDER_FAULTS)) {
  withBucket(`a holder that ${what} delays one put, for a quarter of a second at most`, {}, async (bucket) => {
    const [leader, other, holder] = bucket.nodes;
    await bucket.lease(other, holder);
    bucket.keepGetting(other, holder);
    bucket.keepPutting(leader);
    await bucket.stage.world.sleep(200);
    assert.ok(bucket.holdsLease(holder));
    strike(bucket.stage, holder);
    const delayed = (await bucket.putsDuring(1200)).filter((tookMs) => tookMs > PROMPT_MS);
    assert.ok(delayed.length === 1 && delayed[0]! <= LONGEST_DELAY_MS, delayed.join());
  });
}

withBucket('a holder whose disk is a few milliseconds slower does not pace the puts', THIRD_TIER, async (bucket) => {
  const [leader, , holder] = bucket.nodes;
  await bucket.lease(holder);
  slowDisk(bucket.stage, holder, 8);
  bucket.keepGetting(holder);
  bucket.keepPutting(leader, 1);
  const paced = await bucket.putsDuring(100);
  await bucket.stage.world.sleep(500);
  const free = await bucket.putsDuring(1000);
  assert.ok(free.length > 2 * 10 * paced.length, `${paced.length} puts in 0.1 s, and then ${free.length} in 1 s`);
  assert.notEqual(await bucket.get(holder), undefined);
});

for (const disk of ['its own', 'an empty']) {
  withBucket(`a holder that restarts at once with ${disk} disk returns no old value`, {}, async (bucket) => {
    const [leader, , holder] = bucket.nodes;
    await bucket.lease(holder);
    bucket.keepGetting(holder);
    bucket.keepPutting(leader, 20);
    holder.cutPower();
    if (disk === 'an empty') holder.replaceDisk();
    holder.start();
    await bucket.stage.healthy();
    await bucket.lease(holder);
  });
}

// --- Leaders that change ---

const HANDOVERS: Record<string, (bucket: Bucket, to: ServerNode) => Promise<unknown>> = {
  'a step-down': (bucket, to) => api(bucket.at(to), 'STREAM.LEADER.STEPDOWN.B', { placement: { preferred: to.name } }),
  'a move between batches': (bucket, to) =>
    bucket.replica(bucket.nodes[0]).instance.transferBetweenBatches(to.name as NodeId),
};

for (const [what, handOver] of Object.entries(HANDOVERS)) {
  const atomic = { config: { allow_atomic: true } };

  withBucket(`${what} waits for the leases without delaying puts`, atomic, async (bucket) => {
    const [, successor, holder] = bucket.nodes;
    await bucket.lease(successor, holder);
    bucket.keepGetting(successor, holder);
    bucket.keepPutting(holder);
    void handOver(bucket, successor);
    const puts = await bucket.putsDuring(LONGEST_DELAY_MS);
    assert.ok(bucket.group(successor).core.ready);
    assert.ok(Math.max(...puts, ...(await bucket.putsDuring(200))) < 2 * PROMPT_MS, puts.join());
  });

  withBucket(`after ${what}, a holder that is cut off returns no old value`, atomic, async (bucket) => {
    const [, successor, holder] = bucket.nodes;
    await bucket.lease(holder);
    isolate(bucket.stage.world, [holder]);
    void handOver(bucket, successor);
    await bucket.stage.world.within(1000, 'the successor leads', () => bucket.group(successor).core.ready, 1);
    assert.equal(await bucket.putThenGet(successor, holder), undefined);
  });
}

const ENDS_OF_A_TERM: Record<string, (bucket: Bucket) => unknown> = {
  resigns: (bucket) => {
    bucket.group(bucket.nodes[0]).step({ kind: 'resign', to: bucket.nodes[1].name as NodeId });
  },
  restarts: ({ nodes: [leader] }) => {
    leader.kill();
    leader.start();
  },
};

for (const [what, endTerm] of Object.entries(ENDS_OF_A_TERM)) {
  withBucket(`a leader that ${what} helps to elect no other one while its holder has a lease`, {}, async (bucket) => {
    const [leader, candidate, holder] = bucket.nodes;
    const { world } = bucket.stage;
    await bucket.lease(holder);
    // Only the leader's own vote then stands between the candidate and its election.
    const mend = cutLink(bucket.stage, leader, candidate);
    await world.sleep(LEASE_GRANT_MS);
    await bucket.lease(holder);
    const group = bucket.group(candidate);
    const receive = group.receive.bind(group);
    group.receive = (message) => {
      if (message.kind !== 'appendEntries') receive(message);
    };
    mend();
    await bucket.lease(holder);
    isolate(world, [holder]);
    endTerm(bucket);
    while (bucket.holdsLease(holder)) {
      assert.ok(!group.isLeader);
      if (group.core.role !== 'candidate') group.step({ kind: 'electionTimeout' });
      await world.sleep(10);
    }
    group.receive = receive;
    assert.equal(await bucket.putThenGet(candidate, holder), undefined);
  });
}

withBucket('a leader with a stalled disk hands over beside holders', {}, async (bucket) => {
  const [leader, ...followers] = bucket.nodes;
  await bucket.lease(...followers);
  bucket.keepGetting(...bucket.nodes);
  bucket.keepPutting(followers[0], 20);
  stallDisk(bucket.stage, leader);
  await bucket.stage.world.within(3000, 'a follower leads', () =>
    followers.some((node) => bucket.group(node).core.ready),
  );
  await bucket.lease(followers.find((node) => !bucket.group(node).isLeader)!);
});

withBucket(
  'a holder with a slow clock returns no old value to a leader with a fast one',
  {
    prepare: ({ nodes }) => {
      for (const [at, node] of nodes.entries()) node.clockRate = at === 0 ? 10 / 9 : 8 / 9;
    },
  },
  async (bucket) => {
    const { world } = bucket.stage;
    const [leader, holder] = world.nodes as [ServerNode, ServerNode];
    await bucket.stage.eventually('the fast node leads', async () => {
      if (!bucket.group(leader).isLeader) await HANDOVERS['a step-down']!(bucket, leader);
      return bucket.group(leader).core.ready;
    });
    await bucket.lease(holder);
    isolate(world, [holder]);
    while (bucket.holdsLease(holder)) await world.sleep(0.1);
    assert.ok(bucket.group(leader).core.grantedUntil >= bucket.replica(leader).process.monotonicMs() - 0.2);
    assert.equal(await bucket.putThenGet(leader, holder), undefined);
  },
);

// --- Members that change ---

withBucket('a stream is scaled down and up beside gets through every node', { nodes: 4 }, async (bucket) => {
  const { stage } = bucket;
  const { admin } = stage.operator;
  await bucket.lease(...bucket.nodes.slice(1));
  bucket.keepGetting(...stage.world.nodes);
  bucket.keepPutting(bucket.nodes[0], 20);
  const { config } = (await streamInfo(admin, 'B'))!;
  for (const replicas of [1, 4]) {
    assert.ok(await api(admin, 'STREAM.UPDATE.B', { ...config, num_replicas: replicas }));
    await stage.eventually(
      `B has ${replicas} replicas`,
      async () => (await settledMembers(admin, 'B'))?.length === replicas,
    );
  }
  await bucket.lease(...stage.world.nodes.filter((node) => !bucket.group(node).isLeader));
});

withBucket('a get that waits at a replica goes to the leader as soon as the replica has left', {}, async (bucket) => {
  const { world, operator } = bucket.stage;
  const { config } = (await streamInfo(operator.admin, 'B'))!;
  const gets: Promise<[string | undefined, number]>[] = [];
  assert.ok(await api(operator.admin, 'STREAM.UPDATE.B', { ...config, num_replicas: 1 }));
  const getUntilShrunk = async (): Promise<boolean> => {
    gets.push(...bucket.nodes.map((node) => bucket.timed(bucket.get(node))));
    return (await settledMembers(operator.admin, 'B'))?.length === 1;
  };
  await world.within(10_000, 'B has one replica', getUntilShrunk, 1);
  for (const [value, tookMs] of await Promise.all(gets)) {
    assert.equal(value, 'old');
    assert.ok(tookMs <= LONGEST_DELAY_MS, `a get has taken ${tookMs} ms`);
  }
});

withBucket('a holder that is cut off and removed returns no old value', {}, async (bucket) => {
  const [leader, other, holder] = bucket.nodes;
  await bucket.lease(holder);
  isolate(bucket.stage.world, [holder]);
  await bucket.replica(leader).handle.changeMembership({ voters: [leader.name, other.name] as NodeId[], learners: [] });
  assert.ok(!bucket.holdsLease(holder));
  assert.equal(await bucket.putThenGet(leader, holder), undefined);
});

withBucket(
  'the holder continues without an old value when the other of two voters is emptied',
  { config: { num_replicas: 2 } },
  async (bucket) => {
    const [leader, holder] = bucket.nodes;
    await bucket.lease(holder);
    bucket.keepGetting(...bucket.stage.world.nodes);
    leader.cutPower();
    leader.replaceDisk();
    leader.start();
    await bucket.stage.eventually('a put', () => bucket.put(holder, 'new'));
    await bucket.stage.healthy();
    assert.deepEqual([await bucket.get(holder), await bucket.get(leader)], ['new', 'new']);
  },
);

withBucket('a rescue appoints its leader only after the lease of a holder that is cut off', {}, async (bucket) => {
  const [leader, other, holder] = bucket.nodes;
  await bucket.lease(holder);
  isolate(bucket.stage.world, [holder]);
  const { currentTerm: latestTerm, membership } = bucket.group(leader).core;
  const careAt = (node: ServerNode) => bucket.replica(node).host.care(bucket.group(node).id)!;
  await Promise.all([leader, other].map((node) => careAt(node).fence()));
  const voters = [other.name, leader.name] as NodeId[];
  await careAt(other).appoint({ latestTerm, voters, learners: [], generation: membership.generation });
  assert.ok(!bucket.holdsLease(holder));
  assert.equal(await bucket.putThenGet(other, holder), undefined);
});
