/**
 * Decides what is in trouble. One function each for a node, a stream and a consumer returns every condition that holds,
 * worst first. The console, the JetStream API, `/conditionz` and the metrics all read these lists. The functions need
 * only the present figures, so they cost nothing between requests, and the first request is answered as well as any.
 */
export { apiConditions } from './api-conditions.ts';
export { ConditionList, conditionz } from './condition-list.ts';
export { consumerConditions } from './consumer-conditions.ts';
export { nodeConditions, replicaTrouble, sharedWith } from './node-conditions.ts';
export { streamConditions } from './stream-conditions.ts';
export { stuckSeconds } from './stuck-time.ts';
