/** Owns reading the `websocket` block and its defaults, and checking it against the rest of the configuration. */
import { GLOBAL_ACCOUNT, type SecurityOptions } from './options.ts';
import type { Position, Problems } from './problems.ts';
import { duration, flag, port, text, textMap, texts, timeout, DEFAULT_HOST } from './readers.ts';
import { nested, section, set, listen, within } from './section.ts';
import { option, optional, rowsOf, valuesOf, type DraftOf, type ValuesOf } from './table.ts';
import { tls } from './tls.ts';

/** Headers that the handshake itself sets. */
const RESERVED_HEADER =
  /^(host|connection|upgrade|content-length|transfer-encoding|nats-no-masking|sec-websocket-.*)$/i;
const HEADER_NAME = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/;
const HEADER_VALUE = /^[\t\x20-\x7e\x80-\xff]*$/;

interface Login {
  user?: string;
  password?: string;
  token?: string;
  timeoutMs?: number;
}

const WEBSOCKET = {
  host: option('host net', text, DEFAULT_HOST),
  /** -1: any free port. */
  port: option('port', port, 0),
  /** `host:port` or `host` that clients and peers are told instead of the listener's. */
  advertise: optional('advertise', text),
  /** Undefined: clients connect without TLS. */
  tls: optional('tls', tls),
  /** Whether messages are compressed if the client supports it. */
  compression: option('compression compress', flag, false),
  /** Whether only pages with the same origin as this listener may connect. */
  sameOrigin: option('same_origin', flag, false),
  /** Allowed origins, such as `https://example.com`. Empty: all origins. */
  allowedOrigins: option('allowed_origins allowed_origin allow_origins allow_origin origins origin', texts, []),
  handshakeTimeoutMs: option('handshake_timeout', timeout, 2000),
  /** Undefined: the server's setting applies. */
  pingIntervalMs: optional('ping_interval', duration({ min: 10, seconds: 'allowed' })),
  /** Additional headers in the answer to the handshake. */
  headers: option('headers', textMap, {}),
};

const COOKIES = {
  user: optional('user_cookie', text),
  pass: optional('pass_cookie', text),
  authToken: optional('token_cookie', text),
  jwt: optional('jwt_cookie', text),
};

/** The listener for WebSocket clients, for example browsers. */
export interface WebSocketOptions extends ValuesOf<typeof WEBSOCKET> {
  /** Names of cookies whose values are used for credentials that CONNECT does not have. */
  readonly cookies: ValuesOf<typeof COOKIES>;
  /** Undefined: the server's setting applies. */
  readonly security: SecurityOptions | undefined;
  readonly loginTimeoutMs: number | undefined;
}

export interface WebSocketDraft extends DraftOf<typeof WEBSOCKET> {
  readonly cookies: DraftOf<typeof COOKIES>;
  readonly login: Login;
  noTls?: boolean;
  noAuthUser?: string;
  position?: Position;
}

const authorization = section<Login>([
  ['user username', set('user', text)],
  ['pass password', set('password', text)],
  ['token', set('token', text)],
  ['timeout', set('timeoutMs', timeout)],
]);

export const webSocket = section<WebSocketDraft>([
  ...rowsOf(WEBSOCKET),
  ...rowsOf(COOKIES).map(([names, handler]) => [names, within<WebSocketDraft, 'cookies'>('cookies', handler)] as const),
  ['listen', listen],
  ['no_tls', set('noTls', flag)],
  ['no_auth_user', set('noAuthUser', text)],
  ['authorization authentication', nested(authorization, (draft: WebSocketDraft) => draft.login)],
]);

/**
 * How clients log in to the server in general. `singleUser`: true if the configuration has only one user name and
 * password.
 */
interface ServerLogin {
  readonly security: SecurityOptions;
  readonly singleUser: boolean;
}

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

function isOrigin(written: string): boolean {
  return /^[a-z][a-z0-9+.-]*:\/\/[^/?#@]+$/i.test(written) && URL.canParse(written);
}

/**
 * The logins for WebSocket clients. If the block contains credentials, they replace the server's token or single user.
 * Undefined if it contains none.
 */
function ownSecurity(
  { login, noAuthUser }: WebSocketDraft,
  { security, singleUser }: ServerLogin,
  fail: (message: string) => void,
): SecurityOptions | undefined {
  const { user, password = '', token, timeoutMs = security.timeoutMs } = login;
  if (user === undefined && password !== '') fail('authorization: a password needs a user');
  if (user !== undefined && token !== undefined) fail('authorization: there is either a user or a token');
  if (user === undefined && token === undefined && noAuthUser === undefined) return undefined;
  const known = security.accounts.flatMap(({ users }) => users.map((each) => each.user));
  if (noAuthUser !== undefined && !known.includes(noAuthUser)) {
    fail(`no_auth_user: "${noAuthUser}" is not one of the users in authorization or accounts`);
  }
  if (user === undefined && token === undefined) {
    return { ...security, timeoutMs, anonymous: { kind: 'user', user: noAuthUser! } };
  }
  if (!singleUser && known.length > 0) {
    fail('authorization: users are configured for the whole server, they log in here as well');
  }
  const users = user === undefined ? [] : [{ user, password }];
  return {
    ...security,
    accounts: security.accounts.map((each) => (each.name === GLOBAL_ACCOUNT ? { ...each, users } : each)),
    operator: undefined,
    token,
    timeoutMs,
    anonymous: { kind: 'nobody' },
  };
}
