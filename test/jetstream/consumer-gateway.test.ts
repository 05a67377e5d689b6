/**
 * Messages to consumers while their stream has no leader. Only the gateway is real; the test decides what the other
 * parts answer.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { ConsumerGateway } from '../../src/jetstream/consume/consumer-gateway.ts';
import {
  ConsumerFrameWriter,
  type ForwardedParts,
  type MessageNote,
} from '../../src/jetstream/consume/consumer-frames.ts';
import { LeaderRoute } from '../../src/jetstream/leader-route.ts';
import type { Publisher } from '../../src/router/types.ts';
import { TRAFFIC, type ClusterNode, type TrafficKind } from '../../src/cluster/index.ts';
import type { GroupId } from '../../src/raft/index.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

type Options = ConstructorParameters<typeof ConsumerGateway>[0];

const SELF = 'n1' as NodeId;
const OTHER = 'n2' as NodeId;
const GROUP = 7 as GroupId;
const NEXT = '$JS.API.CONSUMER.MSG.NEXT.S.C';
const PUBLISHER = { account: 'A' } as Publisher;
/** Longer than anything waits for a leader. */
const LONG_MS = 5_000;
/** For how long the other node has not been heard. */
const SILENCE_MS = 500;

function partsOf(subject: string, reply: string, payload: string): ForwardedParts {
  const buffer = Buffer.from(subject + reply + payload);
  const replyEnd = subject.length + reply.length;
  return {
    buffer,
    subjectStart: 0,
    subjectEnd: subject.length,
    replyStart: subject.length,
    replyEnd,
    headersStart: replyEnd,
    headersEnd: replyEnd,
    payloadStart: replyEnd,
    payloadEnd: buffer.length,
  };
}

/** A gateway on node n1. `leader`: the leader that it knows. `serving`: whether its own consumers accept messages. */
class Bench {
  readonly runtime = new ManualRuntime();
  leader: NodeId | undefined;
  term = 1;
  serving = false;
  readonly down = new Set<NodeId>();
  /** Bytes that wait on the links to other nodes. */
  pendingBytes = 0;
  /** Messages that were handled here, sent to another node (with their kind of traffic), or refused. */
  readonly seen: string[] = [];
  /** The headers of the last status that a client was sent. */
  lastStatus = '';
  readonly #gateway: ConsumerGateway;
  readonly #listeners = new Map<TrafficKind, (from: NodeId, frame: Buffer) => void>();
  readonly #leaderListeners: ((group: GroupId, leader: NodeId | undefined) => void)[] = [];
  #linkBroke: (node: NodeId) => void = () => undefined;

  /** `isCatalogueLost`: the node knows no stream, and does not learn of any. */
  constructor({ isCatalogueLost = false } = {}) {
    const consumers = {
      pull: (_name: string, { body }: { readonly body: Buffer }) => this.seen.push(`pull ${body.toString()}`) > 0,
      withdrawPulls: (_name: string, reply: string) => this.seen.push(`withdraw ${reply}`),
      ack: () => this.seen.push('ack') > 0,
      flowControl: () => this.seen.push('flow') > 0,
    };
    const cluster = {
      node: SELF,
      catalogue: { stream: () => (isCatalogueLost ? undefined : { group: GROUP }) },
      leaders: {
        leaderOf: () => this.leader,
        termOf: () => this.term,
        onChange: (listener: (group: GroupId) => void) => this.#leaderListeners.push(listener),
      },
      pendingTraffic: () => this.pendingBytes,
      isResponsive: (node: NodeId) => !this.down.has(node),
      hasBacklog: () => false,
      nodes: () => [{ node: OTHER, silentForMs: SILENCE_MS }],
      onStall: () => undefined,
      catalogueIsCurrent: () => (isCatalogueLost ? new Promise(() => undefined) : Promise.resolve()),
      interest: { onLost: (listener: (node: NodeId) => void) => (this.#linkBroke = listener) },
      isUp: (node: NodeId) => !this.down.has(node),
      send: (to: NodeId, kind: TrafficKind) => !this.down.has(to) && this.seen.push(`to ${to} as ${kind}`) > 0,
      onTraffic: (kind: TrafficKind, listener: (from: NodeId, frame: Buffer) => void) =>
        this.#listeners.set(kind, listener),
    };
    const parts = {
      cluster,
      route: new LeaderRoute(cluster as unknown as ClusterNode, this.runtime),
      runtime: this.runtime,
      domain: '',
      ackBorders: { addresseeOf: () => 'ours' },
      memoryBudget: { limitBytes: Infinity },
      turnEnd: {
        add: (flushable: { flush(): void }) =>
          setImmediate(() => {
            flushable.flush();
          }),
      },
      sentResults: () => undefined,
      localConsumers: () => ({ ...consumers, term: { serving: this.serving } }),
      router: {
        noResponders: (_publisher: Publisher, _subject: string, reply: string) => this.seen.push(`refused ${reply}`),
        publish: (_account: string, { subject, headers }: { readonly subject: string; readonly headers: Buffer }) => {
          this.lastStatus = headers.toString('latin1');
          this.seen.push(`${subject} hears ${headers.toString('latin1', 9, 12)}`);
        },
        leadsElsewhere: () => false,
        flushSoon: () => undefined,
      },
    };
    this.#gateway = new ConsumerGateway(parts as unknown as Options);
  }

  publish(subject: string, reply = '', payload = ''): boolean {
    return this.#gateway.handle(partsOf(subject, reply, payload), PUBLISHER);
  }

  /** Receives a message from another node, where a client has published it. */
  receive(kind: TrafficKind, subject: string, reply = '', payload = '', note?: MessageNote): void {
    const writer = new ConsumerFrameWriter();
    writer.add(Buffer.from('A'), partsOf(subject, reply, payload), note);
    this.#listeners.get(kind)!(OTHER, writer.take());
  }

  /** The link to the node breaks. If it was the leader, it still counts as such. */
  breaks(node: NodeId): void {
    this.down.add(node);
    this.#linkBroke(node);
  }

  async leads(leader: NodeId | undefined): Promise<void> {
    this.leader = leader;
    this.serving = leader === SELF;
    for (const listener of this.#leaderListeners) listener(GROUP, leader);
    await this.turn();
  }

  turn(): Promise<void> {
    return new Promise((resolve) => {
      setImmediate(() => setImmediate(resolve));
    });
  }
}

test('messages that arrive without a leader wait for the next one, in order', async () => {
  const bench = new Bench();
  bench.publish(NEXT, 'in', 'first');
  bench.publish('$JS.ACK.S.C.1.1.1.0.0', 'in');
  bench.publish(NEXT, 'in', 'second');
  bench.runtime.advance(1_000);
  assert.deepEqual(bench.seen, []);
  await bench.leads(SELF);
  assert.deepEqual(bench.seen, ['pull first', 'ack', 'pull second']);
  bench.runtime.advance(LONG_MS);
  assert.equal(bench.seen.length, 3, 'each is taken once');
});

test('messages for a leader that is about to hand over go to the next one, from any node', async () => {
  const bench = new Bench();
  bench.leader = SELF;
  bench.publish(NEXT, 'in');
  bench.receive(TRAFFIC.acks, NEXT, 'in');
  assert.deepEqual(bench.seen, []);
  await bench.leads(OTHER);
  assert.deepEqual(bench.seen, [`to n2 as ${TRAFFIC.acks}`, `to n2 as ${TRAFFIC.relayedAcks}`]);
});

test('a forwarded message is handled on this node or not at all', async () => {
  const bench = new Bench();
  bench.receive(TRAFFIC.relayedAcks, NEXT, 'first');
  await bench.leads(OTHER);
  assert.deepEqual(bench.seen, []);
  bench.runtime.advance(LONG_MS);
  assert.deepEqual(bench.seen, ['first hears 408']);
  bench.receive(TRAFFIC.relayedAcks, NEXT, 'in', 'second');
  await bench.leads(SELF);
  assert.deepEqual(bench.seen.slice(1), ['pull second']);
});

for (const isCatalogueLost of [false, true]) {
  const awaited = isCatalogueLost ? 'the catalogue' : 'a leader';
  test(`a pull request that waits for ${awaited} in vain is told what was left, so that its client pulls again`, () => {
    const bench = new Bench({ isCatalogueLost });
    bench.publish(NEXT, 'in', '{"batch":100,"max_bytes":512}');
    bench.runtime.advance(LONG_MS);
    assert.deepEqual(bench.seen, ['in hears 408']);
    assert.match(bench.lastStatus, /Nats-Pending-Messages: 100\r\nNats-Pending-Bytes: 512\r\n/);
  });
}

test('a relayed ack goes on to the leader of a later term, and to no other', async () => {
  const bench = new Bench();
  bench.leader = OTHER;
  bench.receive(TRAFFIC.relayedAcks, '$JS.ACK.S.C.1.1.1.0.0', '', '', { term: 1, isKept: false, replaces: false });
  bench.runtime.advance(1_000);
  await bench.turn();
  assert.deepEqual(bench.seen, []);
  bench.term = 2;
  await bench.leads(OTHER);
  assert.deepEqual(bench.seen, [`to n2 as ${TRAFFIC.relayedAcks}`]);
});

test("a pull request that its client's node keeps is served in its own term, and is otherwise dropped in silence", async () => {
  const bench = new Bench();
  const kept = { term: 1, isKept: true, replaces: false };
  bench.leader = SELF;
  bench.receive(TRAFFIC.acks, NEXT, 'in', 'during a handover', kept);
  bench.term = 2;
  await bench.leads(OTHER);
  bench.term = 3;
  await bench.leads(SELF);
  bench.receive(TRAFFIC.acks, NEXT, 'in', 'late', kept);
  bench.receive(TRAFFIC.acks, NEXT, 'in', 'carried', { term: 3, isKept: true, replaces: true });
  await bench.leads(undefined);
  bench.receive(TRAFFIC.acks, NEXT, 'in', 'without a leader', { ...kept, term: 3 });
  bench.runtime.advance(LONG_MS);
  assert.deepEqual(bench.seen, ['withdraw in', 'pull carried']);
});

test('acks for a silent leader are repeated when another node leads', async () => {
  const bench = new Bench();
  bench.leader = OTHER;
  bench.publish('$JS.ACK.S.C.1.1.1.0.0', '', '+ACK');
  await bench.turn();
  bench.down.add(OTHER);
  await bench.leads(SELF);
  bench.runtime.advance(100);
  assert.deepEqual(bench.seen, [`to n2 as ${TRAFFIC.acks}`, 'ack']);
});

test('an ack is repeated if the link to its leader breaks in the turn in which it arrives', async () => {
  const bench = new Bench();
  bench.leader = OTHER;
  bench.publish('$JS.ACK.S.C.1.1.1.0.0', '', '+ACK');
  bench.breaks(OTHER);
  await bench.turn();
  bench.runtime.advance(LONG_MS);
  bench.down.clear();
  await bench.leads(OTHER);
  assert.deepEqual(bench.seen, [`to n2 as ${TRAFFIC.relayedAcks}`]);
});

test('acks wait for as long as there is no leader, pull requests and answers to flow control for an election', async () => {
  const bench = new Bench();
  assert.equal(bench.publish('$JS.ACK.S.C.1.1.1.0.0', 'confirm'), true);
  assert.equal(bench.publish(NEXT, 'in'), true);
  assert.equal(bench.publish('$JS.FC.S.C.abcd'), true);
  bench.runtime.advance(10 * LONG_MS);
  assert.deepEqual(bench.seen, ['in hears 408']);
  bench.publish(NEXT, 'in', 'later');
  bench.publish('$JS.FC.S.C.efgh');
  await bench.leads(SELF);
  assert.deepEqual(bench.seen.slice(1), ['ack', 'pull later', 'flow']);
});

test('acks that outlast an outage leave most of the room to elections', async () => {
  const bench = new Bench();
  for (let seq = 1; seq <= 20_000; seq++) bench.publish(`$JS.ACK.S.C.1.${seq}.${seq}.0.0`);
  bench.runtime.advance(LONG_MS);
  await bench.leads(SELF);
  assert.ok(bench.seen.length > 12_000 && bench.seen.length < 13_000, `${bench.seen.length} acks`);
});

test('the waiting messages are limited, and further ones are refused', () => {
  const bench = new Bench();
  const payload = 'x'.repeat(1_000_000);
  let sent = 0;
  while (sent < 100 && bench.seen.length === 0) {
    bench.publish(NEXT, 'in', payload);
    sent++;
  }
  assert.deepEqual([sent, bench.seen], [68, ['refused in']]);
});

test('messages wait while the link to the leader is overloaded, and keep their order', async () => {
  const bench = new Bench();
  bench.leader = OTHER;
  bench.pendingBytes = 1e9;
  bench.publish('$JS.ACK.S.C.1.1.1.0.0');
  bench.runtime.advance(1_000);
  await bench.turn();
  assert.deepEqual(bench.seen, []);
  bench.pendingBytes = 0;
  bench.runtime.advance(100);
  await bench.turn();
  assert.deepEqual(bench.seen, [`to n2 as ${TRAFFIC.acks}`]);
});

test("a leader that can't be reached counts as none", async () => {
  const bench = new Bench();
  bench.leader = OTHER;
  bench.down.add(OTHER);
  bench.publish(NEXT, 'in', 'first');
  bench.runtime.advance(1_000);
  assert.deepEqual(bench.seen, []);
  await bench.leads(SELF);
  assert.deepEqual(bench.seen, ['pull first']);
});

test('for messages sent to a leader just before its link broke, acks are repeated and pull requests are answered', async () => {
  const bench = new Bench();
  bench.leader = OTHER;
  bench.publish(NEXT, 'long ago');
  await bench.turn();
  bench.runtime.advance(LONG_MS);
  bench.publish(NEXT, 'recorded');
  await bench.turn();
  bench.runtime.advance(2 * SILENCE_MS);
  for (const inbox of ['in', 'in', 'other']) bench.publish(NEXT, inbox, '7');
  for (const payload of ['+ACK', '-NAK', '+TERM why']) bench.publish('$JS.ACK.S.C.1.1.1.0.0', '', payload);
  bench.publish('$JS.FC.S.C.abcd');
  await bench.turn();
  bench.seen.length = 0;
  bench.breaks(OTHER);
  assert.deepEqual(bench.seen, ['in hears 408', 'in hears 408', 'other hears 408']);
  assert.match(bench.lastStatus, /Nats-Pending-Messages: 7\r/);
  await bench.leads(SELF);
  assert.deepEqual(bench.seen.slice(3), ['ack', 'ack', 'ack']);
  bench.breaks(OTHER);
  assert.equal(bench.seen.length, 6, 'it is told of once');
});

test('a frame of acks keeps no more memory alive than its own bytes, and later acks do not change it', () => {
  const writer = new ConsumerFrameWriter();
  writer.add(Buffer.from('A'), partsOf(NEXT, 'first', '1'));
  const frame = writer.take();
  writer.add(Buffer.from('A'), partsOf(NEXT, 'other', '1'));
  assert.equal(frame.buffer.byteLength, frame.length);
  assert.ok(frame.includes('first'));
});
