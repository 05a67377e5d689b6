/**
 * The condition of a replica's state on this node, and the events that change it. Whether the replica counts towards a
 * quorum is another matter: that is a promise to the others, which the core and the disk keep (`repairing`).
 */
import { invariant } from '../../base/errors.ts';

export type Condition =
  /** The state is read from the disk, at a start or after it was given up. The group takes no inputs. */
  | 'loading'
  /** As `loading`, but the state was distrusted meanwhile, and is given up as soon as it is there. */
  | 'loadingInVain'
  /** Entries are applied, and checkpoints taken. */
  | 'sound'
  /** A leader's checkpoint is written, and then restored. Readers still see the old state. */
  | 'installing'
  /** The state is not trustworthy. The group waits until its disk says so, and then loads what is left. */
  | 'discarding'
  | 'closed';

export type ConditionEvent = 'load' | 'loaded' | 'install' | 'installed' | 'distrust' | 'close';

/**
 * An event that is missing in a row can't happen there. `installed` ends only an installation: one that a loss has
 * overtaken must not make the replica sound.
 */
const NEXT: Readonly<Record<Condition, Partial<Record<ConditionEvent, Condition>>>> = {
  loading: { load: 'loading', loaded: 'sound', installed: 'loading', distrust: 'loadingInVain' },
  loadingInVain: { load: 'loading', loaded: 'discarding', installed: 'loadingInVain' },
  sound: { load: 'loading', loaded: 'sound', install: 'installing', installed: 'sound', distrust: 'discarding' },
  installing: {
    load: 'loading',
    loaded: 'installing',
    install: 'installing',
    installed: 'sound',
    distrust: 'discarding',
  },
  discarding: { load: 'loading', loaded: 'discarding', install: 'discarding', installed: 'discarding' },
  closed: {},
};

export class ReplicaCondition {
  #now: Condition = 'loading';

  get now(): Condition {
    return this.#now;
  }

  get takesInputs(): boolean {
    return this.#now === 'sound' || this.#now === 'installing' || this.#now === 'discarding';
  }

  get isDistrusted(): boolean {
    return this.#now === 'discarding' || this.#now === 'loadingInVain';
  }

  /** Work that was in flight may still end after the group was closed, and changes nothing then. */
  note(event: ConditionEvent): void {
    const next = event === 'close' || this.#now === 'closed' ? 'closed' : NEXT[this.#now][event];
    invariant(next !== undefined, `a replica that is ${this.#now} can't have the event ${event}`);
    this.#now = next;
  }
}
