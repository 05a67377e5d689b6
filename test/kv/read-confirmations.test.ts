/** Tests which reads share a question to the leader, and how long they wait. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import type { GroupId } from '../../src/raft/index.ts';
import { LeaderRoute } from '../../src/jetstream/leader-route.ts';
import { ReadIndex } from '../../src/jetstream/requests/read-index.ts';
import { LEADER_WAIT_MS } from '../../src/base/time-limits.ts';
import { ReadConfirmations } from '../../src/kv/read-confirmations.ts';
import { ConditionWaits } from '../../src/base/concurrency/condition-waits.ts';
import type { StreamInstance } from '../../src/stream/index.ts';
import { Random } from '../sim/random.ts';
import { SimulatedRuntime, VirtualTime } from '../sim/virtual-time.ts';

const GROUP = 7 as GroupId;

/** A follower whose leader answers when the test says so. */
class Follower {
  readonly time = new VirtualTime();
  readonly outcomes: string[] = [];
  readonly questions: ((answer: never) => void)[] = [];
  leader: NodeId | undefined = 'n2' as NodeId;
  hasReplica = true;
  readonly #runtime = new SimulatedRuntime(this.time, new Random(1));
  readonly #waits = new ConditionWaits(this.#runtime);
  #appliedIndex = 0;
  readonly #replica: Partial<StreamInstance> = {
    whenApplied: (index, timeoutMs) => this.#waits.until(() => index <= this.#appliedIndex, timeoutMs),
  };
  readonly #findReplica = (): StreamInstance | undefined =>
    this.hasReplica ? (this.#replica as StreamInstance) : undefined;
  readonly readIndex = new ReadIndex({
    runtime: this.#runtime,
    replica: this.#findReplica,
    cluster: {
      calls: {
        serve: () => undefined,
        call: () => new Promise((resolve) => this.questions.push(resolve)),
      },
    },
    route: new LeaderRoute(
      {
        node: 'n1' as NodeId,
        leaders: { leaderOf: () => this.leader, termOf: () => 1, onChange: () => undefined },
        isResponsive: () => true,
      },
      this.#runtime,
    ),
  });
  readonly #confirmations = new ReadConfirmations({
    askLeader: this.readIndex.askForReplica,
    runtime: this.#runtime,
    replica: this.#findReplica,
  });

  read(name: string): void {
    this.#confirmations.add(GROUP, 'ask', { settle: (outcome) => this.outcomes.push(`${name} ${outcome}`) });
  }

  answer(question: number, index: number): Promise<void> {
    return this.#turn(() => this.questions[question]?.({ index } as never));
  }

  apply(index: number): Promise<void> {
    return this.#turn(() => {
      this.#appliedIndex = index;
      this.#waits.review();
    });
  }

  #turn(task: () => void): Promise<void> {
    this.time.schedule(0, task);
    return this.time.run(0);
  }
}

test('waiting reads share one question, and reads that arrive after it share the next', async () => {
  const follower = new Follower();
  for (const name of ['a', 'b']) follower.read(name);
  await follower.time.run(1);
  for (const name of ['c', 'd']) follower.read(name);
  await follower.answer(0, 5);
  assert.deepEqual(follower.outcomes, [], 'the replica lacks entry 5');
  await follower.apply(5);
  assert.deepEqual(follower.outcomes, ['a confirmed', 'b confirmed']);
  await follower.answer(1, 5);
  assert.deepEqual(follower.outcomes.slice(2), ['c confirmed', 'd confirmed']);
  await follower.time.run(2 * LEADER_WAIT_MS);
  assert.equal(follower.questions.length, 2);
});

test('a question without an answer is repeated, and its late answer only serves the reads before it', async () => {
  const follower = new Follower();
  follower.read('early');
  await follower.time.run(1);
  follower.read('late');
  await follower.time.runUntil(() => follower.questions.length === 2, LEADER_WAIT_MS);
  await follower.answer(0, 0);
  assert.deepEqual(follower.outcomes, ['early confirmed']);
  await follower.answer(1, 0);
  assert.deepEqual(follower.outcomes, ['early confirmed', 'late confirmed']);
});

test('without a leader each read is refused after its own time, and a new leader serves the others', async () => {
  const follower = new Follower();
  follower.leader = undefined;
  follower.read('old');
  await follower.time.run(LEADER_WAIT_MS / 2);
  follower.read('young');
  await follower.time.run(LEADER_WAIT_MS / 2);
  assert.deepEqual(follower.outcomes, ['old refused']);
  follower.leader = 'n3' as NodeId;
  await follower.time.runUntil(() => follower.questions.length > 0, LEADER_WAIT_MS);
  await follower.answer(0, 0);
  assert.deepEqual(follower.outcomes, ['old refused', 'young confirmed']);
});

test('a replica that leaves the node while a read waits does not answer it', async () => {
  const follower = new Follower();
  follower.read('a');
  await follower.answer(0, 5);
  follower.hasReplica = false;
  await follower.apply(5);
  assert.deepEqual(follower.outcomes, ['a noReplica']);
});

test("the callers of one turn share a question for the leader's index, and a later one gets its own", async () => {
  const follower = new Follower();
  const early = Promise.all([follower.readIndex.ask(GROUP), follower.readIndex.ask(GROUP)]);
  await follower.time.run(1);
  const late = follower.readIndex.ask(GROUP);
  await follower.time.run(1);
  await follower.answer(0, 5);
  await follower.answer(1, 6);
  assert.deepEqual([await early, await late, follower.questions.length], [[5, 5], 6, 2]);
});
