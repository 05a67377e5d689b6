/** Transfers the leadership of a stream for which this node has no space left to a member that has some. */
import type { NodeId } from '../../base/brand.ts';
import { fallBackTo } from '../../base/caught-bugs.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { GroupId } from '../../raft/index.ts';
import { HANDOVER_RETRY_MS, HANDOVER_TIMEOUT_MS } from '../time-limits.ts';
import type { Storage } from './store-totals.ts';

export interface StreamHandoverOptions {
  readonly runtime: Runtime;
  /** Connected members of the stream that accept messages, as far as this node knows. */
  readonly membersWithCapacity: (group: GroupId, storage: Storage) => readonly NodeId[];
  /** Resolves with true if the member now leads the stream. */
  readonly transfer: (group: GroupId, to: NodeId) => Promise<boolean>;
}

interface Attempt {
  isUnderWay: boolean;
  /** Until this time, the result of this attempt applies to all publishes. */
  untilMs: number;
}

export class StreamHandover {
  readonly #options: StreamHandoverOptions;
  readonly #attempts = new Map<GroupId, Attempt>();

  constructor(options: StreamHandoverOptions) {
    this.#options = options;
  }

  /**
   * Returns true if another member is about to lead the stream, and false if none has room or the last attempt failed.
   */
  seekCapacity(group: GroupId, storage: Storage): boolean {
    const nowMs = this.#options.runtime.monotonicMs();
    const last = this.#attempts.get(group);
    if (last !== undefined && nowMs < last.untilMs) return last.isUnderWay;
    const targets = this.#options.membersWithCapacity(group, storage);
    const attempt = { isUnderWay: targets.length > 0, untilMs: nowMs + HANDOVER_TIMEOUT_MS };
    this.#attempts.set(group, attempt);
    if (targets.length > 0) void this.#run(group, targets, attempt);
    return attempt.isUnderWay;
  }

  /** This node no longer has a replica of the stream. */
  forget(group: GroupId): void {
    this.#attempts.delete(group);
  }

  async #run(group: GroupId, targets: readonly NodeId[], attempt: Attempt): Promise<void> {
    for (const target of targets) {
      if (await this.#options.transfer(group, target).catch(fallBackTo(false))) break;
    }
    attempt.isUnderWay = false;
    attempt.untilMs = this.#options.runtime.monotonicMs() + HANDOVER_RETRY_MS;
  }
}
