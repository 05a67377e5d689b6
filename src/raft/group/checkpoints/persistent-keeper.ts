/**
 * Writes the data that an in-memory group keeps on disk besides its term and vote: its latest membership, and the
 * persistent pages of its state machine (see `StateMachine.takePersistentPages`).
 */
import { NO_ACTIONS, type Actions } from '../actions.ts';
import type { Applier } from '../applier.ts';
import { sameMembership } from '../../core/membership.ts';
import type { Membership } from '../../../storage/format/index.ts';
import type { GroupView } from '../group-view.ts';
import type { GroupStorage } from '../../../storage/index.ts';
import type { StateMachine } from '../../types.ts';

export interface PersistentGroup {
  readonly name: string;
  readonly storage: GroupStorage;
  readonly machine: StateMachine;
  readonly applier: Applier;
  /** The membership at start, which is stored already. */
  readonly membership: Membership;
}

export class PersistentKeeper {
  readonly #group: PersistentGroup;
  #membership: Membership;
  #written = Promise.resolve();

  constructor(group: PersistentGroup) {
    this.#group = group;
    this.#membership = group.membership;
  }

  /** Resolves when the persistent pages of everything applied so far are on disk. */
  get written(): Promise<void> {
    return this.#written;
  }

  /** Stores a new membership, before this node makes promises under it: the log doesn't survive a restart. */
  keepMembership(membership: Membership): Actions {
    const { name, storage } = this.#group;
    if (sameMembership(membership, this.#membership)) return NO_ACTIONS;
    this.#membership = membership;
    return [
      {
        kind: 'write',
        change: (batch) => {
          storage.putInfo(batch, { name, storage: 'memory', membership });
        },
      },
    ];
  }

  /** Writes the persistent pages that changed, as of the entry applied last. */
  keepPages(group: GroupView): Actions {
    const { storage, machine, applier } = this.#group;
    const changes = machine.takePersistentPages?.();
    const point = changes && group.core.snapshotPoint(applier.lastApplied);
    if (changes === undefined || point === undefined) return NO_ACTIONS;
    const { index, term, checksum } = point;
    const { promise, resolve: written }: PromiseWithResolvers<void> = Promise.withResolvers();
    this.#written = promise;
    return [
      {
        kind: 'write',
        change: (batch) => {
          storage.persistent.put(batch, { index, term, checksum }, changes);
        },
        durable: () => {
          written();
          return NO_ACTIONS;
        },
      },
    ];
  }

  /** The state machine was restored from the stored pages: they need not be written again. */
  restored(): void {
    this.#group.machine.takePersistentPages?.();
  }
}
