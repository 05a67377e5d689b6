/** Handles PUBREL: reads the held messages of QoS 2, publishes them in order, and removes them. */
import { REASON, type TopicMessage } from '../core/index.ts';
import type { Permitted } from '../../router/index.ts';
import type { BrokerContext } from '../context.ts';
import { MESSAGE_PREFIX } from '../message-layout.ts';
import type { HeldMessage, HeldMessages, Holder, Verdict } from '../store/held-messages.ts';
import { PacedReads, payloadBytes } from '../store/paced-reads.ts';
import { asStoreError, StoreError } from '../store/store-error.ts';
import type { StreamLink } from '../store/stream-link.ts';
import type { Author } from './author.ts';
import type { Captures } from './captures.ts';
import type { Dispatch, Repeatable } from './dispatch.ts';

const READS_AT_ONCE = 256;

/** The reason code for PUBCOMP, or why the release has failed. The message is still held if that failure `mayPass`. */
export type ReleaseOutcome = number | StoreError;

function mayPass({ isPassing, lacksCapacity }: StoreError): boolean {
  return isPassing || lacksCapacity;
}

export interface ReleaseParts {
  readonly link: StreamLink;
  readonly held: HeldMessages;
  readonly dispatch: Dispatch;
  readonly captures: Captures;
}

interface Release {
  readonly held: HeldMessage;
  readonly verdict: Verdict | undefined;
}

/** The releases of one call, which keep their order while retained ones wait for their write. */
interface Order {
  /** Resolves when the last one may be published, or with the failure that postpones it and all later ones. */
  last: Promise<StoreError | undefined> | undefined;
}

export class Releases {
  readonly #context: BrokerContext;
  readonly #parts: ReleaseParts;
  readonly #reads: PacedReads;

  constructor(context: BrokerContext, parts: ReleaseParts) {
    const share = context.memoryBudget.shares.publishes;
    this.#context = context;
    this.#parts = parts;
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
    const order: Order = { last: undefined };
    for (let read = reads.shift(); read !== undefined; read = reads.shift()) {
      const found = await read;
      if (found instanceof StoreError) return [...(await Promise.all(outcomes)), found];
      outcomes.push(found === undefined ? Promise.resolve(REASON.idNotFound) : this.#publish(found, author, order));
    }
    return Promise.all(outcomes);
  }

  /**
   * Completes the publishes and releases that a failure has cut short, because the client may repeat them later than
   * the streams remember ids. A message for which there is no room stays held. @throws {StoreError}
   */
  async finish(heldAs: string, author: Author | undefined): Promise<void> {
    const { link, held, captures } = this.#parts;
    const isPublished = ({ subject, messageId }: HeldMessage): Promise<boolean> =>
      link.hasMessage(messageId, { subject: MESSAGE_PREFIX + subject });
    for await (const page of held.all(heldAs)) {
      const answers = await Promise.all(page.map(isPublished));
      await Promise.all(page.map((message) => captures.recover(message)));
      for (const message of page.filter((_, at) => answers[at])) {
        const release = await this.#releaseOf(message);
        const outcome = release && (await this.#publish(release, author, { last: undefined }));
        if (outcome instanceof StoreError && outcome.isPassing) throw outcome;
      }
    }
    await held.removeStaleVerdicts(heldAs);
  }

  #read(holder: Holder, id: number): Promise<Release | undefined> {
    return this.#reads.run(
      async () => this.#releaseOf(await this.#parts.held.find(holder, id)),
      (release) => payloadBytes([release?.held]),
    );
  }

  /** Undefined also if the verdict is missing because another node has released the message meanwhile. */
  async #releaseOf(message: HeldMessage | undefined): Promise<Release | undefined> {
    const { held, dispatch } = this.#parts;
    if (message === undefined) return undefined;
    if (!dispatch.isCaptured(message.subject)) return { held: message, verdict: undefined };
    const verdict = await held.verdictOf(message);
    return verdict !== undefined || (await held.has(message)) ? { held: message, verdict } : undefined;
  }

  /**
   * Publishes a held message if its author still may, and removes it, also if a stream refuses it. That comes before
   * PUBCOMP, because the client then uses its packet id for another one. `author` undefined: the user is gone.
   */
  async #publish({ held, verdict }: Release, author: Author | undefined, order: Order): Promise<ReleaseOutcome> {
    const message = author?.permit(held, held.isAnswer ? 'answered' : undefined);
    if (message === undefined) this.#denied(held, author);
    const repeatable = { messageId: held.messageId, isCaptured: verdict?.isStored === true };
    const failure = message && (await this.#dispatchInOrder(message, author!, repeatable, order));
    if (failure !== undefined && mayPass(failure)) return failure;
    const removal = await this.#parts.held.remove(held).catch(asStoreError);
    if (removal === undefined && verdict !== undefined) this.#parts.held.remove(verdict).catch(asStoreError);
    return removal ?? failure ?? (message === undefined ? REASON.idNotFound : REASON.success);
  }

  /** Subscribers get a message only once, so that must wait until its retained copy is stored or finally refused. */
  async #dispatchInOrder(
    message: Permitted<TopicMessage>,
    author: Author,
    repeatable: Repeatable,
    order: Order,
  ): Promise<StoreError | undefined> {
    const { dispatch } = this.#parts;
    const { publishes } = this.#context.memoryBudget.shares;
    // The former value is still the latest that subscribers know, so it stays while this one finds no room.
    const retaining = dispatch.retainOnce(message, author, { messageId: repeatable.messageId, isUnrefusable: false });
    order.last = Promise.all([order.last, retaining]).then((failures) => failures.find((one) => one && mayPass(one)));
    publishes.charge(message.payload.length);
    const postponed = await order.last;
    publishes.release(message.payload.length);
    return postponed ?? (await dispatch.publishOnce(message, author, repeatable).catch(asStoreError)) ?? retaining;
  }

  #denied({ subject }: HeldMessage, author: Author | undefined): void {
    this.#context.counters.dropped.permission++;
    this.#context.denials.write('warn', { kind: 'release', source: author?.user ?? '' }, 'mqtt.releaseDenied', () => ({
      user: author?.user,
      subject,
    }));
  }
}
