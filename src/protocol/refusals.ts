/** The texts of `-ERR` and the reasons for closing a connection, in the spelling that clients and tools expect. */

/** Error texts for clients. Only known texts may be sent: clients stop reconnecting after an unknown one. */
export const ERR = {
  unknownOperation: 'Unknown Protocol Operation',
  maxControlLine: 'maximum control line exceeded',
  maxPayload: 'Maximum Payload Violation',
  invalidPublishSubject: 'Invalid Publish Subject',
  invalidSubject: 'Invalid Subject',
  maxSubscriptions: 'maximum subscriptions exceeded',
  maxConnections: 'maximum connections exceeded',
  maxAccountConnections: 'maximum account active connections exceeded',
  authorization: 'Authorization Violation',
  authenticationTimeout: 'Authentication Timeout',
  /** Only before the login, where clients take an unknown text for a passing error. */
  loginUnavailable: 'Login Service Unavailable',
  userExpired: 'User Authentication Expired',
  userRevoked: 'User Authentication Revoked',
  accountExpired: 'Account Authentication Expired',
  staleConnection: 'Stale Connection',
  invalidClientProtocol: 'invalid client protocol',
  noRespondersNeedsHeaders: 'no responders requires headers support',
} as const;

export const publishViolation = (subject: string): string => `Permissions Violation for Publish to "${subject}"`;
export const replyViolation = (reply: string): string => `Permissions Violation for Publish with Reply of "${reply}"`;
/** The reference server has no such error. Clients take it for a passing one by its first two words. */
export const deliveryViolation = (inbox: string): string => `Permissions Violation for Delivery to "${inbox}"`;
export function subscriptionViolation(subject: string, queue: string | undefined): string {
  const suffix = queue === undefined ? '' : ` using queue "${queue}"`;
  return `Permissions Violation for Subscription to "${subject}"${suffix}`;
}

/** Reason for closing a connection, as `/connz` and disconnect events show it. */
export type CloseReason =
  | 'Client Closed'
  | 'Authentication Timeout'
  | 'Authentication Failure'
  | 'Authentication Expired'
  | 'Credentials Revoked'
  | 'TLS Handshake Failure'
  | 'Slow Consumer (Pending Bytes)'
  | 'Slow Consumer (Write Deadline)'
  | 'Write Error'
  | 'Read Error'
  | 'Parse Error'
  | 'Stale Connection'
  | 'Protocol Violation'
  | 'Bad Client Protocol Version'
  | 'Maximum Connections Exceeded'
  | 'Maximum Account Connections Exceeded'
  | 'Maximum Message Payload Exceeded'
  | 'Maximum Control Line Exceeded'
  | 'Maximum Subscriptions Exceeded'
  | 'Message Header Violation'
  | 'No Responders Requires Headers'
  | 'Missing Account'
  | 'Memory Limit Exceeded'
  | 'Duplicate Client ID'
  | 'JetStream Failure'
  | 'Server Shutdown'
  | 'Kicked';

/** The headers of the answer to a request without responders. `subject` is a byte string. */
export function noRespondersStatus(subject: string): Buffer {
  return Buffer.from(`NATS/1.0 503\r\nNats-Subject: ${subject}\r\n\r\n`, 'latin1');
}
