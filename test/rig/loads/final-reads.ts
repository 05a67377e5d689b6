/** Reads a large stream in two ways: what one replica holds, and what a client of the cluster gets. */
import type { Copy } from '../ledger.ts';
import { RawClient, type Reply } from '../raw-client.ts';

const BATCH = 10_000;
const PATIENCE_MS = 30_000;
/** A damaged replica may send a few dozen messages a second, which would take hours. */
const MAX_LATE_BATCHES = 3;
const NS_PER_MS = 1e6;

type Requester = Pick<RawClient, 'request'>;

/** A stream that has its name as its subject. */
export interface ReadStream {
  readonly stream: string;
  idOf(payload: string): number;
}

/** Reads with direct gets, and can continue after the node has refused them for a while. */
export class ReplicaRead implements Copy {
  readonly seqs: number[] = [];
  readonly ids: number[] = [];
  isComplete = false;
  readonly #source: ReadStream;
  #nextSeq = 1;
  #lateBatches = 0;

  constructor(source: ReadStream) {
    this.#source = source;
  }

  /** True if the read is complete, or was given up as too slow. */
  get isOver(): boolean {
    return this.isComplete || this.#lateBatches === MAX_LATE_BATCHES;
  }

  /** Reads until the end, or until no replica answers. A message that the node fails to send counts as missing. */
  async continueAt(url: string): Promise<void> {
    const { stream } = this.#source;
    const client = await RawClient.connect(url);
    try {
      while (!this.isOver && !client.closed) {
        const request = { seq: this.#nextSeq, next_by_subj: stream, batch: BATCH };
        const { messages, status, isLate } = await batchOf(client, `DIRECT.GET.${stream}`, request);
        if (isLate) this.#lateBatches++;
        for (const { headers, payload } of messages) {
          this.seqs.push(Number(/^Nats-Sequence: (\d+)/m.exec(headers)![1]));
          this.ids.push(this.#source.idOf(payload));
        }
        if (messages.length > 0) this.#nextSeq = this.seqs.at(-1)! + 1;
        else if (status === '503') return;
        else if (status === '404') this.isComplete = true;
        else this.#nextSeq++;
      }
    } finally {
      client.close();
    }
  }
}

/** Reads with a consumer, which the cluster may place on any node. Like an ordered consumer, it can continue with a new one. */
export class ClientRead implements Copy {
  readonly seqs: number[] = [];
  readonly ids: number[] = [];
  readonly #source: ReadStream;

  constructor(source: ReadStream) {
    this.#source = source;
  }

  /** Reads after the last message so far. @throws if the cluster doesn't serve this consumer to the end */
  async continueAt(url: string): Promise<void> {
    const client = await RawClient.connect(url);
    try {
      await this.readWith(client);
    } finally {
      client.close();
    }
  }

  async readWith(client: Requester): Promise<void> {
    const { stream } = this.#source;
    const name = await this.#addConsumer(client);
    for (let deliveries = 0; ;) {
      const pull = { batch: BATCH, no_wait: true };
      const { messages, status, isLate } = await batchOf(client, `CONSUMER.MSG.NEXT.${stream}.${name}`, pull);
      for (const { replyTo, payload } of messages) {
        const [seq, delivery] = replyTo.split('.').slice(-4).map(Number);
        // A new leader may repeat deliveries, and a broken link may lose some. The stream is not to blame.
        if (delivery !== ++deliveries) throw new Error(`delivery ${delivery} came in place of ${deliveries}`);
        this.seqs.push(seq!);
        this.ids.push(this.#source.idOf(payload));
      }
      if (messages.length === 0 && status === '404') return;
      if (isLate) throw new Error(`the consumer sends ${messages.length} messages in ${PATIENCE_MS} ms`);
      if (messages.length === 0) throw new Error(`the consumer answers with ${status!}`);
    }
  }

  async #addConsumer(client: Requester): Promise<string> {
    const { stream } = this.#source;
    const start = { deliver_policy: 'by_start_sequence', opt_start_seq: (this.seqs.at(-1) ?? 0) + 1 };
    const config = { ack_policy: 'none', inactive_threshold: PATIENCE_MS * NS_PER_MS, ...start };
    const request = JSON.stringify({ stream_name: stream, config });
    const [answer] = await client.request(`$JS.API.CONSUMER.CREATE.${stream}`, request);
    const { name } = JSON.parse(answer?.payload || '{}') as { name?: string };
    if (name === undefined) throw new Error(`no consumer: ${answer?.payload ?? 'no answer'}`);
    return name;
  }
}

async function batchOf(client: Requester, call: string, request: object) {
  const isComplete = (answers: readonly Reply[]): boolean =>
    answers.length === BATCH || statusOf(answers.at(-1)) !== undefined;
  const answers = await client.request(`$JS.API.${call}`, JSON.stringify(request), {
    isComplete,
    timeoutMs: PATIENCE_MS,
  });
  const status = statusOf(answers.at(-1));
  return { messages: status === undefined ? answers : answers.slice(0, -1), status, isLate: !isComplete(answers) };
}

function statusOf(answer: Reply | undefined): string | undefined {
  return /^NATS\/1\.0 (\d+)/.exec(answer?.headers ?? '')?.[1];
}
