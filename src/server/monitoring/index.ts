/** Public interface of monitoring/. */
import type { MonitoringServer } from './http.ts';

export { ConsoleEntry } from './console-entry.ts';
export { MonitoringEndpoints } from './endpoints.ts';
export type { ConnectionFacts, SubscriptionFacts } from './connection-facts.ts';
export { accountTitle } from './documents/account-titles.ts';
export { accountStatistics } from './documents/accounts.ts';
export { formatTime, formatUptime, unlessEmpty } from './format.ts';
export { BadParameter } from './query.ts';
export type { MonitoringServer } from './http.ts';

/** Loads the HTTP server. Servers without monitoring over HTTP do not need it. */
export async function loadMonitoringServer(): Promise<typeof MonitoringServer> {
  return (await import('./http.ts')).MonitoringServer;
}
export type {
  AssetReadiness,
  JetStreamFacts,
  LeafFacts,
  MetaFacts,
  MonitoringSources,
  RaftGroupFacts,
  Readiness,
  ReplicaFacts,
  RouteFacts,
} from './sources.ts';
export { CpuMeter, jetStreamFields } from './documents/varz.ts';
export { documentText, TOO_LONG } from './document-text.ts';
export { RouteWatch } from './route-watch.ts';
export { StoppedStreams } from './stopped-streams.ts';
