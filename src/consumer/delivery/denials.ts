/**
 * Handles the deliveries that permissions have kept from their readers. Such a delivery doesn't count as an attempt.
 * Its message stays pending and waits separately for another reader, so that the denied worker still gets the messages
 * that it may read.
 *
 * A consumer knows no permissions, only who was denied which message. It forgets that after `DENIAL_MEMORY_MS`, because
 * a reload may have changed them.
 */
import { byteString } from '../../base/text/byte-string.ts';
import { Cache } from '../../base/collections/cache.ts';
import type { Denial } from '../../base/delivery/delivery-denial.ts';
import { NODE_SEPARATOR } from '../../base/delivery/delivery-stamp.ts';
import { NOT_RECEIVED } from '../acks/ack-pending.ts';
import type { AckTokens } from '../acks/ack-subject.ts';
import type { PullQueue } from '../pull/pull-queue.ts';
import type { PullSender } from '../pull/waiting-pull.ts';
import type { Ledger } from '../state/ledger.ts';
import { DENIAL_MEMORY_MS } from '../time-limits.ts';
import type { RedeliveryQueue } from './redelivery.ts';

/**
 * After this many, a message rests until its denials are forgotten. Behind a leaf link, each inbox looks like a new
 * reader.
 */
const MAX_READERS = 16;
const MAX_INBOXES = 1024;
const MESSAGE_AT_HAND = (): boolean => true;

export class Denials {
  /** When to call `forget`. */
  dueMs = Infinity;
  readonly #ledger: Ledger;
  readonly #pulls: PullQueue;
  /** The worker of each recent inbox. A request has often ended when another node reports a denial. */
  readonly #workers = new Cache<string, string>(MAX_INBOXES);

  constructor(ledger: Ledger, pulls: PullQueue) {
    this.#ledger = ledger;
    this.#pulls = pulls;
  }

  pulled({ target, worker }: PullSender): void {
    this.#workers.set(target.subject, worker);
  }

  /** The latest delivery of `seq` was denied to `reader`: a worker, or else an inbox. */
  add(seq: number, reader: string, nowMs: number): void {
    this.#ledger.denied(seq, reader);
    this.dueMs = Math.min(this.dueMs, nowMs + DENIAL_MEMORY_MS);
  }

  /** Another server reports a denial. It proves nothing if a copy of the message went to a further node. */
  reported({ seq, consumerSeq }: AckTokens, { bytes, inbox, queue }: Denial, nowMs: number): void {
    const { pending, config } = this.#ledger.state;
    const at = pending.find(seq);
    if (at < 0 || pending.lastDeliveryAt(at) !== consumerSeq || pending.deliveringNodesAt(at) === NOT_RECEIVED) return;
    if (pending.deliveringNodesAt(at).includes(NODE_SEPARATOR) && queue !== byteString(config.deliverGroup)) return;
    const request =
      this.#pulls.all.find(({ target }) => target.subject === inbox) ?? this.#ledger.held.requestOf(inbox);
    this.add(seq, request?.worker ?? this.#workers.get(inbox) ?? inbox, nowMs);
    if (config.deliverSubject === '') this.#pulls.refund(request ?? inbox, bytes);
  }

  /** Returns denied messages for which `PullQueue.ready` has just chosen another reader. Undefined: there are none. */
  withReader(nowMs: number): RedeliveryQueue | undefined {
    const pulls = this.#pulls;
    for (const { readers, queue } of this.#ledger.redelivery.denied) {
      pulls.excluded = readers;
      if (queue.size > 0 && readers.length < MAX_READERS && pulls.ready(nowMs, MESSAGE_AT_HAND) === 'ready')
        return queue;
    }
    pulls.excluded = undefined;
    return undefined;
  }

  /** Offers the denied messages to every reader again. */
  forget(): void {
    this.dueMs = Infinity;
    this.#pulls.excluded = undefined;
    this.#ledger.redelivery.forgetDenials();
  }
}
