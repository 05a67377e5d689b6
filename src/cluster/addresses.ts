/**
 * Parses the addresses of nodes: route URLs in the configuration, and the `host:port` that nodes send to each other.
 */
import { type Address, formatAddress } from '../base/text/address.ts';
import { isAllInterfaces } from '../base/platform/listen-host.ts';

const DEFAULT_ROUTE_PORT = 6222;
const SCHEME = /^[a-z][a-z-]*:\/\//i;

/**
 * Parses `nats://user:secret@host:port`, `nats-route://host:port` or plain `host:port`. Undefined if `route` is none of
 * these.
 */
export function parseRoute(route: string): Address | undefined {
  const withoutScheme = route.trim().replace(SCHEME, '');
  const authority = withoutScheme.slice(withoutScheme.lastIndexOf('@') + 1).replace(/\/.*$/, '');
  return parseAddress(
    authority.includes(']') || authority.includes(':') ? authority : `${authority}:${DEFAULT_ROUTE_PORT}`,
  );
}

/** Parses `host:port` or `[ipv6]:port`. The host may be empty. */
export function parseAddress(text: string): Address | undefined {
  const colon = text.lastIndexOf(':');
  const port = Number(text.slice(colon + 1));
  if (colon < 0 || !/^\d{1,5}$/.test(text.slice(colon + 1)) || port > 65_535) return undefined;
  const host = text.slice(0, colon);
  const bare = host.startsWith('[') && host.endsWith(']') ? host.slice(1, -1) : host;
  return /[\s/@[\]]/.test(bare) ? undefined : { host: bare, port };
}

/**
 * Completes an address without host. A node that listens on all interfaces doesn't know its own address, so the
 * receiver uses the one it connected from.
 */
export function completeAddress(address: string, remoteHost: string): string {
  const parsed = parseAddress(address);
  if (parsed?.host !== '') return address;
  const remote = remoteHost.replace(/^\[|\]$/g, '').replace(/^::ffff:/, '');
  return formatAddress({ host: remote, port: parsed.port });
}

/** The host to send to other nodes; empty if it only means "all interfaces". */
export function advertisableHost(host: string): string {
  return isAllInterfaces(host) ? '' : host;
}
