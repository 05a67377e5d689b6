/** Public interface of tls/: certificates and handshakes of listeners, and what a client's certificate contains. */
export { canonicalName, type ClientCertificate, isKeyPinned } from './client-certificate.ts';
export { connectionSecurity, type ConnectionSecurity } from './connection-security.ts';
export { dialingContextOptions } from './dialing-context.ts';
export { TlsHandshakes } from './handshakes.ts';
export { expiryOf, peerContextOptions, checkCertificates } from './server-context.ts';
