/**
 * Publishes to one stream, and checks what clients are told about its messages: each has one sequence, each sequence
 * has one message, the order follows real time, and an answer means what docs/guarantees.md says.
 */
import type { Client } from '../clients/client.ts';
import { ATTEMPT_MS, outcomeOf, type PubAck } from '../clients/jetstream.ts';
import type { Stage } from '../stage.ts';

const RETRY_MS = 200;
/** A node without a replica may hear of a new leader this much later than those with one. */
const NEWS_MS = 200;

export interface Published {
  readonly id: string;
  readonly subject: string;
  readonly payload: string;
  /** Time of the first attempt. */
  readonly sentMs: number;
  /** The highest sequence that any client knew before the first attempt. */
  readonly knownSeq: number;
  attempts: number;
  /** True if a leader changed while it was open, so that its node may have repeated it. */
  metElection?: boolean;
  /** `refused`: the only attempt was answered with an error, so the message must never appear. */
  state: 'open' | 'acknowledged' | 'refused';
  seq?: number;
  /** `asked`: a request to delete it was sent. */
  deletion?: 'asked' | 'confirmed';
}

export interface SeenMessage {
  readonly seq: number;
  readonly payload: string;
}

/** The start of a message's payload, which occurs nowhere else. */
export function markOf(id: string): string {
  return `<${id}>`;
}

export class PublishHistory {
  readonly stream: string;
  readonly bySeq = new Map<number, Published>();
  /** The highest sequence that a client has seen. */
  lastSeq = 0;
  /** For a stream with one replica, its node. The stream starts again at sequence 1 when that node loses its disk. */
  onlyNode: string | undefined;
  readonly #stage: Stage;
  readonly #byMark = new Map<string, Published>();

  constructor(stage: Stage, stream: string) {
    this.#stage = stage;
    this.stream = stream;
  }

  /** How many sequences the stream has assigned, up to the highest that a client has seen. */
  get count(): number {
    return Math.max(0, this.lastSeq - this.#stage.firstSeq + 1);
  }

  acknowledged(): Published[] {
    return [...this.#byMark.values()].filter(({ state }) => state === 'acknowledged');
  }

  /** Publishes a message. After an attempt without an answer, it repeats the message until that is acknowledged. */
  async publish(client: Client, subject: string, paddingBytes = 0): Promise<Published> {
    const { history, world } = this.#stage;
    const id = `${this.stream}-${this.#byMark.size + 1}`;
    const payload = markOf(id) + 'x'.repeat(paddingBytes);
    const message: Published = {
      id,
      subject,
      payload,
      sentMs: world.nowMs,
      knownSeq: this.lastSeq,
      attempts: 0,
      state: 'open',
    };
    this.#byMark.set(markOf(id), message);
    for (;;) {
      const isFirst = ++message.attempts === 1;
      const options = { headers: { 'Nats-Msg-Id': id }, timeoutMs: ATTEMPT_MS };
      const outcome = outcomeOf<PubAck>(await client.request(subject, payload, options));
      history.count(`publishes ${outcome.kind}`);
      if (outcome.kind === 'done') {
        history.check(!isFirst || outcome.value.duplicate !== true, () => `${id} was sent once, and is a duplicate`);
        message.state = 'acknowledged';
        message.metElection = history.hasNoted('group.leader', message.sentMs - NEWS_MS);
        this.#place(message, outcome.value.seq);
        return message;
      }
      world.excuses.judge('failed publish', message.sentMs, `${id} got ${JSON.stringify(outcome)}`);
      if (outcome.kind === 'refused' && isFirst) {
        message.state = 'refused';
        history.check(message.seq === undefined, () => `${id} was refused, and is stored`);
        return message;
      }
      await world.sleep(RETRY_MS);
    }
  }

  /** Returns the message that has this payload. */
  find(payload: string): Published {
    const message = this.#byMark.get(payload.slice(0, payload.indexOf('>') + 1));
    if (message?.payload !== payload) throw new Error(`${this.stream} has an unknown message: ${payload.slice(0, 40)}`);
    return message;
  }

  /** Judges a message that a client has read from the stream. */
  seen({ seq, payload }: SeenMessage): Published {
    const message = this.find(payload);
    this.#stage.history.check(message.state !== 'refused', () => `${message.id} was refused, and is stored`);
    this.#place(message, seq);
    return message;
  }

  /** True if the stream was lost with the node of its only replica. */
  get isLost(): boolean {
    return this.onlyNode !== undefined && this.#stage.lostNodes.has(this.onlyNode);
  }

  /** Judges the stream's whole content, when no publish is open. */
  checkContent(content: readonly SeenMessage[]): void {
    const { history } = this.#stage;
    const stored = new Set(content.map((message) => this.seen(message)));
    for (const message of this.acknowledged()) {
      const { id, seq, deletion } = message;
      if (stored.has(message)) history.check(deletion !== 'confirmed', () => `${id} was deleted, and is back`);
      else history.check(deletion !== undefined, () => `${id} was acknowledged with sequence ${seq}, and is lost`);
    }
    history.check(this.bySeq.size === this.count, () => `the sequences of ${this.stream} have a gap`);
  }

  #place(message: Published, seq: number): void {
    const { history } = this.#stage;
    if (this.isLost) return;
    const { id, knownSeq } = message;
    const other = this.bySeq.get(seq) ?? message;
    history.check(other === message, () => `${id} and ${other.id} both have sequence ${seq}`);
    history.check((message.seq ??= seq) === seq, () => `${id} has the sequences ${message.seq} and ${seq}`);
    history.check(seq > knownSeq, () => `${id} has sequence ${seq}, although ${knownSeq} was known before it was sent`);
    this.bySeq.set(seq, message);
    this.lastSeq = Math.max(this.lastSeq, seq);
  }
}
