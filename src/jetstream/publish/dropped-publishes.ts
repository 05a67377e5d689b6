/**
 * Counts and logs the publishes that this node gives up on their way to a stream, or that a stream refuses. A publisher
 * without a reply subject, such as another stream's `republish`, never hears of that, so these are the only trace.
 */
import { LimitedLog } from '../../base/limited-log.ts';
import type { Logger } from '../../base/logger.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { PublishRefusal, RefusalCounts } from '../../server/index.ts';

type Reason = Extract<PublishRefusal, 'no_room' | 'no_leader' | 'leader_lost'>;

/** Reports so many messages to one stream. */
export type ReportDrop = (reason: Reason, messages: number) => void;

/** Reports a stream's answer to one message, if that is no plain PubAck. `isHeard`: the publisher gets the answer. */
export type ReportAnswer = (reply: string, isHeard: boolean) => void;

interface Place {
  readonly account: string;
  readonly stream: string;
}

export class DroppedPublishes {
  readonly #refusals: RefusalCounts;
  readonly #log: LimitedLog;

  constructor(parts: { readonly refusals: RefusalCounts; readonly runtime: Runtime; readonly logger: Logger }) {
    this.#refusals = parts.refusals;
    this.#log = new LimitedLog(parts.runtime, parts.logger);
  }

  reporterFor(place: Place): ReportDrop {
    return (reason, messages) => {
      this.#refusals.publishes[reason] += messages;
      this.#write(place, reason, messages);
    };
  }

  answerReporterFor(place: Place): ReportAnswer {
    return (reply, isHeard) => {
      const reason = this.#refusals.publishAnswered(reply);
      if (reason !== undefined && !isHeard) this.#write(place, reason, 1, reply);
    };
  }

  #write(place: Place, reason: PublishRefusal, messages: number, reply?: string): void {
    this.#log.write('warn', { kind: reason, source: place.account }, 'publish.dropped', () => ({
      ...place,
      reason,
      messages,
      error: reply && (JSON.parse(reply) as { error: { description: string } }).error.description,
    }));
  }
}
