/**
 * Measures the latency of requests to one imported service, on the node of the requesting client, and publishes the
 * results in the exporting account. remote-responders.ts adds what only the responder's node knows.
 */
import { byteString } from '../../base/text/byte-string.ts';
import { type JsonObject, numberIn } from '../../base/text/json-fields.ts';
import { randomToken } from '../../base/text/random-token.ts';
import type { Runtime } from '../../base/runtime.ts';
import { formatRfc3339 } from '../../base/time/rfc3339.ts';
import { NS_PER_MS } from '../../base/time/units.ts';
import type { Message } from '../../protocol/index.ts';
import type { RouteHandle, Router } from '../types.ts';
import { type HeaderValues, samplingHeaders } from './sampling-headers.ts';

const EVENT_ID_LENGTH = 22;
const FAILURES = {
  noReplySubject: { status: 400, description: 'Bad Request' },
  requestorGone: { status: 408, description: 'Request Timeout' },
  noResponders: { status: 503, description: 'Service Unavailable' },
  timedOut: { status: 504, description: 'Service Timeout' },
} as const;

export type RequestFailure = keyof typeof FAILURES;

export interface LatencySettings {
  /** Subject of the results. */
  readonly subject: string;
  /** Percentage of requests. Those that a tracing system has chosen are measured in any case. */
  readonly sampling: number | 'headers';
}

/** The client that has answered a request. */
export interface Responder {
  readonly info: JsonObject | undefined;
  /** Time between request and answer on the responder's node. Undefined: that is this node, or it is not known. */
  readonly heldMs: number | undefined;
}

interface MeterOptions {
  readonly runtime: Runtime;
  readonly router: Pick<Router, 'publish' | 'openRoute'>;
  readonly importer: string;
  readonly exporter: string;
  readonly settings: LatencySettings;
}

export class LatencyMeter {
  readonly #options: MeterOptions;

  constructor(options: MeterOptions) {
    this.#options = options;
  }

  /** Undefined: the request is no sample. `describe` returns what the service may know about its client. */
  begin(request: Message, describe: () => JsonObject): Measurement | undefined {
    const { runtime, settings } = this.#options;
    const isDrawn = settings.sampling !== 'headers' && runtime.random() * 100 < settings.sampling;
    const headers = isDrawn ? undefined : samplingHeaders(request);
    if (!isDrawn && headers === undefined) return undefined;
    return new Measurement(this.#options, describe(), headers);
  }
}

/** One request. It ends with one result at most. */
export class Measurement {
  /** The responder's node reports this ahead of the answer. */
  remoteResponder: Responder | undefined;
  readonly #options: MeterOptions;
  readonly #requestor: JsonObject;
  readonly #headers: HeaderValues | undefined;
  readonly #beganMs: number;
  #inbox: RouteHandle | undefined;

  constructor(options: MeterOptions, requestor: JsonObject, headers: HeaderValues | undefined) {
    this.#options = options;
    this.#requestor = requestor;
    this.#headers = headers;
    this.#beganMs = options.runtime.monotonicMs();
  }

  /** Calls `onGone` if the requestor stops listening to its `reply` subject before the measurement ends. */
  watchRequestor(reply: Buffer, onGone: () => void): void {
    const inbox = this.#options.router.openRoute(this.#options.importer, reply.toString('latin1'), () => {
      if (!inbox.interested) onGone();
    });
    this.#inbox = inbox;
  }

  answered({ info, heldMs }: Responder): void {
    const elapsedNs = this.#elapsedNs();
    const heldNs = Math.min(elapsedNs, Math.round((heldMs ?? Infinity) * NS_PER_MS));
    this.#report({
      status: 200,
      responder: info,
      service: Math.max(0, heldNs - numberIn(info ?? {}, 'rtt')),
      system: elapsedNs - heldNs,
      total: elapsedNs + numberIn(this.#requestor, 'rtt'),
    });
  }

  failed(failure: RequestFailure): void {
    this.#report({ ...FAILURES[failure], service: 0, system: 0, total: 0 });
  }

  /** Ends it without a result. */
  cancel(): void {
    this.#inbox?.close();
  }

  #elapsedNs(): number {
    return Math.round((this.#options.runtime.monotonicMs() - this.#beganMs) * NS_PER_MS);
  }

  #report(outcome: object): void {
    this.cancel();
    const { runtime, router, exporter, settings } = this.#options;
    const nowUs = runtime.wallUs();
    const startUs = nowUs - Math.round((this.#elapsedNs() + numberIn(this.#requestor, 'rtt')) / 1000);
    const result = {
      type: 'io.nats.server.metric.v1.service_latency',
      id: randomToken(runtime, EVENT_ID_LENGTH),
      timestamp: formatRfc3339(nowUs),
      requestor: this.#requestor,
      header: this.#headers,
      start: formatRfc3339(startUs),
      ...outcome,
    };
    router.publish(exporter, { subject: byteString(settings.subject), payload: Buffer.from(JSON.stringify(result)) });
  }
}
