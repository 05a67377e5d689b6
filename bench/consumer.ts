/**
 * Measures a pull consumer with explicit acks alone: batches of 500 are pulled, delivered, acked one by one and recorded,
 * with an outlet that only counts and a stream whose disk is in memory. Prints messages per second.
 *
 *   node bench/consumer.ts [messages=1000000] [payload bytes=128]
 */
import type { MessageRun } from '../src/base/delivery/message-run.ts';
import { silentLogger } from '../src/base/logger.ts';
import { SystemRuntime } from '../src/base/runtime.ts';
import { createConsumers, type ConsumerSet, type DeliveryTarget, type Outlet } from '../src/consumer/index.ts';
import type { ConsumerHost } from '../src/stream/index.ts';
import { consumerConfig } from '../test/consumer/configs.ts';
import { encodeMessage, openFixture } from '../test/stream/stream-fixture.ts';

const BATCH = 500;
/** How long an entry of progress takes to commit: as long as a group commit on a good disk. */
const COMMIT_MS = 1;

const messages = Number(process.argv[2] ?? 1_000_000);
const payloadBytes = Number(process.argv[3] ?? 128);
const message = encodeMessage('orders.new', 'x'.repeat(payloadBytes));
const runtime = new SystemRuntime();

/** A client that acks every message of a batch when it has the whole batch, then pulls the next. */
class Client implements Outlet {
  consumers!: ConsumerSet;
  delivered = 0;
  readonly #acks: Buffer[] = Array.from({ length: BATCH }, () => Buffer.alloc(128));
  readonly #ackBytes = new Int32Array(BATCH);
  #gathered = 0;
  readonly #done: () => void;

  constructor(done: () => void) {
    this.#done = done;
  }

  openTarget(subject: string): DeliveryTarget {
    return { subject, interested: true, close: () => undefined };
  }

  watchWorker(worker: string): DeliveryTarget {
    return this.openTarget(worker);
  }

  deliver(_target: DeliveryTarget, { reply, replyBytes }: MessageRun): boolean {
    reply.copy(this.#acks[this.#gathered]!, 0, 0, replyBytes);
    this.#ackBytes[this.#gathered++] = replyBytes;
    this.delivered++;
    if (this.#gathered === BATCH || this.delivered === messages) {
      runtime.defer(() => {
        this.#ackAll();
      });
    }
    return true;
  }

  #ackAll(): void {
    const payload = Buffer.from('+ACK');
    for (let at = 0; at < this.#gathered; at++) {
      this.consumers.ack('C', {
        subject: this.#acks[at]!,
        start: '$JS.ACK.S.C.'.length,
        end: this.#ackBytes[at]!,
        open: false,
        payload,
        payloadStart: 0,
        payloadEnd: payload.length,
        reply: '',
      });
    }
    this.#gathered = 0;
    if (this.delivered === messages) this.#done();
    else this.pull();
  }

  pull(): void {
    const body = Buffer.from(`{"batch":${BATCH},"expires":30000000000}`);
    this.consumers.pull('C', { reply: '_INBOX.bench', headers: Buffer.alloc(0), body });
  }

  status(): boolean {
    return true;
  }

  publish(): void {
    // Advisories are of no interest here.
  }

  isHeard(): boolean {
    return false;
  }

  congested(): boolean {
    return false;
  }
}

async function run(): Promise<void> {
  let finish: () => void = () => undefined;
  const finished = new Promise<void>((resolve) => {
    finish = resolve;
  });
  const client = new Client(finish);
  const createConsumerMachine = (host: ConsumerHost): ConsumerSet =>
    (client.consumers = createConsumers(host, { runtime, outlet: client, logger: silentLogger }));
  const { stream, group, machine } = await openFixture({}, { createConsumerMachine });
  for (let stored = 0; stored < messages; stored += BATCH) {
    const count = Math.min(BATCH, messages - stored);
    stream.submit({ messages: Buffer.concat(Array<Buffer>(count).fill(message)), count, settle: () => undefined });
    await group.run();
  }
  const committing = setInterval(() => void group.run(), COMMIT_MS);
  await client.consumers.create(consumerConfig({ maxAckPending: 10_000 }), '');
  const before = group.entries.size;
  const startedMs = runtime.monotonicMs();
  client.pull();
  await finished;
  const seconds = (runtime.monotonicMs() - startedMs) / 1000;
  clearInterval(committing);
  machine.close();
  const entries = [...group.entries.values()].slice(before);
  const bytes = entries.reduce((sum, { body }) => sum + body.length, 0);
  console.log(
    `${Math.round(messages / seconds)} messages/s, ${entries.length} entries of ${Math.round(bytes / entries.length)} bytes`,
  );
}

await run();
