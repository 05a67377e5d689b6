/** Counts refused logins and publishes by reason, for monitoring. */
import type { CloseReason } from '../protocol/index.ts';

export const LOGIN_REFUSALS = [
  'credentials',
  'timeout',
  'expired',
  'revoked',
  'connection_limit',
  'account_connection_limit',
] as const;
export type LoginRefusal = (typeof LOGIN_REFUSALS)[number];

export const PUBLISH_REFUSALS = [
  'permission',
  'payload_limit',
  'no_leader',
  // The leader failed before it answered, so the message may be stored.
  'leader_lost',
  'no_room',
  'account_limit',
  'stream_limit',
  'expectation',
  'other',
] as const;
export type PublishRefusal = (typeof PUBLISH_REFUSALS)[number];

/** Reasons for closing a connection that count as a refused login. */
const REFUSED_LOGINS: Partial<Record<CloseReason, LoginRefusal>> = {
  'Authentication Failure': 'credentials',
  'Missing Account': 'credentials',
  'Authentication Timeout': 'timeout',
  'Authentication Expired': 'expired',
  'Credentials Revoked': 'revoked',
  'Maximum Connections Exceeded': 'connection_limit',
  'Maximum Account Connections Exceeded': 'account_connection_limit',
};

/**
 * Reasons for refusing a publish, by `err_code`. `expectation`: the stream was not in the state that the publisher
 * asked for, which is not a fault.
 */
const REFUSED_BY_STREAM: Readonly<Record<number, PublishRefusal>> = {
  10002: 'account_limit',
  10008: 'no_leader',
  10023: 'no_room',
  10028: 'no_room',
  10047: 'no_room',
  10054: 'payload_limit',
  10060: 'expectation',
  10070: 'expectation',
  10071: 'expectation',
  10077: 'stream_limit',
  10164: 'expectation',
  10193: 'expectation',
};

const BATCH_INTERRUPTED = [10176, 10208];

const ERROR_REPLY = '{"error":';
const ERROR_CODE = '"err_code":';

export class RefusalCounts {
  readonly logins: Record<LoginRefusal, number> = zeros(LOGIN_REFUSALS);
  readonly publishes: Record<PublishRefusal, number> = zeros(PUBLISH_REFUSALS);

  /** Call this for every connection that has ended. */
  connectionClosed(reason: CloseReason | undefined): void {
    const refusal = reason && REFUSED_LOGINS[reason];
    if (refusal !== undefined) this.logins[refusal]++;
  }

  /** Call this with every answer to a publish that is not a plain acknowledgement. Undefined: no refusal. */
  publishAnswered(reply: string): PublishRefusal | undefined {
    if (!reply.startsWith(ERROR_REPLY)) return undefined;
    const code = Number.parseInt(reply.slice(reply.indexOf(ERROR_CODE) + ERROR_CODE.length), 10);
    const reason = REFUSED_BY_STREAM[code] ?? 'other';
    this.publishes[reason]++;
    return reason;
  }
}

/** False for an unmet expectation, and for what follows from an election, such as the end of a batch. */
export function isFaultOfStream(errCode: number): boolean {
  const reason = REFUSED_BY_STREAM[errCode];
  return reason !== 'expectation' && reason !== 'no_leader' && !BATCH_INTERRUPTED.includes(errCode);
}

function zeros<Key extends string>(keys: readonly Key[]): Record<Key, number> {
  return Object.fromEntries(keys.map((key) => [key, 0])) as Record<Key, number>;
}
