/**
 * Confirms, after a start, that this node's catalogue of streams has every change made before the process started. A
 * restarted node first has the catalogue of its last checkpoint, until the meta group sends the rest. With the old one
 * it might consider a group new that it had held, and left, before.
 */
import type { NodeId } from '../../base/brand.ts';
import { reportIfBug } from '../../base/caught-bugs.ts';
import { UnavailableError } from '../../base/errors.ts';
import type { Logger } from '../../base/logger.ts';
import { pause, type Runtime } from '../../base/runtime.ts';
import { GrowingLimit } from '../../base/time/growing-limit.ts';
import type { GroupId, GroupStatus } from '../../raft/index.ts';
import type { Answer } from '../call-table.ts';
import type { Calls } from '../calls.ts';
import { CATALOGUE_RETRY_MS, CATALOGUE_TIMEOUT_MS } from '../time-limits.ts';

export interface CatalogueCurrencyOptions {
  readonly runtime: Runtime;
  readonly logger: Logger;
  readonly calls: Pick<Calls, 'call' | 'serve'>;
  readonly status: () => GroupStatus | undefined;
  readonly leader: () => NodeId | undefined;
  /** Confirms that the writer's reads are linearizable on the leader. @throws {UnavailableError} */
  readonly barrier: () => Promise<void>;
  /** Returns the id that the catalogue on this node would give to the next group. */
  readonly nextGroup: () => GroupId;
  /** See `RaftHost.newGroupsBeginAt`. Called before `whenCurrent` resolves. */
  readonly newGroupsBeginAt: (first: GroupId) => void;
}

export class CatalogueCurrency {
  readonly #options: CatalogueCurrencyOptions;
  #current: Promise<void> | undefined;
  #stopped = false;

  constructor(options: CatalogueCurrencyOptions) {
    this.#options = options;
    options.calls.serve('catalogueIndex', () => this.#answer());
  }

  /**
   * Resolves once the catalogue is current, and stays resolved. Never resolves if no meta leader is found before the
   * node stops.
   */
  whenCurrent(): Promise<void> {
    this.#current ??= this.#find();
    return this.#current;
  }

  stop(): void {
    this.#stopped = true;
  }

  async #find(): Promise<void> {
    const { leader, calls, logger, status, nextGroup, newGroupsBeginAt } = this.#options;
    const limit = new GrowingLimit(CATALOGUE_TIMEOUT_MS);
    let index: number | undefined;
    while (!this.#stopped) {
      const node = leader();
      if (index === undefined && node !== undefined) {
        // The node may not lead any more. The next attempt asks the current leader.
        const answer = await calls.call(node, 'catalogueIndex', {}, limit.ms).catch((error: unknown) => {
          reportIfBug(error);
          if (!(error instanceof UnavailableError) || error.reason !== 'timeout') return undefined;
          logger.warn({ reason: error.message }, 'catalogue.delayed');
          limit.exceeded();
          return undefined;
        });
        index = answer?.index;
        // Streams that are created while this node catches up are new to it, too.
        if (answer !== undefined) newGroupsBeginAt(answer.nextGroup);
      }
      if (index !== undefined && (status()?.lastApplied ?? 0) >= index) {
        newGroupsBeginAt(nextGroup());
        return;
      }
      await pause(this.#options.runtime, CATALOGUE_RETRY_MS);
    }
    await new Promise<never>(() => undefined);
  }

  async #answer(): Promise<Answer<'catalogueIndex'>> {
    await this.#options.barrier();
    const status = this.#options.status();
    if (status === undefined) throw new UnavailableError('notLeader', 'there is no meta group here');
    return { index: status.lastApplied, nextGroup: this.#options.nextGroup() };
  }
}
