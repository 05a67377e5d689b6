/**
 * Counts and logs the publishes that this node gives up on their way to a stream. A publisher without a reply subject
 * never hears of that, so these are the only trace.
 */
import { LimitedLog } from '../../base/limited-log.ts';
import type { Logger } from '../../base/logger.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { PublishRefusal, RefusalCounts } from '../../server/index.ts';

type Reason = Extract<PublishRefusal, 'no_room' | 'no_leader' | 'leader_lost'>;

/** Reports so many messages to one stream. */
export type ReportDrop = (reason: Reason, messages: number) => void;

export class DroppedPublishes {
  readonly #refusals: RefusalCounts;
  readonly #log: LimitedLog;

  constructor(parts: { readonly refusals: RefusalCounts; readonly runtime: Runtime; readonly logger: Logger }) {
    this.#refusals = parts.refusals;
    this.#log = new LimitedLog(parts.runtime, parts.logger);
  }

  reporterFor(place: { readonly account: string; readonly stream: string }): ReportDrop {
    return (reason, messages) => {
      this.#refusals.publishes[reason] += messages;
      this.#log.write('warn', { kind: reason, source: place.account }, 'publish.dropped', () => ({
        ...place,
        reason,
        messages,
      }));
    };
  }
}
