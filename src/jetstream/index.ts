/**
 * Public interface of jetstream/, which joins clients, the cluster and the streams on this node.
 *
 * A client may connect to any node, but only a stream's leader can store a publish, record an ack or serve a pull. So
 * this module has two sides. One holds the replicas that the catalogue assigns to this node. The other takes the
 * requests of this node's clients, carries each to the right leader, here or on another node, and brings the answer
 * back. While a stream has no leader, its requests wait for the next one. Read it in this order:
 *
 *     jetstream-service.ts            starts and stops both sides.
 *     stream-holder.ts                the side that holds replicas, which stream-opener.ts opens and removes.
 *     request-side.ts                 the side that takes requests.
 *     leader-route.ts                 takes a request to the leader, and decides what happens if there is none.
 *     publish/stream-ingest.ts        collects publishes, and answers their publishers.
 *     consume/consumer-gateway.ts     forwards acks and pulls; pull-carrier.ts keeps pulls open through an election.
 *     requests/api-gateway.ts         passes an API call to the node that must answer it, where api/ handles it.
 *
 * dead/ carries dead letters between streams. upkeep/ has the work around the requests: storage limits, advisories, and
 * moving leaders and replicas. docs/internals/publish.md, pull.md and get.md each follow one request.
 */
export { AckBorders } from './consume/ack-borders.ts';
export { JetStreamService } from './jetstream-service.ts';
export type { LocalStream } from './local-streams.ts';
export { WHOLE_API } from './request-side.ts';
export type { StreamFactories } from './stream-opener.ts';
export { type StreamSummary, sumByStorage, summaryOf } from './stream-summary.ts';
export type { LeaderBalancer } from './upkeep/leader-balancer.ts';
export { unsettledStreams } from './upkeep/unsettled-streams.ts';
export type { DamagedStreams } from './upkeep/damaged-streams.ts';
export type { SetAside } from './upkeep/set-aside.ts';
export type { ConfigKeeper } from './upkeep/config-keeper.ts';
