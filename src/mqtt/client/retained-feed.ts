/**
 * Sends the retained messages that match a session's new subscriptions, for many filters at a time. A batch is read
 * only when the client has taken the one before, and goes to the outbox at once, where it counts against the memory
 * budget.
 */
import { pause } from '../../base/runtime.ts';
import { subjectsCollide } from '../../base/matching/subjects.ts';
import { SHORT_POLL_MS } from '../../base/time-limits.ts';
import { candidatesAmong, type Filter, type Outgoing, outgoing, widestSubjects } from '../core/index.ts';
import { type BrokerContext, wallMs, withoutJumpsMs } from '../context.ts';
import type { RetainedMessage, RetainedMessages } from '../store/retained.ts';
import { asStoreError, StoreError } from '../store/store-error.ts';
import { UNREADABLE_RETRY_MS } from '../time-limits.ts';
import type { MessagePage } from '../store/streams.ts';
import type { Deliveries } from './deliveries.ts';
import type { Device } from './device.ts';

/** The next page waits while the client has more than this to read. */
const BACKLOG_BYTES = 256 * 1024;
/** Or more than this to acknowledge, all of which its next connection would have to load at once. */
const UNACKNOWLEDGED_BYTES = 1024 * 1024;
/** One read serves at most this many filters, with texts of this length together. */
const READ = { filters: 500, textBytes: 32 * 1024 };

/** A read that hangs is found unavailable only after about this many requests have timed out. */
const MAX_TIMEOUTS = 3;

export interface SubscriptionStart {
  /** The newest retained message at that time. */
  readonly lastSeq: number;
  /** See `Outbox.hold`. */
  readonly hold: number;
}

export interface FeedParts {
  readonly retained: RetainedMessages;
  readonly device: Device;
  readonly deliveries: Deliveries;
}

export class RetainedFeed {
  readonly #context: BrokerContext;
  readonly #parts: FeedParts;
  /** By the text of the filter, so that a subscription which is repeated while it waits is served once. */
  readonly #waiting = new Map<string, { readonly filter: Filter; readonly start: SubscriptionStart }>();
  #isRunning = false;

  constructor(context: BrokerContext, parts: FeedParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /** Keeps the session's other messages back until those of `filters` are in the outbox. */
  add(filters: readonly Filter[], start: SubscriptionStart): void {
    for (const filter of filters) this.#waiting.set(filter.filter, { filter, start });
    if (this.#isRunning) return;
    this.#run().catch((error: unknown) => {
      this.#parts.device.storeFailed(asStoreError(error));
    });
  }

  /** Drops the subscription with this filter, unless its messages are being read already. */
  cancel(text: string): void {
    this.#waiting.delete(text);
  }

  async #run(): Promise<void> {
    const { device, deliveries } = this.#parts;
    this.#isRunning = true;
    deliveries.hold();
    while (this.#waiting.size > 0 && (await this.#hasCapacity())) await this.#send(this.#takeSome());
    if (device.closed) return;
    this.#isRunning = false;
    deliveries.outbox.release(this.#context.runtime.monotonicMs());
    device.transport.flushSoon();
  }

  #takeSome(): Map<Filter, SubscriptionStart> {
    const taken = new Map<Filter, SubscriptionStart>();
    let textBytes = 0;
    for (const [text, { filter, start }] of this.#waiting) {
      this.#waiting.delete(text);
      taken.set(filter, start);
      if ((textBytes += text.length) > READ.textBytes || taken.size === READ.filters) break;
    }
    return taken;
  }

  /** Each filter that matches a message gets a copy of its own. */
  async #send(starts: ReadonlyMap<Filter, SubscriptionStart>): Promise<void> {
    const { device, deliveries } = this.#parts;
    const filters = [...starts.keys()];
    const subjects = widestSubjects(filters.flatMap((filter) => filter.subjects));
    const candidates = candidatesAmong(filters);
    const lastSeq = Math.max(...Array.from(starts.values(), (start) => start.lastSeq));
    for (
      let fromSeq: number | undefined = 1;
      filters.length > 0 && fromSeq !== undefined && (await this.#hasCapacity());
    ) {
      const page: MessagePage<RetainedMessage> | undefined = await this.#page(subjects, { fromSeq, lastSeq });
      if (page === undefined) return;
      const { messages, nextSeq }: MessagePage<RetainedMessage> = page;
      for (const message of messages) {
        const { subject, seq } = message;
        for (const filter of candidates(subject)) {
          const start = starts.get(filter)!;
          const matches = seq <= start.lastSeq && filter.subjects.some((each) => subjectsCollide(each, subject));
          if (device.closed || !matches || !deliveries.mayReceive(filter, subject)) continue;
          const copy = retainedCopy(this.#context, message, [filter]);
          deliveries.outbox.retained(seq, copy, this.#context.runtime.monotonicMs(), start.hold);
          deliveries.outboxChanged();
        }
      }
      fromSeq = nextSeq;
    }
  }

  /**
   * The client has its SUBACK, and would not subscribe again after a disconnect. So it waits for a message that can't be
   * read now. Undefined: the client has gone. @throws {StoreError}
   */
  async #page(...asked: Parameters<RetainedMessages['page']>): Promise<MessagePage<RetainedMessage> | undefined> {
    for (let timeouts = 0; !this.#parts.device.closed;) {
      const page = await this.#parts.retained.page(...asked).catch(asStoreError);
      if (!(page instanceof StoreError)) return page;
      if (!page.isUnreadable('unavailable') && (!page.isPassing || ++timeouts > MAX_TIMEOUTS)) throw page;
      await pause(this.#context.runtime, UNREADABLE_RETRY_MS);
    }
    return undefined;
  }

  /** Waits until the client has taken the last page. False: it has gone. */
  async #hasCapacity(): Promise<boolean> {
    const { device } = this.#parts;
    while (!device.closed && this.#isBehind()) await pause(this.#context.runtime, SHORT_POLL_MS);
    return !device.closed;
  }

  #isBehind(): boolean {
    const { device, deliveries } = this.#parts;
    const { hasRetained, unacknowledgedRetainedBytes } = deliveries.outbox;
    const isBehind = device.outputBytes > BACKLOG_BYTES || device.transport.isFallingBehind;
    return hasRetained || unacknowledgedRetainedBytes > UNACKNOWLEDGED_BYTES || isBehind;
  }
}

export function retainedCopy(context: BrokerContext, message: RetainedMessage, matches: readonly Filter[]): Outgoing {
  const times = { publishedMs: withoutJumpsMs(context, message.storedMs), nowMs: wallMs(context) };
  return outgoing(message, matches, { maxQos: 2, ...times, isFromRetained: true });
}
