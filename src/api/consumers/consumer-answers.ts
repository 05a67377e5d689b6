/** Builds the ConsumerInfo that a stream's leader returns in its answers. */
import { UnavailableError } from '../../base/errors.ts';
import { LEADER_WAIT_MS } from '../../base/time-limits.ts';
import { jobSettingsOf, type ConsumerInfo } from '../../consumer/index.ts';
import type { StreamCall } from '../call.ts';
import { consumerInfoJson } from './consumer-wire.ts';
import { consumerClusterJson } from './consumer-cluster.ts';
import { dynamicMetadata, shownMetadata } from '../streams/stream-wire.ts';

/** `listed`: true for entries of a list, which have no metadata about the answering server. */
export function describeConsumer(call: StreamCall, info: ConsumerInfo, listed = false): object {
  const { backend, assignment, stream, leaderSinceUs } = call;
  const view = { status: stream.status, leaderSinceUs };
  const settings = jobSettingsOf(info.config);
  return consumerInfoJson(info, {
    stream: assignment.name,
    metadata: listed ? shownMetadata(settings) : dynamicMetadata(settings, backend.serverVersion),
    cluster: backend.clustered ? consumerClusterJson({ backend, assignment, view }, info) : undefined,
    nowUs: backend.runtime.wallUs(),
  });
}

/** True if leadership moved before the call could be answered. It may have taken effect. */
export function isHandover(error: unknown): error is UnavailableError {
  return error instanceof UnavailableError && error.reason === 'leadershipLost';
}

/**
 * Asks the next leader for the ConsumerInfo, for a call that can't be repeated and was cut short by a handover.
 * Rethrows `error` if it has another cause, or if no leader describes the consumer.
 */
export async function describeAfterHandover(call: StreamCall, name: string, error: unknown): Promise<object> {
  if (!isHandover(error)) throw error;
  const { backend, account, assignment } = call;
  const none = Buffer.alloc(0);
  const request = { account, subject: `$JS.API.CONSUMER.INFO.${assignment.name}.${name}`, headers: none, body: none };
  const answer = await backend.askStreamLeader(assignment, request, LEADER_WAIT_MS);
  const info = answer && (JSON.parse(answer.body.toString()) as Record<string, unknown>);
  if (info === undefined || 'error' in info) throw error;
  delete info['type'];
  return info;
}
