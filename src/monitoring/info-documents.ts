/** Describes a stream or consumer of this node in the format of the JetStream API. */
import { formatRfc3339 } from '../base/time/rfc3339.ts';
import { WITHHELD } from '../base/text/withheld.ts';
import { jobSettingsOf, type ConsumerInfo } from '../consumer/index.ts';
import { consumerClusterJson, consumerInfoJson, dynamicMetadata, streamInfoJson } from '../api/index.ts';
import type { LocalStream } from '../jetstream/index.ts';
import type { WireObject } from './loads.ts';
import type { RunningJetStream } from './node-parts.ts';

/** Returns `{ name, created, config, state, cluster, mirror?, sources? }` as in `STREAM.INFO`. */
export function streamDocument({ service }: RunningJetStream, local: LocalStream): WireObject {
  const { assignment, instance, consumers, sourcing, leaderSinceUs } = local;
  const view = { stream: instance, consumers, origins: () => sourcing.info(), leaderSinceUs };
  return {
    ...streamInfoJson(service.requests.backend, assignment, view, {}),
    name: assignment.name,
    created: formatRfc3339(assignment.createdUs),
  };
}

/** Returns the consumer as in `CONSUMER.INFO`. */
export function consumerDocument(
  { service, cluster }: RunningJetStream,
  { assignment, instance, leaderSinceUs }: LocalStream,
  info: ConsumerInfo,
): WireObject {
  const { backend } = service.requests;
  const view = { status: instance.status, leaderSinceUs };
  // Keys are parts of messages, and monitoring has no login.
  const jobs =
    info.jobs?.fullestKey === undefined
      ? info.jobs
      : { ...info.jobs, fullestKey: { ...info.jobs.fullestKey, key: WITHHELD } };
  return {
    ...consumerInfoJson(
      { ...info, jobs },
      {
        stream: assignment.name,
        metadata: dynamicMetadata(jobSettingsOf(info.config), backend.serverVersion),
        cluster: cluster.clustered ? consumerClusterJson({ backend, assignment, view }, info) : undefined,
        nowUs: backend.runtime.wallUs(),
      },
    ),
  };
}
