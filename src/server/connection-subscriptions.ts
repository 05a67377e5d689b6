/** Keeps a connection's subscriptions by the ids that the client chose, and registers them with the router. */
import type { MemoryBudget } from '../base/memory/memory-budget.ts';
import type { Runtime } from '../base/runtime.ts';
import { runInSlices, type Sliced } from '../base/concurrency/slices.ts';
import { hasWildcards } from '../base/matching/subjects.ts';
import { type AccountSubjects, type Subscriber, Subscription } from '../router/index.ts';

/** Memory of a subscription with a short subject. */
const SUBSCRIPTION_BYTES = 800;
/** Each further token needs a node of the trie, here and on every other node of the cluster. */
const SHORT_SUBJECT_TOKENS = 6;
const TOKEN_BYTES = 1024;
/**
 * Subscriptions that each connection may have under memory pressure, and when nothing more may be kept, so that its
 * client can still read and purge.
 */
const FEW_SUBSCRIPTIONS_BYTES = 64 * 1024;
const INBOXES_BYTES = 4 * 1024;
/** Subscriptions of a closed connection that leave the router in one turn. */
const REMOVED_PER_SLICE = 512;

export interface SubscriptionSettings {
  readonly subject: string;
  readonly queue: string | undefined;
  readonly sid: string;
}

export class ConnectionSubscriptions {
  readonly #subscriber: Subscriber;
  readonly #bySid = new Map<string, Subscription>();
  readonly #budget: MemoryBudget;
  readonly #runtime: Runtime;
  #account: AccountSubjects;
  #bytes = 0;

  constructor(subscriber: Subscriber, account: AccountSubjects, node: { budget: MemoryBudget; runtime: Runtime }) {
    this.#budget = node.budget;
    this.#runtime = node.runtime;
    this.#subscriber = subscriber;
    this.#account = account;
  }

  get count(): number {
    return this.#bySid.size;
  }

  has(sid: string): boolean {
    return this.#bySid.has(sid);
  }

  all(): Iterable<Subscription> {
    return this.#bySid.values();
  }

  /** False if the node is too short of memory for this subscription. */
  hasCapacityFor(settings: SubscriptionSettings): boolean {
    const { kept, pressure, isShort } = this.#budget;
    if (!isShort) return true;
    return (
      this.#bytes + bytesOf(settings) <=
      (kept.isUsedUp || pressure === 'critical' ? INBOXES_BYTES : FEW_SUBSCRIPTIONS_BYTES)
    );
  }

  add(settings: SubscriptionSettings): void {
    const bytes = bytesOf(settings);
    this.#bytes += bytes;
    this.#budget.kept.charge(bytes);
    const subscription = new Subscription(this.#subscriber, settings);
    this.#bySid.set(settings.sid, subscription);
    this.#account.subscribe(subscription);
  }

  /**
   * Ends a subscription after its `max`-th message. If it has already received that many, ends it at once and returns
   * true. Unknown ids are ignored.
   */
  limit(sid: string, max: number): boolean {
    const subscription = this.#bySid.get(sid);
    if (subscription === undefined) return false;
    if (max > subscription.delivered) {
      subscription.max = max;
      return false;
    }
    this.remove(subscription);
    return true;
  }

  remove(subscription: Subscription): void {
    if (this.#bySid.delete(subscription.sid)) this.#release(bytesOf(subscription));
    this.#account.unsubscribe(subscription);
  }

  /**
   * Tells other nodes that consumers must stop delivering to this connection. Returns false if none does. A wildcard
   * may also cover the client's requests, and a queue group passes its messages on to other members.
   *
   * A consumer is known only by its deliveries. A client that has returned to this stopping node may not have had one
   * yet, so the subjects of earlier connections count too.
   */
  withdrawFromConsumers(): boolean {
    const targets = [...this.#bySid.values()].filter(
      ({ hasConsumer, subject, queue }) =>
        (hasConsumer || this.#account.wasWithdrawn(subject)) && queue === undefined && !hasWildcards(subject),
    );
    for (const subscription of targets) this.#account.withdraw(subscription);
    return targets.length > 0;
  }

  /** The subscriptions get no further message. If they are many, they leave the router over several turns. */
  removeAll(): void {
    const subscriptions = [...this.#bySid.values()];
    for (const subscription of subscriptions) subscription.closed = true;
    void runInSlices(this.#leave(this.#account, subscriptions, this.#bytes), this.#runtime);
    this.#bySid.clear();
    this.#bytes = 0;
  }

  *#leave(account: AccountSubjects, subscriptions: readonly Subscription[], bytes: number): Sliced<void> {
    for (const [at, subscription] of subscriptions.entries()) {
      if (at > 0 && at % REMOVED_PER_SLICE === 0) yield;
      account.unsubscribe(subscription);
    }
    this.#budget.kept.release(bytes);
  }

  #release(bytes: number): void {
    this.#bytes -= bytes;
    this.#budget.kept.release(bytes);
  }

  /** Assigns the connection to another account, and removes all its subscriptions. */
  moveTo(account: AccountSubjects): void {
    this.removeAll();
    this.#account = account;
  }
}

function bytesOf({ subject, queue = '', sid }: SubscriptionSettings): number {
  let tokens = 1;
  for (let dot = subject.indexOf('.'); dot >= 0; dot = subject.indexOf('.', dot + 1)) tokens++;
  const textBytes = 2 * (subject.length + queue.length + sid.length);
  return SUBSCRIPTION_BYTES + textBytes + Math.max(0, tokens - SHORT_SUBJECT_TOKENS) * TOKEN_BYTES;
}
