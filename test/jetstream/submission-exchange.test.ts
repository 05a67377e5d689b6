/** Publishes on their way between two nodes. Only the exchanges are real; the test decides what the stream answers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryBudget } from '../../src/base/memory/memory-budget.ts';
import type { NodeId, Seq } from '../../src/base/brand.ts';
import type { ClusterNode, TrafficKind, TrafficListener } from '../../src/cluster/index.ts';
import type { GroupId, LogIndex } from '../../src/raft/index.ts';
import type { OpenSubmission } from '../../src/jetstream/publish/open-submission.ts';
import { SubmissionExchange } from '../../src/jetstream/publish/submission-exchange.ts';
import { SeenIndexes } from '../../src/kv/seen-indexes.ts';
import type { StreamInstance, Submission, SubmissionOutcome } from '../../src/stream/index.ts';

const GROUP = 7 as GroupId;
const ENTRY = 'n1' as NodeId;
const LEADER = 'n2' as NodeId;
const APPLIED: SubmissionOutcome = { kind: 'applied', firstSeq: 1 as Seq, exceptions: [] };
const REFUSED: SubmissionOutcome = { kind: 'refused', reason: 'overloaded' };

/** Frames arrive when the test says so. */
class Link {
  readonly budget = new MemoryBudget(2 ** 28);
  readonly #listeners = new Map<string, TrafficListener>();
  #frames: (() => void)[] = [];

  exchange(node: NodeId, stream?: Pick<StreamInstance, 'submit' | 'appliedIndex'>): SubmissionExchange {
    const cluster: Partial<ClusterNode> = {
      node,
      pendingTraffic: () => 0,
      calls: { serve: () => undefined } as unknown as ClusterNode['calls'],
      leaders: { termOf: () => 1 } as unknown as ClusterNode['leaders'],
      onTraffic: (kind: TrafficKind, listener) => {
        this.#listeners.set(`${node} ${kind}`, listener);
      },
      send: (to, kind, frame) => {
        this.#frames.push(() => {
          this.#listeners.get(`${to} ${kind}`)!(node, frame, false);
        });
        return true;
      },
    };
    return new SubmissionExchange({
      cluster: cluster as ClusterNode,
      localStream: () => stream as StreamInstance | undefined,
      isGone: () => false,
      seen: new SeenIndexes(() => false),
      share: this.budget.shares.forwarded,
    });
  }

  /** Delivers everything that was sent before the call. */
  deliver(): void {
    const frames = this.#frames;
    this.#frames = [];
    for (const frame of frames) frame();
  }
}

test('a leader that refuses publishes also refuses those sent after them, until the sender starts again', () => {
  const link = new Link();
  const answers: SubmissionOutcome[] = [];
  const submit = (submission: Submission): void => {
    submission.settle(answers.shift() ?? APPLIED);
  };
  link.exchange(LEADER, { submit, appliedIndex: 1 as LogIndex });
  const port = link.exchange(ENTRY).portFor(GROUP);
  const outcomes: string[] = [];
  const send = (name: string, isFirst = false): void => {
    const submission = { count: 1, messages: Buffer.from(name) } as Partial<OpenSubmission> as OpenSubmission;
    port.submitTo(LEADER, submission, { isFirst, settle: ({ kind }) => void outcomes.push(`${name} ${kind}`) });
  };
  const exchanged = (): string[] => {
    link.deliver();
    link.deliver();
    return outcomes.splice(0);
  };

  answers.push(APPLIED, REFUSED);
  send('a', true);
  for (const name of ['b', 'c', 'd']) send(name);
  assert.deepEqual(exchanged(), ['a applied', 'b refused', 'c refused', 'd refused']);
  send('b', true);
  send('c');
  assert.deepEqual(exchanged(), ['b applied', 'c applied']);
});

test('a leader without memory for further forwarded publishes refuses them, until it has answered earlier ones', () => {
  const link = new Link();
  const open: Submission[] = [];
  link.exchange(LEADER, { submit: (submission) => void open.push(submission), appliedIndex: 1 as LogIndex });
  const port = link.exchange(ENTRY).portFor(GROUP);
  const outcomes: string[] = [];
  const submission = { count: 1, messages: Buffer.alloc(5 * 2 ** 20) } as Partial<OpenSubmission> as OpenSubmission;
  const send = (isFirst: boolean): void => {
    port.submitTo(LEADER, submission, { isFirst, settle: ({ kind }) => void outcomes.push(kind) });
    link.deliver();
    link.deliver();
  };
  for (const isFirst of [true, false, false]) send(isFirst);
  assert.deepEqual([open.length, outcomes], [2, ['refused']]);
  for (const each of open.splice(0)) each.settle(APPLIED);
  assert.equal(link.budget.shares.forwarded.heldBytes, 0);
  send(true);
  assert.equal(open.length, 1);
});
