/**
 * Answers a WebSocket upgrade request (RFC 6455, section 4.2) with the settings of the connection, or with the reason for
 * refusing it.
 */
import { hash } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { WebSocketOptions } from '../../config/index.ts';
import type { Credentials } from '../../protocol/index.ts';

/** Constant from RFC 6455, section 1.3. */
const KEY_SUFFIX = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';
const KEY = /^[A-Za-z0-9+/]{22}==$/;
const VERSION = '13';
/** Paths for protocols other than the client protocol. */
const OTHER_PROTOCOLS = /\/(leafnode|mqtt)$/;
const LEAF_PATH = /\/leafnode$/;
const MQTT_PATH = /\/mqtt$/;
const MQTT_SUBPROTOCOL = 'mqtt';
const DEFAULT_PORTS: Readonly<Record<string, string>> = { 'http:': '80', 'https:': '443' };
/**
 * Parameters that a client may add to its offer of compression. The client chooses its own window size; the server's is
 * always the largest.
 */
const CLIENT_PARAMETER = /^(client_max_window_bits(=("?)(8|9|1[0-5])\3)?|(client|server)_no_context_takeover)$/;

export interface HandshakeRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  /** Whether other servers may connect as leaf nodes. */
  readonly takesLeafs?: boolean;
  readonly takesMqtt?: boolean;
}

export type HandshakeAnswer =
  | {
      readonly kind: 'accepted';
      readonly headers: readonly string[];
      readonly compression: boolean;
      readonly unmasked: boolean;
      /** Credentials from the request's cookies. */
      readonly credentials: Partial<Credentials>;
    }
  | { readonly kind: 'refused'; readonly status: 400 | 403 | 404 | 405; readonly reason: string };

/** Decides about the request. `scheme` is the listener's: `https` with TLS. */
export function answerHandshake(
  { method, path, headers, takesLeafs = false, takesMqtt = false }: HandshakeRequest,
  options: WebSocketOptions,
  scheme: 'http' | 'https',
): HandshakeAnswer {
  if (method !== 'GET') return { kind: 'refused', status: 405, reason: 'request method must be GET' };
  const isLeaf = takesLeafs && isLeafPath(path);
  const isMqtt = takesMqtt && isMqttPath(path);
  if (!isLeaf && !isMqtt && OTHER_PROTOCOLS.test(withoutQuery(path))) {
    return { kind: 'refused', status: 404, reason: `nothing is served at ${path}` };
  }
  const key = headers['sec-websocket-key'] ?? '';
  const missing =
    headers.host === undefined
      ? 'Host'
      : !hasToken(headers.upgrade, 'websocket')
        ? 'Upgrade'
        : !hasToken(headers.connection, 'upgrade')
          ? 'Connection'
          : !KEY.test(key)
            ? 'Sec-WebSocket-Key'
            : headers['sec-websocket-version'] !== VERSION
              ? 'Sec-WebSocket-Version'
              : undefined;
  if (missing !== undefined) return { kind: 'refused', status: 400, reason: `invalid value for header '${missing}'` };
  if (!mayConnect(headers, options, scheme)) return { kind: 'refused', status: 403, reason: 'origin not allowed' };
  // Leaf links have their own compression.
  const compression = !isLeaf && options.compression && offersCompression(headers['sec-websocket-extensions'] ?? '');
  const unmasked = headers['nats-no-masking'] === 'true';
  const accept = hash('sha1', key + KEY_SUFFIX, 'base64');
  return {
    kind: 'accepted',
    compression,
    unmasked,
    credentials: credentialsIn(headers.cookie ?? '', options.cookies),
    headers: [
      'Upgrade: websocket',
      'Connection: Upgrade',
      `Sec-WebSocket-Accept: ${accept}`,
      ...(compression
        ? ['Sec-WebSocket-Extensions: permessage-deflate; server_no_context_takeover; client_no_context_takeover']
        : []),
      // A client must give up if the answer names a subprotocol that it has not offered.
      ...(isMqtt && hasToken(headers['sec-websocket-protocol'], MQTT_SUBPROTOCOL)
        ? [`Sec-WebSocket-Protocol: ${MQTT_SUBPROTOCOL}`]
        : []),
      ...(unmasked ? ['Nats-No-Masking: true'] : []),
      ...Object.entries(options.headers).map(([name, value]) => `${name}: ${value}`),
    ],
  };
}

/** Whether other servers use this path to connect as leaf nodes. */
export function isLeafPath(path: string): boolean {
  return LEAF_PATH.test(withoutQuery(path));
}

/** Whether MQTT clients use this path. */
export function isMqttPath(path: string): boolean {
  return MQTT_PATH.test(withoutQuery(path));
}

function withoutQuery(path: string): string {
  return path.replace(/\?.*$/s, '');
}

function hasToken(header: string | undefined, token: string): boolean {
  return (header ?? '').split(',').some((part) => part.trim().toLowerCase() === token);
}

/**
 * Whether the request may come from its origin. Browsers send the site of the page. Other clients send no origin, and
 * could send any.
 */
function mayConnect(headers: IncomingHttpHeaders, options: WebSocketOptions, scheme: string): boolean {
  const written = headers.origin;
  if (written === undefined || (!options.sameOrigin && options.allowedOrigins.length === 0)) return true;
  const origin = normalised(written);
  if (origin === undefined) return false;
  if (options.sameOrigin && origin !== normalised(`${scheme}://${headers.host}`)) return false;
  return options.allowedOrigins.length === 0 || options.allowedOrigins.some((each) => normalised(each) === origin);
}

/** Returns the origin with its port, and with host and scheme in lower case. */
function normalised(origin: string): string | undefined {
  if (!URL.canParse(origin)) return undefined;
  const { protocol, hostname, port } = new URL(origin);
  return hostname === '' ? undefined : `${protocol}//${hostname}:${port === '' ? DEFAULT_PORTS[protocol] : port}`;
}

/** Whether the server can accept one of the offers without changing it. */
function offersCompression(extensions: string): boolean {
  return extensions.split(',').some((offer) => {
    const [name, ...parameters] = offer.split(';').map((part) => part.replace(/\s+/g, '').toLowerCase());
    return name === 'permessage-deflate' && parameters.every((parameter) => CLIENT_PARAMETER.test(parameter));
  });
}

function credentialsIn(header: string, names: WebSocketOptions['cookies']): Partial<Credentials> {
  const found: { -readonly [K in keyof Credentials]?: Credentials[K] } = {};
  for (const cookie of header.split(';')) {
    const equals = cookie.indexOf('=');
    if (equals < 0) continue;
    const name = cookie.slice(0, equals).trim();
    const value = cookie.slice(equals + 1).trim();
    for (const field of ['user', 'pass', 'authToken', 'jwt'] as const) {
      // If several cookies have the same name, the first is the one with the most specific path.
      if (names[field] === name) found[field] ??= value.replace(/^"(.*)"$/s, '$1');
    }
  }
  return found;
}
