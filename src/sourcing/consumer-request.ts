/**
 * Builds the API requests by which a mirror or source creates its consumer on the origin, in the reference server's
 * form, and parses their answers.
 */
import { apiError, type ApiError } from '../base/api/api-errors.ts';
import type { Seq, TimestampUs } from '../base/brand.ts';
import { IF_CREATED_HEADER } from '../base/api/call-conditions.ts';
import { parseObject } from '../base/text/json-fields.ts';
import { isLiteralSubject } from '../base/matching/subjects.ts';
import { formatAsSent } from '../base/time/go-time.ts';
import { formatRfc3339 } from '../base/time/rfc3339.ts';
import { NS_PER_MS } from '../base/time/units.ts';
import type { StreamSource } from '../stream/index.ts';
import { copiedLines, readOriginFacts, type Copied, type OriginFacts } from './history-headers.ts';
import { filtersOf, type OriginKind, type Downstream } from './origin.ts';
import { ACK_WAIT_MS, INACTIVE_MS, ORIGIN_HEARTBEAT_MS } from './time-limits.ts';

const API_PREFIX = '$JS.API';
const REQUIRED_LEVEL = { mirror: 4, source: 5 } as const;
const NO_BYTES = Buffer.alloc(0);

/** First message to request from the origin. */
export type OriginStart =
  | { readonly kind: 'all' }
  | { readonly kind: 'sequence'; readonly seq: Seq }
  | { readonly kind: 'time'; readonly timeUs: TimestampUs; readonly sentTimes?: readonly string[] | undefined };

export interface ConsumerRequest {
  readonly subject: string;
  readonly headers: Buffer;
  readonly body: Buffer;
}

export interface CreateOptions {
  readonly kind: OriginKind;
  readonly downstream: Downstream;
  readonly source: StreamSource;
  readonly name: string;
  readonly deliverSubject: string;
  readonly start: OriginStart;
  readonly copied: Copied;
  /** False for older servers, which don't support consumers for sourcing. */
  readonly sourcing: boolean;
}

export function createRequest(options: CreateOptions): ConsumerRequest {
  const { kind, source, name, sourcing } = options;
  const filters = filtersOf(source);
  const config = {
    name,
    ...startMembers(options.start),
    ack_policy: 'none',
    ack_wait: ACK_WAIT_MS * NS_PER_MS,
    max_deliver: 1,
    ...filterMembers(filters),
    replay_policy: 'instant',
    flow_control: true,
    deliver_subject: options.deliverSubject,
    idle_heartbeat: ORIGIN_HEARTBEAT_MS * NS_PER_MS,
    inactive_threshold: INACTIVE_MS * NS_PER_MS,
    num_replicas: 0,
    direct: true,
    ...(sourcing && { sourcing: true }),
    metadata: metadataOf(kind, options.downstream),
  };
  const only = filters.length === 1 ? `.${name}.${filters[0]!}` : sourcing ? '' : `.${name}`;
  return {
    subject: apiSubject(source, `CONSUMER.CREATE.${source.name}${only}`),
    headers: sourcing ? requestHeaders(kind, options.copied) : NO_BYTES,
    body: Buffer.from(JSON.stringify({ stream_name: source.name, config, action: '' })),
  };
}

/** Restarts a consumer that the user created. */
export function resetRequest(source: StreamSource, name: string, copied: Copied): ConsumerRequest {
  const headers = Buffer.from(`NATS/1.0\r\n${copiedLines(copied)}\r\n`);
  return { subject: apiSubject(source, `CONSUMER.RESET.${source.name}.${name}`), headers, body: NO_BYTES };
}

export function infoRequest(source: StreamSource): ConsumerRequest {
  return { subject: apiSubject(source, `STREAM.INFO.${source.name}`), headers: NO_BYTES, body: NO_BYTES };
}

/** True if the answer to `infoRequest` describes a memory stream. */
export function describesMemoryStream(payload: Buffer): boolean {
  const json: { readonly config?: { readonly storage?: unknown } | null } | undefined = parseObject(payload);
  return json?.config?.storage === 'memory';
}

/** With `createdUs`, an origin that was created at another time keeps the consumer. */
export function deleteRequest(source: StreamSource, name: string, createdUs?: number): ConsumerRequest {
  const headers =
    createdUs === undefined
      ? NO_BYTES
      : Buffer.from(`NATS/1.0\r\n${IF_CREATED_HEADER}: ${formatRfc3339(createdUs)}\r\n\r\n`);
  return { subject: apiSubject(source, `CONSUMER.DELETE.${source.name}.${name}`), headers, body: NO_BYTES };
}

/** True if the origin is in the account and domain of its mirror or source. */
export function isLocal({ external }: StreamSource, { domain }: Downstream): boolean {
  return !external?.api || external.api === `$JS.${domain}.API`;
}

function apiSubject({ external }: StreamSource, call: string): string {
  return `${external?.api || API_PREFIX}.${call}`;
}

function startMembers(start: OriginStart): object {
  switch (start.kind) {
    case 'all':
      return { deliver_policy: 'all' };
    case 'sequence':
      return { deliver_policy: 'by_start_sequence', opt_start_seq: start.seq };
    case 'time':
      return { deliver_policy: 'by_start_time', opt_start_time: formatAsSent(start.timeUs, start.sentTimes) };
  }
}

function filterMembers(filters: readonly string[]): object {
  if (filters.length === 0) return {};
  return filters.length === 1 ? { filter_subject: filters[0] } : { filter_subjects: filters };
}

function metadataOf(kind: OriginKind, { stream, account, domain }: Downstream): Readonly<Record<string, string>> {
  const prefix = kind === 'mirror' ? '_nats.mirror' : '_nats.src';
  return {
    [`${prefix}.acc`]: account,
    [`${prefix}.stream`]: stream,
    ...(domain !== '' && { [`${prefix}.domain`]: domain }),
  };
}

function requestHeaders(kind: OriginKind, copied: Copied): Buffer {
  return Buffer.from(`NATS/1.0\r\nNats-Required-Api-Level: ${REQUIRED_LEVEL[kind]}\r\n${copiedLines(copied)}\r\n`);
}

/** Result of a request. */
export type ConsumerAnswer =
  | {
      readonly kind: 'made';
      readonly name: string;
      readonly origin: OriginFacts;
      readonly pending: number;
      /**
       * Sequence after which the consumer starts; 0 if it starts at the beginning, or has already delivered messages.
       */
      readonly behind: number;
      readonly acksByFlowControl: boolean;
    }
  | { readonly kind: 'refused'; readonly error: ApiError; readonly origin: OriginFacts };

interface AnswerJson {
  readonly error?: { readonly code?: unknown; readonly err_code?: unknown; readonly description?: unknown };
  readonly name?: unknown;
  readonly num_pending?: unknown;
  readonly delivered?: { readonly consumer_seq?: unknown; readonly stream_seq?: unknown };
  readonly config?: { readonly ack_policy?: unknown };
}

/** Undefined if the answer is malformed. */
export function readAnswer(answer: { readonly headers: Buffer; readonly payload: Buffer }): ConsumerAnswer | undefined {
  const json: AnswerJson | undefined = parseObject(answer.payload);
  if (json === undefined) return undefined;
  const { error, name, num_pending: pending, delivered, config } = json;
  // Messages that the consumer has already delivered are on their way, and no gap.
  const behind = delivered?.consumer_seq === 0 ? delivered.stream_seq : 0;
  const origin = readOriginFacts(answer.headers);
  if (error !== undefined) {
    const { code, err_code: errCode, description } = error;
    return { kind: 'refused', error: apiError(Number(code), Number(errCode), String(description)), origin };
  }
  // The name becomes the last token of the request that deletes the consumer.
  if (typeof name !== 'string' || name.includes('.') || !isLiteralSubject(name)) return undefined;
  return {
    kind: 'made',
    name,
    origin,
    pending: typeof pending === 'number' ? pending : 0,
    behind: Number.isSafeInteger(behind) ? (behind as number) : 0,
    acksByFlowControl: config?.ack_policy === 'flow_control',
  };
}
