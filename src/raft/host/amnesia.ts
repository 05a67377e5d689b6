/**
 * Restricts voting and leading while this node may have lost data that it had acknowledged, or votes that it had cast.
 * The restriction ends when its peers have ruled that out; peers.ts explains how they do.
 */
import type { NodeId } from '../../base/brand.ts';
import { StorageError } from '../../base/errors.ts';
import type { Logger } from '../../base/logger.ts';
import { isMajority } from '../../base/majority.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { CoreOptions } from '../core/input.ts';
import type { Membership } from '../../storage/format/index.ts';
import type { Loss } from '../group/repair/fork-status.ts';
import { AWAIT_ALL_MS } from '../time-limits.ts';
import type { Peers } from './peers.ts';
import { emptyState, type NodeStorage, type RecoveredGroup } from '../../storage/index.ts';
import type { GroupId, GroupOptions } from '../types.ts';

export interface AmnesiaOptions {
  readonly peers: Peers;
  readonly storage: NodeStorage;
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** Runs a write when no other one is in progress. */
  readonly exclusively: (write: () => Promise<void>) => Promise<void>;
  /** Called when every stored group is marked as repairing, on disk. */
  readonly marked: (loss: Loss) => void;
}

export class Amnesia {
  readonly #options: AmnesiaOptions;
  readonly #node: NodeId;
  /** Journal counter up to which promises were lost: a peer remembers them, or the disk index lost some. */
  #counter: number | undefined;
  /** True while the groups are being marked as repairing after a loss was found. */
  #marking = false;
  readonly #awaitsAllUntilMs: number;

  constructor(options: AmnesiaOptions) {
    const { storage } = options;
    this.#options = options;
    this.#node = storage.node;
    this.#awaitsAllUntilMs = storage.expectsLoss ? options.runtime.monotonicMs() + AWAIT_ALL_MS : -Infinity;
    if (storage.isSalvaged) this.#counter = storage.startCounter;
  }

  /** True if a majority of each set, including this node, has confirmed that this node has forgotten nothing. */
  mayVote(voterSets: readonly (readonly NodeId[])[]): boolean {
    return !this.#marking && this.#remembers(voterSets);
  }

  /**
   * True if this node may send entries to a follower, and act on its replies. Until `peer` has said what it remembers, this node may lead on a
   * rolled-back disk, and would replace entries of which `peer` has the last copy.
   */
  mayLead(peer: NodeId): boolean {
    return !this.#marking && this.#options.peers.hasAnswered(peer);
  }

  /** False until the groups know of a loss that was found. A leader could overwrite a history of their own. */
  get mayFollow(): boolean {
    return !this.#marking;
  }

  /** True if a group that is not stored may have been lost with a disk. */
  mayHaveHeld(group: GroupId): boolean {
    return this.#options.storage.lostGroups.mayInclude(group);
  }

  #remembers(voterSets: readonly (readonly NodeId[])[]): boolean {
    const awaitsAll = this.#options.runtime.monotonicMs() < this.#awaitsAllUntilMs;
    const confirms = (voter: NodeId): boolean => voter === this.#node || this.#options.peers.hasAnswered(voter);
    return voterSets.every((voters) => (awaitsAll ? voters.every(confirms) : isMajority(voters, confirms)));
  }

  /**
   * The initial state of a group's core. A leader agreed on in advance has every member's vote in term 1, given once. A
   * node that may have given that vote before must not give it again, and a node that lost its memory can't assume that
   * a group from before the loss is new.
   */
  stateOf(
    { id, bootstrap: { firstLeader } }: GroupOptions,
    recovered: RecoveredGroup | undefined,
    membership: Membership,
  ): CoreOptions['state'] {
    if (recovered !== undefined) {
      return {
        kind: 'recovered',
        state: recovered.state,
        repairing: recovered.repairing || recovered.cut !== undefined,
      };
    }
    const others = membership.voters.filter((voter) => voter !== this.#node);
    const joins = membership.voters.length === 0;
    if (joins || (this.mayHaveHeld(id) && others.length > 0)) {
      return { kind: 'recovered', state: emptyState(membership), repairing: true };
    }
    return { kind: 'created', membership, firstLeader: this.#remembers([membership.voters]) ? firstLeader : undefined };
  }

  /** A peer remembers promises that are no longer on this node's disk. */
  async found(peer: NodeId, counter: number): Promise<void> {
    if (this.#counter !== undefined && counter <= this.#counter) return;
    const isNews = this.#counter === undefined;
    this.#counter = counter;
    const { storage, logger, exclusively, marked } = this.#options;
    const { startCounter, unconfirmedStarts } = storage;
    const isOld = (unconfirmedStarts.counterFor(peer) ?? startCounter) < startCounter;
    logger.error({ peer, counter, startCounter }, 'node.amnesia');
    storage.lostGroups.lossFound();
    this.#marking = true;
    try {
      await exclusively(() => storage.markAmnesia(counter, isOld));
    } catch (error) {
      if (error instanceof StorageError) return; // The storage has already reported the failure to the host.
      throw error;
    }
    marked({ isNews, isOld });
    this.#marking = false;
  }
}
