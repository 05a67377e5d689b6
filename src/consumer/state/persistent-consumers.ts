/**
 * Keeps the configurations of a memory stream's durable consumers on disk, so that they outlive its messages. After all
 * replicas lost their memory, each consumer restarts at the first message that the new stream can hold, whatever its
 * deliver policy: every message is newer than the consumer.
 */
import type { PersistentPages } from '../../raft/index.ts';
import type { ConsumerHost } from '../../stream/index.ts';
import type { Registration } from '../registration.ts';
import { GLOBALS_KEY, consumerKey } from './checkpoint-pages.ts';
import { encodeConsumer } from './consumer-page.ts';
import { encodeGlobals } from './globals-page.ts';
import { ReplicatedConsumer } from './replicated-state.ts';

export class PersistentConsumers {
  readonly #host: ConsumerHost;
  /** Changes since the last call of `take`, by consumer id; undefined for a deleted consumer. */
  readonly #changes = new Map<number, ReplicatedConsumer | undefined>();
  #isReplaced = false;

  constructor(host: ConsumerHost) {
    this.#host = host;
  }

  changed(consumer: ReplicatedConsumer): void {
    if (this.#concerns(consumer)) this.#changes.set(consumer.id, consumer);
  }

  deleted(consumer: ReplicatedConsumer): void {
    if (this.#concerns(consumer)) this.#changes.set(consumer.id, undefined);
  }

  /** All consumers were replaced by those of a checkpoint. */
  replaced(): void {
    this.#changes.clear();
    this.#isReplaced = true;
  }

  /**
   * Returns the pages that changed since the last call. `lastId`: id of the newest consumer, durable or not, which
   * every change records.
   */
  take(options: {
    readonly isDue: boolean;
    readonly lastId: number;
    readonly registrations: () => Iterable<Registration>;
  }): PersistentPages | undefined {
    const { isDue, lastId, registrations } = options;
    const isWhole = this.#isReplaced;
    if (isWhole) for (const { replicated } of registrations()) this.changed(replicated);
    if (!isWhole && !isDue && this.#changes.size === 0) return undefined;
    const sweep = { next: 0, through: 0 };
    const globals = encodeGlobals({ lastId, clockMs: 0, digest: 0, sweep, writtenUs: undefined });
    const pages: (readonly [Buffer, Buffer | undefined])[] = [[GLOBALS_KEY, globals]];
    for (const [id, consumer] of this.#changes) {
      pages.push([consumerKey(id), consumer && encodeConsumer(this.#withoutProgress(consumer))]);
    }
    this.#changes.clear();
    this.#isReplaced = false;
    return { isWhole, pages };
  }

  #concerns({ config }: ReplicatedConsumer): boolean {
    return this.#host.config.storage === 'memory' && config.durableName !== '';
  }

  #withoutProgress(consumer: ReplicatedConsumer): ReplicatedConsumer {
    const restarted = new ReplicatedConsumer(consumer, consumer.config, Math.max(1, this.#host.config.firstSeq));
    // A mirror gets the same messages again, so the acks of earlier epochs must still miss them.
    restarted.epoch = consumer.epoch;
    if (consumer.epoch !== undefined) restarted.plainAcksThrough = 0;
    return restarted;
  }
}
