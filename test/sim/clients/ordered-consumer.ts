/**
 * A simulated ordered push consumer, like the one that the official clients use for watches. It trusts the server as
 * long as the consumer's sequence has no gap, and otherwise continues with a new consumer after the last message that
 * it got.
 */
import type { Timer } from '../../../src/base/runtime.ts';
import type { World } from '../world.ts';
import type { Client } from './client.ts';
import { api, type Delivery, deliveryOf, NS_PER_MS } from './jetstream.ts';
import { headerOf, type Message } from './message-reader.ts';

const HEARTBEAT_MS = 2000;
const SILENCE_MS = 2.5 * HEARTBEAT_MS;
const INACTIVE_MS = 5000;

export class OrderedConsumer {
  /** Stream sequence of the last message. */
  lastSeq = 0;
  /** Called for a message that comes again on the same subscription. */
  onRepeat: ((delivery: Delivery) => void) | undefined;
  readonly #world: World;
  readonly #client: Client;
  readonly #stream: string;
  readonly #received: (delivery: Delivery) => void;
  #consumerSeq = 0;
  #unsubscribe: (() => void) | undefined;
  #silence: Timer | undefined;

  constructor(world: World, client: Client, stream: string, received: (delivery: Delivery) => void) {
    this.#world = world;
    this.#client = client;
    this.#stream = stream;
    this.#received = received;
    client.onReconnect(this.#begin);
    this.#begin();
  }

  readonly #begin = (): void => {
    const inbox = this.#client.newInbox();
    this.#unsubscribe?.();
    this.#unsubscribe = this.#client.subscribe(inbox, this.#receive);
    this.#consumerSeq = 0;
    this.#watchSilence();
    const config = {
      deliver_subject: inbox,
      deliver_policy: 'by_start_sequence',
      opt_start_seq: this.lastSeq + 1,
      ack_policy: 'none',
      max_deliver: 1,
      flow_control: true,
      idle_heartbeat: HEARTBEAT_MS * NS_PER_MS,
      inactive_threshold: INACTIVE_MS * NS_PER_MS,
      num_replicas: 1,
      mem_storage: true,
    };
    // If this fails, the silence leads to another attempt.
    void api(this.#client, `CONSUMER.CREATE.${this.#stream}`, { stream_name: this.#stream, config });
  };

  readonly #receive = (message: Message): void => {
    this.#watchSilence();
    if (message.status !== 0) {
      const flowReply = message.reply || headerOf(message, 'Nats-Consumer-Stalled');
      if (flowReply !== undefined) this.#client.publish(flowReply);
      if (Number(headerOf(message, 'Nats-Last-Consumer') ?? this.#consumerSeq) !== this.#consumerSeq) this.#begin();
      return;
    }
    const delivery = deliveryOf(message);
    if (this.#consumerSeq > 0 && delivery.seq <= this.lastSeq) this.onRepeat?.(delivery);
    if (delivery.consumerSeq !== ++this.#consumerSeq) {
      this.#begin();
      return;
    }
    this.#received(delivery);
    this.lastSeq = delivery.seq;
  };

  #watchSilence(): void {
    this.#silence?.cancel();
    this.#silence = this.#world.clients.after(SILENCE_MS, this.#begin);
  }
}
