/**
 * Finds deliveries that reached no client. They are checked when a leader is elected, and when its link to a node has
 * broken. The log names the couriers of each, the nodes that were to pass it on (base/delivery/delivery-stamp.ts), and the
 * leader asks them. If none of them has seen a delivery, it is made again as the same attempt. If one of them is gone,
 * the ack wait decides.
 */
import type { CourierReport } from '../../base/delivery/delivery-stamp.ts';
import { UnavailableError } from '../../base/errors.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { ArrivalCheck } from '../delivery/arrival-check.ts';
import { COURIER_HOLD_MS, COURIER_RETRY_MS } from '../time-limits.ts';
import type { CourierPort } from '../types.ts';

export interface Checked {
  /** False if the check is settled, or no longer matters. */
  awaits(check: ArrivalCheck): boolean;
  /** Stops deliveries until `release` was called as often. */
  hold(): void;
  release(): void;
  courierReported(check: ArrivalCheck, courier: string, report: CourierReport): void;
}

interface Question {
  readonly consumer: Checked;
  readonly check: ArrivalCheck;
}

export class CourierInquiry {
  readonly #port: CourierPort;
  readonly #runtime: Runtime;
  readonly #term: number;
  /** The questions that are not on their way, by courier. */
  readonly #unasked = new Map<string, Question[]>();

  constructor(port: CourierPort, runtime: Runtime, term: number) {
    this.#port = port;
    this.#runtime = runtime;
    this.#term = term;
  }

  /** Call `ask` afterwards. */
  add(consumer: Checked, check: ArrivalCheck): void {
    for (const courier of check.unanswered) this.#keep(courier, { consumer, check });
  }

  /** Asks all couriers that can be reached now. */
  ask(): void {
    for (const [courier, all] of [...this.#unasked]) {
      const questions = all.filter(({ consumer, check }) => consumer.awaits(check));
      const presence = this.#port.presenceOf(courier);
      this.#unasked.delete(courier);
      if (questions.length === 0) continue;
      if (presence === 'away') this.#unasked.set(courier, questions);
      else void this.#askOne(courier, questions, presence === 'responsive' ? questions : []);
    }
  }

  async #askOne(courier: string, questions: readonly Question[], holding: readonly Question[]): Promise<void> {
    const held = holding.map(({ consumer }) => consumer);
    const release = (): void => {
      for (const consumer of held.splice(0)) consumer.release();
    };
    for (const consumer of held) consumer.hold();
    const timer = this.#runtime.after(COURIER_HOLD_MS, release);
    try {
      const ids = questions.map(({ check }) => check.consumerId);
      const answers = await this.#port.ask(courier, this.#term, ids);
      for (const [at, { consumer, check }] of questions.entries())
        consumer.courierReported(check, courier, answers[at]!);
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      this.#runtime.after(COURIER_RETRY_MS, () => {
        for (const question of questions) this.#keep(courier, question);
        this.ask();
      });
    } finally {
      timer.cancel();
      release();
    }
  }

  #keep(courier: string, question: Question): void {
    const questions = this.#unasked.get(courier);
    if (questions === undefined) this.#unasked.set(courier, [question]);
    else questions.push(question);
  }
}
