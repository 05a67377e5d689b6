/**
 * Keeps a publisher's messages in order while retained ones among them wait for their write. Pausing the connection
 * instead would hold up its acks and pings, and cost a commit for each change between retained and other messages.
 */
import { Fifo } from '../../base/collections/fifo.ts';
import type { TopicMessage } from '../core/index.ts';
import type { Permitted } from '../../router/index.ts';
import type { BrokerContext } from '../context.ts';
import type { Author } from './author.ts';
import type { PubAcks } from './pub-acks.ts';

const MAX_BYTES = 4 * 1024 * 1024;
/** Memory of a waiting message, beside its subject, headers and payload. */
const MESSAGE_BYTES = 512;

export interface WaitingPublish {
  /** Owns its payload. */
  readonly message: Permitted<TopicMessage>;
  readonly author: Author;
  readonly pubAcks: PubAcks | undefined;
  readonly headerBytes: number;
  /** False until the write of its retained copy has ended. */
  isReady: boolean;
}

export class PublishLine {
  readonly #share: BrokerContext['memoryBudget']['shares']['publishes'];
  readonly #onEmpty: (() => void) | undefined;
  readonly #waiting = new Fifo<WaitingPublish>();
  #bytes = 0;

  constructor({ memoryBudget }: BrokerContext, onEmpty?: () => void) {
    this.#share = memoryBudget.shares.publishes;
    this.#onEmpty = onEmpty;
  }

  get first(): WaitingPublish | undefined {
    return this.#waiting.first;
  }

  /** True if the publisher must wait until the line is empty. */
  get isFull(): boolean {
    return this.#bytes > MAX_BYTES || (this.#bytes > 0 && this.#share.isLow);
  }

  push(waiting: WaitingPublish): void {
    this.#waiting.push(waiting);
    this.#bytes += bytesOf(waiting);
    this.#share.charge(bytesOf(waiting));
  }

  /** Removes the first message, which has been sent. */
  shift(): void {
    const bytes = bytesOf(this.#waiting.shift()!);
    this.#bytes -= bytes;
    this.#share.release(bytes);
    if (this.#bytes === 0) this.#onEmpty?.();
  }
}

function bytesOf({ message, headerBytes }: WaitingPublish): number {
  return MESSAGE_BYTES + message.subject.length + headerBytes + message.payload.length;
}
