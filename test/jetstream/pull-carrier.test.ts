/** Tests the pull requests of a client while their stream changes its leader. Gateway and router are real. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { UnavailableError } from '../../src/base/errors.ts';
import type { ClusterNode } from '../../src/cluster/index.ts';
import type { ReceivedPosition } from '../../src/consumer/index.ts';
import type { GroupId } from '../../src/raft/index.ts';
import { messagesOf } from '../../src/jetstream/consume/consumer-frames.ts';
import { ConsumerGateway } from '../../src/jetstream/consume/consumer-gateway.ts';
import { LeaderRoute } from '../../src/jetstream/leader-route.ts';
import { LEADER_WAIT_MS } from '../../src/base/time-limits.ts';
import { Message } from '../../src/protocol/index.ts';
import { SubjectRouter, TurnEnd } from '../../src/router/index.ts';
import { FrameBuilder } from '../../src/router/nodes/routed-frame.ts';
import { LAST_MESSAGES_MS, PULL_SWEEP_MS } from '../../src/jetstream/time-limits.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const [SELF, OLD, NEW] = ['n1', 'n2', 'n3'] as [NodeId, NodeId, NodeId];
const GROUP = 7 as GroupId;
const SECOND = 1e9;
const ACK = '$JS.ACK.S.C.1.1.1.0.0';
/** Bytes that a job counts towards `max_bytes`. */
const JOB_BYTES = 'job'.length + ACK.length + 'x'.length;

function counts(messages: number, bytes = 0): string {
  return `\r\nNats-Pending-Messages: ${messages}\r\nNats-Pending-Bytes: ${bytes}`;
}

function messageOf(subject: string, reply: string, headers: string, payload: string): Message {
  const buffer = Buffer.from(subject + reply + headers + payload);
  const headersStart = subject.length + reply.length;
  const message = new Message();
  message.setSubject(buffer, 0, subject.length);
  message.setReply(buffer, subject.length, headersStart);
  message.setBody(buffer, headersStart, headersStart + headers.length, buffer.length);
  return message;
}

interface SentPull {
  readonly to: NodeId;
  readonly term: number | undefined;
  readonly replaces: boolean | undefined;
  readonly headers: string;
  /** Without the members that have their default. */
  readonly body: unknown;
}

/** Node n1, with a client that subscribes to `in`. Other nodes lead the stream. */
class Bench {
  readonly runtime = new ManualRuntime();
  readonly silent = new Set<NodeId>();
  /** Nodes whose traffic has arrived, but still waits. */
  readonly backlogged = new Set<NodeId>();
  /** The statuses that the client has received. */
  readonly statuses: string[] = [];
  /** The ack subjects of the messages that it has received. */
  readonly acks: string[] = [];
  /** The client's last message, as the last request reported it. */
  received: ReceivedPosition | undefined;
  /** Each answers a question for the last messages of a former leader. */
  readonly echoes: (() => void)[] = [];
  readonly unsubscribe: () => void;
  readonly #sent: SentPull[] = [];
  readonly #router: SubjectRouter;
  readonly #gateway: ConsumerGateway;
  readonly #leaderListeners: ((group: GroupId, leader: NodeId | undefined) => void)[] = [];
  #linkBroke: (node: NodeId) => void = () => undefined;
  #leader: NodeId | undefined = OLD;
  #term = 1;
  isDeleted = false;

  constructor(limitBytes = Infinity) {
    const { runtime } = this;
    const assignment = { group: GROUP, members: [SELF, OLD, NEW] };
    const cluster = {
      node: SELF,
      clustered: true,
      catalogue: { stream: () => assignment, streamOfGroup: () => (this.isDeleted ? undefined : assignment) },
      leaders: {
        leaderOf: () => this.#leader,
        termOf: () => this.#term,
        onChange: (listener: () => void) => this.#leaderListeners.push(listener),
      },
      isResponsive: (node: NodeId) => !this.silent.has(node),
      hasBacklog: (node: NodeId) => this.backlogged.has(node),
      pendingTraffic: () => 0,
      send: (to: NodeId, _kind: number, frame: Buffer) => this.#noteSent(to, frame),
      calls: {
        call: (_to: NodeId, _call: string, _question: object, timeoutMs: number) =>
          new Promise<void>((resolve, reject) => {
            this.echoes.push(resolve);
            runtime.after(timeoutMs, () => {
              reject(new UnavailableError('timeout', 'no echo'));
            });
          }),
      },
      onTraffic: () => undefined,
      nodes: () => [],
      onStall: () => undefined,
      catalogueIsCurrent: () => Promise.resolve(),
      interest: { onLost: (listener: (node: NodeId) => void) => (this.#linkBroke = listener) },
    } as unknown as ClusterNode;
    const turnEnd = new TurnEnd(runtime);
    const traffic = { send: () => true, pendingTraffic: () => 0 };
    const router = new SubjectRouter({ runtime, turnEnd, traffic, announce: () => undefined });
    const route = new LeaderRoute(cluster, runtime);
    this.#router = router;
    this.#gateway = new ConsumerGateway({
      cluster,
      route,
      router,
      turnEnd,
      runtime,
      domain: '',
      ackBorders: { addresseeOf: () => 'ours' },
      mayBeLinked: () => false,
      memoryBudget: { limitBytes },
      localConsumers: () => undefined,
      sentResults: () => undefined,
    });
    this.unsubscribe = router.subscribe('A', 'in', ({ headers, reply }) => {
      if (reply !== '') this.acks.push(reply);
      if (headers[8] === 0x20) this.statuses.push(headers.toString().slice(9).trimEnd());
    });
  }

  #noteSent(to: NodeId, frame: Buffer): boolean {
    for (const { parts, note } of messagesOf(frame, false)) {
      const text = frame.toString('utf8', parts.payloadStart, parts.payloadEnd);
      const body: unknown = JSON.parse(text, (_key, value: unknown) => (value ? value : undefined));
      const headers = frame.toString('utf8', parts.headersStart, parts.headersEnd);
      this.received = note?.received;
      this.#sent.push({ to, term: note?.term, replaces: note?.replaces, headers, body });
    }
    return true;
  }

  async pull(body: object | number, { consumer = 'C', inbox = 'in', headers = '' } = {}): Promise<void> {
    const request = messageOf(`$JS.API.CONSUMER.MSG.NEXT.S.${consumer}`, inbox, headers, JSON.stringify(body));
    this.#gateway.handle(request, this.#router.account('A').ownPublisher);
    await this.pass(0);
  }

  deliver(jobs: number, { ack = ACK, headers = '', from = OLD } = {}): void {
    for (let job = 0; job < jobs; job++) this.#receive(from, messageOf('job', ack, headers, 'x'), Buffer.from('in'));
  }

  async status(from: NodeId, line: string): Promise<void> {
    this.#receive(from, messageOf('in', '', `NATS/1.0 ${line}\r\n\r\n`, ''), undefined);
    await this.pass(0);
  }

  #receive(from: NodeId, message: Message, subject: Buffer | undefined): void {
    const frame = new FrameBuilder();
    frame.begin('A');
    frame.add(message, { subject, plain: true, groups: [], traced: false, wantsReceipt: false });
    this.#router.remoteMessages(from, frame.take());
  }

  /** Forgets what was sent until now, and starts a new term. */
  async elect(leader: NodeId | undefined): Promise<void> {
    this.#sent.length = 0;
    this.#leader = leader;
    this.#term++;
    for (const listener of this.#leaderListeners) listener(GROUP, leader);
    await this.pass(0);
  }

  /** Replaces a silent leader, and returns the bodies of the requests that the new one gets. */
  async failOver(): Promise<unknown[]> {
    this.silent.add(OLD);
    await this.elect(NEW);
    return this.sent().map(({ body }) => body);
  }

  breakLink(): void {
    this.#sent.length = 0;
    this.#linkBroke(OLD);
  }

  async pass(ms: number): Promise<void> {
    this.runtime.advance(ms);
    for (let turn = 0; turn < 3; turn++) await new Promise(setImmediate);
  }

  sent(): SentPull[] {
    return this.#sent.splice(0);
  }
}

test('a request goes on at the next leader with its headers, and with what is left of its messages, bytes and time', async () => {
  const bench = new Bench();
  const headers = 'NATS/1.0\r\nMillrace-Worker: w\r\n\r\n';
  await bench.pull({ batch: 10, max_bytes: 1000, expires: 30 * SECOND, idle_heartbeat: 10 * SECOND }, { headers });
  bench.deliver(3);
  await bench.pass(4_000);
  bench.silent.add(OLD);
  await bench.elect(NEW);
  const body = { batch: 7, max_bytes: 1000 - 3 * JOB_BYTES, expires: 26 * SECOND, idle_heartbeat: 5 * SECOND };
  assert.deepEqual(bench.sent(), [{ to: NEW, term: 2, replaces: true, headers, body }]);
});

test('after a handover, the last messages of the former leader are counted first, and later requests wait for that', async () => {
  const bench = new Bench();
  await bench.pull(10);
  await bench.elect(NEW);
  await bench.pull(5);
  bench.deliver(4);
  assert.deepEqual(bench.sent(), []);
  bench.echoes.shift()!();
  await bench.pass(0);
  assert.deepEqual(
    bench.sent().map(({ body, replaces }) => [body, replaces]),
    [
      [6, true],
      [5, false],
    ],
  );
});

test("an expired request is not ended while its former leader's message waits in a backlog", async () => {
  const bench = new Bench();
  await bench.pull({ batch: 2, expires: SECOND / 10 });
  await bench.pull(5, { consumer: 'D' });
  bench.backlogged.add(OLD);
  await bench.elect(NEW);
  await bench.pass(LAST_MESSAGES_MS);
  await bench.pass(PULL_SWEEP_MS);
  assert.deepEqual(bench.statuses, []);
  bench.deliver(1);
  bench.backlogged.clear();
  await bench.pass(PULL_SWEEP_MS);
  assert.deepEqual([bench.acks, bench.statuses], [[ACK], [`408 Request Timeout${counts(1)}`]]);
  bench.echoes.pop()!();
  await bench.pass(0);
  assert.deepEqual(
    bench.sent().map(({ to, body }) => [to, body]),
    [[NEW, 5]],
  );
});

test("a backlog behind the former leader's last messages holds no request back", async () => {
  const bench = new Bench();
  await bench.pull(5);
  bench.backlogged.add(OLD);
  await bench.elect(NEW);
  bench.echoes.shift()!();
  await bench.pass(0);
  assert.deepEqual(
    bench.sent().map(({ to, body }) => [to, body]),
    [[NEW, 5]],
  );
});

test('the client hears of no change of leader, nor what a former leader says about requests that have moved on', async () => {
  const bench = new Bench();
  await bench.pull({ batch: 10 });
  await bench.status(OLD, `409 Server Shutdown${counts(10)}`);
  await bench.status(NEW, '409 Leadership Change');
  assert.deepEqual(await bench.failOver(), [{ batch: 10 }]);
  await bench.status(OLD, `408 Request Timeout${counts(10)}`);
  await bench.status(NEW, '409 Consumer Deleted');
  assert.deepEqual(bench.statuses, ['409 Consumer Deleted']);
  await bench.elect(OLD);
  assert.deepEqual([bench.sent(), bench.echoes], [[], []]);
});

test('the sum of several requests stays exact, in whichever order the leader has served them', async () => {
  const bench = new Bench();
  await bench.pull({ batch: 10, expires: SECOND });
  await bench.pull({ batch: 10, expires: 9 * SECOND });
  bench.deliver(12);
  await bench.status(OLD, `408 Request Timeout${counts(4)}`);
  assert.deepEqual(await bench.failOver(), [{ batch: 4, expires: 9 * SECOND }]);
});

test('requests that were filled or refused, or whose client has left, are not carried over', async () => {
  const endings: ((bench: Bench) => Promise<void> | void)[] = [
    (bench) => bench.status(OLD, '404 No Messages'),
    (bench) => bench.status(OLD, `409 Message Size Exceeds MaxBytes${counts(3, 2 * JOB_BYTES)}`),
    (bench) => {
      bench.deliver(2);
    },
    (bench) => {
      bench.unsubscribe();
    },
  ];
  for (const end of endings) {
    const bench = new Bench();
    await bench.pull({ batch: 3, max_bytes: 2 * JOB_BYTES });
    await end(bench);
    assert.deepEqual(await bench.failOver(), []);
  }
});

test('a request with no_wait that has had a message does not wait at the next leader', async () => {
  const bench = new Bench();
  await bench.pull({ batch: 3, no_wait: true, expires: SECOND });
  bench.deliver(1);
  assert.deepEqual(await bench.failOver(), [{ batch: 2, no_wait: true }]);
});

test('a request names the pin that its client was given meanwhile', async () => {
  const bench = new Bench();
  await bench.pull({ batch: 3, group: 'g' });
  bench.deliver(1, { headers: 'NATS/1.0\r\nNats-Pin-Id: p\r\n\r\n' });
  assert.deepEqual(await bench.failOver(), [{ batch: 2, group: 'g', id: 'p' }]);
});

test('the next leader learns which message the client has received last', async () => {
  const bench = new Bench();
  await bench.pull(5);
  bench.deliver(1, { ack: '$JS.ACK.S.C.1.345.12.1798301234567891000.7' });
  await bench.failOver();
  assert.deepEqual(bench.received, { seq: 345, consumerSeq: 12, timeUs: 1798301234567891, lacksNone: false });
});

test('the next leader learns that an inbox lacks nothing if no message can be lost, or if others share its consumer', async () => {
  const lacksNone = async (consumerSeqs: number[], change: (bench: Bench) => Promise<unknown>) => {
    const bench = new Bench();
    await bench.pull(5);
    for (const seq of consumerSeqs) bench.deliver(1, { ack: `$JS.ACK.S.C.1.${seq}.${seq}.1000.0` });
    await change(bench);
    return bench.received?.lacksNone;
  };
  const handOver = async (bench: Bench): Promise<void> => {
    await bench.elect(NEW);
    for (const echo of bench.echoes) echo();
    await bench.pass(0);
  };
  const handOverAfterBreak = (bench: Bench): Promise<void> => {
    bench.breakLink();
    return handOver(bench);
  };
  const crash = (bench: Bench) => bench.failOver();
  assert.equal(await lacksNone([4, 5], handOver), true);
  assert.equal(await lacksNone([4, 5], handOverAfterBreak), false);
  assert.equal(await lacksNone([4, 5], crash), false);
  assert.equal(await lacksNone([4, 6], crash), true);
  assert.equal(await lacksNone([4, 6, 1], crash), false, 'the consumer has begun again');
});

test('the node withholds what a replaced silent leader delivers, except for another consumer', async () => {
  const bench = new Bench();
  const other = ACK.replace('.C.', '.D.');
  await bench.pull(10);
  await bench.failOver();
  for (const ack of [ACK, other]) bench.deliver(1, { ack });
  await bench.pass(0);
  assert.deepEqual(bench.acks, [other]);
});

test('after a handover, a late message is withheld only if the client has had its consumer sequence', async () => {
  const bench = new Bench();
  const ack = (number: number): string => `$JS.ACK.S.C.1.${number}.${number}.1000.0`;
  await bench.pull(10);
  await bench.elect(NEW);
  bench.echoes.shift()!();
  await bench.pass(0);
  for (const number of [5, 6]) bench.deliver(1, { ack: ack(number), from: NEW });
  for (const number of [5, 4]) bench.deliver(1, { ack: ack(number) });
  await bench.pass(0);
  assert.deepEqual(bench.acks, [5, 6, 4].map(ack));
});

test('the messages of two consumers for one inbox are told apart', async () => {
  const bench = new Bench();
  await bench.pull(5);
  await bench.pull(5, { consumer: 'D' });
  bench.deliver(2, { ack: ACK.replace('.C.', '.D.') });
  assert.deepEqual(await bench.failOver(), [5, 3]);
});

test('a request whose inbox is on another node is passed on without being kept', async () => {
  const bench = new Bench();
  await bench.pull(5, { inbox: 'elsewhere' });
  assert.deepEqual(bench.sent(), [{ to: OLD, term: undefined, replaces: undefined, headers: '', body: 5 }]);
  assert.deepEqual(await bench.failOver(), []);
});

test('after a broken link, the same leader gets the requests again in place of those that it may still have', async () => {
  const bench = new Bench();
  await bench.pull(5);
  bench.silent.add(OLD);
  bench.breakLink();
  await bench.pass(1_000);
  bench.silent.clear();
  await bench.pass(1_000);
  bench.echoes.shift()!();
  await bench.pass(0);
  assert.deepEqual(bench.sent(), [{ to: OLD, term: 1, replaces: true, headers: '', body: 5 }]);
});

test('without a leader, a request gets its heartbeats, and ends with its counts when it expires', async () => {
  const bench = new Bench();
  await bench.pull({ batch: 5, expires: SECOND });
  bench.deliver(1);
  await bench.elect(undefined);
  await bench.pass(1_200);
  assert.deepEqual(bench.statuses.splice(0), [`408 Request Timeout${counts(4)}`]);
  await bench.pull({ batch: 7, expires: 30 * SECOND, idle_heartbeat: 12 * SECOND });
  for (let second = 0; second < 29; second++) await bench.pass(1_000);
  assert.deepEqual(bench.statuses.splice(0), ['100 Idle Heartbeat', '100 Idle Heartbeat']);
  await bench.pass(1_200);
  assert.deepEqual(bench.statuses, [`408 Request Timeout${counts(7)}`]);
  assert.deepEqual(await bench.failOver(), []);
});

test('without a leader, a heartbeat repeats the position of the last message or heartbeat', async () => {
  const heartbeat = (consumerSeq: number, seq: number): string =>
    `100 Idle Heartbeat\r\nNats-Last-Consumer: ${consumerSeq}\r\nNats-Last-Stream: ${seq}`;
  for (const last of ['message', 'heartbeat']) {
    const bench = new Bench();
    await bench.pull({ batch: 5, expires: 30 * SECOND, idle_heartbeat: 10 * SECOND });
    await bench.status(OLD, heartbeat(3, 8));
    bench.deliver(1, { ack: '$JS.ACK.S.C.1.9.4.0.0' });
    if (last === 'heartbeat') await bench.status(OLD, heartbeat(4, 12));
    bench.statuses.length = 0;
    await bench.elect(undefined);
    await bench.pass(11_000);
    assert.deepEqual(bench.statuses, [heartbeat(4, last === 'message' ? 9 : 12)]);
  }
});

test('a request without an expiry outlasts any outage, unless it does not want to wait', async () => {
  const bench = new Bench();
  await bench.elect(undefined);
  await bench.pull(5);
  await bench.pull({ batch: 2, no_wait: true });
  for (let second = 0; second < 60; second++) await bench.pass(1_000);
  assert.deepEqual(bench.statuses, [`408 Request Timeout${counts(2)}`]);
  assert.deepEqual(await bench.failOver(), [5]);
});

test('a request ends early if its stream is deleted while it has no leader', async () => {
  const bench = new Bench();
  await bench.elect(undefined);
  await bench.pull({ batch: 5, expires: 30 * SECOND });
  bench.isDeleted = true;
  for (let sweep = 0; sweep < 2; sweep++) await bench.pass(PULL_SWEEP_MS);
  assert.deepEqual(bench.statuses, ['409 Consumer Deleted']);
});

test('a node keeps as many requests as its memory allows, and tells the others to ask again', async () => {
  const bench = new Bench(3 * 16 * 1024);
  await bench.elect(undefined);
  for (const batch of [1, 2, 3, 4]) await bench.pull(batch);
  await bench.pass(LEADER_WAIT_MS + 100);
  assert.deepEqual(bench.statuses, [`408 Request Timeout${counts(4)}`]);
  assert.deepEqual(await bench.failOver(), [1, 2, 3]);
});

test('a request that its leader has dropped in silence is ended, unless its client watches for heartbeats', async () => {
  const bench = new Bench();
  await bench.pull({ batch: 5, expires: SECOND });
  await bench.pull({ batch: 7, expires: SECOND, idle_heartbeat: SECOND / 2 });
  await bench.pass(7_000);
  assert.deepEqual(bench.statuses, [`408 Request Timeout${counts(5)}`]);
});
