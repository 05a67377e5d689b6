/**
 * Owns making reads at a replica linearizable (ReadIndex at followers, Raft thesis §6.4). The replica asks the stream's
 * leader how far the log is applied, and the leader answers when it has confirmed that it still leads. Once the replica
 * has applied as much, it has every write that was acknowledged before the question.
 *
 * One question serves all reads that waited when it was sent. A read that arrives later needs the next question,
 * because a write may have been acknowledged in between.
 */
import { UnavailableError } from '../../base/errors.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import type { ClusterNode } from '../../cluster/index.ts';
import type { GroupId, LogIndex } from '../../raft/index.ts';
import type { StreamInstance } from '../../stream/index.ts';
import type { ReadOutcome } from '../../api/index.ts';
import { LEADER_WAIT_MS } from '../../base/time-limits.ts';
import { CONFIRM_AGAIN_MS } from '../time-limits.ts';
import { askLeader } from '../leader-call.ts';
import type { LeaderRoute } from '../leader-route.ts';

/** Limit for the memory of all waiting reads of a node. Further reads are refused at once. */
export const MAX_WAITING_BYTES = 32 * 1024 * 1024;
/** The memory that a waiting read needs in addition to its bytes. */
const OVERHEAD_BYTES = 512;

export interface WaitingRead {
  /** Memory that the request needs while it waits. */
  readonly bytes: number;
  /** Called exactly once, within `LEADER_WAIT_MS`. */
  settle(outcome: ReadOutcome): void;
}

/** Counts since the start. */
export interface ReadCounts {
  confirmed: number;
  refused: number;
  /** Questions to a leader, which may be this node. */
  questions: number;
}

export interface ReadConfirmationsOptions {
  readonly cluster: Pick<ClusterNode, 'calls'>;
  readonly route: LeaderRoute;
  readonly runtime: Runtime;
  /** Returns this node's replica, unless it has none, or one that must not answer for the stream. */
  readonly replica: (group: GroupId) => StreamInstance | undefined;
}

/** The waiting reads of one stream. */
class ReadQueue {
  readonly group: GroupId;
  /** Oldest first. */
  readonly reads: WaitingRead[] = [];
  /** Time at which each of `reads` arrived. */
  readonly arrivalsMs: number[] = [];
  /** Number of reads that have left the queue. */
  settled = 0;
  /** Timer of the latest question. */
  askAgain: Timer | undefined;

  constructor(group: GroupId) {
    this.group = group;
  }
}

export class ReadConfirmations {
  readonly counts: ReadCounts = { confirmed: 0, refused: 0, questions: 0 };
  readonly #options: ReadConfirmationsOptions;
  /** A stream only has a queue while reads wait. */
  readonly #queues = new Map<GroupId, ReadQueue>();
  #waitingBytes = 0;

  /** Connects to the cluster, which must not have been started yet. */
  constructor(options: ReadConfirmationsOptions) {
    this.#options = options;
    options.cluster.calls.serve('readIndex', async ({ group }) => ({ index: await this.#readIndex(group) }));
  }

  /** Lets a read wait for the next question about the stream. A read at a leader with a lease needs none. */
  add(group: GroupId, read: WaitingRead): void {
    if (this.#waitingBytes + read.bytes + OVERHEAD_BYTES > MAX_WAITING_BYTES) {
      this.counts.refused++;
      read.settle('refused');
      return;
    }
    this.#waitingBytes += read.bytes + OVERHEAD_BYTES;
    const queue = this.#queues.get(group) ?? this.#openQueue(group);
    queue.reads.push(read);
    queue.arrivalsMs.push(this.#options.runtime.monotonicMs());
  }

  #openQueue(group: GroupId): ReadQueue {
    const queue = new ReadQueue(group);
    this.#queues.set(group, queue);
    // All reads of this turn share the first question.
    this.#options.runtime.defer(() => {
      this.#ask(queue);
    });
    return queue;
  }

  /** Asks for all reads that wait now, or closes the queue if there are none. */
  #ask(queue: ReadQueue): void {
    const { runtime, replica } = this.#options;
    queue.askAgain?.cancel();
    queue.askAgain = undefined;
    if (replica(queue.group) === undefined) this.#settle(queue, queue.reads.length, 'noReplica');
    else this.#settle(queue, overdueCount(queue, runtime.monotonicMs()), 'refused');
    if (queue.reads.length === 0) {
      this.#queues.delete(queue.group);
      return;
    }
    const askAgain = runtime.after(CONFIRM_AGAIN_MS, () => {
      this.#ask(queue);
    });
    queue.askAgain = askAgain;
    const covered = queue.settled + queue.reads.length;
    void this.#catchUp(queue.group).then((isCaughtUp) => {
      if (!isCaughtUp) return;
      const outcome = replica(queue.group) === undefined ? 'noReplica' : 'confirmed';
      this.#settle(queue, covered - queue.settled, outcome);
      if (queue.askAgain === askAgain) this.#ask(queue);
    });
  }

  /** Settles the `count` oldest reads. */
  #settle(queue: ReadQueue, count: number, outcome: ReadOutcome): void {
    if (count <= 0) return;
    queue.settled += count;
    queue.arrivalsMs.splice(0, count);
    if (outcome !== 'noReplica') this.counts[outcome] += count;
    for (const read of queue.reads.splice(0, count)) {
      this.#waitingBytes -= read.bytes + OVERHEAD_BYTES;
      read.settle(outcome);
    }
  }

  /** Resolves with true once this node's replica has applied all that was committed at the time of the call. */
  async #catchUp(group: GroupId): Promise<boolean> {
    const answer = await askLeader(this.#options, {
      group,
      call: 'readIndex',
      question: { group },
      bytes: 0,
      mayRepeat: true,
      maxWaitMs: CONFIRM_AGAIN_MS,
      timeoutMs: LEADER_WAIT_MS,
      around: (_leader, attempt) => {
        this.counts.questions++;
        return attempt();
      },
    });
    return answer !== undefined && (this.#options.replica(group)?.whenApplied(answer.index, LEADER_WAIT_MS) ?? false);
  }

  /** Answers the question of a replica. @throws {UnavailableError} unless this node leads the stream. */
  async #readIndex(group: GroupId): Promise<LogIndex> {
    const stream = this.#options.replica(group);
    if (stream === undefined) throw new UnavailableError('notLeader', 'this node has no current replica');
    await stream.readBarrier();
    return stream.appliedIndex;
  }
}

/** Returns the number of reads whose time would be over before the next question. */
function overdueCount({ arrivalsMs }: ReadQueue, nowMs: number): number {
  const firstInTime = arrivalsMs.findIndex((arrivalMs) => nowMs + CONFIRM_AGAIN_MS <= arrivalMs + LEADER_WAIT_MS);
  return firstInTime < 0 ? arrivalsMs.length : firstInTime;
}
