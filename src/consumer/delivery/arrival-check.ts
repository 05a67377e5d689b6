/**
 * Works out which of a consumer's unacknowledged deliveries never reached a client, as after a change of leader. It
 * compares them with the last delivery that each client's node (the *delivering node*) reports to have passed on.
 */
import {
  mayHavePassed,
  NO_DELIVERING_NODES,
  type DeliveryReport,
  NODE_SEPARATOR,
} from '../../base/delivery/delivery-stamp.ts';
import { NOT_RECEIVED } from '../acks/ack-pending.ts';
import type { Ledger } from '../state/ledger.ts';

export class ArrivalCheck {
  readonly consumerId: number;
  /** The deliveries up to this consumer sequence had been sent, if at all, when the check began. */
  readonly through: number;
  readonly unanswered = new Set<string>();
  readonly #reports = new Map<string, DeliveryReport>();

  /** Checks the pending deliveries: all, or only those that went to the delivering node `only`. */
  constructor({ state, sentConsumerSeq }: Ledger, only: string | undefined) {
    const { pending } = state;
    this.consumerId = state.id;
    this.through = sentConsumerSeq;
    const lists = new Set<string>();
    for (let at = pending.head, last = NO_DELIVERING_NODES; at < pending.tail; at++) {
      if (pending.deliveringNodesAt(at) !== last && this.#covers(state, at))
        lists.add((last = pending.deliveringNodesAt(at)));
    }
    for (const list of lists) {
      if (only !== undefined && list !== only) continue;
      for (const deliveringNode of list.split(NODE_SEPARATOR)) this.unanswered.add(deliveringNode);
    }
  }

  /** Notes the answer of a delivering node, and returns the messages that are now known to have reached no client. */
  answered({ state }: Ledger, deliveringNode: string, report: DeliveryReport): number[] {
    const { pending } = state;
    this.unanswered.delete(deliveringNode);
    this.#reports.set(deliveringNode, report);
    const missing: number[] = [];
    const answersOfList = new Map<string, (DeliveryReport | undefined)[]>();
    for (let at = pending.head; at < pending.tail; at++) {
      if (!this.#covers(state, at)) continue;
      const list = pending.deliveringNodesAt(at);
      if (!answersOfList.has(list)) answersOfList.set(list, this.#answersOf(list));
      if (hasPassedNone(answersOfList.get(list)!, pending.lastDeliveryAt(at))) missing.push(pending.seqAt(at));
    }
    return missing;
  }

  #covers({ pending }: Ledger['state'], at: number): boolean {
    const list = pending.deliveringNodesAt(at);
    const hasDeliveringNodes = list !== NO_DELIVERING_NODES && list !== NOT_RECEIVED;
    return pending.attemptsAt(at) > 0 && hasDeliveringNodes && pending.lastDeliveryAt(at) <= this.through;
  }

  #answersOf(list: string): (DeliveryReport | undefined)[] {
    return list.split(NODE_SEPARATOR).map((deliveringNode) => this.#reports.get(deliveringNode));
  }
}

function hasPassedNone(answers: readonly (DeliveryReport | undefined)[], consumerSeq: number): boolean {
  for (const answer of answers) if (answer === undefined || mayHavePassed(answer, consumerSeq)) return false;
  return true;
}
