/** The effects that the core of a consumer asks for, such as sending a status or recording progress. */
import type { Advisory } from '../advisories.ts';
import type { DeliveryTarget } from '../types.ts';

const NO_PAYLOAD = Buffer.alloc(0);

/** An output of the core other than a delivery. `tell` is for an inbox without an open target. */
export type Outgoing =
  | {
      readonly kind: 'status';
      readonly target: DeliveryTarget;
      readonly headers: Buffer;
      /** Subject on which the client answers, for a flow-control request. */
      readonly reply: string | undefined;
    }
  | { readonly kind: 'tell'; readonly inbox: string; readonly headers: Buffer }
  /** The target gets nothing more: close it. */
  | { readonly kind: 'close'; readonly target: DeliveryTarget }
  | { readonly kind: 'publish' | 'passOnAck'; readonly subject: string; readonly payload: Buffer }
  | { readonly kind: 'advise'; readonly advisory: Advisory }
  /** The consumer passes over message `seq`, or waits for it: log that. */
  | { readonly kind: 'lost' | 'unavailable'; readonly seq: number };

/**
 * Actions that the core requests. Inputs add to them, and `Consumer` carries them out. Deliveries are not included: the
 * core prepares one at a time, because the next one depends on whether a client received it.
 */
export class ConsumerEffects {
  /** Outputs that `Consumer` sends in this order, before the next delivery. */
  readonly out: Outgoing[] = [];
  /** The consumer may have something to deliver: give it a slice. */
  mayDeliver = false;
  /** Record the noted progress within this time: 0 at the end of this turn of the event loop, Infinity not at all. */
  recordWithinMs = Infinity;
  /** Send an empty answer to this subject once all progress so far is recorded; empty for none. */
  answerWhenRecorded = '';
  /** An ack asks for more messages: pass this body of a pull request back to the core. */
  nextPull: Buffer | undefined;
  /** No client used the consumer during its `inactive_threshold`: delete it. */
  unused = false;
  /** A subscriber returned that may have missed deliveries: continue after the last recorded one. */
  resend = false;
  /** Further dead messages wait for their dead letters: call `ConsumerCore.takeDead`. */
  deadLetters = false;

  status(target: DeliveryTarget, headers: Buffer, reply?: string): void {
    this.out.push({ kind: 'status', target, headers, reply });
  }

  tell(inbox: string, headers: Buffer): void {
    this.out.push({ kind: 'tell', inbox, headers });
  }

  close(target: DeliveryTarget): void {
    this.out.push({ kind: 'close', target });
  }

  /** Sends an empty answer to an ack. */
  answer(reply: string): void {
    this.out.push({ kind: 'publish', subject: reply, payload: NO_PAYLOAD });
  }

  passOnAck(subject: string, payload: Buffer): void {
    this.out.push({ kind: 'passOnAck', subject, payload });
  }

  advise(advisory: Advisory): void {
    this.out.push({ kind: 'advise', advisory });
  }

  lost(seq: number): void {
    this.out.push({ kind: 'lost', seq });
  }

  unavailable(seq: number): void {
    this.out.push({ kind: 'unavailable', seq });
  }

  record(withinMs: number): void {
    if (withinMs < this.recordWithinMs) this.recordWithinMs = withinMs;
  }
}
