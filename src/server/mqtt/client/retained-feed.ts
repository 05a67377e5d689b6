/**
 * Owns sending the retained messages of a session's new subscriptions, one filter after the other. A page is only read
 * when the client has taken the one before, and goes to the outbox at once, where it counts against the memory budget.
 */
import { type Filter, type Outgoing, outgoing } from '../../../mqtt/index.ts';
import { type BrokerContext, delay, wallMs } from '../context.ts';
import type { RetainedMessage, RetainedMessages, SeqRange } from '../store/retained.ts';
import { asStoreError } from '../store/store-error.ts';
import type { Deliveries } from './deliveries.ts';
import type { Device } from './device.ts';

/** The next page waits while the client has more than this to read. */
const BACKLOG_BYTES = 256 * 1024;
/** Or more than this to acknowledge, all of which its next connection would have to load at once. */
const UNACKNOWLEDGED_BYTES = 1024 * 1024;
const POLL_MS = 5;

export interface FeedParts {
  readonly retained: RetainedMessages;
  readonly device: Device;
  readonly deliveries: Deliveries;
}

export class RetainedFeed {
  readonly #context: BrokerContext;
  readonly #parts: FeedParts;
  /** By the text of the filter, so that a subscription which is repeated while it waits is served once. */
  readonly #waiting = new Map<string, { readonly filter: Filter; readonly lastSeq: number }>();
  #isRunning = false;

  constructor(context: BrokerContext, parts: FeedParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /** Keeps the session's other messages back until those of `filters`, up to `lastSeq`, are in the outbox. */
  add(filters: readonly Filter[], lastSeq: number): void {
    for (const filter of filters) this.#waiting.set(filter.filter, { filter, lastSeq });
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
    deliveries.outbox.hold();
    for (const [text, { filter, lastSeq }] of this.#waiting) {
      this.#waiting.delete(text);
      await this.#send(filter, lastSeq);
      if (device.closed) return;
    }
    this.#isRunning = false;
    deliveries.outbox.release(this.#context.runtime.monotonicMs());
    device.transport.flushSoon();
  }

  async #send(filter: Filter, lastSeq: number): Promise<void> {
    const { device } = this.#parts;
    for (let fromSeq: number | undefined = 1; fromSeq !== undefined;) {
      while (!device.closed && this.#isBehind()) await delay(this.#context, POLL_MS);
      if (device.closed) return;
      fromSeq = await this.#sendPage(filter, { fromSeq, lastSeq });
    }
  }

  /** Returns the start of the next page, if there is one. */
  async #sendPage(filter: Filter, range: SeqRange): Promise<number | undefined> {
    const { retained, device, deliveries } = this.#parts;
    const { messages, nextSeq } = await retained.page(filter, range);
    if (device.closed) return undefined;
    const nowMs = this.#context.runtime.monotonicMs();
    for (const message of messages.filter(({ subject }) => deliveries.mayReceive(filter, subject)))
      deliveries.outbox.retained(message.seq, retainedCopy(this.#context, message, [filter]), nowMs);
    deliveries.outboxChanged();
    return nextSeq;
  }

  #isBehind(): boolean {
    const { device, deliveries } = this.#parts;
    const { hasRetained, unacknowledgedRetainedBytes } = deliveries.outbox;
    return hasRetained || unacknowledgedRetainedBytes > UNACKNOWLEDGED_BYTES || device.outputBytes > BACKLOG_BYTES;
  }
}

export function retainedCopy(context: BrokerContext, message: RetainedMessage, matches: readonly Filter[]): Outgoing {
  const times = { publishedMs: message.storedMs, nowMs: wallMs(context) };
  return outgoing(message, matches, { maxQos: 2, ...times, isFromRetained: true });
}
