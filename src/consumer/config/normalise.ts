/**
 * Turns a client's request for a consumer into a complete configuration, or into the error that refuses it. Checks run
 * in the reference server's order.
 */
import {
  CONSUMER_REPLICAS_EXCEED_STREAM,
  CONSUMER_REPLICAS_MUST_MATCH,
  DURABLE_AND_NAME_DIFFER,
  FLOW_CONTROL_REQUIRES_HEARTBEATS,
  NEGATIVE_REPLICAS,
  REPLICAS_NEED_CLUSTER,
  consumerDescriptionTooLong,
  consumerMetadataTooLarge,
  invalidStreamConfig,
} from '../../base/api/api-errors.ts';
import type { ApiError } from '../../base/api/api-errors.ts';
import {
  MAX_DESCRIPTION_BYTES,
  MAX_METADATA_BYTES,
  isAssetName,
  metadataBytes,
  storedMetadata,
} from '../../base/api/asset.ts';
import type { TimestampUs } from '../../base/brand.ts';
import type { StreamConfig } from '../../stream/index.ts';
import { checkAcks } from './ack-checks.ts';
import { durableIfSourcing, requiredLevel, withDefaults } from './defaults.ts';
import { filtersOf, isPush } from './request.ts';
import type { ConsumerConfigRequest, ConsumerContext } from './request.ts';
import { checkDirect, checkLimits, checkPull, checkPush, checkSampling } from './delivery-checks.ts';
import { checkPedantically } from './pedantic-checks.ts';
import { checkPriority } from './priority-checks.ts';
import { checkFilters, checkStart } from './selection-checks.ts';
import type { ConsumerConfig } from '../types.ts';

export type ConsumerConfigResult =
  | { readonly ok: true; readonly config: ConsumerConfig }
  | { readonly ok: false; readonly error: ApiError };

/** Fills in defaults and runs the checks that don't depend on other consumers. Returns the first error. */
export function normaliseConsumerConfig(
  asked: ConsumerConfigRequest,
  context: ConsumerContext,
  pedantic: boolean,
): ConsumerConfigResult {
  const request = durableIfSourcing(asked, context.stream);
  const wanted = withDefaults(request, context);
  const error =
    checkNames(request) ??
    (request.numReplicas > 1 && !context.clustered ? REPLICAS_NEED_CLUSTER : undefined) ??
    (pedantic ? checkPedantically(request, context) : undefined) ??
    checkReplicas(request, context) ??
    checkAcks(wanted, request, pedantic) ??
    checkDescription(request) ??
    (isPush(request) ? checkPush(wanted, context) : checkPull(wanted, context)) ??
    checkLimits(wanted, context) ??
    checkDirect(request) ??
    checkFilters(request) ??
    checkStart(request) ??
    checkSampling(request.sampleFreq) ??
    checkRest(wanted) ??
    checkPriority(request);
  if (error !== undefined) return { ok: false, error };
  return { ok: true, config: toConfig(wanted) };
}

function checkNames(request: ConsumerConfigRequest): ApiError | undefined {
  const cannot = `can not contain '.', '*', '>', '\\', '/'`;
  if (request.name !== '' && !isAssetName(request.name)) return invalidStreamConfig(`consumer name ${cannot}`);
  return request.durableName !== '' && !isAssetName(request.durableName)
    ? invalidStreamConfig(`consumer durable name ${cannot}`)
    : undefined;
}

function checkReplicas({ numReplicas }: ConsumerConfigRequest, { stream }: ConsumerContext): ApiError | undefined {
  if (numReplicas > stream.numReplicas) return CONSUMER_REPLICAS_EXCEED_STREAM;
  if (numReplicas < 0) return NEGATIVE_REPLICAS;
  const mustMatch = stream.retention !== 'limits' && numReplicas !== 0;
  return mustMatch && numReplicas !== stream.numReplicas ? CONSUMER_REPLICAS_MUST_MATCH : undefined;
}

function checkDescription({ description }: ConsumerConfigRequest): ApiError | undefined {
  return Buffer.byteLength(description) > MAX_DESCRIPTION_BYTES
    ? consumerDescriptionTooLong(MAX_DESCRIPTION_BYTES)
    : undefined;
}

function checkRest(wanted: ConsumerConfigRequest): ApiError | undefined {
  if (wanted.flowControl && wanted.idleHeartbeatMs === 0) return FLOW_CONTROL_REQUIRES_HEARTBEATS;
  if (wanted.durableName !== '' && wanted.name !== '' && wanted.durableName !== wanted.name) {
    return DURABLE_AND_NAME_DIFFER;
  }
  const bytes = metadataBytes(wanted.metadata);
  return bytes > MAX_METADATA_BYTES ? consumerMetadataTooLarge('128KB') : undefined;
}

function toConfig(wanted: ConsumerConfigRequest): ConsumerConfig {
  const { filterSubject, ...shared } = wanted;
  return { singleFilter: filterSubject !== '', ...shared, filterSubjects: filtersOf(wanted) };
}

/**
 * Number of replicas that keep the consumer's state: the stream's number, unless configured lower. An ephemeral
 * consumer of a stream with `limits` retention has one.
 */
export function consumerReplicas(
  { numReplicas, durableName }: Pick<ConsumerConfig, 'numReplicas' | 'durableName'>,
  stream: Pick<StreamConfig, 'numReplicas' | 'retention'>,
): number {
  if (numReplicas > 0) return Math.min(numReplicas, stream.numReplicas);
  return durableName === '' && stream.retention === 'limits' ? 1 : stream.numReplicas;
}

/** The `num_replicas` nearest to `wanted` that a consumer of the stream may have. 0 follows the stream. */
export function allowedReplicas(wanted: number, stream: Pick<StreamConfig, 'numReplicas' | 'retention'>): number {
  if (wanted <= 0) return wanted;
  return stream.retention === 'limits' ? Math.min(wanted, stream.numReplicas) : stream.numReplicas;
}

/** Returns the configuration with another end of its pause; `undefined` removes the pause. */
export function withPause(config: ConsumerConfig, pauseUntilUs: TimestampUs | undefined): ConsumerConfig {
  const paused = { ...config, pauseUntilUs };
  return { ...paused, metadata: storedMetadata(config.metadata, requiredLevel(paused)) };
}
