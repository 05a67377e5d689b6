/** Owns the header `Nats-Request-Info`, which tells a service about a client from another account. */
import { formatRfc3339 } from '../../base/rfc3339.ts';
import { signedUserJson } from '../../base/signed-user.ts';
import type { Publication, Publisher } from './types.ts';
import { HeaderLine } from './header-line.ts';
import { ImportedPublisher } from './imported-publisher.ts';

const REQUEST_INFO = new HeaderLine('Nats-Request-Info');
const NS_PER_MS = 1e6;

/** Names of the server, for services that may know more than the client's account. */
export interface ServerNames {
  readonly server: string;
  /** Empty for none. */
  readonly cluster: string;
}

/**
 * Returns the publication's headers with the real information about `publisher`. A header that the client itself sent
 * is removed.
 */
export function withRequestInfo(
  publication: Publication,
  publisher: Publisher,
  share: ServerNames | undefined,
): Buffer {
  const headers = publication.buffer.subarray(publication.headersStart, publication.headersEnd);
  return REQUEST_INFO.setIn(headers, JSON.stringify(infoOf(publisher, share)));
}

/** Returns the header block without any such header, or the same buffer if it contains none. */
export function withoutRequestInfo(headers: Buffer): Buffer {
  return REQUEST_INFO.removedFrom(headers);
}

function infoOf(publisher: Publisher, share: ServerNames | undefined): object {
  let client = publisher;
  let service: string | undefined;
  // The request may have passed several accounts: the info names the client's account and the one before the service.
  while (client instanceof ImportedPublisher) {
    service ??= client.account;
    client = client.origin;
  }
  const { roundTripMs } = client.description;
  const known = { acc: client.account, svc: service };
  const rtt = roundTripMs === undefined ? undefined : Math.round(roundTripMs * NS_PER_MS);
  if (share === undefined) return { ...known, rtt };
  const { startUs, host, user, name, lang, version, clientType = 'nats' } = client.description;
  return {
    start: startUs === undefined ? undefined : formatRfc3339(startUs),
    host: host || undefined,
    id: client.connectionId || undefined,
    ...known,
    user: user || undefined,
    name: name || undefined,
    lang: lang || undefined,
    ver: version || undefined,
    rtt,
    server: share.server || undefined,
    cluster: share.cluster || undefined,
    ...signedUserJson(client.description.signed),
    ...(client.leaf === undefined ? { kind: 'Client', client_type: clientType } : { kind: 'Leafnode' }),
  };
}
