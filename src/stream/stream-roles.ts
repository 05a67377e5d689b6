/**
 * Owns this node's roles for a stream: always a replica, and in each term that it wins also a leader, which ends with
 * the term.
 */
import { UnavailableError } from '../base/errors.ts';
import type { GroupStatus } from '../raft/index.ts';
import { StreamLeader, type LeaderDependencies } from './leader/stream-leader.ts';
import type { StreamReplica } from './stream-replica.ts';

export class StreamRoles {
  readonly #dependencies: LeaderDependencies;
  #replica: StreamReplica;
  #leader: StreamLeader | undefined;
  /** True while the state is restored. This node may be elected meanwhile, but can't do a leader's work. */
  #isRestoring = false;

  constructor(replica: StreamReplica, dependencies: LeaderDependencies) {
    this.#replica = replica;
    this.#dependencies = dependencies;
  }

  /** Replaced when the state is restored from a checkpoint. */
  get replica(): StreamReplica {
    return this.#replica;
  }

  /** Undefined if this node doesn't lead the stream, or is just restoring its state. */
  get leader(): StreamLeader | undefined {
    return this.#leader;
  }

  /** @throws {UnavailableError} if this node doesn't lead the stream. */
  requireLeader(): StreamLeader {
    if (this.#leader === undefined) throw new UnavailableError('notLeader', 'this node does not lead the stream');
    return this.#leader;
  }

  /** Ends the leader of an earlier term, and makes one if this node leads now. */
  follow({ role, term }: GroupStatus): void {
    const leads = role === 'leader' && !this.#isRestoring;
    if (!leads || this.#leader?.term !== term) this.end();
    if (leads) this.#leader ??= new StreamLeader(term, this.#replica.state, this.#dependencies);
  }

  /** A restore begins. Readers see the old state until `restored` is called. */
  restoring(): void {
    this.#isRestoring = true;
    this.end();
    this.#replica.close();
  }

  /** A restore is complete: `replica` has the new state. */
  restored(replica: StreamReplica): void {
    this.#isRestoring = false;
    this.#replica = replica;
  }

  /** Ends the current term, if this node leads. */
  end(): void {
    const leader = this.#leader;
    // The leader is cleared first, because callers that are refused now may try again at once.
    this.#leader = undefined;
    leader?.end();
  }
}
