/**
 * Finds deliveries that reached no client. They are checked when a leader is elected, and when its link to a node has
 * broken. The log names the witnesses of each, the nodes that were to pass it on (base/delivery/delivery-stamp.ts), and the
 * leader asks them. If none of them has seen a delivery, it is made again as the same attempt. If one of them is gone,
 * the ack wait decides.
 */
import type { Testimony } from '../../base/delivery/delivery-stamp.ts';
import { UnavailableError } from '../../base/errors.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { ArrivalCheck } from '../delivery/arrival-check.ts';
import { WITNESS_HOLD_MS, WITNESS_RETRY_MS } from '../time-limits.ts';
import type { WitnessPort } from '../types.ts';

export interface Checked {
  /** False if the check is settled, or no longer matters. */
  awaits(check: ArrivalCheck): boolean;
  /** Stops deliveries until `release` was called as often. */
  hold(): void;
  release(): void;
  testified(check: ArrivalCheck, witness: string, testimony: Testimony): void;
}

interface Question {
  readonly consumer: Checked;
  readonly check: ArrivalCheck;
}

export class WitnessInquiry {
  readonly #port: WitnessPort;
  readonly #runtime: Runtime;
  readonly #term: number;
  /** The questions that are not on their way, by witness. */
  readonly #unasked = new Map<string, Question[]>();

  constructor(port: WitnessPort, runtime: Runtime, term: number) {
    this.#port = port;
    this.#runtime = runtime;
    this.#term = term;
  }

  /** Call `ask` afterwards. */
  add(consumer: Checked, check: ArrivalCheck): void {
    for (const witness of check.unanswered) this.#keep(witness, { consumer, check });
  }

  /** Asks all witnesses that can be reached now. */
  ask(): void {
    for (const [witness, all] of [...this.#unasked]) {
      const questions = all.filter(({ consumer, check }) => consumer.awaits(check));
      const presence = this.#port.presenceOf(witness);
      this.#unasked.delete(witness);
      if (questions.length === 0) continue;
      if (presence === 'away') this.#unasked.set(witness, questions);
      else void this.#askOne(witness, questions, presence === 'responsive' ? questions : []);
    }
  }

  async #askOne(witness: string, questions: readonly Question[], holding: readonly Question[]): Promise<void> {
    const held = holding.map(({ consumer }) => consumer);
    const release = (): void => {
      for (const consumer of held.splice(0)) consumer.release();
    };
    for (const consumer of held) consumer.hold();
    const timer = this.#runtime.after(WITNESS_HOLD_MS, release);
    try {
      const ids = questions.map(({ check }) => check.consumerId);
      const answers = await this.#port.ask(witness, this.#term, ids);
      for (const [at, { consumer, check }] of questions.entries()) consumer.testified(check, witness, answers[at]!);
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      this.#runtime.after(WITNESS_RETRY_MS, () => {
        for (const question of questions) this.#keep(witness, question);
        this.ask();
      });
    } finally {
      timer.cancel();
      release();
    }
  }

  #keep(witness: string, question: Question): void {
    const questions = this.#unasked.get(witness);
    if (questions === undefined) this.#unasked.set(witness, [question]);
    else questions.push(question);
  }
}
