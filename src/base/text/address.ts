/** Formats a host and a port as a network address. */

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Returns `host:port`, with an IPv6 address in brackets. */
export function formatAddress({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
