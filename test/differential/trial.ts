/**
 * Runs one program on two sides in lockstep. After each step it compares the answers, and then the states until they
 * agree: a server may remove or count messages a moment after it has answered.
 *
 * The states must agree within 6 s, and at the end so must all stored messages.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { compare, type Mismatch } from './comparison.ts';
import type { Evidence, KnownDifference, PastStep } from './known/index.ts';
import { SKIPPED, type Performer } from './performer.ts';
import type { Program, Step } from './program.ts';
import { NO_STREAM, readState, type State } from './state.ts';

/** Pauses between two looks at states that differ. */
const PAUSES_MS = [5, 20, 100, 400, 1500, 4000];
/** A known difference of states is accepted after this many pauses, when the sides have had time to settle. */
const PAUSES_BEFORE_KNOWN = 3;
const READS_ONLY: ReadonlySet<Step['kind']> = new Set(['get', 'directGet', 'info']);

export interface Finding {
  /** The position of the step after which the sides differed; undefined: the messages at the end differ. */
  readonly position: number | undefined;
  readonly of: Evidence['of'] | 'messages' | 'failure';
  readonly mismatches: readonly Mismatch[];
}

export interface Outcome {
  readonly program: Program;
  /** Steps that were carried out and compared. */
  readonly steps: number;
  readonly known: readonly KnownDifference[];
  /** True if a known difference left the sides in different states before the last step. */
  readonly isCutShort: boolean;
  readonly finding: Finding | undefined;
}

export interface TrialOptions {
  readonly ours: Performer;
  readonly theirs: Performer;
  readonly rules: readonly KnownDifference[];
  /** Resolves when the servers have been restarted. */
  readonly restart: () => Promise<void>;
}

export class Trial {
  readonly #program: Program;
  readonly #options: TrialOptions;
  readonly #past: PastStep[] = [];
  readonly #known = new Set<KnownDifference>();
  /** Our state after the last step. */
  #state: State = NO_STREAM;
  #hasDiverged = false;

  constructor(program: Program, options: TrialOptions) {
    this.#program = program;
    this.#options = options;
  }

  async run(): Promise<Outcome> {
    const finding = await this.#findDifference();
    await this.#onBoth((side) => side.removeStreams());
    const known = [...this.#known];
    return { program: this.#program, steps: this.#past.length, known, isCutShort: this.#hasDiverged, finding };
  }

  async #findDifference(): Promise<Finding | undefined> {
    for (const { position, step } of this.#program.steps) {
      const found = await this.#take(step).catch((error: unknown) => failureOf(error));
      if (found !== undefined) return { position, ...found };
      if (this.#hasDiverged) return undefined;
    }
    const mismatches = compare(...(await this.#onBoth((side) => side.contents())));
    return mismatches.length === 0 ? undefined : { position: undefined, of: 'messages', mismatches };
  }

  async #take(step: Step): Promise<Omit<Finding, 'position'> | undefined> {
    const before = this.#state;
    const [answer, theirAnswer] = await this.#onBoth((side) => side.perform(step, before));
    if (answer === SKIPPED && theirAnswer === SKIPPED) return undefined;
    if (step.kind === 'restart') await this.#options.restart();
    const now = { step, before, answer };
    const evidence = { ...now, theirAnswer, past: [...this.#past], after: before };
    this.#past.push(now);
    const wrong = this.#judge({ ...evidence, of: 'answer' }, compare(answer, theirAnswer));
    if (wrong.length > 0) return { of: 'answer', mismatches: wrong };
    if (this.#hasDiverged || READS_ONLY.has(step.kind)) return undefined;
    const mismatches = await this.#compareStates({ ...evidence, of: 'state' });
    return mismatches.length === 0 ? undefined : { of: 'state', mismatches };
  }

  async #compareStates(evidence: Evidence): Promise<Mismatch[]> {
    for (let pauses = 0; ; pauses++) {
      const [after, theirs] = await this.#onBoth((side) => readState(side.session));
      this.#state = after;
      const mismatches = compare(after, theirs);
      const rules = mismatches.map((mismatch) => this.#ruleFor({ ...evidence, after }, mismatch));
      const isHarmless = rules.every((rule) => rule?.diverges === false);
      const isKnown = pauses >= PAUSES_BEFORE_KNOWN && rules.every((rule) => rule !== undefined);
      const pauseMs = PAUSES_MS[pauses];
      if (isHarmless || isKnown || pauseMs === undefined) return this.#judge({ ...evidence, after }, mismatches);
      await delay(pauseMs);
    }
  }

  /** Notes the known differences, and returns the mismatches that no rule explains. */
  #judge(evidence: Evidence, mismatches: readonly Mismatch[]): Mismatch[] {
    return mismatches.filter((mismatch) => {
      const rule = this.#ruleFor(evidence, mismatch);
      if (rule === undefined) return true;
      this.#known.add(rule);
      this.#hasDiverged ||= rule.diverges;
      return false;
    });
  }

  #ruleFor(evidence: Evidence, mismatch: Mismatch): KnownDifference | undefined {
    return this.#options.rules.find((rule) => rule.explains(mismatch, evidence));
  }

  #onBoth<T>(work: (side: Performer) => Promise<T>): Promise<[ours: T, theirs: T]> {
    return Promise.all([work(this.#options.ours), work(this.#options.theirs)]);
  }
}

/** A step failed on one side, for example because a copy did not catch up. */
function failureOf(error: unknown): Omit<Finding, 'position'> {
  return { of: 'failure', mismatches: [{ path: '', ours: String(error), theirs: undefined }] };
}
