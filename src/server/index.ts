/** Public interface of server/, the NATS front end: listeners, connections, and the rights of their clients. */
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
export type { LoginRefusal, PublishRefusal, RefusalCounts } from './refusal-counts.ts';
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
export { LEAF_LINK, MQTT_DEVICE } from './transport/transport-kinds.ts';
export { Transport, type TransportContext, type TransportOwner } from './transport/transport.ts';
