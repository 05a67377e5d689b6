/** Public interface of api/. */
export { Api } from './api.ts';
export { archivedConsumerJson, readArchivedConsumer } from './archived-consumer.ts';
export { consumerInfoJson } from './consumer-wire.ts';
export { consumerClusterJson, consumerGroupName, replicasOf } from './consumer-cluster.ts';
export { assignedConfig, peersJson, replicasJson, streamInfoJson, type ReplicaJson } from './stream-info-json.ts';
export { replaceMember, shrinkTo } from './stream-members.ts';
export { dynamicMetadata, streamStateJson } from './stream-wire.ts';
export { peerId } from './wire.ts';
export type * from './backend.ts';
export { findEndpoint } from './routes.ts';
export { NO_USAGE, sumOfUsage, tierName } from './account-tiers.ts';
