/** Publishes to a stream on the node where they arrive, with and without a leader. The test answers for the leader. */
import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { test } from 'node:test';
import { MemoryBudget } from '../../src/base/memory/memory-budget.ts';
import { SenderQuota } from '../../src/jetstream/sender-quota.ts';
import type { NodeId, Seq } from '../../src/base/brand.ts';
import type { ClusterNode } from '../../src/cluster/index.ts';
import type { GroupId } from '../../src/raft/index.ts';
import { RefusalCounts } from '../../src/server/refusal-counts.ts';
import { LeaderRoute } from '../../src/jetstream/leader-route.ts';
import { LEADER_WAIT_MS } from '../../src/base/time-limits.ts';
import { SubmissionPool } from '../../src/jetstream/publish/open-submission.ts';
import { PublishAckWriter } from '../../src/jetstream/publish/publish-ack.ts';
import type { SubmissionPort } from '../../src/jetstream/publish/pending-submission.ts';
import { newFailedResults } from '../../src/jetstream/publish/sent-results.ts';
import { StreamIngest } from '../../src/jetstream/publish/stream-ingest.ts';
import type { Publisher, Router } from '../../src/router/types.ts';
import type { SubmissionOutcome } from '../../src/stream/index.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const SELF = 'n1' as NodeId;
const GROUP = 7 as GroupId;
const MIB = 1024 * 1024;

class Bench {
  readonly runtime = new ManualRuntime();
  leader: NodeId | undefined;
  silent: NodeId | undefined;
  /** Answers to publishers, as `reply subject: answer`. */
  readonly answers: string[] = [];
  readonly refusals = new RefusalCounts();
  readonly ingest: StreamIngest;
  /** Number of times that the publisher was paused, minus how often it was resumed. */
  pauses = 0;
  /** Number of answers that did not wait for the end of the turn. */
  promptAnswers = 0;
  /** Settles the submissions that the leader has, oldest first. */
  readonly underWay: ((outcome: SubmissionOutcome) => void)[] = [];
  readonly #publisher = {
    account: 'A',
    pause: () => this.pauses++,
    resume: () => this.pauses--,
  } as unknown as Publisher;
  #leaderChanged: (group: GroupId) => void = () => undefined;

  constructor() {
    const cluster = {
      node: SELF,
      leaders: {
        leaderOf: () => this.leader,
        onChange: (listener: (group: GroupId) => void) => (this.#leaderChanged = listener),
      },
      isResponsive: (node: NodeId) => node !== this.silent,
    };
    const router = {
      publishReply: (_: string, replies: Buffer, start: number, end: number, payload: Buffer, bytes: number) =>
        this.answers.push(`${replies.toString('latin1', start, end)}: ${payload.toString('latin1', 0, bytes)}`) > 0,
      noResponders: (_: Publisher, subject: string, reply: string) =>
        this.answers.push(`${reply}: no responders for ${subject}`),
      flushSoon: () => undefined,
      flushPromptly: () => this.promptAnswers++,
    } as unknown as Router;
    const { refusals, runtime } = this;
    const port: SubmissionPort = {
      submitHere: (_submission, settle) => this.underWay.push(settle),
      submitTo: (_leader, _submission, { settle }) => this.underWay.push(settle),
      fetchOutcome: () => undefined,
    };
    this.ingest = new StreamIngest({
      group: GROUP,
      runtime,
      router,
      results: { runtime, group: GROUP, failedResults: newFailedResults(), onResult: () => undefined },
      pool: new SubmissionPool(),
      quota: new SenderQuota(new MemoryBudget().shares.publishes),
      route: new LeaderRoute(cluster as unknown as ClusterNode, runtime),
      port,
      acks: new PublishAckWriter(router, { account: 'A', stream: 'S', domain: '', report: () => undefined }),
      dropped: (reason, messages) => (refusals.publishes[reason] += messages),
      noAck: false,
    });
  }

  /** Publishes within one turn. */
  async publish(reply: string, payload = '', block = ''): Promise<void> {
    this.capture(reply, payload, block);
    await nextTurn();
  }

  capture(reply: string, payload = '', block = ''): void {
    const buffer = Buffer.from(`s${reply}${block}${payload}`);
    const replyEnd = 1 + reply.length;
    const headers = { headersStart: replyEnd, headersEnd: replyEnd + block.length };
    const body = { payloadStart: headers.headersEnd, payloadEnd: buffer.length };
    const subject = { subjectStart: 0, subjectEnd: 1, replyStart: 1, replyEnd };
    this.ingest.capture({ buffer, ...subject, ...headers, ...body }, this.#publisher);
  }

  leads(): void {
    this.leader = SELF;
    this.#leaderChanged(GROUP);
  }

  apply(firstSeq: number): void {
    this.underWay.shift()!({ kind: 'applied', firstSeq: firstSeq as Seq, exceptions: [] });
  }
}

test('publishes wait for the next leader, which acknowledges them', async () => {
  const bench = new Bench();
  await bench.publish('a');
  await bench.publish('b');
  let isSettled = false;
  void bench.ingest.settled().then(() => (isSettled = true));
  assert.equal(bench.underWay.length, 0);
  bench.leads();
  bench.apply(1);
  await nextTurn();
  assert.equal(isSettled, false);
  bench.apply(2);
  await nextTurn();
  assert.equal(isSettled, true);
  assert.deepEqual(bench.answers, ['a: {"stream":"S","seq":1}', 'b: {"stream":"S","seq":2}']);
});

/** Publishes `a` without an id, then `b` and `c` with one, to a leader that falls silent. Returns its late answers. */
async function publishToSilentLeader(bench: Bench): Promise<Bench['underWay']> {
  bench.leader = 'n2' as NodeId;
  await bench.publish('a');
  for (const id of ['b', 'c']) await bench.publish(id, '', `NATS/1.0\r\nNats-Msg-Id: ${id}\r\n\r\n`);
  const late = bench.underWay.splice(0);
  bench.silent = bench.leader;
  bench.leads();
  bench.runtime.advance(100);
  return late;
}

const LATE_ANSWERS = [
  ['before its successor', 0, ['b: {"stream":"S","seq":1}', 'c: {"stream":"S","seq":2}']],
  ['after its successor', 2000, ['c: {"stream":"S","seq":2}', 'b: {"stream":"S","seq":1}']],
  ['when the client has given up', 5000, ['c: {"stream":"S","seq":2}']],
] as const;

for (const [when, afterMs, answers] of LATE_ANSWERS) {
  test(`a repeated publish is acknowledged only by the leader that stored it: the silent one answers ${when}`, async () => {
    const bench = new Bench();
    bench.ingest.duplicateWindowMs = 120_000;
    const late = await publishToSilentLeader(bench);
    const answerLate = (): void => {
      for (const settle of late.splice(0)) settle({ kind: 'applied', firstSeq: 1 as Seq, exceptions: [] });
    };
    if (afterMs === 0) answerLate();
    const duplicate = { ordinal: 0, stored: false, reply: '{"stream":"S","seq":1,"duplicate":true}' };
    bench.underWay.shift()!({ kind: 'applied', firstSeq: 2 as Seq, exceptions: [duplicate] });
    bench.apply(2);
    assert.equal(bench.ingest.isSettled, true);
    bench.runtime.advance(afterMs);
    answerLate();
    assert.deepEqual([bench.answers, bench.ingest.pendingBytes], [answers, 0]);
  });
}

test('a repeated publish is never answered with "no responders", because it may be stored', async () => {
  const bench = new Bench();
  bench.ingest.duplicateWindowMs = 120_000;
  await publishToSilentLeader(bench);
  bench.leader = undefined;
  for (const settle of bench.underWay.splice(0)) settle({ kind: 'refused', reason: 'notLeader' });
  bench.runtime.advance(10_000);
  assert.deepEqual([bench.answers, bench.ingest.isSettled], [[], true]);
});

test('publishes are not repeated for a stream that soon forgets their ids', async () => {
  const bench = new Bench();
  bench.ingest.duplicateWindowMs = 1_000;
  await publishToSilentLeader(bench);
  assert.deepEqual([bench.underWay, bench.answers, bench.ingest.isSettled], [[], [], true]);
});

test('messages that come one by one, and their answers, do not wait for the end of the turn', async () => {
  const bench = new Bench();
  bench.leads();
  await bench.publish('a');
  bench.apply(1);
  bench.capture('b');
  await Promise.resolve();
  assert.equal(bench.underWay.length, 1);
  bench.apply(2);
  assert.equal(bench.promptAnswers, 2);
});

test('messages without a reply subject always wait for the end of the turn', async () => {
  const bench = new Bench();
  bench.leads();
  await bench.publish('');
  bench.apply(1);
  bench.capture('');
  await Promise.resolve();
  assert.equal(bench.underWay.length, 0);
  await nextTurn();
  assert.equal(bench.underWay.length, 1);
});

test('messages of one turn share a submission as soon as several are in flight', async () => {
  const bench = new Bench();
  bench.leads();
  await bench.publish('a');
  await bench.publish('b');
  bench.apply(1);
  bench.capture('c');
  await Promise.resolve();
  await bench.publish('d');
  assert.equal(bench.underWay.length, 2);
  bench.apply(2);
  bench.apply(3);
  assert.equal(bench.answers.length, 4);
  assert.equal(bench.promptAnswers, 0);
});

test('publishers are told if there is no leader in time, and get no answer if the outcome is unknown', async () => {
  const bench = new Bench();
  await bench.publish('a');
  bench.runtime.advance(LEADER_WAIT_MS + 100);
  assert.deepEqual(bench.answers, ['a: no responders for s']);
  assert.equal(bench.refusals.publishes.no_leader, 1);
  bench.leads();
  await bench.publish('b');
  bench.underWay.shift()!({ kind: 'unknown' });
  bench.runtime.advance(LEADER_WAIT_MS + 100);
  assert.deepEqual([bench.answers.length, bench.underWay.length], [1, 0]);
});

test('a publisher is paused while much of it waits', async () => {
  const bench = new Bench();
  for (let sent = 0; sent < 20; sent++) await bench.publish('', 'x'.repeat(MIB));
  assert.equal(bench.pauses, 1);
  bench.leads();
  for (let seq = 1; seq <= 20; seq++) bench.apply(seq);
  assert.equal(bench.pauses, 0);
});
