/**
 * Checks a consumer against the stream's other consumers. Their number is limited. On a work queue, filters may not
 * overlap, so that each message belongs to one consumer at most.
 */
import {
  MAX_CONSUMERS_REACHED,
  WORKQUEUE_FILTER_NOT_UNIQUE,
  WORKQUEUE_MUST_DELIVER_ALL,
  WORKQUEUE_REQUIRES_EXPLICIT_ACK,
  WORKQUEUE_UNFILTERED_NOT_UNIQUE,
  consumerNameTooLong,
} from '../../base/api/api-errors.ts';
import type { ApiError } from '../../base/api/api-errors.ts';
import { MAX_NAME_BYTES } from '../../base/api/asset.ts';
import type { ConsumerConfig, OtherConsumers } from '../types.ts';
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
    checkCapacity(config, context) ??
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
  return overlapRefusal(config, others);
}

/** Returns the error for a consumer of a work queue whose messages another consumer would get as well. */
export function overlapRefusal({ filterSubjects }: ConsumerConfig, others: OtherConsumers): ApiError | undefined {
  if (!others.overlap(filterSubjects)) return undefined;
  return filterSubjects.length === 0 ? WORKQUEUE_UNFILTERED_NOT_UNIQUE : WORKQUEUE_FILTER_NOT_UNIQUE;
}

function checkCapacity(
  config: ConsumerConfig,
  { stream, others, existing, accountMaxConsumers, tierReplicas }: ConsumerContext,
): ApiError | undefined {
  if (existing !== undefined || isSourcing(config)) return undefined;
  if (stream.maxConsumers > 0 && others.count() >= stream.maxConsumers) return MAX_CONSUMERS_REACHED;
  if (accountMaxConsumers <= 0 || others.count() < accountMaxConsumers) return undefined;
  const isFull = tierReplicas === undefined || others.countWith(tierReplicas) >= accountMaxConsumers;
  return isFull ? MAX_CONSUMERS_REACHED : undefined;
}
