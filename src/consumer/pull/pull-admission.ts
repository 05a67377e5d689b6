/** Accepts a pull request, or returns the status that refuses it. Checks run in the reference server's order. */
import { isSupportedLevel } from '../../base/api/api-level.ts';
import { withoutHeaders } from '../../base/headers/header-block.ts';
import { HeaderCursor } from '../../base/headers/header-cursor.ts';
import { WORKER_HEADER } from '../../base/delivery/worker-header.ts';
import type { ConsumerConfig } from '../types.ts';
import { groupRefusal } from './priority-rule.ts';
import { parsePullRequest, type PullRequestBody } from './pull-request.ts';
import {
  CONSUMER_IS_PUSH_BASED,
  EXCEEDED_MAX_WAITING,
  NO_MESSAGES,
  REQUESTS_PENDING,
  REQUIRED_API_LEVEL,
  badRequest,
  exceededBatch,
  exceededExpires,
  exceededMaxBytes,
} from './status-messages.ts';

const LEVEL_HEADER = 'Nats-Required-Api-Level';

export type PullAdmission =
  | { readonly kind: 'taken'; readonly body: PullRequestBody }
  | { readonly kind: 'refused'; readonly status: Buffer }
  /** Refused without an answer: the client notices missing heartbeats. */
  | { readonly kind: 'dropped' };

/** The consumer's state that a request is checked against. Functions where counting is expensive. */
export interface QueueFacts {
  /** Id of the pinned client; empty if none. */
  readonly pinId: string;
  /** Number of messages that could be delivered, even if the consumer is paused. */
  available(): number;
  /** True while the consumer is paused. */
  readonly paused: boolean;
  /** Number of messages that earlier requests still wait for. */
  wanted(): number;
  /** True if no further request may wait. */
  isFull(): boolean;
}

export function admitPull(config: ConsumerConfig, headers: Buffer, body: Buffer, queue: QueueFacts): PullAdmission {
  if (config.deliverSubject !== '') return refused(CONSUMER_IS_PUSH_BASED);
  if (headers.length > 0 && !levelSuffices(headers)) return refused(REQUIRED_API_LEVEL);
  const request = parsePullRequest(body);
  if ('problem' in request) return refused(badRequest(request.problem));
  const excess = excessOf(config, request);
  if (excess !== undefined) return refused(excess);
  const misplaced = request.group && groupRefusal(config, queue.pinId, request.group);
  if (misplaced !== undefined) return refused(misplaced);
  if (request.noWait) {
    const available = queue.available();
    if (available > 0 && available < queue.wanted()) return refused(REQUESTS_PENDING);
    if ((available === 0 || queue.paused) && request.expiresMs === 0) return refused(NO_MESSAGES);
  }
  if (queue.isFull()) {
    return request.heartbeatMs > 0 ? { kind: 'dropped' } : refused(EXCEEDED_MAX_WAITING);
  }
  return { kind: 'taken', body: request };
}

/** Returns the header block of a request with only those headers that a consumer reads. */
export function essentialHeaders(headers: Buffer): Buffer {
  return withoutHeaders(headers, (header) => !header.isNamed(LEVEL_HEADER) && !header.isNamed(WORKER_HEADER));
}

function excessOf(config: ConsumerConfig, request: PullRequestBody): Buffer | undefined {
  if (config.maxRequestBatch > 0 && request.batch > config.maxRequestBatch) {
    return exceededBatch(config.maxRequestBatch);
  }
  if (config.maxRequestExpiresMs > 0 && request.expiresMs > config.maxRequestExpiresMs) {
    return exceededExpires(config.maxRequestExpiresMs);
  }
  if (config.maxRequestMaxBytes > 0 && request.maxBytes > config.maxRequestMaxBytes) {
    return exceededMaxBytes(config.maxRequestMaxBytes);
  }
  return undefined;
}

function refused(status: Buffer): PullAdmission {
  return { kind: 'refused', status };
}

function levelSuffices(headers: Buffer): boolean {
  // As in the reference server, a blank after the number makes it invalid.
  const header = new HeaderCursor().open(headers);
  return !header.find(LEVEL_HEADER) || isSupportedLevel(headers.toString('latin1', header.valueStart, header.valueEnd));
}
