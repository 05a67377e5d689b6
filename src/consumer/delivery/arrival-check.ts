/**
 * Works out which of a consumer's unacknowledged deliveries never reached a client, as after a change of leader. It
 * compares them with the last delivery that each client's node (its *witness*) reports to have passed on.
 */
import { mayHavePassed, NO_WITNESSES, type Testimony, WITNESS_SEPARATOR } from '../../base/delivery/delivery-stamp.ts';
import { NOT_RECEIVED } from '../acks/ack-pending.ts';
import type { Ledger } from '../state/ledger.ts';

export class ArrivalCheck {
  readonly consumerId: number;
  /** The deliveries up to this consumer sequence had been sent, if at all, when the check began. */
  readonly through: number;
  readonly unanswered = new Set<string>();
  readonly #testimonies = new Map<string, Testimony>();

  /** Checks the pending deliveries: all, or only those that went to the witness `only`. */
  constructor({ state, held }: Ledger, only: string | undefined) {
    const { pending } = state;
    this.consumerId = state.id;
    this.through = Math.min(state.deliveredConsumerSeq, held.firstConsumerSeq - 1);
    const lists = new Set<string>();
    for (let at = pending.head, last = NO_WITNESSES; at < pending.tail; at++) {
      if (pending.witnessesAt(at) !== last && this.#covers(state, at)) lists.add((last = pending.witnessesAt(at)));
    }
    for (const list of lists) {
      if (only !== undefined && list !== only) continue;
      for (const witness of list.split(WITNESS_SEPARATOR)) this.unanswered.add(witness);
    }
  }

  /** Notes the answer of a witness, and returns the messages that are now known to have reached no client. */
  answered({ state }: Ledger, witness: string, testimony: Testimony): number[] {
    const { pending } = state;
    this.unanswered.delete(witness);
    this.#testimonies.set(witness, testimony);
    const missing: number[] = [];
    const answersOfList = new Map<string, (Testimony | undefined)[]>();
    for (let at = pending.head; at < pending.tail; at++) {
      if (!this.#covers(state, at)) continue;
      const list = pending.witnessesAt(at);
      if (!answersOfList.has(list)) answersOfList.set(list, this.#answersOf(list));
      if (hasPassedNone(answersOfList.get(list)!, pending.lastDeliveryAt(at))) missing.push(pending.seqAt(at));
    }
    return missing;
  }

  #covers({ pending }: Ledger['state'], at: number): boolean {
    const list = pending.witnessesAt(at);
    const isWitnessed = list !== NO_WITNESSES && list !== NOT_RECEIVED;
    return pending.attemptsAt(at) > 0 && isWitnessed && pending.lastDeliveryAt(at) <= this.through;
  }

  #answersOf(list: string): (Testimony | undefined)[] {
    return list.split(WITNESS_SEPARATOR).map((witness) => this.#testimonies.get(witness));
  }
}

function hasPassedNone(answers: readonly (Testimony | undefined)[], consumerSeq: number): boolean {
  for (const answer of answers) if (answer === undefined || mayHavePassed(answer, consumerSeq)) return false;
  return true;
}
