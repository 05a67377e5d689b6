/**
 * Works out which of a consumer's unacknowledged deliveries never reached a client, as after a change of leader. It
 * compares them with the last delivery that each client's node (its *courier*) reports to have passed on.
 */
import {
  mayHavePassed,
  NO_COURIERS,
  type CourierReport,
  COURIER_SEPARATOR,
} from '../../base/delivery/delivery-stamp.ts';
import { NOT_RECEIVED } from '../acks/ack-pending.ts';
import type { Ledger } from '../state/ledger.ts';

export class ArrivalCheck {
  readonly consumerId: number;
  /** The deliveries up to this consumer sequence had been sent, if at all, when the check began. */
  readonly through: number;
  readonly unanswered = new Set<string>();
  readonly #reports = new Map<string, CourierReport>();

  /** Checks the pending deliveries: all, or only those that went to the courier `only`. */
  constructor({ state, sentConsumerSeq }: Ledger, only: string | undefined) {
    const { pending } = state;
    this.consumerId = state.id;
    this.through = sentConsumerSeq;
    const lists = new Set<string>();
    for (let at = pending.head, last = NO_COURIERS; at < pending.tail; at++) {
      if (pending.couriersAt(at) !== last && this.#covers(state, at)) lists.add((last = pending.couriersAt(at)));
    }
    for (const list of lists) {
      if (only !== undefined && list !== only) continue;
      for (const courier of list.split(COURIER_SEPARATOR)) this.unanswered.add(courier);
    }
  }

  /** Notes the answer of a courier, and returns the messages that are now known to have reached no client. */
  answered({ state }: Ledger, courier: string, report: CourierReport): number[] {
    const { pending } = state;
    this.unanswered.delete(courier);
    this.#reports.set(courier, report);
    const missing: number[] = [];
    const answersOfList = new Map<string, (CourierReport | undefined)[]>();
    for (let at = pending.head; at < pending.tail; at++) {
      if (!this.#covers(state, at)) continue;
      const list = pending.couriersAt(at);
      if (!answersOfList.has(list)) answersOfList.set(list, this.#answersOf(list));
      if (hasPassedNone(answersOfList.get(list)!, pending.lastDeliveryAt(at))) missing.push(pending.seqAt(at));
    }
    return missing;
  }

  #covers({ pending }: Ledger['state'], at: number): boolean {
    const list = pending.couriersAt(at);
    const hasCouriers = list !== NO_COURIERS && list !== NOT_RECEIVED;
    return pending.attemptsAt(at) > 0 && hasCouriers && pending.lastDeliveryAt(at) <= this.through;
  }

  #answersOf(list: string): (CourierReport | undefined)[] {
    return list.split(COURIER_SEPARATOR).map((courier) => this.#reports.get(courier));
  }
}

function hasPassedNone(answers: readonly (CourierReport | undefined)[], consumerSeq: number): boolean {
  for (const answer of answers) if (answer === undefined || mayHavePassed(answer, consumerSeq)) return false;
  return true;
}
