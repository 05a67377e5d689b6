/**
 * Shares the room of a full stream with `discard: new` among its mirror or sources. They take turns, and propose only
 * the messages that fit, so that the log doesn't fill with refused ones.
 */
import { US_PER_MS } from '../base/time/units.ts';
import type { LogIndex } from '../raft/index.ts';
import {
  emptyMessageView,
  isStub,
  readMessage,
  type MessageView,
  type Room,
  type StreamInstance,
} from '../stream/index.ts';
import { MAX_HOLD_MS } from './time-limits.ts';

export interface RoomWaiter {
  /** In stored form. */
  readonly messages: Buffer;
  /** Proposes the first `count` messages, which take `bytes`. Resolves with true if the stream has accepted any. */
  store(count: number, bytes: number): Promise<boolean>;
}

export class RoomQueue {
  readonly #stream: StreamInstance;
  readonly #waiters = new Set<RoomWaiter>();
  /** True while the messages that have got the room are not applied yet. */
  #isFilling = false;
  #isWatching = false;

  constructor(stream: StreamInstance) {
    this.#stream = stream;
  }

  /** False if the stream can't be full, and so has refused a message for another reason. */
  get canHelp(): boolean {
    const { discard, maxMsgs, maxBytes, discardNewPerSubject } = this.#stream.config;
    return discard === 'new' && (maxMsgs > 0 || maxBytes > 0 || discardNewPerSubject);
  }

  /** The age of the stream's last message. A mirror's may be older than its copy. */
  get idleMs(): number {
    return (this.#stream.runtime.wallUs() - this.#stream.state().lastTimestampUs) / US_PER_MS;
  }

  /**
   * Calls `hasRoom` when the first of `messages` fits, unless the returned waiter is deleted first. Undefined: it fits
   * now, so room would not help.
   */
  watch(messages: Buffer, hasRoom: () => void): RoomWaiter | undefined {
    const room = this.#stream.index?.freeRoom({ mayReplace: true });
    const view = emptyMessageView();
    readMessage(messages, 0, messages.length, view);
    if (room !== undefined && this.#takes(room, view)) return undefined;
    const store = (): Promise<boolean> => {
      hasRoom();
      return Promise.resolve(false);
    };
    const waiter = { messages: Buffer.from(messages.subarray(0, view.end)), store };
    this.add(waiter);
    return waiter;
  }

  /** The waiter leaves the queue when its `store` is called. */
  add(waiter: RoomWaiter): void {
    this.#waiters.add(waiter);
    this.#offer();
  }

  delete(waiter: RoomWaiter | undefined): void {
    if (waiter !== undefined) this.#waiters.delete(waiter);
  }

  #offer(): void {
    if (this.#isFilling || this.#waiters.size === 0) return;
    const room = this.#stream.index?.freeRoom({ mayReplace: true });
    const parts = room === undefined ? [] : [...this.#waiters].flatMap((waiter) => this.#storeIn(room, waiter) ?? []);
    if (parts.length === 0) this.#offerAfterNextEntry();
    else void this.#offerAfter(parts);
  }

  async #offerAfter(parts: readonly Promise<boolean>[]): Promise<void> {
    const { lastSeq } = this.#stream.state();
    this.#isFilling = true;
    const accepted = await Promise.all(parts);
    this.#isFilling = false;
    // Unless other messages have taken the room, a refusal has another reason, and would be repeated without end.
    if (accepted.includes(true) || this.#stream.state().lastSeq > lastSeq) this.#offer();
    else this.#offerAfterNextEntry();
  }

  #offerAfterNextEntry(): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    let next = (this.#stream.appliedIndex + 1) as LogIndex;
    while (this.#stream.hasApplied(next)) next++;
    void this.#stream.whenApplied(next, MAX_HOLD_MS).then(() => {
      this.#isWatching = false;
      this.#offer();
    });
  }

  /** Undefined if not even the first message fits. */
  #storeIn(room: Room, waiter: RoomWaiter): Promise<boolean> | undefined {
    const { messages } = waiter;
    const view = emptyMessageView();
    let [count, bytes] = [0, 0];
    while (readMessage(messages, bytes, messages.length, view) && this.#takes(room, view)) {
      count++;
      bytes = view.end;
    }
    if (count === 0) return undefined;
    this.#waiters.delete(waiter);
    return waiter.store(count, bytes);
  }

  #takes(room: Room, view: MessageView): boolean {
    if (isStub(view)) return true;
    const { buffer, subjectStart, headersStart, payloadStart, end } = view;
    const { maxMsgSize } = this.#stream.config;
    if (maxMsgSize >= 0 && end - headersStart > maxMsgSize) return false;
    const subject = buffer.subarray(subjectStart, headersStart);
    const [headers, payload] = [buffer.subarray(headersStart, payloadStart), buffer.subarray(payloadStart, end)];
    return room.take({ subject, headers, payload }) === undefined;
  }
}
