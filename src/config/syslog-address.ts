/** Parses the address in `remote_syslog`. */
import { text, type Reader } from './tables/readers.ts';

export type SyslogAddress =
  | { readonly kind: 'udp' | 'tcp'; readonly host: string; readonly port: number }
  | { readonly kind: 'unix'; readonly path: string };

const DEFAULT_PORT = 514;

/** Returns undefined if `written` is no such address. */
export function parseSyslogAddress(written: string): SyslogAddress | undefined {
  if (!URL.canParse(written)) return undefined;
  const { protocol, hostname, port, pathname } = new URL(written);
  if (protocol === 'unix:') return pathname === '' ? undefined : { kind: 'unix', path: pathname };
  if ((protocol !== 'udp:' && protocol !== 'tcp:') || hostname === '' || port === '0') return undefined;
  const kind = protocol === 'udp:' ? 'udp' : 'tcp';
  return { kind, host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? DEFAULT_PORT : Number(port) };
}

/** Returns what is wrong with the address. An empty one means none. */
export function syslogAddressProblem(written: string): string | undefined {
  if (written === '' || parseSyslogAddress(written) !== undefined) return undefined;
  return `remote_syslog: "${written}" is not an address such as udp://host:514, tcp://host:514 or unix:///path`;
}

export const syslogAddress: Reader<string> = (reading) => {
  const written = text(reading);
  const problem = written === undefined ? undefined : syslogAddressProblem(written);
  if (problem === undefined) return written;
  reading.problems.error(reading.position, problem);
  return undefined;
};
