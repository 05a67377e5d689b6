/** Public interface of jetstream/, which joins clients, the cluster and the streams on this node. */
export { JetStreamService } from './jetstream-service.ts';
export type { LocalStream } from './local-streams.ts';
export { WHOLE_API } from './request-side.ts';
export type { StreamFactories } from './stream-opener.ts';
export { type StreamSummary, sumByStorage, summaryOf } from './stream-summary.ts';
export type { LeaderBalancer } from './upkeep/leader-balancer.ts';
export { unsettledStreams } from './upkeep/unsettled-streams.ts';
