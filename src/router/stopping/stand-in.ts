/**
 * Receives answers on behalf of a client that lost its connection because this node is stopping. It listens only on the
 * client's own subscriptions, and only for answers that the client waits for.
 */
import { isSubjectSubset } from '../../base/matching/subjects.ts';
import type { Message } from '../../protocol/index.ts';
import type { AccountSubjects } from '../account-subjects.ts';
import { Subscription, type Subscriber } from '../subscription.ts';

/** If the client sends more requests than this while its connection ends, answers to the others are lost. */
const MAX_QUESTIONS = 16_384;

export interface AbsentClient {
  readonly connectionId: number;
  readonly account: AccountSubjects;
  readonly echo: boolean;
  readonly wantsNoResponders: boolean;
  /** Subjects of its subscriptions without a queue group, as byte strings. */
  readonly subjects: readonly string[];
}

export class StandIn implements Subscriber {
  readonly kind = 'answers';
  readonly connectionId: number;
  readonly echo: boolean;
  readonly wantsNoResponders: boolean;
  readonly pendingBytes = 0;
  readonly #account: AccountSubjects;
  readonly #keep: (message: Message) => void;
  /** Subjects of the client's subscriptions on which no answer is expected. */
  readonly #silent: Set<string>;
  readonly #listening = new Map<string, Subscription>();
  /** Reply subjects of the client's requests, and whether each has an answer. Some requests get several answers. */
  readonly #questions = new Map<string, boolean>();
  #unanswered = 0;

  constructor(client: AbsentClient, keep: (message: Message) => void) {
    this.connectionId = client.connectionId;
    this.echo = client.echo;
    this.wantsNoResponders = client.wantsNoResponders;
    this.#account = client.account;
    this.#silent = new Set(client.subjects);
    this.#keep = keep;
  }

  /** Whether the client is still away, and a request has no answer. */
  get isAwaiting(): boolean {
    return this.#unanswered > 0 && this.#listening.size > 0;
  }

  /** Call this when the client has sent a request with this reply subject, a byte string. */
  expect(reply: string): void {
    if (this.#questions.has(reply) || this.#questions.size >= MAX_QUESTIONS) return;
    this.#questions.set(reply, false);
    this.#unanswered++;
    this.#listenFor(reply);
  }

  deliver(_subscription: Subscription, message: Message): boolean {
    const subject = message.subjectBuffer.toString('latin1', message.subjectStart, message.subjectEnd);
    const isAnswered = this.#questions.get(subject);
    if (isAnswered === undefined) return false;
    if (!isAnswered) this.#unanswered--;
    this.#questions.set(subject, true);
    this.#keep(message);
    return true;
  }

  /** Stops listening on subjects to which the client has subscribed again. */
  stepBack(): void {
    for (const [subject, subscription] of this.#listening) {
      if (!this.#isBack(subject)) continue;
      this.#listening.delete(subject);
      this.#silent.add(subject);
      this.#account.unsubscribe(subscription);
    }
  }

  /** Listens again for missing answers, because the client may have been back, and disconnected again. */
  listenAgain(): void {
    if (this.#unanswered === 0) return;
    for (const [reply, isAnswered] of this.#questions) if (!isAnswered) this.#listenFor(reply);
  }

  close(): void {
    for (const subscription of this.#listening.values()) this.#account.unsubscribe(subscription);
    this.#listening.clear();
    this.#silent.clear();
  }

  #listenFor(reply: string): void {
    for (const subject of this.#listening.keys()) if (isSubjectSubset(reply, subject)) return;
    for (const subject of this.#silent) if (isSubjectSubset(reply, subject)) this.#listen(subject);
  }

  #listen(subject: string): void {
    if (this.#isBack(subject)) return;
    this.#silent.delete(subject);
    const subscription = new Subscription(this, { subject, queue: undefined, sid: '' });
    this.#listening.set(subject, subscription);
    this.#account.subscribe(subscription);
  }

  #isBack(subject: string): boolean {
    const interest = this.#account.exact(subject);
    if (interest === undefined) return false;
    return interest.nodes.length > 0 || interest.local.some(({ subscriber }) => !(subscriber instanceof StandIn));
  }
}
