/**
 * Stores held messages of QoS 2 in the users' streams that capture their subjects. That happens before PUBREC, the last
 * packet that can refuse a message.
 *
 * A stream recognises a repeat only within its duplicate window, and a client may be away for longer. So the outcome is
 * recorded beside the held message, as its verdict. A message without a verdict goes to those streams at its PUBREL.
 */
import type { TopicMessage } from '../core/index.ts';
import type { Permitted } from '../../router/index.ts';
import type { Held, HeldMessage, HeldMessages, Verdict } from '../store/held-messages.ts';
import { API_CODE, asStoreError, StoreError } from '../store/store-error.ts';
import type { Author } from './author.ts';
import type { Dispatch } from './dispatch.ts';

export interface Offer {
  readonly message: Permitted<TopicMessage>;
  readonly held: Held;
  /** True if the message was held before this PUBLISH. */
  readonly isResent: boolean;
}

export interface Offerer {
  readonly author: Author;
  /** True if PUBREC can tell the client of a refusal. Other clients are disconnected, and send the message again. */
  readonly hearsRefusals: boolean;
  /** Rejects if another connection has taken the session. */
  readonly confirmClaim: () => Promise<unknown>;
}

export class Captures {
  readonly #held: HeldMessages;
  readonly #dispatch: Dispatch;

  constructor(held: HeldMessages, dispatch: Dispatch) {
    this.#held = held;
    this.#dispatch = dispatch;
  }

  /**
   * Stores the messages in their order, and returns a failure for each that must not get a plain PUBREC.
   * @throws {StoreError} if none was sent to a stream
   */
  async offer(offers: readonly Offer[], by: Offerer): Promise<(StoreError | undefined)[]> {
    const [verdicts] = await Promise.all([
      Promise.all(offers.map(async ({ held, isResent }) => (isResent ? this.#held.verdictOf(held) : undefined))),
      // The next connection may have missed a late write, and stored the resent message under another id.
      by.confirmClaim(),
    ]);
    return Promise.all(offers.map((offer, at) => this.#offer(offer, verdicts[at], by).catch(asUndecided)));
  }

  async #offer(
    { message, held, isResent }: Offer,
    known: Verdict | undefined,
    { author, hearsRefusals }: Offerer,
  ): Promise<StoreError | undefined> {
    const failure = known === undefined ? await this.#dispatch.capture(message, author, held.messageId) : undefined;
    // The message stays held, so that it keeps its id when the client sends it again.
    if (failure !== undefined && (failure.isPassing || !hearsRefusals)) return failure;
    const isStored = (known ?? (await this.#held.judge(held, failure === undefined)))?.isStored ?? !failure;
    if (!isStored) {
      await this.#held.discard(held);
      return failure ?? new StoreError(API_CODE.storeFailed, 'a stream has refused the message');
    }
    // An earlier connection may have refused the message, and removed it with its verdict, since it was read.
    if (isResent && known === undefined && !(await this.#held.has(held)))
      return new StoreError(API_CODE.unavailable, 'an earlier connection has removed the message');
    return undefined;
  }

  /**
   * Adds the verdict that a failed node still owed, while the streams remember the message's id. One that doesn't
   * answer must not hold up the session. @throws {StoreError}
   */
  async recover(held: HeldMessage): Promise<void> {
    if (!this.#dispatch.isCaptured(held.subject) || (await this.#held.verdictOf(held)) !== undefined) return;
    if (await this.#dispatch.wasCaptured(held, held.messageId)) await this.#held.judge(held, true);
  }
}

/** The message may still be held, so its client must not be told that the packet id is free. */
function asUndecided(error: unknown): StoreError {
  return new StoreError(API_CODE.unavailable, asStoreError(error).message);
}
