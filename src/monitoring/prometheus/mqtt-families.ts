/** Prometheus metrics for the MQTT broker. A server without one has no series of them. */
import { type Family, perRow, perServer, type Scrape } from './family.ts';
import type { Labelled } from './survey.ts';

const counters = ({ sources }: Scrape) => sources.mqtt()?.counters;

export const MQTT_FAMILIES: readonly Family[] = [
  ...perRow(['account', 'state'], sessions, {
    millrace_mqtt_sessions: [
      'MQTT sessions in the whole cluster, connected or absent. Each server that serves the account reports them.',
      (count) => count,
    ],
  }),
  ...perServer({
    millrace_mqtt_connections: ['Open MQTT connections.', 'version', (scrape) => counters(scrape)?.connections],
    millrace_mqtt_in_messages_total: ['Messages from MQTT clients.', 'qos', (scrape) => counters(scrape)?.received],
    millrace_mqtt_out_messages_total: ['Messages to MQTT clients.', 'qos', (scrape) => counters(scrape)?.sent],
    millrace_mqtt_dropped_messages_total: [
      'MQTT messages that were forbidden, expired, beyond a limit of their queue, or too large for their client.',
      'reason',
      (scrape) => counters(scrape)?.dropped,
    ],
    millrace_mqtt_refused_connects_total: [
      'MQTT clients that were refused; "unavailable": the streams of the broker did not answer.',
      'reason',
      (scrape) => counters(scrape)?.refusedConnects,
    ],
    millrace_mqtt_store_failures_total: [
      'MQTT messages and sessions that could not be stored.',
      (scrape) => counters(scrape)?.storeFailures,
    ],
    millrace_mqtt_protocol_errors_total: [
      'MQTT clients disconnected for a bad packet.',
      (scrape) => counters(scrape)?.protocolErrors,
    ],
    millrace_mqtt_takeovers_total: [
      'MQTT connections closed because another one took their client id.',
      (scrape) => counters(scrape)?.takeovers,
    ],
    millrace_mqtt_sessions_expired_total: [
      'MQTT sessions that this server has ended, with their queues, because their device was absent for too long.',
      (scrape) => counters(scrape)?.expiredSessions,
    ],
    millrace_mqtt_wills_total: ['Wills that were published.', (scrape) => counters(scrape)?.wills],
  }),
];

function sessions({ sources }: Scrape): Labelled<number>[] {
  return (sources.mqtt()?.sessionCounts() ?? []).flatMap(({ account, connected, absent }) => [
    [{ account, state: 'connected' }, connected],
    [{ account, state: 'absent' }, absent],
  ]);
}
