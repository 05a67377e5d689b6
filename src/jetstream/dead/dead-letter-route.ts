/**
 * Sends dead letters from a consumer on this node to the leader of their target stream. They don't pass the router: the
 * consumer's creator may lack the permission to publish them, so only a stream of the same account that accepts dead
 * letters gets them. Subscribers, mappings, imports and leaf links don't.
 */
import { SubjectMatcher } from '../../base/matching/subjects.ts';
import { ABANDONED_MS } from '../../base/time-limits.ts';
import type { WatchedCatalogue, ClusterNode, StreamAssignment } from '../../cluster/index.ts';
import {
  DeadLetterIntake,
  type DeadLetter,
  type DeadLetterBatch,
  type DeadLetterPort,
  type DeadLetterResult,
} from '../../consumer/index.ts';
import type { GroupId } from '../../raft/index.ts';
import { emptyMessageView, readMessage, type StreamInstance } from '../../stream/index.ts';
import { assignedConfig } from '../../api/index.ts';
import { askLeader } from '../leader-call.ts';
import type { LeaderRoute } from '../leader-route.ts';

/** While this many bytes of dead letters are in flight from this node, further ones fail and are retried. */
const MAX_BYTES_IN_FLIGHT = 64 * 1024 * 1024;

export interface DeadLetterRouteOptions {
  readonly cluster: Pick<ClusterNode, 'calls'> & {
    readonly catalogue: Pick<WatchedCatalogue, 'streams' | 'onChange'>;
  };
  readonly route: LeaderRoute;
  readonly localStream: (group: GroupId) => StreamInstance | undefined;
  readonly hasJetStream: (account: string) => boolean;
}

interface Target {
  readonly assignment: StreamAssignment;
  readonly subjects: SubjectMatcher;
}

export class DeadLetterRoute {
  readonly #options: DeadLetterRouteOptions;
  readonly #intake = new DeadLetterIntake();
  /** By account: the streams that accept dead letters. Made when first needed, and dropped when a stream changes. */
  readonly #targets = new Map<string, readonly Target[]>();
  #bytesInFlight = 0;

  constructor(options: DeadLetterRouteOptions) {
    this.#options = options;
    options.cluster.catalogue.onChange(({ previous, current }) => {
      this.#targets.delete((current ?? previous)!.account);
    });
    options.cluster.calls.serve('storeDeadLetters', async ({ group, ...batch }) => {
      const target = options.localStream(group);
      const results = target && (await this.#intake.store(target, batch));
      return results && { results };
    });
  }

  portFor(account: string): DeadLetterPort {
    return { store: (batch) => this.#store(account, batch) };
  }

  /** The dead letters of one batch have different targets if the streams divide the subjects below the prefix. */
  async #store(account: string, batch: DeadLetterBatch): Promise<DeadLetterResult[]> {
    const targets = this.#targetsIn(account);
    const results = new Map<DeadLetter, DeadLetterResult>();
    const parts = new Map<Target, DeadLetter[]>();
    const view = emptyMessageView();
    for (const letter of batch.letters) {
      const { message } = letter;
      readMessage(message, 0, message.length, view);
      const target = targets.find(({ subjects }) => subjects.matches(message, view.subjectStart, view.headersStart));
      if (target === undefined) {
        const subject = message.toString('utf8', view.subjectStart, view.headersStart);
        results.set(letter, { kind: 'refused', problem: `no stream with millrace.accept_dead_letters has ${subject}` });
      } else {
        parts.getOrInsert(target, []).push(letter);
      }
    }
    const sending = Array.from(parts, async ([{ assignment }, letters]) => {
      const answers = await this.#storeIn(assignment, { ...batch, letters });
      for (const [at, letter] of letters.entries()) results.set(letter, answers[at]!);
    });
    await Promise.all(sending);
    return batch.letters.map((letter) => results.get(letter)!);
  }

  #targetsIn(account: string): readonly Target[] {
    if (!this.#options.hasJetStream(account)) return [];
    return this.#targets.getOrInsertComputed(account, () =>
      this.#options.cluster.catalogue.streams(account).flatMap((assignment) => {
        const { acceptsDeadLetters, restoring, subjects } = assignedConfig(assignment);
        const accepts = acceptsDeadLetters === true && restoring !== true;
        return accepts ? [{ assignment, subjects: new SubjectMatcher(subjects) }] : [];
      }),
    );
  }

  async #storeIn({ group, name }: StreamAssignment, batch: DeadLetterBatch): Promise<readonly DeadLetterResult[]> {
    if (this.#bytesInFlight >= MAX_BYTES_IN_FLIGHT)
      return batch.letters.map(() => ({ kind: 'refused', problem: 'too many dead letters are in flight' }));
    const bytes = batch.letters.reduce((sum, { message }) => sum + message.length, 0);
    this.#bytesInFlight += bytes;
    const answer = await askLeader(this.#options, {
      lane: this.#options.route.openLane(group),
      call: 'storeDeadLetters',
      question: { group, ...batch },
      bytes,
      // The sender repeats, and then tells the target to look for an earlier copy.
      mayRepeat: false,
      timeoutMs: ABANDONED_MS,
    });
    this.#bytesInFlight -= bytes;
    return (
      answer?.results ??
      batch.letters.map(() => ({ kind: 'unknown', problem: `stream ${name}: no leader has answered` }))
    );
  }
}
