/**
 * Slows down the senders on one node for a subscriber on another one that falls behind. The subscriber's node names its
 * filter to the sending node, repeatedly while the backlog lasts, and says when it is over. Meanwhile that node stalls the
 * publishers and pauses the consumers whose messages match, as it would for a subscriber of its own. Other traffic on the
 * link is not held up.
 */
import type { Runtime } from '../../base/runtime.ts';
import { isSubjectSubset } from '../../base/matching/subjects.ts';
import { SHORT_POLL_MS } from '../../base/time-limits.ts';
import type { Message } from '../../protocol/index.ts';
import { isWiretap, type MatchResult } from '../match/match-result.ts';
import type { Subscription } from '../subscription.ts';
import { SLOW_NOTICE_REPEAT_MS, SLOW_NOTICE_VALID_MS } from '../time-limits.ts';
import { slowReaderFrame } from './routed-frame.ts';

/** The subscribers of one message are examined for so many bytes that arrive. */
const SAMPLE_BYTES = 32 * 1024;
/** Counted for each message, in addition to its body. */
const FRAMING_BYTES = 32;
/** Maximum number of filters for which a node is slowed down at the same time. */
const MAX_FILTERS = 64;

interface SlowReader {
  readonly account: string;
  readonly subscription: Subscription;
  namedAtMs: number;
}

/** Finds the subscribers on this node that fall behind the messages of one other node, and names them to it. */
export class SlowReaderSearch {
  readonly #runtime: Runtime;
  readonly #send: (frame: Buffer) => void;
  #unsampledBytes = 0;
  /** One subscriber for each filter that is named, by filter and account. */
  readonly #named = new Map<string, SlowReader>();

  constructor(runtime: Runtime, send: (frame: Buffer) => void) {
    this.#runtime = runtime;
    this.#send = send;
  }

  /** Counts a message that has arrived. Returns true if its subscribers are to be examined. */
  samples(message: Message): boolean {
    this.#unsampledBytes += message.bodyBytes + FRAMING_BYTES;
    if (this.#unsampledBytes < SAMPLE_BYTES) return false;
    this.#unsampledBytes = 0;
    return true;
  }

  examine(account: string, { plain, queues }: MatchResult): void {
    for (const subscriptions of [plain, ...queues.map(({ local }) => local)]) {
      for (const subscription of subscriptions) if (isBehind(subscription)) this.#name(account, subscription);
    }
  }

  #name(account: string, subscription: Subscription): void {
    const key = `${subscription.subject} ${account}`;
    if (this.#named.has(key) || this.#named.size >= MAX_FILTERS) return;
    if (this.#named.size === 0) this.#runtime.after(SHORT_POLL_MS, this.#review);
    this.#named.set(key, { account, subscription, namedAtMs: this.#runtime.monotonicMs() });
    this.#send(slowReaderFrame(account, subscription.subject));
  }

  /** Runs by a timer, because a paused consumer sends no message that could be sampled. */
  readonly #review = (): void => {
    const nowMs = this.#runtime.monotonicMs();
    for (const [key, reader] of this.#named) {
      const { account, subscription } = reader;
      if (!isBehind(subscription)) {
        this.#named.delete(key);
        this.#send(slowReaderFrame(account, subscription.subject, 'caughtUp'));
      } else if (nowMs - reader.namedAtMs >= SLOW_NOTICE_REPEAT_MS) {
        reader.namedAtMs = nowMs;
        this.#send(slowReaderFrame(account, subscription.subject));
      }
    }
    if (this.#named.size > 0) this.#runtime.after(SHORT_POLL_MS, this.#review);
  };
}

function isBehind({ closed, subscriber }: Subscription): boolean {
  return !closed && subscriber.isFallingBehind === true;
}

interface SlowFilter {
  readonly account: string;
  readonly filter: string;
  readonly untilMs: number;
}

/** The filters for which one other node has asked this one to slow down. */
export class SlowFilters {
  readonly #runtime: Runtime;
  /** Oldest first. */
  #filters: SlowFilter[] = [];

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  add(account: string, filter: string): void {
    this.remove(account, filter);
    if (this.#filters.length === MAX_FILTERS) this.#filters.shift();
    this.#filters.push({ account, filter, untilMs: this.#runtime.monotonicMs() + SLOW_NOTICE_VALID_MS });
  }

  remove(account: string, filter: string): void {
    this.#filters = this.#filters.filter((other) => other.filter !== filter || other.account !== account);
  }

  /** True if the publisher of the message is to be stalled. */
  covers(account: string, message: Message): boolean {
    if (this.#filters.length === 0) return false;
    const subject = message.addressBuffer.toString('latin1', message.addressStart, message.addressEnd);
    for (const slow of this.#valid())
      if (slow.account === account && isSubjectSubset(subject, slow.filter)) return true;
    return false;
  }

  /** True if a consumer that delivers to the subject is to pause. */
  coversDeliveries(account: string, subject: string): boolean {
    for (const slow of this.#valid()) {
      if (slow.account === account && !isWiretap(slow.filter) && isSubjectSubset(subject, slow.filter)) return true;
    }
    return false;
  }

  #valid(): readonly SlowFilter[] {
    const filters = this.#filters;
    while (filters.length > 0 && filters[0]!.untilMs <= this.#runtime.monotonicMs()) filters.shift();
    return filters;
  }
}
