/** Finds the reasons for which peers will refuse a certificate, as far as the certificate itself shows them. */
import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';

const PURPOSES = { serverAuth: '1.3.6.1.5.5.7.3.1', clientAuth: '1.3.6.1.5.5.7.3.2' } as const;
export type Purpose = keyof typeof PURPOSES;

/** A node both accepts connections from the others and opens its own. */
export const NODE_PURPOSES: readonly Purpose[] = ['serverAuth', 'clientAuth'];

/** Returns the end of a sentence that begins with "the certificate". Undefined: it has no such flaw. */
export function usageFlaw(usages: readonly string[] | undefined, purposes: readonly Purpose[]): string | undefined {
  const lacking = purposes.filter((purpose) => usages?.includes(PURPOSES[purpose]) === false);
  return lacking.length === 0 ? undefined : `lacks ${lacking.join(' and ')} in its extended key usage`;
}

/** Like `usageFlaw`, and also for a certificate that is not valid at this time. */
export function certificateFlaw(
  { keyUsage, validFrom, validTo }: X509Certificate,
  purposes: readonly Purpose[],
  nowMs: number,
): string | undefined {
  if (Date.parse(validTo) < nowMs) return `has expired on ${validTo}`;
  if (Date.parse(validFrom) > nowMs) return `is not valid before ${validFrom}`;
  return usageFlaw(keyUsage, purposes);
}

/**
 * Node.js refuses wildcards for names of two labels, which are public domains elsewhere. Between nodes,
 * `*.nats-headless` is how certificates name the pods of a StatefulSet. `names`: the certificate's alternative names.
 */
export function coversPod(names: string | undefined, host: string): boolean {
  const [, service] = /^[^.]+\.([^.]+)$/.exec(host) ?? [];
  return service !== undefined && isIP(host) === 0 && (names ?? '').split(', ').includes(`DNS:*.${service}`);
}
