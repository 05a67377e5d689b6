/**
 * Owns what a stream offers its consumer machine in addition to reads: proposals, the removal of messages, and its
 * time.
 */
import type { Seq, TimestampUs } from '../base/brand.ts';
import { ENTRY_CONSUMER_OPERATION, ENTRY_CONSUMER_PROGRESS } from './entries/entry-format.ts';
import type { StreamRoles } from './stream-roles.ts';
import type { StreamClock } from './stream-clock.ts';
import { StreamReads, type ReadOptions } from './stream-reads.ts';
import type { ConsumerHost } from './types.ts';

interface PortOptions extends ReadOptions {
  readonly clock: StreamClock;
  readonly rulesAreKnown: (level: number) => boolean;
}

export class ConsumerPort extends StreamReads implements ConsumerHost {
  readonly rulesAreKnown: (level: number) => boolean;
  readonly #clock: StreamClock;

  constructor(roles: StreamRoles, options: PortOptions) {
    super(roles, options);
    this.rulesAreKnown = options.rulesAreKnown;
    this.#clock = options.clock;
  }

  get namesSourcesForServers(): boolean {
    return this.roles.replica.state.sources.hasLists;
  }

  hasLeaderLease(): boolean {
    return this.group.hasLease();
  }

  async proposeOperation(body: Buffer): Promise<unknown> {
    const result = await this.roles.requireLeader().proposer.execute(ENTRY_CONSUMER_OPERATION, body);
    // A consumer of a memory stream must exist again after a loss of all memory, so the client waits for the disk.
    if (this.config.storage === 'memory') await this.group.persistentWritten();
    return result;
  }

  proposeProgress(body: Buffer): boolean {
    return this.roles.leader?.proposer.proposeProgress(ENTRY_CONSUMER_PROGRESS, body) ?? false;
  }

  removeMessage(seq: Seq): void {
    const { keepsSchedules, schedules } = this.roles.replica.state;
    if (!keepsSchedules || !schedules.has(seq)) this.store.remove(seq, true);
  }

  nowUs(): TimestampUs {
    return this.#clock.nowUs();
  }

  ageMs(timestampUs: TimestampUs): number {
    return this.#clock.ageMs(timestampUs);
  }
}
