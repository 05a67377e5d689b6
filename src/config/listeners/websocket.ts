/** Parses the `websocket` block, fills in its defaults, and checks it against the rest of the configuration. */
import type { SecurityOptions } from '../accounts/options.ts';
import { type OwnLoginDraft, ownLoginRows, ownSecurity, type ServerLogin } from '../accounts/own-login.ts';
import type { Position, Problems } from '../tables/problems.ts';
import { isOrigin, duration, flag, port, text, textMap, texts, timeout, DEFAULT_HOST } from '../tables/readers.ts';
import { section, set, listen, within } from '../tables/section.ts';
import { option, optional, rowsOf, valuesOf, type DraftOf, type ValuesOf } from '../tables/table.ts';
import { tls } from '../tls/tls.ts';

/** Headers that the handshake itself sets. */
const RESERVED_HEADER =
  /^(host|connection|upgrade|content-length|transfer-encoding|nats-no-masking|sec-websocket-.*)$/i;
const HEADER_NAME = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/;
const HEADER_VALUE = /^[\t\x20-\x7e\x80-\xff]*$/;

const WEBSOCKET = {
  host: option('host net', text, DEFAULT_HOST), // Host part of `listen`.
  port: option('port', port, 0), // Port part of `listen`; `-1`: any free port.
  advertise: optional('advertise', text), // `host:port` or `host` that WebSocket clients get for reconnecting.
  tls: optional('tls', tls), // See [`tls`](#tls); the handshake always comes first, and certificates are reloaded.
  compression: option('compression compress', flag, false), // Compresses messages for clients that ask for it.
  /** Accepts a web page only if it was loaded from the host that it connects to. */
  sameOrigin: option('same_origin', flag, false),
  /** Origins such as `https://app.example.org` whose pages may connect. */
  allowedOrigins: option('allowed_origins allowed_origin allow_origins allow_origin origins origin', texts, []),
  /** Time limit for the HTTP handshake: seconds, or a duration. */
  handshakeTimeoutMs: option('handshake_timeout', timeout, 2000),
  /** Time between pings to a client. */
  pingIntervalMs: optional('ping_interval', duration({ min: 10, seconds: 'allowed' })),
  headers: option('headers', textMap, {}), // HTTP headers to add to the handshake response.
};

const COOKIES = {
  user: optional('user_cookie', text), // Name of a cookie that supplies the user if CONNECT has no credentials.
  pass: optional('pass_cookie', text), // The same for the password.
  authToken: optional('token_cookie', text), // The same for the token.
  jwt: optional('jwt_cookie', text), // The same for the JWT, which must be a bearer user's, and needs an `operator`.
};

/** The listener for WebSocket clients, for example browsers. */
export interface WebSocketOptions extends ValuesOf<typeof WEBSOCKET> {
  /** Names of cookies whose values are used for credentials that CONNECT does not have. */
  readonly cookies: ValuesOf<typeof COOKIES>;
  /** Undefined: the server's setting applies. */
  readonly security: SecurityOptions | undefined;
  readonly loginTimeoutMs: number | undefined;
}

export interface WebSocketDraft extends DraftOf<typeof WEBSOCKET>, OwnLoginDraft {
  readonly cookies: DraftOf<typeof COOKIES>;
  noTls?: boolean;
  position?: Position;
}

export const webSocket = section<WebSocketDraft>([
  ...rowsOf(WEBSOCKET),
  ...rowsOf(COOKIES).map(([names, handler]) => [names, within<WebSocketDraft, 'cookies'>('cookies', handler)] as const),
  ['listen', listen], // Address of the listener, which is off without a port.
  ['no_tls', set('noTls', flag)], // Must be `true` if there is no `tls` block.
  ...ownLoginRows,
]);

/**
 * Returns undefined if no WebSocket listener is configured. Adds errors to `problems`; the result is only valid if
 * there are none.
 */
export function assembleWebSocket(
  draft: WebSocketDraft,
  server: ServerLogin,
  problems: Problems,
): WebSocketOptions | undefined {
  if (draft.port === undefined || draft.port === 0) return undefined;
  const { headers, ...values } = valuesOf(WEBSOCKET, draft);
  const cookies = valuesOf(COOKIES, draft.cookies);
  const fail = (message: string): void => {
    problems.error(draft.position, `websocket: ${message}`);
  };
  if (draft.tls === undefined && draft.noTls !== true) {
    fail('TLS is required, unless "no_tls: true" says that clients may connect without');
  }
  if (cookies.jwt !== undefined && server.security.operator === undefined)
    fail('jwt_cookie needs an operator, whose accounts have users with JWTs');
  for (const origin of values.allowedOrigins) {
    if (!isOrigin(origin)) fail(`allowed_origins: "${origin}" is not an origin such as "https://example.com"`);
  }
  for (const [name, value] of Object.entries(headers)) {
    if (!HEADER_NAME.test(name)) fail(`headers: "${name}" is not the name of a header`);
    else if (RESERVED_HEADER.test(name)) fail(`headers: "${name}" can not be set, the handshake needs it`);
    else if (!HEADER_VALUE.test(value)) fail(`headers: the value of "${name}" may not have line breaks`);
  }
  return {
    ...values,
    cookies,
    headers,
    loginTimeoutMs: draft.login.timeoutMs,
    security: ownSecurity(draft, server, fail),
  };
}
