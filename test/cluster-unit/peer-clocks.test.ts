/** Tests how a node finds the cluster's time from readings whose order and delay the test chooses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { NodeClock } from '../../src/base/time/node-clock.ts';
import { PeerClocks } from '../../src/cluster/peer-clocks.ts';
import { encodeClockReading } from '../../src/cluster/wire/link-frames.ts';
import { FakeRuntime } from '../stream/stream-fixture.ts';

const HOUR_MS = 3_600_000;
const VOTERS = ['a', 'b', 'c'] as NodeId[];

class Node {
  readonly name: NodeId;
  readonly machine = new FakeRuntime();
  readonly clock = new NodeClock(this.machine, true);
  readonly peers: PeerClocks;
  readonly mute = new Set<string>();
  #sent: Buffer | undefined;

  constructor(name: string, errorHours = 0) {
    this.name = name as NodeId;
    this.machine.wallAheadMs = errorHours * HOUR_MS;
    this.peers = new PeerClocks({
      self: this.name,
      clock: this.clock,
      voters: () => VOTERS,
      peersUp: () => [],
      isMute: (node) => this.mute.has(node),
      send: (_to, frame) => (this.#sent = frame),
    });
  }

  readingFor({ name }: Node): Buffer {
    this.peers.tell(name);
    return this.#sent!;
  }

  tells(other: Node): void {
    assert.ok(other.peers.receive(this.name, this.readingFor(other)));
  }

  /** The error of its time, and the sizes of its jumps, in hours. */
  get view(): [error: number, jumps: number[]] {
    const errorUs = this.clock.wallUs() - this.machine.wallUs() + this.machine.wallAheadMs * 1000;
    return [errorUs / 1000 / HOUR_MS, this.clock.jumps.map(({ byUs }) => byUs / 1000 / HOUR_MS)];
  }
}

function link(one: Node, other: Node): void {
  one.tells(other);
  other.tells(one);
  one.tells(other);
}

test('two nodes of three that start agree on the earlier time, and the third may move it on', () => {
  const [a, b, c] = [new Node('a', 5), new Node('b', 0), new Node('c', 2)];
  assert.equal(a.clock.isAgreed, false);
  link(a, b);
  assert.deepEqual([a.clock.isAgreed, a.view], [true, [0, []]]);
  link(a, c);
  a.tells(b);
  for (const node of [a, b, c]) assert.deepEqual(node.view, [2, [2]], node.name);
});

test('a node whose start moves the time sees that jump before its peer has', () => {
  const [a, b, c] = [new Node('a', 5), new Node('b'), new Node('c', 5)];
  link(a, b);
  c.tells(a);
  a.tells(c);
  assert.deepEqual([a.view, c.view].flat(), [0, [], 5, [5]]);
});

test('readings that have waited long move no time', () => {
  const [a, b, c] = [new Node('a', 5), new Node('b'), new Node('c')];
  link(b, c);
  link(a, b);
  link(a, c);
  const readings = [b, c].map((node) => [node.name, node.readingFor(a)] as const);
  a.machine.advance(HOUR_MS);
  for (const [from, reading] of readings) a.peers.receive(from, reading);
  assert.deepEqual(a.view, [0, []]);
});

test('a node goes by its own clock while it needs peers of 0.11.0 for a majority', () => {
  const a = new Node('a', 5);
  a.mute.add('b');
  a.clock.look();
  a.machine.wallAheadMs += HOUR_MS;
  assert.deepEqual([a.clock.isAgreed, a.view], [true, [6, [1]]]);
});

test('too many jumps are joined without making a message older, and learning them again changes nothing', () => {
  const { clock } = new Node('a');
  const jumps = Array.from({ length: 40 }, (_, at) => ({ toUs: (at + 1) * 1e7, byUs: 2e6 }));
  clock.learn(jumps, Infinity);
  const kept = clock.jumps;
  clock.learn(jumps, Infinity);
  assert.ok(kept.length === 16 && clock.jumps === kept && clock.jumpedBeyondUs(0, false) >= 40 * 2e6);
});

test('a reading that is no number is refused', () => {
  const reading = { sentMs: 1, echoMs: 1, systemUs: NaN, timeUs: undefined, jumps: [], hasGoneBack: false };
  assert.equal(new Node('a').peers.receive(VOTERS[1]!, encodeClockReading(reading)), false);
});
