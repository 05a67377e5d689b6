/** Handles PUBREL: reads the held messages of QoS 2, publishes them in order, and removes them. */
import { REASON } from '../core/index.ts';
import type { BrokerContext } from '../context.ts';
import type { HeldMessage, HeldMessages, Holder } from '../store/held-messages.ts';
import { PacedReads, payloadBytes } from '../store/paced-reads.ts';
import { asStoreError, StoreError } from '../store/store-error.ts';
import type { Author } from './author.ts';
import type { Dispatch } from './dispatch.ts';

const READS_AT_ONCE = 256;

/** The reason code for PUBCOMP, or why the release has failed. The message is still held if that failure `mayPass`. */
export type ReleaseOutcome = number | StoreError;

function mayPass({ isPassing, lacksRoom }: StoreError): boolean {
  return isPassing || lacksRoom;
}

export class Releases {
  readonly #context: BrokerContext;
  readonly #held: HeldMessages;
  readonly #dispatch: Dispatch;
  readonly #reads: PacedReads;

  constructor(context: BrokerContext, held: HeldMessages, dispatch: Dispatch) {
    const share = context.memoryBudget.shares.publishes;
    this.#context = context;
    this.#held = held;
    this.#dispatch = dispatch;
    this.#reads = new PacedReads(context, { share, maxAtOnce: READS_AT_ONCE, mustWait: () => share.isUsedUp });
  }

  /**
   * Returns an outcome for each packet id, up to the first message that can't be read. A message is published as soon as
   * it and those before it are read, because only then is it charged to the memory budget. `holder` is undefined if the
   * session has never held one.
   */
  async release(holder: Holder | undefined, ids: readonly number[], author: Author): Promise<ReleaseOutcome[]> {
    if (holder === undefined) return ids.map(() => REASON.idNotFound);
    const reads = ids.map((id) => this.#read(holder, id).catch(asStoreError));
    const outcomes: Promise<ReleaseOutcome>[] = [];
    for (let read = reads.shift(); read !== undefined; read = reads.shift()) {
      const found = await read;
      if (found instanceof StoreError) return [...(await Promise.all(outcomes)), found];
      outcomes.push(found === undefined ? Promise.resolve(REASON.idNotFound) : this.publish(found, author));
    }
    return Promise.all(outcomes);
  }

  #read(holder: Holder, id: number): Promise<HeldMessage | undefined> {
    return this.#reads.run(
      () => this.#held.find(holder, id),
      (message) => payloadBytes([message]),
    );
  }

  /**
   * Publishes a held message if its author still may, and removes it, also if a stream refuses it. That comes before PUBCOMP, because the client then
   * uses its packet id for another one. `author` undefined: the user is gone.
   */
  async publish(held: HeldMessage, author: Author | undefined): Promise<ReleaseOutcome> {
    const message = author?.permit(held, held.isAnswer ? 'answered' : undefined);
    if (message === undefined) this.#denied(held, author);
    const failure = message && (await this.#dispatch.publishOnce(message, author!, held.messageId).catch(asStoreError));
    if (failure instanceof StoreError && mayPass(failure)) return failure;
    const removal = await this.#held.remove(held).catch(asStoreError);
    return removal ?? failure ?? (message === undefined ? REASON.idNotFound : REASON.success);
  }

  #denied({ subject }: HeldMessage, author: Author | undefined): void {
    this.#context.counters.dropped.permission++;
    this.#context.denials.write('warn', { kind: 'release', source: author?.user ?? '' }, 'mqtt.releaseDenied', () => ({
      user: author?.user,
      subject,
    }));
  }
}
