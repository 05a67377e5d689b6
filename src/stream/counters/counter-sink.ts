/**
 * Writes the publishes of a counter stream to its log, on the leader. Each stored total depends on all earlier ones. So
 * only one entry is in flight at a time, and it is built when everything that earlier leaders and this one proposed is
 * applied. Under load an entry contains the publishes that arrived during the previous one.
 */
import type { Seq } from '../../base/brand.ts';
import type { GroupHandle } from '../../raft/index.ts';
import { CounterRound, type Plan, type PlannedMessage } from './counter-round.ts';
import { ENTRY_ATOMIC_BATCH } from '../entries/entry-format.ts';
import { LastCounters } from './last-counters.ts';
import {
  MAX_QUEUED_BYTES,
  settleSubmissions,
  type Proposer,
  type Publishes,
  type PublishSink,
} from '../publish/proposer.ts';
import type { PublishReplies } from '../publish/publish-replies.ts';
import type { ReplicatedState } from '../replicated-state.ts';
import { SplitSubmission } from '../publish/split-submission.ts';
import type { StreamReader, Submission, SubmissionException, SubmissionOutcome } from '../types.ts';

/** A round is planned without a pause, so its size is limited to a few milliseconds of work. */
const MAX_ROUND_MESSAGES = 1024;
const MAX_ROUND_BYTES = 512 * 1024;

/** Publishes of a round that are proposed, with the callback for their results. */
interface PreparedPublishes extends Submission {
  readonly planned: readonly PlannedMessage[];
}

export interface CounterSinkOptions {
  readonly proposer: Proposer;
  readonly group: GroupHandle;
  /** See `ReplicatedState.idsAfterUs`, for an entry that is proposed now. */
  readonly idsAfterUs: () => number;
  readonly replies: PublishReplies;
  readonly state: ReplicatedState;
  readonly read: StreamReader['read'];
}

export class CounterSink implements PublishSink {
  readonly #options: CounterSinkOptions;
  readonly #counters: LastCounters;
  #queue: Publishes[] = [];
  #queuedBytes = 0;
  /** True while an entry is in flight. */
  #isBusy = false;
  #isWaiting = false;
  /** The tasks of `betweenRounds` that wait for the entry in flight. */
  readonly #afterRound: (() => void)[] = [];

  constructor(options: CounterSinkOptions) {
    this.#options = options;
    this.#counters = new LastCounters({
      read: options.read,
      store: options.state.store,
      purges: options.state.purges,
      onReady: () => {
        this.#isWaiting = false;
        this.pump();
      },
    });
  }

  submit(publishes: Publishes): void {
    const bytes = publishes.messages.length;
    if (this.#queuedBytes > 0 && this.#queuedBytes + bytes > MAX_QUEUED_BYTES) {
      publishes.settle({ kind: 'refused', reason: 'overloaded' });
    } else {
      this.#queue.push(publishes);
      this.#queuedBytes += bytes;
      this.pump();
    }
  }

  /**
   * Starts `task` when no increment is in flight. Such an increment contains the old total, and would carry it past a
   * purge that ends at the stream's present end.
   */
  betweenRounds<T>(task: () => Promise<T>): Promise<T> {
    if (!this.#isBusy) return task();
    return new Promise((resolve) => {
      this.#afterRound.push(() => {
        resolve(task());
      });
    });
  }

  /** Starts the next round if possible. Call it when entries were applied, or when the leader may propose again. */
  pump(): void {
    const { group, proposer } = this.#options;
    while (this.#queue.length > 0 && !this.#isBusy && !this.#isWaiting) {
      if (!group.canPropose || !proposer.isSettled) return;
      this.#round();
    }
  }

  /** The term is over. Refuses all waiting publishes: none of them was proposed. */
  end(): void {
    const queue = this.#queue;
    this.#queue = [];
    this.#queuedBytes = 0;
    for (const publishes of queue) publishes.settle({ kind: 'refused', reason: 'notLeader' });
  }

  #round(): void {
    const { idsAfterUs, replies, state } = this.#options;
    const round = new CounterRound({ state, counters: this.#counters, replies, idsAfterUs: idsAfterUs() });
    const plans: Plan[] = [];
    for (const publishes of this.#nextPublishes()) {
      const plan = round.plan(publishes);
      if (plan === 'wait') {
        this.#isWaiting = true;
        return;
      }
      plans.push(plan);
    }
    this.#queue.splice(0, plans.length);
    for (const { publishes } of plans) this.#queuedBytes -= publishes.messages.length;
    const [first] = plans;
    if (first?.publishes.kind === ENTRY_ATOMIC_BATCH) this.#proposeAtomic(first);
    else this.#proposePlain(plans);
  }

  /** The first waiting publishes that can share an entry. An atomic batch gets an entry of its own. */
  #nextPublishes(): readonly Publishes[] {
    let bytes = 0;
    let count = 0;
    let taken = 0;
    for (const publishes of this.#queue) {
      bytes += publishes.messages.length;
      count += publishes.count;
      const full = bytes > MAX_ROUND_BYTES || count > MAX_ROUND_MESSAGES;
      const isAtomic = publishes.kind === ENTRY_ATOMIC_BATCH;
      if (taken > 0 && (full || isAtomic)) break;
      taken++;
      if (isAtomic) break;
    }
    return this.#queue.slice(0, taken);
  }

  #proposeAtomic({ publishes, messages }: Plan): void {
    const firstSeq = (this.#options.state.store.lastSeq + 1) as Seq;
    const [first] = messages;
    if (first?.kind === 'answered') {
      const exceptions = [{ ordinal: 0, stored: false, reply: first.reply }];
      publishes.settle({ kind: 'applied', firstSeq, exceptions });
      return;
    }
    const prepared: PreparedPublishes = {
      ...joined(messages),
      settle: publishes.settle.bind(publishes),
      planned: messages,
    };
    this.#propose([prepared], publishes.kind);
  }

  #proposePlain(plans: readonly Plan[]): void {
    const prepared: PreparedPublishes[] = [];
    const closing: SplitSubmission[] = [];
    for (const { publishes, messages } of plans) {
      const split = new SplitSubmission(publishes, this.#options.replies);
      const ordinals: number[] = [];
      const planned: PlannedMessage[] = [];
      messages.forEach((message, ordinal) => {
        if (message.kind === 'answered') {
          split.answer(ordinal, message.reply);
          return;
        }
        ordinals.push(ordinal);
        planned.push(message);
      });
      if (planned.length > 0) prepared.push({ ...joined(planned), settle: split.part(ordinals), planned });
      closing.push(split);
    }
    if (prepared.length > 0) this.#propose(prepared, undefined);
    for (const split of closing) split.close();
  }

  /** Proposes all prepared publishes as one entry. */
  #propose(prepared: readonly PreparedPublishes[], kind: Publishes['kind']): void {
    this.#isBusy = true;
    this.#options.proposer.submit({
      messages: prepared.length === 1 ? prepared[0]!.messages : Buffer.concat(prepared.map(({ messages }) => messages)),
      count: prepared.reduce((sum, { count }) => sum + count, 0),
      ...(kind !== undefined && { kind }),
      settle: (outcome) => {
        this.#isBusy = false;
        for (const task of this.#afterRound.splice(0)) task();
        if (outcome.kind !== 'applied') for (const each of prepared) each.settle(outcome);
        else
          settleSubmissions(
            prepared.map((each) => this.#withValues(each, kind)),
            outcome,
          );
      },
    });
  }

  /**
   * Returns the submission with a result that also contains the new counter values; the result of an atomic batch
   * contains none.
   */
  #withValues(prepared: PreparedPublishes, kind: Publishes['kind']): Submission {
    return {
      ...prepared,
      settle: (outcome) => {
        const values = outcome.kind === 'applied' ? this.#values(prepared.planned, outcome) : [];
        if (outcome.kind !== 'applied' || kind !== undefined) prepared.settle(outcome);
        else prepared.settle({ ...outcome, exceptions: values });
      },
    };
  }

  #values(
    planned: readonly PlannedMessage[],
    { firstSeq, exceptions }: Extract<SubmissionOutcome, { readonly kind: 'applied' }>,
  ): SubmissionException[] {
    const { replies } = this.#options;
    let seq: number = firstSeq;
    let next = 0;
    return planned.map((message, ordinal) => {
      const exception = exceptions[next];
      if (exception?.ordinal === ordinal) {
        next++;
        return exception;
      }
      const { subject, total, counter } = message as Extract<PlannedMessage, { readonly kind: 'counted' }>;
      if (counter !== undefined) this.#counters.remember(subject, seq, counter);
      return { ordinal, stored: true, reply: replies.counter(seq++, String(total)) };
    });
  }
}

function joined(planned: readonly PlannedMessage[]): { messages: Buffer; count: number } {
  const parts = planned.flatMap((message) => (message.kind === 'answered' ? [] : [message.stored]));
  return { messages: Buffer.concat(parts), count: parts.length };
}
