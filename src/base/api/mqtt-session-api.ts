/** The subjects and JSON types of the requests about MQTT sessions, which the broker answers in each account. */
import { DAY_MS } from '../time/units.ts';

/** The two streams of the broker that the node treats specially. */
export const MQTT_SESSIONS_STREAM = '$MQTT_sess';
export const MQTT_MESSAGES_STREAM = '$MQTT_msgs';
/** Begins the name of each of the broker's streams. */
export const MQTT_STREAM_PREFIX = '$MQTT_';
/** A restore keeps this stream sealed until the broker's others are complete. The broker pauses meanwhile. */
export const MQTT_GATE_STREAM = '$MQTT_out';

/**
 * With this header, STREAM.MSG.GET takes `multi_last`, and answers with all those `messages` if they are few and small.
 * Otherwise the answer has none. The reference server refuses such a request as bad.
 */
export const FEW_MESSAGES_HEADER = 'Millrace-Few-Messages';

/** `LIST`, `INFO` or `DELETE` follows. */
export const MQTT_SESSION_API = '$MQTT.API.SESSION.';

/** A session that never expires counts as abandoned when its device has been absent for this long. */
export const ABANDONED_SESSION_MS = 30 * DAY_MS;

/** The sessions of one account in the whole cluster. */
export interface MqttSessionCounts {
  readonly account: string;
  readonly connected: number;
  readonly absent: number;
  /** How many of the absent sessions are abandoned, and the longest of their absences, or 0. */
  readonly abandoned: number;
  readonly abandonedForMs: number;
}

export interface MqttSessionSummary {
  readonly client_id: string;
  readonly connected: boolean;
  /** The server that holds the connection. */
  readonly server?: string;
  readonly version: '3.1' | '3.1.1' | '5';
  readonly user?: string;
  readonly subscriptions: number;
  /** When the client connected or disconnected, in RFC 3339. */
  readonly since: string;
  readonly expires?: string;
}

/** The answer to `LIST`, sorted by client id. */
export interface MqttSessionPage {
  readonly total: number;
  readonly offset: number;
  readonly sessions: readonly MqttSessionSummary[];
}

/** The answer to `INFO`. */
export interface MqttSessionInfo extends MqttSessionSummary {
  readonly filters: readonly { readonly filter: string; readonly qos: number }[];
  /** Messages that have not been sent to the client yet. */
  readonly queued: number;
  /** Messages that were sent, and not acknowledged. */
  readonly in_flight: number;
  readonly will?: { readonly topic: string; readonly qos: number; readonly retain: boolean };
}
