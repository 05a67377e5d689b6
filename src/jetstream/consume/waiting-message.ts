/**
 * A queued task that takes a client's ack, or another message for a consumer, to the stream's leader once there is one
 * (leader-route.ts). It is also used for messages that may have been lost on the way.
 */
import type { NodeId } from '../../base/brand.ts';
import { ackKind } from '../../consumer/index.ts';
import { LeaderTask, type Lane } from '../leader-route.ts';
import type { ConsumerAddress } from './consumer-address.ts';
import { type ConsumerMessage, copyParts } from './consumer-frames.ts';

/** The memory that a message needs in addition to its bytes. */
const OVERHEAD_BYTES = 420;

/** Handlers for the possible outcomes of a waiting message. `ConsumerGateway` implements it. */
export interface MessageOutcomes {
  /** This node leads the stream. */
  handle(message: ConsumerMessage): void;
  /** Returns false if the link to the node is overloaded. */
  forward(leader: NodeId, message: ConsumerMessage): boolean;
  /** No leader accepted the message in time. `deadlineMs`: until when it was allowed to wait. */
  refuse(message: ConsumerMessage, deadlineMs: number): void;
  /** The message may have been handled, and must not be sent again. */
  lose(message: ConsumerMessage): void;
}

export class WaitingMessage extends LeaderTask {
  readonly bytes: number;
  readonly mayRepeat: boolean;
  readonly #message: ConsumerMessage;
  readonly #outcomes: MessageOutcomes;

  /** Copies the message. */
  constructor(message: ConsumerMessage, address: ConsumerAddress, outcomes: MessageOutcomes) {
    super();
    const parts = copyParts(message.parts);
    const kind = address.kind === 'ack' ? ackKind(parts.buffer, parts.payloadStart, parts.payloadEnd) : 'next';
    this.#message = { ...message, parts };
    this.#outcomes = outcomes;
    this.bytes = parts.buffer.length + OVERHEAD_BYTES;
    // A pull request may have been served already.
    this.mayRepeat = kind !== 'next';
    // A relayed ack that names no term can't go on to the next leader.
    this.outlastsOutage = kind !== 'next' && (!message.relayed || message.note !== undefined);
  }

  runHere(lane: Lane): void {
    this.#outcomes.handle(this.#message);
    lane.settle(this, 'done');
  }

  sendTo(leader: NodeId, lane: Lane): void {
    const isSent = this.#outcomes.forward(leader, this.#message);
    lane.settle(this, isSent ? 'done' : 'refused');
  }

  refuse(): void {
    this.#outcomes.refuse(this.#message, this.deadlineMs);
  }

  lose(): void {
    this.#outcomes.lose(this.#message);
  }
}
