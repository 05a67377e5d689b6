/**
 * Turns the diagnoses of single beats into a steady verdict: a node is fit, unfit, or recovering. It falls ill quickly
 * and recovers slowly, the more slowly the more often it relapses, so that leaderships don't wander. None of this is
 * stored: a restarted node is fit.
 */
import type { NodeId } from '../../base/brand.ts';
import { type Logger, logSentence } from '../../base/logger.ts';
import { SECOND_MS } from '../../base/time/units.ts';
import { CUT_LINK_MS, FIRST_RECOVERY_MS, LONGEST_RECOVERY_MS, SYMPTOM_FREE_MS } from '../time-limits.ts';
import type { Diagnosis } from './diagnosis.ts';
import type { Ailment, Verdict } from './vitals.ts';

const NO_NODES: readonly NodeId[] = [];

const CAUSES: Readonly<Record<Ailment, string>> = {
  diskStalled: 'its disk has stalled',
  diskSlow: 'its disk is far slower than those of its peers',
  starved: 'it gets too little processor time',
  linksLate: 'its network loses or delays packets',
  linkCut: 'it has no link to',
};

/** Returns the cause as the end of a sentence about the node. */
export function describeAilment(ailment: Ailment, cutFrom: readonly NodeId[]): string {
  return ailment === 'linkCut' ? `${CAUSES.linkCut} ${cutFrom.join(', ')}, which other nodes reach` : CAUSES[ailment];
}

export class SickLeave implements Verdict {
  ailment: Ailment | undefined;
  isRecovering = false;
  cutFrom = NO_NODES;
  /** The better peers at the latest beat. Empty as soon as the symptom has gone, although the node is still unfit. */
  betterPeers = NO_NODES;
  /** True if the latest symptom had better peers. */
  isWorseOff = false;
  readonly #logger: Logger;
  #unfitSinceMs: number | undefined;
  #symptomAtMs = -Infinity;
  #cutSinceMs: number | undefined;
  #recoveryMs = FIRST_RECOVERY_MS;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Call it with every beat. */
  note(diagnosis: Diagnosis | undefined, nowMs: number): void {
    // Nodes notice at different moments that a peer has come or gone.
    this.#cutSinceMs = diagnosis?.ailment === 'linkCut' ? (this.#cutSinceMs ?? nowMs) : undefined;
    const isTooEarly = this.#cutSinceMs !== undefined && nowMs - this.#cutSinceMs < CUT_LINK_MS;
    if (diagnosis === undefined || isTooEarly) this.#noteWell(nowMs);
    else this.#noteSick(diagnosis, nowMs);
  }

  /** The node had a fault that concerns only some groups. It keeps the others, but is given no more for a while. */
  noteIncident(nowMs: number): void {
    if (this.#unfitSinceMs !== undefined) return;
    this.isRecovering = true;
    this.#symptomAtMs = nowMs;
  }

  #noteSick({ ailment, betterPeers, cutFrom = NO_NODES }: Diagnosis, nowMs: number): void {
    if (this.#unfitSinceMs === undefined) {
      const isRelapse = nowMs - this.#symptomAtMs < LONGEST_RECOVERY_MS + this.#recoveryMs;
      this.#recoveryMs = isRelapse ? Math.min(2 * this.#recoveryMs, LONGEST_RECOVERY_MS) : FIRST_RECOVERY_MS;
      this.#unfitSinceMs = nowMs;
      const sentence = `This server is unfit to lead: ${describeAilment(ailment, cutFrom)}`;
      this.#logger.warn(logSentence(sentence, { cause: ailment }), 'node.unfit');
    }
    this.ailment = ailment;
    this.isRecovering = false;
    this.cutFrom = cutFrom;
    this.betterPeers = betterPeers;
    this.isWorseOff = betterPeers.length > 0;
    this.#symptomAtMs = nowMs;
  }

  #noteWell(nowMs: number): void {
    this.betterPeers = NO_NODES;
    const wellMs = nowMs - this.#symptomAtMs;
    if (this.#unfitSinceMs !== undefined && wellMs >= SYMPTOM_FREE_MS) {
      const seconds = Math.round((nowMs - this.#unfitSinceMs) / SECOND_MS);
      this.#logger.info(logSentence(`This server is well again, after ${seconds} s`, { seconds }), 'node.wellAgain');
      this.#unfitSinceMs = undefined;
      this.isRecovering = true;
      this.cutFrom = NO_NODES;
    }
    if (wellMs < this.#recoveryMs) return;
    this.ailment = undefined;
    this.isRecovering = false;
  }
}
