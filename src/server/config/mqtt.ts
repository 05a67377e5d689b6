/** Owns reading the `mqtt` block and its defaults, and checking it against the rest of the configuration. */
import { goDurationText } from '../../base/time/go-duration.ts';
import type { SecurityOptions } from './options.ts';
import { type OwnLoginDraft, ownLoginRows, ownSecurity, type ServerLogin } from './own-login.ts';
import type { Position, Problems } from './problems.ts';
import { DEFAULT_HOST, domain, duration, flag, integer, port, type Reading, text } from './readers.ts';
import { listen, section } from './section.ts';
import { type DraftOf, option, optional, rowsOf, valuesOf, type ValuesOf } from './table.ts';
import { describeTls, tls } from './tls.ts';

const ACK_WAIT_MS = 30_000;
const API_TIMEOUT_MS = 5000;
const MAX_ACK_PENDING = 1024;
/** A session has this many packet ids. */
const PACKET_IDS = 65_535;
const MAX_REPLICAS = 5;

const time = duration({ seconds: 'allowed' });

/** As in the reference server, 0 stands for the default. A reload logs the options in this order. */
export const MQTT = {
  host: option('host net', text, DEFAULT_HOST),
  /** -1: any free port. */
  port: option('port', port, 0),
  /** Undefined: clients connect without TLS. */
  tls: optional('tls', tls, { show: describeTls }),
  /** Time after which an unacknowledged packet is sent again to a client of version 3.1.1. */
  ackWaitMs: option('ack_wait ackwait', time, ACK_WAIT_MS, {
    settle: (given) => given || ACK_WAIT_MS,
    show: goDurationText,
  }),
  /** Most unacknowledged messages that are sent to one session. */
  maxAckPending: option('max_ack_pending max_pending max_inflight', integer({ max: PACKET_IDS }), MAX_ACK_PENDING, {
    settle: (given) => given || MAX_ACK_PENDING,
  }),
  /** The JetStream domain that holds the streams. An account's `default_js_domain` takes precedence. */
  jsDomain: optional('js_domain', domainOrNone, { fixedAs: 'MQTT js_domain', settle: (given) => given || undefined }),
  /** Time limit for each request to the streams. */
  apiTimeoutMs: option('js_api_timeout api_timeout', time, API_TIMEOUT_MS, {
    settle: (given) => given || API_TIMEOUT_MS,
    show: goDurationText,
  }),
  /** For streams that the broker creates. Undefined: three in a cluster, and one otherwise. */
  streamReplicas: optional('stream_replicas', integer({ min: -1, max: MAX_REPLICAS }), { settle: ifPositive }),
  consumerMemoryStorage: option('consumer_memory_storage', flag, false),
  /** Undefined: never. */
  consumerInactiveThresholdMs: optional('consumer_inactive_threshold consumer_auto_cleanup', time, {
    settle: ifPositive,
    show: (value) => goDurationText(value ?? 0),
  }),
  rejectQos2Publish: option('reject_qos2_publish', flag, false),
  downgradeQos2Subscribe: option('downgrade_qos2_subscribe', flag, false),
};

/** The listener for MQTT clients, and the terms of their sessions. */
export interface MqttOptions extends ValuesOf<typeof MQTT> {
  /** Undefined: the server's setting applies. */
  readonly security: SecurityOptions | undefined;
  readonly loginTimeoutMs: number | undefined;
}

export interface MqttDraft extends DraftOf<typeof MQTT>, OwnLoginDraft {
  position?: Position;
}

export const mqtt = section<MqttDraft>([
  ...rowsOf(MQTT),
  ...ownLoginRows,
  ['listen', listen],
  [
    'consumer_replicas',
    (_draft, { name, position, problems }) => {
      problems.warn(position, `${name} is ignored: sessions have as many replicas as their streams`);
    },
  ],
]);

/**
 * Returns undefined if no MQTT listener is configured. Adds errors to `problems`; the result is only valid if there are
 * none.
 */
export function assembleMqtt(draft: MqttDraft, server: ServerLogin, problems: Problems): MqttOptions | undefined {
  if (draft.port === undefined || draft.port === 0) return undefined;
  const security = ownSecurity(draft, server, (message) => {
    problems.error(draft.position, `mqtt: ${message}`);
  });
  return { ...valuesOf(MQTT, draft), security, loginTimeoutMs: draft.login.timeoutMs };
}

/**
 * Returns why a server with MQTT can't start. A check of the file alone doesn't ask this, because the flags of the real
 * start may supply what is missing.
 */
export function mqttStartProblem(
  options: Readonly<Record<'mqtt' | 'serverName' | 'jetStream' | 'cluster' | 'leafNodes', unknown>>,
): string | undefined {
  if (options.mqtt === undefined) return undefined;
  if (options.cluster !== undefined) {
    return options.serverName === undefined ? 'mqtt requires server name to be explicitly set' : undefined;
  }
  if (options.jetStream !== undefined || options.leafNodes !== undefined) return undefined;
  return 'mqtt requires JetStream to be enabled if running in standalone mode';
}

function domainOrNone(reading: Reading): string | undefined {
  return reading.value.kind === 'string' && reading.value.value === '' ? '' : domain(reading);
}

function ifPositive(given: number | undefined): number | undefined {
  return given !== undefined && given > 0 ? given : undefined;
}
