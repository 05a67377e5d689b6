/**
 * Public interface of server/, the NATS front end: listeners, connections, and the rights of their clients.
 *
 * It turns a client's bytes into calls of the router, and the router's deliveries into bytes, and knows nothing of
 * streams. To follow a publish from the socket to the router, read the files in this order:
 *
 *     client-listener.ts             accepts a socket, and bounds those that have not logged in.
 *     front-end.ts                   gives it a connection, after tls-entrance.ts if the port has TLS.
 *     transport/transport.ts         reads, pauses and writes the socket, within the memory budget.
 *     connection.ts                  feeds what was read to the parser (protocol/client-parser.ts), and writes answers.
 *     connection-session.ts          carries out each operation. A publish goes on to router/message-path.ts.
 *     connection-subscriptions.ts    registers subscriptions with the router, which delivers through connection.ts.
 *
 * The rest can be read when needed: rights/ has logins and permissions, tls/ and websocket/ wrap the socket, trace/ logs
 * the protocol, and planned-close.ts ends the connections of a server that stops.
 *
 * MQTT devices and leaf links use the same transport with parsers of their own (transport/transport-kinds.ts), and each
 * port is a row in config/listeners/listeners.ts. The cluster port accepts its own sockets to enforce the bounds of its
 * row, and then hands them to gRPC. A client counts as a connection only after its TLS handshake. A reload builds all
 * new TLS contexts first, and switches to them only if none failed.
 */
export type { OtherServers } from './account-clients.ts';
export { AccountTraffic, noTotals } from './account-traffic.ts';
export { ClientListener } from './client-listener.ts';
export { clientUrls } from './client-urls.ts';
export type { Client, ForeignClient } from './client.ts';
export type { ConnectionContext, ConnectionLimits } from './connection-context.ts';
export { ConnectionLiveness } from './connection-liveness.ts';
export {
  addTraffic,
  type ClientType,
  clientTypeOf,
  type ConnectionReport,
  type SubscriptionReport,
  type TrafficCounters,
} from './connection-report.ts';
export { ClientConnection, type Incoming } from './connection.ts';
export {
  type AcceptConnection,
  type Acceptor,
  type ConnectionWatcher,
  type CreateClient,
  FrontEnd,
  type FrontEndOptions,
} from './front-end.ts';
export { closeSurplus, reviewLogins } from './login-review.ts';
export { isFaultOfStream, type LoginRefusal, type PublishRefusal, type RefusalCounts } from './refusal-counts.ts';
export {
  type AuthenticationAttempt,
  type AuthenticationOutcome,
  type Authenticator,
  type Identity,
  type IdentityExpiry,
  mappedCertificate,
  type Refusal,
} from './rights/connection-auth.ts';
export { createNonce } from './rights/nonce.ts';
export { logIn } from './rights/pending-login.ts';
export { UserPermissions } from './rights/permissions.ts';
export { refusalText } from './rights/refusal-text.ts';
export type { RightsHolder } from './rights/rights-holder.ts';
export { createRouting, type Routing } from './routing.ts';
export { createServerIdentity, type ServerIdentity } from './server-identity.ts';
export { TlsEntrance } from './tls-entrance.ts';
export {
  canonicalName,
  checkCertificates,
  type ClientCertificate,
  type ConnectionSecurity,
  dialingContextOptions,
  expiryOf,
  isKeyPinned,
  peerContextOptions,
  TlsHandshakes,
} from './tls/index.ts';
export { OpenTransports } from './transport/open-transports.ts';
export { LEAF_LINK, MQTT_DEVICE } from './transport/transport-kinds.ts';
export { Transport, type TransportContext, type TransportOwner } from './transport/transport.ts';
