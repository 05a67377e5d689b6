/**
 * Measures and shortens the queue of a session or shared subscription, that is, the messages that its consumer has not
 * delivered or that are not acknowledged.
 */
import { headerValue } from '../../base/headers/header-block.ts';
import { waitAtMost } from '../../base/runtime.ts';
import { parseDelivery } from '../core/index.ts';
import type { BrokerContext } from '../context.ts';
import type { ConsumerInfo, Consumers } from '../store/consumers.ts';
import { MESSAGES, type Streams } from '../store/streams.ts';
import { MAX_TRIM_MS } from '../time-limits.ts';

interface QueueStores {
  readonly streams: Streams;
  readonly consumers: Consumers;
}

/** The size of a queue, its length, and how many messages its consumer had been given by then. */
interface Measurement {
  readonly bytes: number;
  readonly length: number;
  readonly arrivals: number;
}

export class Queues {
  readonly #context: BrokerContext;
  readonly #stores: QueueStores;
  /** By the name of the consumer. */
  readonly #measured = new Map<string, Measurement>();

  constructor(context: BrokerContext, stores: QueueStores) {
    this.#context = context;
    this.#stores = stores;
  }

  /** Forgets the measurements of all other consumers. */
  keepOnly(infos: readonly ConsumerInfo[]): void {
    const names = new Set(infos.map(({ name }) => name));
    for (const name of this.#measured.keys()) if (!names.has(name)) this.#measured.delete(name);
  }

  /** An upper bound of the queue's size, without a read. A restart of the consumer voids an earlier measurement. */
  maxBytes(info: ConsumerInfo, messageBytes: number): number {
    const last = this.#measured.get(info.name);
    const added = arrivalsOf(info) - (last?.arrivals ?? Infinity);
    return Math.min(lengthOf(info) * messageBytes, added < 0 ? Infinity : last!.bytes + added * messageBytes);
  }

  /** @throws {StoreError} */
  async bytesOf(info: ConsumerInfo): Promise<number> {
    const last = this.#measured.get(info.name);
    if (last?.arrivals === arrivalsOf(info) && last.length === lengthOf(info)) return last.bytes;
    return (await this.measure(info, 0)).bytes;
  }

  /** Reads the queue's headers. `fitting`: how many of its newest messages fit into `keptBytes`. @throws {StoreError} */
  async measure(info: ConsumerInfo, keptBytes: number): Promise<{ bytes: number; fitting: number }> {
    const { config, ack_floor: floor, delivered, num_ack_pending: inFlight } = info;
    const settings = { fromSeq: (inFlight === 0 ? delivered : floor).stream_seq + 1, headersOnly: true };
    const sizes: number[] = [];
    for await (const page of this.#stores.streams.read(MESSAGES, config.filter_subjects ?? [], settings))
      for (const { subject, headers } of page)
        sizes.push(subject.length + headers.length + Number(headerValue(headers, 'Nats-Msg-Size') ?? 0));
    let bytes = 0;
    let fitting = 0;
    // The stream may keep older messages with these subjects for other sessions.
    for (const size of sizes.reverse().slice(0, lengthOf(info))) if ((bytes += size) <= keptBytes) fitting++;
    this.#measured.set(info.name, { bytes, length: lengthOf(info), arrivals: arrivalsOf(info) });
    return { bytes, fitting };
  }

  /** Takes the consumer's messages in its client's place, and acknowledges all but the newest `kept`. @throws {StoreError} */
  async trim({ name, config, num_ack_pending: inFlight }: ConsumerInfo, kept: number): Promise<void> {
    const { router, runtime, counters } = this.#context;
    const { consumers, streams } = this.#stores;
    const { link } = streams;
    this.#measured.delete(name);
    if (inFlight > 0) await consumers.restart(name);
    const { promise: done, resolve: trimmed }: PromiseWithResolvers<void> = Promise.withResolvers();
    const unsubscribe = router.subscribe(
      link.account.name,
      config.deliver_subject,
      ({ reply }) => {
        const delivery = parseDelivery(reply);
        // A repeated delivery doesn't tell how many messages follow it.
        const isDropped = delivery?.attempts === 1 && delivery.waiting >= kept;
        if (isDropped) counters.dropped.queue_limit++;
        if (isDropped) link.tell(reply);
        if (!isDropped || delivery.waiting === 0) trimmed();
      },
      config.deliver_group,
    );
    await waitAtMost(runtime, MAX_TRIM_MS, done);
    unsubscribe();
  }
}

export function lengthOf(info: ConsumerInfo): number {
  return info.num_pending + info.num_ack_pending;
}

function arrivalsOf(info: ConsumerInfo): number {
  return info.delivered.consumer_seq + info.num_pending;
}
