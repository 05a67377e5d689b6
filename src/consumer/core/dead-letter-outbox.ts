/**
 * Tracks the messages that a consumer has marked as dead, and releases each for its dead letter once that state is
 * committed. If the letter were sent earlier, the next leader could deliver a message that is already in the
 * dead-letter stream.
 */
import type { Ledger } from '../state/ledger.ts';
import type { DeadMessage } from '../types.ts';
import type { ConsumerEffects } from './effects.ts';

/** Maximum number of dead messages that one progress entry takes back. */
const MAX_UNMARKED = 4096;
/** Maximum number of advisories for one removal of many messages. The last one counts the others. */
const MAX_ADVISORIES = 1000;

export class DeadLetterOutbox {
  readonly #ledger: Ledger;
  readonly #effects: ConsumerEffects;
  /** Dead messages that `take` has not returned yet, in the order in which they died and are committed. */
  readonly #untaken: number[] = [];

  /** Starts with all dead messages that the ledger has. */
  constructor(ledger: Ledger, effects: ConsumerEffects) {
    this.#ledger = ledger;
    this.#effects = effects;
    for (const { seq } of ledger.state.jobs?.dead ?? []) this.#untaken.push(seq);
    ledger.onDead = (seq) => this.#untaken.push(seq);
  }

  /** Asks for a call of `take` if a further dead message is committed. Call it after each record. */
  offer(): void {
    const [seq] = this.#untaken;
    if (seq !== undefined && !this.#awaitsCommit(seq)) this.#effects.deadLetters = true;
  }

  /** Returns each dead message once, when it is committed as dead, in the order in which they died. */
  take(): DeadMessage[] {
    const waiting = this.#untaken.findIndex((seq) => this.#awaitsCommit(seq));
    const seqs = this.#untaken.splice(0, waiting < 0 ? Infinity : waiting);
    return seqs.flatMap((seq) => this.#ledger.state.jobs?.dead.get(seq) ?? []);
  }

  close(): void {
    this.#ledger.onDead = undefined;
  }

  #awaitsCommit(seq: number): boolean {
    const { state, replicated } = this.#ledger;
    return state.isDead(seq) && !replicated.isDead(seq);
  }
}

/**
 * Turns dead messages of a consumer whose dead letters were switched off into ordinary ones: done if
 * terminated, otherwise out of attempts. Call it again after each record.
 */
export function unmarkDead(ledger: Ledger): void {
  let left = MAX_UNMARKED;
  for (const { seq, reason } of ledger.state.jobs?.dead ?? []) {
    if (left-- === 0) return;
    if (reason === 'term') ledger.endDead(seq);
    else ledger.exhaust(seq);
  }
}

/** Reports dead messages that leave the stream before their dead letters are stored. */
export function adviseLost(messages: Iterable<DeadMessage>, effects: ConsumerEffects): void {
  const named: DeadMessage[] = [];
  let unnamed = 0;
  for (const message of messages) {
    if (named.length < MAX_ADVISORIES) named.push(message);
    else unnamed++;
  }
  for (const message of named) {
    effects.advise({ kind: 'deadLetterLost', message, further: message === named.at(-1) ? unnamed : 0 });
  }
}
