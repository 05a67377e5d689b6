/** The MQTT broker's counters for monitoring. All figures are for this node, since its start. */

export class MqttCounters {
  /** Clients that are connected now. */
  readonly connections = { '3.1': 0, '3.1.1': 0, '5': 0 };
  /** Messages from and to clients, by QoS. */
  readonly received: [number, number, number] = [0, 0, 0];
  readonly sent: [number, number, number] = [0, 0, 0];
  readonly refusedConnects = { protocol: 0, login: 0, limit: 0, unavailable: 0 };
  readonly dropped = { permission: 0, expired: 0, queue_limit: 0, too_large: 0 };
  /** Writes and requests that a stream has refused, or not answered in time. */
  storeFailures = 0;
  protocolErrors = 0;
  takeovers = 0;
  wills = 0;
  expiredSessions = 0;
}
