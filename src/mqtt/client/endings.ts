/** Translates between the server's reasons for closing a connection and MQTT's reason codes. */
import { type PacketError, REASON } from '../core/index.ts';
import type { CloseReason } from '../../protocol/index.ts';
import type { MqttCounters } from '../counters.ts';
import { ForeignSession, HashTaken } from '../sessions/claim.ts';
import { API_CODE, type StoreError } from '../store/store-error.ts';
import type { Ending } from './device.ts';

/** `success` means that the client is told nothing, because it has gone. */
const CODES: Partial<Record<CloseReason, number>> = {
  'Client Closed': REASON.success,
  'Read Error': REASON.success,
  'Write Error': REASON.success,
  'Authentication Timeout': REASON.unavailable,
  'Authentication Failure': REASON.notAuthorized,
  'Authentication Expired': REASON.notAuthorized,
  'Credentials Revoked': REASON.notAuthorized,
  'Missing Account': REASON.notAuthorized,
  'Stale Connection': REASON.keepAliveTimeout,
  'Slow Consumer (Pending Bytes)': REASON.quotaExceeded,
  'Slow Consumer (Write Deadline)': REASON.quotaExceeded,
  'Maximum Connections Exceeded': REASON.quotaExceeded,
  'Maximum Account Connections Exceeded': REASON.quotaExceeded,
  'Maximum Subscriptions Exceeded': REASON.quotaExceeded,
  'Memory Limit Exceeded': REASON.busy,
  'Server Shutdown': REASON.shuttingDown,
  Kicked: REASON.administrativeAction,
};

const REASONS = new Map<number, CloseReason>([
  [REASON.tooLarge, 'Maximum Message Payload Exceeded'],
  [REASON.unsupportedVersion, 'Bad Client Protocol Version'],
]);

/** Codes that only DISCONNECT may have. */
const NOT_IN_CONNACK = new Set<number>([REASON.shuttingDown, REASON.takenOver, REASON.administrativeAction]);

export function endingOf(reason: CloseReason, why: string | undefined): Ending {
  return { code: CODES[reason] ?? REASON.unspecified, reason, why };
}

/** Why a session's holder is evicted, by the reason code that a node or the janitor gives. */
const EVICTIONS = new Map<number, Omit<Ending, 'code'>>([
  [REASON.administrativeAction, { reason: 'Kicked' }],
  [
    REASON.quotaExceeded,
    { reason: 'Slow Consumer (Pending Bytes)', why: 'connection closed: more than max_queued_bytes wait for it' },
  ],
  [REASON.busy, { reason: 'JetStream Failure', why: 'connection closed: this node may no longer own the session' }],
]);

export function evictionEnding(code: number): Ending {
  const known = EVICTIONS.get(code);
  return known === undefined ? { code: REASON.takenOver, reason: 'Duplicate Client ID' } : { code, ...known };
}

export function failureEnding({ reason: code, message }: PacketError): Ending {
  return { code, reason: REASONS.get(code) ?? 'Protocol Violation', why: message };
}

/** `isAccepted`: the client has had its CONNACK. */
export function storeEnding(error: StoreError, isAccepted: boolean): Ending {
  const { code, isPassing, message } = error;
  if (error instanceof HashTaken) return { code: REASON.invalidClientId, reason: 'Protocol Violation', why: message };
  if (error instanceof ForeignSession) return endingOf('Authentication Failure', message);
  const ending = { reason: 'JetStream Failure', why: `connection closed: ${message}` } as const;
  if (code === API_CODE.storeFailed || error.lacksCapacity) return { ...ending, code: REASON.quotaExceeded };
  if (!isAccepted) return { ...ending, code: REASON.unavailable };
  return { ...ending, code: isPassing ? REASON.busy : REASON.implementationSpecific };
}

/** For any other reason the server has thrown the client out, which the log tells. */
export function isOrdinary(reason: CloseReason): boolean {
  return CODES[reason] === REASON.success || reason === 'Server Shutdown';
}

export function connackReason(code: number): number {
  return NOT_IN_CONNACK.has(code) ? REASON.unavailable : code;
}

/** Only CONNACK may say that the server is unavailable. */
export function disconnectReason(code: number): number {
  return code === REASON.unavailable ? REASON.busy : code;
}

export function refusalKind(code: number): keyof MqttCounters['refusedConnects'] {
  if (code === REASON.notAuthorized || code === REASON.badAuthenticationMethod) return 'login';
  if (code === REASON.quotaExceeded || code === REASON.busy) return 'limit';
  return connackReason(code) === REASON.unavailable ? 'unavailable' : 'protocol';
}
