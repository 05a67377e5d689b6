/** Tests the tasks for a stream's leader while there is none, or while it changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import type { ClusterNode } from '../../src/cluster/index.ts';
import type { GroupId } from '../../src/raft/index.ts';
import {
  type Lane,
  LeaderRoute,
  LeaderTask,
  type RoutedCluster,
  type TaskResult,
} from '../../src/jetstream/leader-route.ts';
import { LEADER_WAIT_MS } from '../../src/base/time-limits.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const SELF = 'n1' as NodeId;
const OTHER = 'n2' as NodeId;
const GROUP = 7 as GroupId;
const MIB = 1024 * 1024;

/** Writes what happens to it into `log`. The test settles it, unless `result` says what the leader answers at once. */
class Task extends LeaderTask {
  readonly bytes: number;
  readonly mayRepeat: boolean;
  result: TaskResult | undefined;
  readonly #name: string;
  readonly #log: string[];
  #lane: Lane | undefined;

  constructor(log: string[], name: string, options: { readonly mayRepeat?: boolean; readonly bytes?: number } = {}) {
    super();
    this.#log = log;
    this.#name = name;
    this.bytes = options.bytes ?? 1;
    this.mayRepeat = options.mayRepeat ?? false;
  }

  runHere(lane: Lane): void {
    this.#start('here', lane);
  }

  sendTo(leader: NodeId, lane: Lane): void {
    this.#start(leader, lane);
  }

  refuse(): void {
    this.#log.push(`${this.#name} refused`);
  }

  lose(): void {
    this.#log.push(`${this.#name} lost`);
  }

  settle(result: TaskResult): void {
    this.#lane!.settle(this, result);
  }

  #start(where: string, lane: Lane): void {
    this.#log.push(`${this.#name} ${where}`);
    this.#lane = lane;
    if (this.result !== undefined) this.settle(this.result);
  }
}

class Bench {
  readonly runtime = new ManualRuntime();
  readonly log: string[] = [];
  leader: NodeId | undefined;
  readonly down = new Set<NodeId>();
  readonly route: LeaderRoute;
  readonly lane: Lane;
  #leaderChanged: Parameters<ClusterNode['leaders']['onChange']>[0] = () => undefined;

  constructor() {
    const cluster: RoutedCluster = {
      node: SELF,
      leaders: {
        leaderOf: () => this.leader,
        termOf: () => 1,
        onChange: (listener) => (this.#leaderChanged = listener),
      },
      isResponsive: (node) => !this.down.has(node),
    };
    this.route = new LeaderRoute(cluster, this.runtime);
    this.lane = this.route.openLane(GROUP);
  }

  leads(leader: NodeId | undefined): void {
    this.leader = leader;
    this.#leaderChanged(GROUP, leader);
  }

  send(name: string, options?: ConstructorParameters<typeof Task>[2]): Task {
    const task = new Task(this.log, name, options);
    this.lane.send(task);
    return task;
  }

  /** Returns what has happened since the last call. */
  seen(): string[] {
    return this.log.splice(0);
  }
}

test('tasks go to a known leader at once, by a call on this node or in a frame to another', () => {
  const bench = new Bench();
  bench.leader = SELF;
  bench.send('a').settle('done');
  bench.leader = OTHER;
  bench.send('b');
  assert.deepEqual(bench.seen(), ['a here', 'b n2']);
});

test('without a leader, tasks wait for the next one and keep their order', () => {
  const bench = new Bench();
  for (const name of ['a', 'b', 'c']) bench.send(name);
  bench.runtime.advance(LEADER_WAIT_MS - 100);
  assert.deepEqual(bench.seen(), []);
  bench.leads(OTHER);
  assert.deepEqual(bench.seen(), ['a n2', 'b n2', 'c n2']);
});

test('a leader that this node cannot reach counts as none', () => {
  const bench = new Bench();
  bench.leader = OTHER;
  bench.down.add(OTHER);
  bench.send('a');
  assert.deepEqual(bench.seen(), []);
  bench.down.clear();
  bench.runtime.advance(100);
  assert.deepEqual(bench.seen(), ['a n2'], 'the link works again, and the leader is the same');
});

test('tasks that wait too long are refused, one after the other', () => {
  const bench = new Bench();
  bench.send('a');
  bench.runtime.advance(1_000);
  bench.send('b');
  bench.runtime.advance(LEADER_WAIT_MS - 500);
  assert.deepEqual(bench.seen(), ['a refused']);
  bench.runtime.advance(1_000);
  assert.deepEqual(bench.seen(), ['b refused']);
});

test('refused tasks are repeated before later ones, once nothing else is under way', () => {
  const bench = new Bench();
  bench.leader = OTHER;
  const [a, b, c] = ['a', 'b', 'c'].map((name) => bench.send(name));
  bench.seen();
  a!.settle('done');
  b!.settle('refused');
  bench.send('d');
  bench.leads(SELF);
  bench.runtime.advance(900);
  assert.deepEqual(bench.seen(), [], 'c may still be stored');
  c!.settle('refused');
  bench.runtime.advance(100);
  assert.deepEqual(bench.seen(), ['b here', 'c here', 'd here']);
});

test('answers of a leader may come in any order: what it refused is repeated in the order of sending', () => {
  const bench = new Bench();
  bench.leader = OTHER;
  const [a, b, c] = ['a', 'b', 'c'].map((name) => bench.send(name));
  bench.seen();
  c!.settle('refused');
  a!.settle('refused');
  b!.settle('refused');
  bench.runtime.advance(100);
  assert.deepEqual(bench.seen(), ['a n2', 'b n2', 'c n2']);
});

test('no task starts after one that was refused at once', () => {
  const bench = new Bench();
  const tasks = ['a', 'b'].map((name) => bench.send(name));
  tasks[0]!.result = 'refused';
  bench.leads(SELF);
  assert.deepEqual(bench.seen(), ['a here']);
  tasks[0]!.result = undefined;
  bench.runtime.advance(20);
  assert.deepEqual(bench.seen(), ['a here', 'b here']);
});

test('nothing goes to a new leader before the old one has answered', () => {
  const bench = new Bench();
  bench.leader = OTHER;
  const a = bench.send('a');
  bench.leads(SELF);
  bench.send('b');
  bench.runtime.advance(1_000);
  assert.deepEqual(bench.seen(), ['a n2']);
  a.settle('done');
  assert.deepEqual(bench.seen(), ['b here']);
});

test('if a leader fails before it answers, only tasks that may be repeated are repeated', () => {
  const bench = new Bench();
  bench.leader = OTHER;
  const tasks = [bench.send('publish'), bench.send('read', { mayRepeat: true })];
  bench.seen();
  bench.leads(undefined);
  for (const task of tasks) task.settle('unknown');
  assert.deepEqual(bench.seen(), ['publish lost']);
  bench.leads(SELF);
  assert.deepEqual(bench.seen(), ['read here']);
});

test('tasks for a silent leader are given up as soon as another node leads', () => {
  const bench = new Bench();
  bench.leader = OTHER;
  const publish = bench.send('publish');
  bench.send('read', { mayRepeat: true });
  bench.down.add(OTHER);
  bench.send('later');
  bench.runtime.advance(2_000);
  assert.deepEqual(bench.seen(), ['publish n2', 'read n2'], 'the leader may still answer');
  bench.leads(SELF);
  assert.deepEqual(bench.seen(), ['publish lost', 'read here', 'later here']);
  assert.equal(publish.attempt, 1);
});

test('a task for a silent leader is given up although no other task waits', () => {
  const bench = new Bench();
  bench.leader = OTHER;
  bench.send('read', { mayRepeat: true });
  bench.leads(SELF);
  bench.down.add(OTHER);
  bench.runtime.advance(100);
  assert.deepEqual(bench.seen(), ['read n2', 'read here']);
});

test('a replaced leader that is heard but does not answer holds up later tasks for a second after its last answer', () => {
  const bench = new Bench();
  bench.leader = OTHER;
  const first = bench.send('a');
  bench.send('b');
  bench.leads(SELF);
  bench.runtime.advance(3_000);
  bench.send('c');
  bench.runtime.advance(900);
  first.settle('done');
  bench.runtime.advance(900);
  assert.deepEqual(bench.seen(), ['a n2', 'b n2']);
  bench.runtime.advance(200);
  assert.deepEqual(bench.seen(), ['b lost', 'c here']);
});

test('all lanes share one limit of bytes; clients should send less when half of it is used', () => {
  const bench = new Bench();
  const others = bench.route.openLane(8 as GroupId);
  others.send(new Task(bench.log, 'large', { bytes: 32 * MIB }));
  assert.equal(bench.route.isCrowded, false);
  bench.send('fits', { bytes: 32 * MIB });
  assert.equal(bench.route.isCrowded, true);
  bench.send('too much');
  assert.deepEqual(bench.seen(), ['too much refused']);
  bench.leads(SELF);
  assert.equal(bench.route.isCrowded, false);
  assert.deepEqual(bench.seen(), ['fits here']);
});

test('a closed lane refuses what waits, and what a leader refuses later', () => {
  const bench = new Bench();
  bench.leader = OTHER;
  const a = bench.send('a');
  bench.leads(undefined);
  bench.send('b');
  bench.lane.close();
  a.settle('refused');
  bench.send('c');
  assert.deepEqual(bench.seen(), ['a n2', 'b refused', 'a refused', 'c refused']);
});
