/** Works out the addresses at which clients can reach this server, which are announced to clients and other nodes. */
import { networkInterfaces } from 'node:os';
import { formatAddress } from '../base/text/address.ts';
import { isAllInterfaces } from '../base/platform/listen-host.ts';
import { ADDRESSES_CACHED_MS } from './time-limits.ts';

/** `host:port` of the configured host. If the server listens on all interfaces, one address per external interface. */
export function clientUrls(listen: {
  readonly host: string;
  readonly port: number;
  readonly advertise: string | undefined;
}): string[] {
  if (listen.advertise !== undefined) {
    return [/:\d+$/.test(listen.advertise) ? listen.advertise : `${listen.advertise}:${listen.port}`];
  }
  if (!isAllInterfaces(listen.host)) return [formatAddress(listen)];
  return outsideAddresses().map((host) => formatAddress({ host, port: listen.port }));
}

let known: readonly string[] = ['127.0.0.1'];
let askedMs = -Infinity;

function outsideAddresses(): readonly string[] {
  const nowMs = performance.now();
  if (nowMs - askedMs < ADDRESSES_CACHED_MS) return known;
  askedMs = nowMs;
  try {
    const outside = Object.values(networkInterfaces())
      .flatMap((addresses) => addresses ?? [])
      .filter(({ internal, scopeid }) => !internal && (scopeid ?? 0) === 0);
    known = outside.length > 0 ? outside.map(({ address }) => address) : ['127.0.0.1'];
  } catch {
    // No file descriptor is free to read the interfaces, so the last result stays in use.
  }
  return known;
}
