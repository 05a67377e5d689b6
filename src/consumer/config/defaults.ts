/**
 * Fills in defaults for the settings that a client left out of a consumer's configuration. Limits of the stream, the
 * account and the server take precedence over them.
 */
import { storedMetadata } from '../../base/api/asset.ts';
import type { StreamConfig } from '../../stream/index.ts';
import {
  DEFAULT_ACK_WAIT_MS,
  DEFAULT_INACTIVE_THRESHOLD_MS,
  DEFAULT_PRIORITY_TIMEOUT_MS,
  FLOW_CONTROL_ACK_HEARTBEAT_MS,
} from '../time-limits.ts';
import { isPush } from './request.ts';
import type { ConsumerConfigRequest, ConsumerContext } from './request.ts';
import type { ConsumerConfig } from '../types.ts';

export const DEFAULT_MAX_WAITING = 512;
export const DEFAULT_MAX_ACK_PENDING = 1000;
/** API levels that the features of a configuration require. */
const PAUSE_AND_PRIORITY_API_LEVEL = 1;
const FLOW_CONTROL_ACK_API_LEVEL = 4;

export function withDefaults(request: ConsumerConfigRequest, context: ConsumerContext): ConsumerConfigRequest {
  const push = isPush(request);
  const ackedByFlow = request.ackPolicy === 'flow_control';
  return {
    ...request,
    ackWaitMs: ackWaitOf(request),
    maxDeliver: request.maxDeliver > 0 ? request.maxDeliver : -1,
    maxWaiting: maxWaitingOf(request),
    maxAckPending: maxAckPendingOf(request, context),
    maxRequestBatch: Math.max(request.maxRequestBatch || (push ? 0 : context.maxRequestBatch), 0),
    maxRequestExpiresMs: Math.max(request.maxRequestExpiresMs, 0),
    maxRequestMaxBytes: Math.max(request.maxRequestMaxBytes, 0),
    flowControl: request.flowControl || ackedByFlow,
    idleHeartbeatMs: ackedByFlow ? FLOW_CONTROL_ACK_HEARTBEAT_MS : Math.max(request.idleHeartbeatMs, 0),
    inactiveThresholdMs: inactiveThresholdOf(request, context),
    priorityTimeoutMs: priorityTimeoutOf(request),
    metadata: storedMetadata(request.metadata, requiredLevel(request)),
  };
}

function maxWaitingOf(request: ConsumerConfigRequest): number {
  if (request.maxWaiting > 0) return request.maxWaiting;
  return isPush(request) ? 0 : DEFAULT_MAX_WAITING;
}

function ackWaitOf(request: ConsumerConfigRequest): number {
  const [firstBackoff] = request.backoffMs;
  if (firstBackoff !== undefined) return firstBackoff;
  return ownAckWaitOf(request);
}

/** Ack wait as configured or by default, before the first backoff replaces it. */
export function ownAckWaitOf({ ackPolicy, ackWaitMs }: ConsumerConfigRequest): number {
  const acks = ackPolicy === 'explicit' || ackPolicy === 'all';
  return acks && ackWaitMs === 0 ? DEFAULT_ACK_WAIT_MS : ackWaitMs;
}

function maxAckPendingOf(request: ConsumerConfigRequest, context: ConsumerContext): number {
  if (request.maxAckPending !== 0) return Math.max(request.maxAckPending, -1);
  const ofStream = context.stream.consumerLimits.maxAckPending;
  if (ofStream > 0) return ofStream;
  if (request.ackPolicy === 'none') return 0;
  const limits = [DEFAULT_MAX_ACK_PENDING, context.serverMaxAckPending, context.accountMaxAckPending];
  return Math.min(...limits.filter((limit) => limit > 0));
}

function inactiveThresholdOf(request: ConsumerConfigRequest, { stream, existing }: ConsumerContext): number {
  if (request.inactiveThresholdMs > 0) return request.inactiveThresholdMs;
  const ofStream = stream.consumerLimits.inactiveThresholdMs;
  if (ofStream > 0) return ofStream;
  // An update that leaves out the durable name doesn't make the consumer ephemeral.
  const wasDurable = existing !== undefined && existing.durableName !== '';
  return request.durableName !== '' || wasDurable ? 0 : DEFAULT_INACTIVE_THRESHOLD_MS;
}

function priorityTimeoutOf({ priorityPolicy, priorityTimeoutMs }: ConsumerConfigRequest): number {
  if (priorityTimeoutMs > 0) return priorityTimeoutMs;
  return priorityPolicy === 'pinned_client' ? DEFAULT_PRIORITY_TIMEOUT_MS : 0;
}

/**
 * A mirror or source asks for a direct consumer. On a stream that keeps messages until they are acked, it gets a
 * durable one instead, which holds the messages and survives a change of either stream's leader.
 */
export function durableIfSourcing(request: ConsumerConfigRequest, stream: StreamConfig): ConsumerConfigRequest {
  if (!request.direct || !request.sourcing || stream.retention === 'limits') return request;
  return {
    ...request,
    durableName: request.name,
    direct: false,
    ackPolicy: 'flow_control',
    ackWaitMs: 0,
    maxDeliver: 0,
    inactiveThresholdMs: 0,
  };
}

/** The API level that introduced the newest feature in use by `config`. */
export function requiredLevel(config: Omit<ConsumerConfig, 'singleFilter' | 'filterSubjects'>): number {
  if (config.ackPolicy === 'flow_control') return FLOW_CONTROL_ACK_API_LEVEL;
  const { pauseUntilUs, priorityPolicy, priorityGroups, priorityTimeoutMs } = config;
  const grouped = priorityPolicy !== 'none' || priorityGroups.length > 0 || priorityTimeoutMs !== 0;
  return pauseUntilUs !== undefined || grouped ? PAUSE_AND_PRIORITY_API_LEVEL : 0;
}
