/**
 * Finds deliveries that reached no client. They are checked when a leader is elected, and when its link to a node has
 * broken. For each, the log names the nodes that were to pass it on (base/delivery/delivery-stamp.ts), and the
 * leader asks them. If none of them has seen a delivery, it is made again as the same attempt. If one of them is gone,
 * the ack wait decides.
 */
import type { DeliveryReport } from '../../base/delivery/delivery-stamp.ts';
import { UnavailableError } from '../../base/errors.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { ArrivalCheck } from '../delivery/arrival-check.ts';
import { ARRIVAL_HOLD_MS, ARRIVAL_RETRY_MS } from '../time-limits.ts';
import type { DeliveringNodePort } from '../types.ts';

export interface Checked {
  /** False if the check is settled, or no longer matters. */
  awaits(check: ArrivalCheck): boolean;
  /** Stops deliveries until `release` was called as often. */
  hold(): void;
  release(): void;
  nodeReported(check: ArrivalCheck, deliveringNode: string, report: DeliveryReport): void;
}

interface Question {
  readonly consumer: Checked;
  readonly check: ArrivalCheck;
}

export class ArrivalInquiry {
  readonly #port: DeliveringNodePort;
  readonly #runtime: Runtime;
  readonly #term: number;
  /** The questions that are not on their way, by delivering node. */
  readonly #unasked = new Map<string, Question[]>();

  constructor(port: DeliveringNodePort, runtime: Runtime, term: number) {
    this.#port = port;
    this.#runtime = runtime;
    this.#term = term;
  }

  /** Call `ask` afterwards. */
  add(consumer: Checked, check: ArrivalCheck): void {
    for (const deliveringNode of check.unanswered) this.#keep(deliveringNode, { consumer, check });
  }

  /** Asks all delivering nodes that can be reached now. */
  ask(): void {
    for (const [deliveringNode, all] of [...this.#unasked]) {
      const questions = all.filter(({ consumer, check }) => consumer.awaits(check));
      const presence = this.#port.presenceOf(deliveringNode);
      this.#unasked.delete(deliveringNode);
      if (questions.length === 0) continue;
      if (presence === 'away') this.#unasked.set(deliveringNode, questions);
      else void this.#askOne(deliveringNode, questions, presence === 'responsive' ? questions : []);
    }
  }

  async #askOne(deliveringNode: string, questions: readonly Question[], holding: readonly Question[]): Promise<void> {
    const held = holding.map(({ consumer }) => consumer);
    const release = (): void => {
      for (const consumer of held.splice(0)) consumer.release();
    };
    for (const consumer of held) consumer.hold();
    const timer = this.#runtime.after(ARRIVAL_HOLD_MS, release);
    try {
      const ids = questions.map(({ check }) => check.consumerId);
      const answers = await this.#port.ask(deliveringNode, this.#term, ids);
      for (const [at, { consumer, check }] of questions.entries())
        consumer.nodeReported(check, deliveringNode, answers[at]!);
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      this.#runtime.after(ARRIVAL_RETRY_MS, () => {
        for (const question of questions) this.#keep(deliveringNode, question);
        this.ask();
      });
    } finally {
      timer.cancel();
      release();
    }
  }

  #keep(deliveringNode: string, question: Question): void {
    const questions = this.#unasked.get(deliveringNode);
    if (questions === undefined) this.#unasked.set(deliveringNode, [question]);
    else questions.push(question);
  }
}
