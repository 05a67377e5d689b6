/**
 * Collects what a rollout has found, and counts what it has checked and what it has excused.
 *
 * A lost job or a missing key is never excused. A run of five seeds or more fails if over a third of its steps need an
 * excuse that is not among the usual ones.
 */
import { waitFor } from '../harness/wait-for.ts';
import { timeOfDay } from '../rig/steady-client.ts';

/** Longer than the 90 s after which a push reader has missed its heartbeats, so that the library speaks first. */
const PATIENCE_MS = 120_000;
const NOTED_WAIT_MS = 4000;

export type Fault =
  | 'lost job'
  | 'repeated job'
  | 'wrong key list'
  | 'wrong result'
  | 'failed call'
  | 'missed heartbeats'
  | 'no handover'
  | 'unplanned election'
  | 'logged exception'
  | 'no progress';

/**
 * All that the model lets pass. Each case needs a cause at that node and that moment: the test has stopped the node, or
 * has measured that it was held up. The comments name the pages of the manual that allow it.
 */
export const EXCUSES = {
  // clients.md
  oldRevisions: 'a listing had old revisions after its own node had stopped',
  // clients.md, "Libraries that need help"
  stall: 'an ordered consumer asked for too little after its own node had stopped, and missed heartbeats',
  // clients.md, "Libraries that need help"
  noPull: 'a reader did not pull again after its own node had stopped, and missed heartbeats',
  // rare-cases.md, "Deliveries"
  repeatAfterMove: "a job came again after its worker's node had stopped",
  // guarantees.md, "Delivery to consumers"
  repeatAfterOutage: 'a job came again after an outage of its stream or its node',
  // operations.md, "Restart a node"
  timeout: 'a request timed out that was open while its own node stopped',
  // The machine's doing: no promise of an orderly handover holds for a node that doesn't run.
  stopInHoldUp: 'a node stopped as a leader while a node was held up',
  timeoutInHoldUp: 'a request timed out while a node was held up for half of its time',
  electionInHoldUp: 'a follower held a pre-vote after it or its leader was held up',
} as const;

export type Excuse = keyof typeof EXCUSES;

/** The usual excuses: a move disturbs work that is under way, or a busy machine causes a harmless pre-vote. */
const USUAL_EXCUSES = new Set<Excuse>(['oldRevisions', 'repeatAfterMove', 'electionInHoldUp']);

export interface Finding {
  readonly fault: Fault;
  readonly text: string;
}

export class Counts<Key extends string = string> extends Map<Key, number> {
  add(key: Key, count = 1): void {
    this.set(key, (this.get(key) ?? 0) + count);
  }

  override toString(): string {
    return this.size === 0 ? 'none' : Array.from(this, ([key, count]) => `${key}: ${count}`).join('; ');
  }
}

export class Verdict {
  readonly findings: Finding[] = [];
  readonly checked = new Counts();
  readonly excused = new Counts();
  /** The steps that have needed an excuse that should be rare. */
  readonly excusedSteps = new Set<string>();
  /** Names the current step in findings. */
  during = 'set-up';
  readonly #log: ((text: string) => void) | undefined;

  constructor(log: ((text: string) => void) | undefined) {
    this.#log = log;
  }

  /** Adds a line to the verbose output. */
  note(text: string): void {
    this.#log?.(`${timeOfDay(performance.now())} ${text}`);
  }

  /** Waits for a reader or a worker. The verbose output names a long wait while it lasts. */
  async waitFor(what: string, probe: () => Promise<boolean> | boolean): Promise<void> {
    const timer = setInterval(() => {
      this.note(`still waiting for ${what}`);
    }, NOTED_WAIT_MS);
    try {
      await waitFor(what, probe, PATIENCE_MS);
    } finally {
      clearInterval(timer);
    }
  }

  find(fault: Fault, text: string): void {
    this.note(`${fault}: ${text}`);
    this.findings.push({ fault, text: `${this.during}: ${fault}: ${text}` });
  }

  /** Counts the excuse if there is one, and otherwise a finding. */
  findUnless(excuse: Excuse | undefined, fault: Fault, text: string): void {
    if (excuse === undefined) {
      this.find(fault, text);
      return;
    }
    this.note(`excused: ${fault}: ${text}`);
    this.excused.add(EXCUSES[excuse]);
    if (!USUAL_EXCUSES.has(excuse)) this.excusedSteps.add(this.during);
  }
}

export interface Difference {
  readonly missing: number;
  /** Items that were not expected, and repeats. */
  readonly surplus: number;
  readonly text: string;
}

/** Returns undefined if both lists have the same items in the same order. */
export function differenceOf(got: readonly string[], expected: readonly string[]): Difference | undefined {
  let at = 0;
  while (at < expected.length && got[at] === expected[at]) at++;
  if (at === expected.length && at === got.length) return undefined;
  const [distinct, wanted] = [new Set(got), new Set(expected)];
  const missing = expected.filter((item) => !distinct.has(item)).length;
  const unexpected = [...distinct].filter((item) => !wanted.has(item)).length;
  const repeats = got.length - distinct.size;
  const counts = `${missing} of ${expected.length} are missing, ${unexpected} don't belong, and ${repeats} are repeats`;
  const first = `item ${at + 1} is ${got[at] ?? 'the end'} instead of ${expected[at] ?? 'the end'}`;
  return { missing, surplus: unexpected + repeats, text: `${counts}; ${first}` };
}
