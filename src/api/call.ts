/**
 * Types and functions for defining an API call: what an endpoint declares, what its handler receives, and what it may
 * return.
 */
import { reportIfBug } from '../base/caught-bugs.ts';
import { NODE_ANSWER_MS } from '../base/time-limits.ts';
import { decodeRequest, type Decoded, type Fields } from '../base/api/api-decoder.ts';
import type { ApiError } from '../base/api/api-errors.ts';
import { invalidJson } from '../base/api/api-errors.ts';
import { UnavailableError } from '../base/errors.ts';
import type { StreamAssignment } from '../cluster/index.ts';
import type { ConsumerWork } from '../consumer/index.ts';
import type { AccountLocks } from './account-locks.ts';
import type { ApiBackend, ApiRequest, ApiResponse, ApiStream, StreamProgress, StreamRevision } from './backend.ts';
import type { LongJson } from './long-json.ts';

export type Answer =
  | {
      readonly kind: 'success';
      readonly body: object;
      /** The fields of `body`, at any depth, whose text is already written. */
      readonly long?: readonly LongJson[];
      readonly headers?: Buffer | undefined;
      readonly progress?: StreamProgress;
      readonly confirms?: StreamRevision;
    }
  | { readonly kind: 'error'; readonly error: ApiError; readonly headers?: Buffer; readonly progress?: StreamProgress }
  /** A complete answer, for example one from another node's API. */
  | { readonly kind: 'raw'; readonly response: ApiResponse };

interface EndpointBase {
  /** The subject after `$JS.API.`; the tokens that match `*` and `>` become the call's arguments. */
  readonly subject: string;
  /** The answer's type, after `io.nats.jetstream.api.v1.`. */
  readonly responseType: string;
  /** Additional fields of answers with an error. */
  readonly failure?: object;
  /** True if a call changes nothing, so that it can be repeated. */
  readonly onlyReads?: boolean;
  /** True if a second call has the same effect and answer as the first, so that it can be repeated as well. */
  readonly idempotent?: boolean;
  /** True if calls from accounts other than the system account are ignored. */
  readonly systemOnly?: boolean;
  /** Checks the body before the requested API level is checked. Returns the error, if any. */
  bodyFlaw?(call: Call): ApiError | undefined;
  /** True if the system account may make this call too, although it has no streams of its own. */
  readonly fromSystemAccount?: boolean;
}

/**
 * `answeredBy` says where a call is answered. `metaLeader`: on the leader of the meta group, whose catalogue is
 * current. `streamLeader`: on the leader of the stream named by the first argument. `anyReplica`: on any node with a
 * replica of the stream; if there is none, the client gets "no responders". `callersNode`: on the node where it
 * arrives.
 */
export type Endpoint =
  | (EndpointBase & {
      readonly answeredBy: 'metaLeader' | 'anyReplica' | 'callersNode';
      handle(call: Call): Promise<Answer> | Answer;
    })
  | (EndpointBase & {
      readonly answeredBy: 'streamLeader';
      /**
       * Answers from what every node knows if the stream has no leader. Without this function, the answer is
       * "temporarily unavailable".
       */
      leaderless?(call: Call, assignment: StreamAssignment): Promise<Answer> | Answer;
      /** Effects of earlier pull requests and acks that the call must see. */
      readonly sees?: ConsumerWork;
      /**
       * The consumer that the call changes. Such calls take turns in the order of their arrival, because each builds on
       * what the previous one has left. Undefined: the call needs no turn.
       */
      changedConsumer?(call: Call): string | undefined;
      /** True if equal calls can't share a turn, because the second one has another answer. */
      readonly needsOwnTurn?: boolean;
      /** Checks that come before the stream is looked up. */
      precheck?(call: Call): ApiError | undefined;
      /** The error of a malformed body. As in the reference server, it replaces "stream not found" on a standalone one. */
      malformed?(call: Call): ApiError | undefined;
      /** About the memory that the call may leave taken on each replica. */
      keptBytes?(call: Call): number;
      handle(call: StreamCall): Promise<Answer> | Answer;
    });

/** A call, and the node that handles it. */
export interface Call {
  readonly backend: ApiBackend;
  readonly request: ApiRequest;
  readonly account: string;
  /** The tokens that match the wildcards of the endpoint's subject. All tokens for `>` are one argument, with dots. */
  readonly args: readonly string[];
  readonly totals: ApiTotals;
  /** Runs changes of an account's streams in order. */
  readonly locks: AccountLocks;
  /** The holds of all calls that get this one's answer (consumers/consumer-turns.ts). */
  readonly sharedHolds?: readonly ApiRequest['hold'][];
}

/** A call, and the replica that answers it. */
export interface StreamCall extends Call, ApiStream {
  readonly assignment: StreamAssignment;
}

/** Counts of an account's calls on this node since it started, as `$JS.API.INFO` shows them. */
export interface ApiTotals {
  total: number;
  errors: number;
  inflight: number;
}

/** `headers`: a header block for the answer. */
export function success(body: object, headers?: Buffer): Answer {
  return { kind: 'success', body, headers };
}

export function failure(error: ApiError, headers?: Buffer): Answer {
  return { kind: 'error', error, ...(headers && { headers }) };
}

export type BodyResult<F extends Fields> =
  | { readonly ok: true; readonly value: Decoded<F> }
  | { readonly ok: false; readonly error: ApiError };

export function flawOf(body: BodyResult<Fields>): ApiError | undefined {
  return body.ok ? undefined : body.error;
}

/** Decodes the body of a call that requires one. */
export function decodeBody<F extends Fields>(
  call: Call,
  schema: { readonly rootType: string; readonly fields: F },
): BodyResult<F> {
  const decoded = decodeRequest(call.request.body, schema, call.backend.strict);
  return decoded.ok ? decoded : { ok: false, error: invalidJson(decoded.error) };
}

/** Decodes the body of a call that does not require one. A body that does not start like JSON counts as absent. */
export function decodeOptionalBody<F extends Fields>(
  call: Call,
  schema: { readonly rootType: string; readonly fields: F },
): BodyResult<F> {
  const first = call.request.body.toString('latin1').trimStart()[0];
  return first === '{' || first === '[' ? decodeBody(call, schema) : { ok: true, value: {} };
}

/** True for no bytes, or a JSON object without fields. */
export function isEmptyBody(body: Buffer): boolean {
  return body.length === 0 || (body.length < 64 && /^\s*\{\s*\}\s*$/.test(body.toString('latin1')));
}

/** Limits a client's offset to the range 0..total. */
export function clampOffset(offset: number | undefined, total: number): number {
  return Math.min(Math.max(offset ?? 0, 0), total);
}

/** A page of descriptions ends when their configurations have reached this size. */
const PAGE_BYTES = 1024 * 1024;

/**
 * Returns those of at most `limit` candidates that fit into a page, and the `limit` to answer with. Some clients add
 * `limit` to their offset, so a page that ends early reports its own length.
 */
export function pageOf<T extends { readonly config: unknown }>(
  candidates: readonly T[],
  limit: number,
): { readonly page: readonly T[]; readonly limit: number } {
  let bytes = 0;
  const end = candidates.findIndex(({ config }) => (bytes += JSON.stringify(config).length) > PAGE_BYTES) + 1;
  return end === 0 ? { page: candidates, limit } : { page: candidates.slice(0, end), limit: end };
}

/**
 * Call it before a search in the index, which could stop the event loop while the disk pauses. The client's node then
 * repeats the call, and later ones can overtake it. @throws {UnavailableError}
 */
export function requireDisk({ stream }: StreamCall): void {
  if (stream.awaitsDisk) throw new UnavailableError('notReady', 'the disk of this node has paused');
}

/**
 * True if the call's client may have given up. A call that removes messages asks again just before its change, because
 * publishes don't wait for the account's lock, and it would remove those that came after its timeout.
 */
export function isOverdue({ backend, request }: Pick<Call, 'backend' | 'request'>): boolean {
  return backend.runtime.monotonicMs() > (request.deadlineMs ?? Infinity);
}

/** Lets the client's later publishes follow. If this notice is lost, its node holds them until the call is answered. */
export function endHold({ backend, request, sharedHolds }: Call): void {
  for (const hold of sharedHolds ?? [request.hold]) {
    if (hold !== undefined) backend.cluster.calls.call(hold.node, 'endHold', hold, NODE_ANSWER_MS).catch(reportIfBug);
  }
}
