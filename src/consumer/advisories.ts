/** Publishes the advisories about consumers (`$JS.EVENT.ADVISORY.CONSUMER.>`). */
import { byteString } from '../base/text/byte-string.ts';
import type { TimestampUs } from '../base/brand.ts';
import { formatAsSent } from '../base/time/go-time.ts';
import { formatRfc3339 } from '../base/time/rfc3339.ts';
import type { Runtime } from '../base/runtime.ts';
import { NS_PER_MS } from '../base/time/units.ts';
import type { DeadMessage, Outlet } from './types.ts';
import { randomToken } from '../base/text/random-token.ts';

const ID_LENGTH = 22;
const PREFIX = '$JS.EVENT.ADVISORY.CONSUMER';
const TYPE_PREFIX = 'io.nats.jetstream.advisory.v1.';
/** Types of the advisories that the reference server doesn't have. */
const OWN_TYPE_PREFIX = 'io.millrace.advisory.v1.';
const METRIC_PREFIX = '$JS.EVENT.METRIC.CONSUMER.ACK';
const METRIC_TYPE = 'io.nats.jetstream.metric.v1.consumer_ack';

/** One delivery attempt, as the ack's subject describes it. */
export interface AttemptFacts {
  readonly consumerSeq: number;
  readonly streamSeq: number;
  readonly deliveries: number;
}

/** Content of a consumer's advisory. `terminated`: the reason is empty if the client gave none. */
export type Advisory =
  | { readonly kind: 'created' | 'deleted' }
  /** The consumer was paused until `untilUs`, or (`paused` false) delivers again. */
  | {
      readonly kind: 'paused';
      readonly paused: boolean;
      readonly untilUs: TimestampUs | undefined;
      readonly sentTimes: readonly string[];
    }
  | { readonly kind: 'naked'; readonly attempt: AttemptFacts }
  | { readonly kind: 'terminated'; readonly attempt: AttemptFacts; readonly reason: string }
  | { readonly kind: 'pinned'; readonly group: string; readonly pinId: string }
  | { readonly kind: 'unpinned'; readonly group: string; readonly reason: 'timeout' | 'admin' }
  /** A sample of how long an ack took. */
  | { readonly kind: 'acked'; readonly attempt: AttemptFacts; readonly ackMs: number }
  /** A dead message left the stream before its dead letter was stored, and `further` others without an advisory. */
  | { readonly kind: 'deadLetterLost'; readonly message: DeadMessage; readonly further: number }
  /** The dead letter of a message was not stored, and will be sent again. */
  | { readonly kind: 'deadLetterFailed'; readonly streamSeq: number; readonly problem: string }
  | { readonly kind: 'maxDeliveries'; readonly streamSeq: number; readonly deliveries: number };

export class ConsumerAdvisories {
  readonly #outlet: Outlet;
  readonly #runtime: Runtime;
  readonly #stream: string;
  readonly #domain: string | undefined;
  readonly #account: string;

  constructor(services: {
    readonly outlet: Outlet;
    readonly runtime: Runtime;
    readonly account: string;
    readonly stream: string;
    readonly domain: string | undefined;
  }) {
    this.#outlet = services.outlet;
    this.#runtime = services.runtime;
    this.#account = services.account;
    this.#stream = services.stream;
    this.#domain = services.domain;
  }

  publish(consumer: string, advisory: Advisory): void {
    switch (advisory.kind) {
      case 'created':
        this.#publish('CREATED', 'consumer_action', consumer, { action: 'create' });
        return;
      case 'deleted':
        this.#publish('DELETED', 'consumer_action', consumer, { action: 'delete' });
        return;
      case 'paused': {
        const fields = {
          paused: advisory.paused,
          pause_until: formatAsSent(advisory.untilUs ?? (0 as TimestampUs), advisory.sentTimes),
        };
        this.#publish('PAUSE', 'consumer_pause', consumer, fields);
        return;
      }
      case 'naked':
        this.#publish('MSG_NAKED', 'nak', consumer, attemptFields(advisory.attempt));
        return;
      case 'terminated': {
        const fields = attemptFields(advisory.attempt);
        const { reason } = advisory;
        this.#publish('MSG_TERMINATED', 'terminated', consumer, reason === '' ? fields : { ...fields, reason });
        return;
      }
      case 'pinned': {
        const { group, pinId } = advisory;
        this.#publishGroup('PINNED', 'consumer_group_pinned', consumer, { group, pinned_id: pinId });
        return;
      }
      case 'unpinned': {
        const { group, reason } = advisory;
        this.#publishGroup('UNPINNED', 'consumer_group_unpinned', consumer, { group, reason });
        return;
      }
      case 'acked':
        this.#publishSample(consumer, advisory.attempt, advisory.ackMs);
        return;
      case 'deadLetterLost': {
        const { message, further } = advisory;
        this.#publishOwn('dead_letter_lost', consumer, {
          stream_seq: message.seq,
          deliveries: message.deliveries,
          reason: message.reason,
          ...(further > 0 && { further }),
        });
        return;
      }
      case 'deadLetterFailed':
        this.#publishOwn('dead_letter_failed', consumer, { stream_seq: advisory.streamSeq, error: advisory.problem });
        return;
      case 'maxDeliveries': {
        const { streamSeq, deliveries } = advisory;
        this.#publish('MAX_DELIVERIES', 'max_deliver', consumer, { stream_seq: streamSeq, deliveries });
      }
    }
  }

  /** True if a client subscribes to the `terminated` advisories. Check before sending many of them. */
  terminationsHeard(consumer: string): boolean {
    return this.#outlet.isHeard(byteString(`${PREFIX}.MSG_TERMINATED.${this.#stream}.${consumer}`));
  }

  #publishSample(consumer: string, { consumerSeq, streamSeq, deliveries }: AttemptFacts, ackMs: number): void {
    this.#send(`${METRIC_PREFIX}.${this.#stream}.${consumer}`, METRIC_TYPE, {
      stream: this.#stream,
      consumer,
      consumer_seq: consumerSeq,
      stream_seq: streamSeq,
      ack_time: Math.round(ackMs * NS_PER_MS),
      deliveries,
    });
  }

  #publishOwn(type: string, consumer: string, fields: Record<string, unknown>): void {
    const subject = `${PREFIX}.${type.toUpperCase()}.${this.#stream}.${consumer}`;
    this.#send(subject, OWN_TYPE_PREFIX + type, { stream: this.#stream, consumer, ...fields });
  }

  #publishGroup(subject: string, type: string, consumer: string, fields: Record<string, unknown>): void {
    this.#publish(subject, type, consumer, fields, { account: this.#account });
  }

  #publish(
    subject: string,
    type: string,
    consumer: string,
    fields: Record<string, unknown>,
    first: Record<string, unknown> = {},
  ): void {
    const about = { ...first, stream: this.#stream, consumer, ...fields };
    this.#send(`${PREFIX}.${subject}.${this.#stream}.${consumer}`, TYPE_PREFIX + type, about);
  }

  #send(subject: string, type: string, fields: Record<string, unknown>): void {
    const address = byteString(subject);
    if (!this.#outlet.isHeard(address)) return;
    const body = {
      type,
      id: randomToken(this.#runtime, ID_LENGTH),
      timestamp: formatRfc3339(this.#runtime.wallUs()),
      ...fields,
      ...(this.#domain === undefined || this.#domain === '' ? {} : { domain: this.#domain }),
    };
    this.#outlet.publish(address, Buffer.from(JSON.stringify(body)));
  }
}

function attemptFields(attempt: AttemptFacts): Record<string, unknown> {
  return { consumer_seq: attempt.consumerSeq, stream_seq: attempt.streamSeq, deliveries: attempt.deliveries };
}
