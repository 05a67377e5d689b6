/**
 * Public interface of monitoring/: the HTTP endpoints such as `/varz` and `/healthz`, the Prometheus metrics, the
 * server's side of the web console, and the events and services of the system account.
 *
 * All of them read the live state through sources.ts, and loads.ts has the one description of a replica. For a scrape,
 * the tables in prometheus/ say how to read each metric, and prom-client writes the text, one family at a time. Only
 * the histograms are updated as things happen. A test fails for a metric that is on no dashboard and in no rule.
 *
 * conditions/ decides what is in trouble, for all of them and for the JetStream API.
 *
 * history/ samples rates and backlogs from the server's start, and the rest of the console is loaded by its first
 * request. Each node reports the streams that it leads (console/views.ts), and the one that serves the page combines
 * them (console/gathering.ts). Actions go to the JetStream API as the user who is logged in (console/user-session.ts).
 * The page itself is src/console/, which the build bundles with uPlot. Its shapes.ts has the types of the JSON.
 */
import type { MonitoringServer } from './http.ts';

export { apiConditions } from './conditions/index.ts';
export { ConsoleEntry } from './console-entry.ts';
export { MonitoringEndpoints } from './endpoints.ts';
export type { ConnectionFacts } from './connection-facts.ts';
export { formatTime, formatUptime } from './format.ts';
export type { MonitoringServer } from './http.ts';

/** Loads the HTTP server. Servers without monitoring over HTTP do not need it. */
export async function loadMonitoringServer(): Promise<typeof MonitoringServer> {
  return (await import('./http.ts')).MonitoringServer;
}
export type { JetStreamFacts, MonitoringSources, Readiness } from './sources.ts';
export { RouteWatch } from './route-watch.ts';
export { StoppedStreams } from './stopped-streams.ts';
export { ServerMetrics } from './metrics.ts';
export { connectUrls, createMonitoringSources } from './node-sources.ts';
export { serveOperations, ServerHeader, SystemEvents, SystemServices } from './system/index.ts';
