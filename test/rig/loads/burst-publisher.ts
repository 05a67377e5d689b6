/**
 * Publishes numbered messages in bursts, and repeats each with its id until the stream acknowledges it. A JetStream
 * client would spend a promise and a timer on each message, and with them more processor time than all nodes together.
 */
import { createInbox, headers, type Msg, type NatsConnection } from '@nats-io/transport-node';

export interface BurstPlan {
  readonly subject: string;
  /** A message is sent again when it has gone without an acknowledgement for this long. */
  readonly timeoutMs: number;
  readonly payloadOf: (id: number) => string;
  readonly onAck: (id: number, seq: number) => void;
}

export class BurstPublisher {
  readonly #connection: NatsConnection;
  readonly #plan: BurstPlan;
  readonly #inbox = createInbox();
  /** When each message without an acknowledgement was last sent, oldest first. */
  readonly #sentMs = new Map<number, number>();

  constructor(connection: NatsConnection, plan: BurstPlan) {
    this.#connection = connection;
    this.#plan = plan;
    connection.subscribe(`${this.#inbox}.*`, {
      callback: (error, answer) => {
        if (error === null) this.#read(answer);
      },
    });
  }

  /** Messages that lack an acknowledgement. */
  get open(): number {
    return this.#sentMs.size;
  }

  publish(id: number): void {
    const fields = headers();
    fields.set('Nats-Msg-Id', `${id}`);
    this.#sentMs.delete(id);
    this.#sentMs.set(id, performance.now());
    const { subject, payloadOf } = this.#plan;
    this.#connection.publish(subject, payloadOf(id), { reply: `${this.#inbox}.${id}`, headers: fields });
  }

  repeatOverdue(): void {
    const dueMs = performance.now() - this.#plan.timeoutMs;
    // A repeated message moves to the end, where its new time ends the loop.
    for (const [id, sentMs] of this.#sentMs) {
      if (sentMs > dueMs) return;
      this.publish(id);
    }
  }

  #read(answer: Msg): void {
    // "No responders" has no body.
    if (answer.data.length === 0) return;
    const { seq, error } = answer.json<{ seq: number; error?: object }>();
    const id = Number(answer.subject.slice(this.#inbox.length + 1));
    if (error === undefined && this.#sentMs.delete(id)) this.#plan.onAck(id, seq);
  }
}
