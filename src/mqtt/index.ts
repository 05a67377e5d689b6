/**
 * Public interface of mqtt/, which joins the pure `core/` of MQTT to the router and to JetStream: `client/` serves a
 * connection, `publish/` takes its messages where they go, `sessions/` looks after sessions, and `store/`
 * speaks to the streams.
 */
export { Broker, type BrokerParts } from './broker.ts';
export type { MqttCounters } from './counters.ts';
export { MqttListener, type MqttListenerParts } from './mqtt-listener.ts';
