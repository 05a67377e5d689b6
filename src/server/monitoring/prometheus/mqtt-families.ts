/** Owns the metrics of the MQTT broker. A server without one has no series of them. */
import { byWord, single, type Family } from './family.ts';

const sessions: Family = {
  name: 'millrace_mqtt_sessions',
  help: 'MQTT sessions in the whole cluster, connected or absent. Each server that serves the account reports them.',
  type: 'gauge',
  labels: ['account', 'state'],
  write: ({ sources }, samples) => {
    for (const counts of sources.loads.mqtt()?.sessionCounts() ?? []) {
      for (const state of ['connected', 'absent'] as const) {
        const labels = samples.labels([
          ['account', counts.account],
          ['state', state],
        ]);
        samples.add(labels, counts[state]);
      }
    }
  },
};

export const MQTT_FAMILIES: readonly Family[] = [
  byWord('gauge', 'millrace_mqtt_connections', {
    help: 'Open MQTT connections.',
    label: 'version',
    values: ({ sources }) => sources.loads.mqtt()?.counters.connections ?? {},
  }),
  sessions,
  byWord('counter', 'millrace_mqtt_in_messages_total', {
    help: 'Messages from MQTT clients.',
    label: 'qos',
    values: ({ sources }) => byQos(sources.loads.mqtt()?.counters.received),
  }),
  byWord('counter', 'millrace_mqtt_out_messages_total', {
    help: 'Messages to MQTT clients.',
    label: 'qos',
    values: ({ sources }) => byQos(sources.loads.mqtt()?.counters.sent),
  }),
  byWord('counter', 'millrace_mqtt_dropped_messages_total', {
    help: 'MQTT messages that were forbidden, expired, beyond max_queued_messages, or too large for their client.',
    label: 'reason',
    values: ({ sources }) => sources.loads.mqtt()?.counters.dropped ?? {},
  }),
  byWord('counter', 'millrace_mqtt_refused_connects_total', {
    help: 'MQTT clients that were refused; "unavailable": the streams of the broker did not answer.',
    label: 'reason',
    values: ({ sources }) => sources.loads.mqtt()?.counters.refusedConnects ?? {},
  }),
  single(
    'counter',
    'millrace_mqtt_store_failures_total',
    'MQTT messages and sessions that could not be stored.',
    ({ sources }) => sources.loads.mqtt()?.counters.storeFailures,
  ),
  single(
    'counter',
    'millrace_mqtt_protocol_errors_total',
    'MQTT clients disconnected for a bad packet.',
    ({ sources }) => sources.loads.mqtt()?.counters.protocolErrors,
  ),
  single(
    'counter',
    'millrace_mqtt_takeovers_total',
    'MQTT connections closed because another one took their client id.',
    ({ sources }) => sources.loads.mqtt()?.counters.takeovers,
  ),
  single(
    'counter',
    'millrace_mqtt_wills_total',
    'Wills that were published.',
    ({ sources }) => sources.loads.mqtt()?.counters.wills,
  ),
];

function byQos(counts: readonly number[] = []): Record<string, number> {
  return Object.fromEntries(counts.entries());
}
