/**
 * The condition of a replica on this node, and the events that change it: whether its state can be used, and what is
 * known about its log. Whether it counts towards a quorum is another matter. That is a promise to the others, which the
 * core and the disk keep (`repairing`).
 */
import { invariant } from '../../base/errors.ts';

export type StateCondition =
  /** The state is read from the disk, at a start or after it was given up. The group takes no inputs. */
  | 'loading'
  /** Entries are applied, and checkpoints taken. */
  | 'sound'
  /** The core has accepted a leader's checkpoint, which is written and then restored. Readers see the old state. */
  | 'installing'
  /** The state is not trustworthy. The group waits until its disk says so, and then loads what is left. */
  | 'discarding'
  | 'closed';

export type StateEvent = 'load' | 'install' | 'restored' | 'restoreFailed' | 'distrust';

/**
 * An event that is missing in a row can't happen there. Only its own end follows a load or an installation, so the state
 * machine is never restored twice at a time.
 */
const NEXT_STATE: Record<Exclude<StateCondition, 'closed'>, Partial<Record<StateEvent, StateCondition>>> = {
  loading: { restored: 'sound', restoreFailed: 'discarding' },
  sound: { load: 'loading', install: 'installing', distrust: 'discarding' },
  installing: { restored: 'sound', restoreFailed: 'discarding' },
  discarding: { load: 'loading' },
};

/** Unless the log is `whole`, a replica that becomes the leader gives its history a new identity. */
export type LogCondition =
  | 'whole'
  /** Committed entries may be missing that no other replica has either. */
  | 'mayLackEnd'
  /** The checkpoint or a part of the log is known to be lost. */
  | 'damaged';

export type LogEvent =
  /** The disk may have lost its last writes, or a rescue has chosen this replica. */
  | 'doubt'
  | 'damage'
  /** A rescue has given the log up, with its damage. */
  | 'voided'
  /** A second reading has found no damage. */
  | 'readWhole'
  /** The replica counts towards the quorum, which means that any repair has ended. */
  | 'counts'
  /** The replica has applied everything that a leader had committed. */
  | 'caughtUp';

/** An event that is missing in a row changes nothing there. */
const NEXT_LOG: Record<LogCondition, Partial<Record<LogEvent, LogCondition>>> = {
  whole: { doubt: 'mayLackEnd', damage: 'damaged' },
  mayLackEnd: { damage: 'damaged', caughtUp: 'whole' },
  damaged: { voided: 'mayLackEnd', readWhole: 'mayLackEnd', counts: 'whole', caughtUp: 'whole' },
};

export class ReplicaCondition {
  #state: StateCondition = 'loading';
  #log: LogCondition = 'whole';
  #hasCaughtUp = false;
  /** True while this replica can't read a record that only the former disks of emptied voters may have. */
  isDamagedSurvivor = false;
  readonly #waiting: (() => void)[] = [];

  get state(): StateCondition {
    return this.#state;
  }

  get log(): LogCondition {
    return this.#log;
  }

  /** False if the replica has not been current since it was opened. Its disk may then be an older copy, unnoticed. */
  get hasCaughtUp(): boolean {
    return this.#hasCaughtUp;
  }

  get takesInputs(): boolean {
    return this.#state !== 'loading' && this.#state !== 'closed';
  }

  /** Work that was in flight may still end after the group was closed, and changes nothing then. */
  note(event: StateEvent): void {
    if (this.#state === 'closed') return;
    const next = NEXT_STATE[this.#state][event];
    invariant(next !== undefined, `a replica that is ${this.#state} can't have the event ${event}`);
    this.#enter(next);
  }

  noteOfLog(event: LogEvent): void {
    this.#log = NEXT_LOG[this.#log][event] ?? this.#log;
    this.#hasCaughtUp ||= event === 'caughtUp';
  }

  close(): void {
    this.#enter('closed');
  }

  /** Resolves after the next change of `state`. */
  changed(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  #enter(state: StateCondition): void {
    this.#state = state;
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}
