/**
 * Owns the checks of a consumer against the stream's other consumers. Their number is limited. On a work queue, filters
 * may not overlap, so that each message belongs to one consumer at most.
 */
import {
  MAX_CONSUMERS_REACHED,
  WORKQUEUE_FILTER_NOT_UNIQUE,
  WORKQUEUE_MUST_DELIVER_ALL,
  WORKQUEUE_REQUIRES_EXPLICIT_ACK,
  WORKQUEUE_UNFILTERED_NOT_UNIQUE,
  consumerNameTooLong,
} from '../../base/api-errors.ts';
import type { ApiError } from '../../base/api-errors.ts';
import { MAX_NAME_BYTES } from '../../base/asset.ts';
import { subjectsCollide } from '../../base/subjects.ts';
import type { ConsumerConfig } from '../types.ts';
import type { ConsumerContext } from './request.ts';

/**
 * True for consumers that mirrors and sources create. They don't count towards limits, and don't compete for messages
 * of a work queue.
 */
export function isSourcing(config: { readonly direct: boolean; readonly sourcing: boolean }): boolean {
  return config.direct || config.sourcing;
}

/**
 * Checks that involve other consumers, and the lengths of names. For an existing consumer, call `checkConsumerUpdate`
 * first.
 */
export function checkSharing(config: ConsumerConfig, context: ConsumerContext): ApiError | undefined {
  return (
    checkNameLength(config.durableName) ??
    checkRoom(config, context) ??
    checkWorkqueue(config, context) ??
    checkNameLength(config.name)
  );
}

function checkNameLength(name: string): ApiError | undefined {
  return Buffer.byteLength(name) > MAX_NAME_BYTES ? consumerNameTooLong(MAX_NAME_BYTES) : undefined;
}

/**
 * Each message of a work queue goes to exactly one consumer, so the filters of two consumers must not match the same
 * subject.
 */
function checkWorkqueue(config: ConsumerConfig, { stream, others }: ConsumerContext): ApiError | undefined {
  if (stream.retention !== 'workqueue' || isSourcing(config)) return undefined;
  if (config.ackPolicy !== 'explicit' && config.ackPolicy !== 'flow_control') return WORKQUEUE_REQUIRES_EXPLICIT_ACK;
  if (config.deliverPolicy !== 'all') return WORKQUEUE_MUST_DELIVER_ALL;
  const rivals = others().filter((other) => !isSourcing(other));
  if (rivals.length === 0) return undefined;
  const filters = config.filterSubjects;
  if (filters.length === 0) return WORKQUEUE_UNFILTERED_NOT_UNIQUE;
  const collides = rivals.some(
    ({ filterSubjects }) =>
      filterSubjects.length === 0 ||
      filterSubjects.some((theirs) => filters.some((ours) => subjectsCollide(ours, theirs))),
  );
  return collides ? WORKQUEUE_FILTER_NOT_UNIQUE : undefined;
}

function checkRoom(
  config: ConsumerConfig,
  { stream, others, existing, accountMaxConsumers }: ConsumerContext,
): ApiError | undefined {
  if (existing !== undefined || isSourcing(config)) return undefined;
  const limits = [stream.maxConsumers, accountMaxConsumers].filter((limit) => limit > 0);
  if (limits.length === 0) return undefined;
  const counted = others().filter((other) => !isSourcing(other)).length;
  return limits.some((limit) => counted >= limit) ? MAX_CONSUMERS_REACHED : undefined;
}
