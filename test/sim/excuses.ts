/**
 * Ties each harm that a checker may excuse to the troubles that earn it. The simulator notes what it does to the
 * servers, and a harm is a violation unless such a trouble met the work in question. Each use of an excuse is counted.
 *
 * Once the balancer has had its first period, there may be a handover at any time. A brief pause of a disk, a reload
 * and a clock that jumps excuse nothing. Every fault that is no stall, restart or handover is a failure, and so is
 * nearly every rare event. A failure counts for the rest of the run, and for all streams.
 */
import type { History } from './history.ts';
import type { VirtualTime } from './virtual-time.ts';

/** The troubles, and for how long each still counts after its end. A brief pause of a disk is none of them. */
const AFTERMATH_MS = {
  /** A process, a link or a disk fails, or a majority is away. The recovery has its own deadline. */
  failure: Infinity,
  /** A disk is slow, or stands still for longer than a leader's patience. */
  stall: 5000,
  /** One node of a healthy cluster stops in order, and starts again. */
  restart: 2000,
  /** In such a restart, a stream with two replicas has no majority, and its leader can't finish its open entries. */
  'lost quorum': 0,
  /** A leader is asked to step down, by an operator or by the balancer. */
  handover: 2000,
};

export type Trouble = keyof typeof AFTERMATH_MS;

/**
 * The manual states each of these: the first three in docs/rare-cases.md, a failed publish in docs/operations.md
 * ("Restart a node"), and the others in docs/guarantees.md ("When a node fails"). A skipped delivery is one of a durable
 * consumer without acks. It and a missing republish are judged only for a client that has kept its connection.
 */
const EARNED_BY = {
  'skipped delivery': ['failure', 'lost quorum'],
  'lost core message': ['failure'],
  'missing republish': ['failure', 'lost quorum'],
  'failed publish': ['failure', 'stall', 'restart'],
  'failed call': ['failure', 'stall', 'restart', 'handover'],
  'abandoned batch': ['failure', 'stall', 'restart', 'handover'],
  'abandoned transfer': ['failure', 'stall', 'restart', 'handover'],
  'change of leader': ['failure', 'stall', 'restart', 'handover'],
} satisfies Record<string, readonly Trouble[]>;

export type Harm = keyof typeof EARNED_BY;

export class Excuses {
  /** False while faults may go unnoted, as in a scenario. Then no harm is judged here. */
  areNeeded = false;
  readonly #time: VirtualTime;
  readonly #history: History;
  readonly #lasting: Trouble[] = [];
  readonly #countsUntilMs = new Map<Trouble, number>();

  constructor(time: VirtualTime, history: History) {
    this.#time = time;
    this.#history = history;
  }

  /** Notes a trouble that takes only a moment. */
  note(trouble: Trouble): void {
    this.#countsUntilMs.set(trouble, this.#time.nowMs + AFTERMATH_MS[trouble]);
  }

  /** Notes a trouble that lasts from now on. */
  begin(trouble: Trouble): void {
    this.#lasting.push(trouble);
  }

  /** Notes a trouble that lasts while `fault` runs. */
  async during<T>(trouble: Trouble, fault: () => Promise<T>): Promise<T> {
    this.begin(trouble);
    const result = await fault();
    this.#lasting.splice(this.#lasting.indexOf(trouble), 1);
    this.note(trouble);
    return result;
  }

  /** Judges a harm to work that began at `sinceMs`. `what` describes it. */
  judge(harm: Harm, sinceMs: number, what: string): void {
    if (!this.areNeeded) return;
    const earning = EARNED_BY[harm].find(
      (trouble) => this.#lasting.includes(trouble) || (this.#countsUntilMs.get(trouble) ?? -1) >= sinceMs,
    );
    if (earning === undefined) this.#history.violation(`${what}, and no fault excuses this ${harm}`);
    else this.#history.count(`excuse: ${harm} in a ${earning}`);
  }
}
