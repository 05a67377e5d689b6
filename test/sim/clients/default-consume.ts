/**
 * A model of `consume()` in the official JavaScript client, with its default settings. It counts the messages that it
 * has asked for, and pulls again when half of them have come. A status only corrects that count if it says how many
 * messages were left, and no `409` makes it pull. So a server that drops a pull leaves it waiting until it has missed
 * two heartbeats.
 */
import type { Timer } from '../../../src/base/runtime.ts';
import type { World } from '../world.ts';
import type { Client } from './client.ts';
import { ATTEMPT_MS, type Delivery, deliveryOf, NS_PER_MS, outcomeOf } from './jetstream.ts';
import { headerOf, type Message } from './message-reader.ts';

const MAX_MESSAGES = 100;
export const DEFAULT_EXPIRES_MS = 30_000;
const HEARTBEAT_MS = 15_000;
const MISSED_HEARTBEATS = 2;

export class DefaultConsume {
  readonly #world: World;
  readonly #client: Client;
  readonly #consumer: string;
  readonly #inbox: string;
  readonly #apiPrefix: string;
  #pending = 0;
  #silence: Timer | undefined;
  #isResetting = false;

  constructor(
    world: World,
    client: Client,
    consumer: string,
    received: (delivery: Delivery) => void,
    apiPrefix = '$JS.API',
  ) {
    this.#apiPrefix = apiPrefix;
    this.#world = world;
    this.#client = client;
    this.#consumer = consumer;
    this.#inbox = client.newInbox();
    client.subscribe(this.#inbox, (message) => {
      if (message.status === 0) received(deliveryOf(message));
      this.#count(message);
    });
    client.onReconnect(() => void this.#reset());
    this.#pull();
  }

  #count(message: Message): void {
    this.#watchSilence();
    if (message.status === 0) this.#pending = Math.max(0, this.#pending - 1);
    else this.#pending -= Number(headerOf(message, 'Nats-Pending-Messages') ?? 0);
    if (message.status !== 100 && message.status !== 409 && this.#pending <= MAX_MESSAGES / 2) this.#pull();
  }

  #pull(): void {
    const batch = MAX_MESSAGES - this.#pending;
    const request = {
      batch,
      max_bytes: 0,
      idle_heartbeat: HEARTBEAT_MS * NS_PER_MS,
      expires: DEFAULT_EXPIRES_MS * NS_PER_MS,
    };
    this.#pending += batch;
    this.#client.publish(`${this.#apiPrefix}.CONSUMER.MSG.NEXT.${this.#consumer}`, JSON.stringify(request), {
      reply: this.#inbox,
    });
    this.#watchSilence();
  }

  #watchSilence(): void {
    this.#silence?.cancel();
    this.#silence = this.#world.clients.after(MISSED_HEARTBEATS * HEARTBEAT_MS, () => void this.#reset());
  }

  /** The official client waits 30 s after a failed request. That delay is not the server's, so the model has none. */
  async #reset(): Promise<void> {
    if (this.#isResetting) return;
    this.#isResetting = true;
    const subject = `${this.#apiPrefix}.CONSUMER.INFO.${this.#consumer}`;
    await this.#world.within(Infinity, 'consumer info', async () => {
      return outcomeOf(await this.#client.request(subject, '', { timeoutMs: ATTEMPT_MS })).kind === 'done';
    });
    this.#isResetting = false;
    this.#pending = 0;
    this.#pull();
  }
}
