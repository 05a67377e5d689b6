/**
 * Parses the `gateway` block. This server has no gateways, but generators write the block for a single cluster too,
 * where it only names the cluster. A block that leads to another cluster is refused.
 */
import type { Position, Problems } from '../tables/problems.ts';
import { address, nameText, port, text, texts, type Reading } from '../tables/readers.ts';
import { inert, section, set, readMap } from '../tables/section.ts';
import { kindName } from '../syntax/values.ts';

const LOOPBACK = /^(localhost|127\.[\d.]+|\[::1\])$/;

interface RemoteDraft {
  name?: string;
  urls?: readonly string[];
}

export interface GatewayDraft {
  position?: Position;
  name?: string;
  port?: number;
  readonly remotes: RemoteDraft[];
}

const remote = section<RemoteDraft>([
  ['name', set('name', text)], // Must be the name of this cluster, unless all addresses are this server's.
  ['url urls', set('urls', texts)], // Addresses; a loopback address with the port of `gateway` is this server's.
  ['tls', inert()],
]);

export const gateway = section<GatewayDraft>([
  ['name', set('name', nameText('gateway name'))], // Name of the cluster, if `cluster` has none.
  /** Only used to recognise this server's own entry in `gateways`. */
  ['listen', set('port', (reading) => address(reading)?.port)],
  ['port', set('port', port)], // Port part of `listen`.
  ['gateways', remotes], // See [`gateway.gateways`](#gatewaygateways).
  ['host net advertise authorization tls connect_retries connect_backoff', inert()],
  ['reject_unknown reject_unknown_cluster write_deadline write_timeout ping_interval ping_max', inert()],
]);

function remotes(draft: GatewayDraft, reading: Reading): void {
  const { name, value, position, problems } = reading;
  if (value.kind !== 'array') {
    problems.error(position, `${name}: expected an array, got ${kindName(value.kind)}`);
    return;
  }
  for (const item of value.items) {
    const read: RemoteDraft = {};
    readMap(remote, read, { ...reading, value: item });
    draft.remotes.push(read);
  }
}

/** Reports a block that leads to another cluster, or that contradicts `clusterName`. */
export function checkGateway(draft: GatewayDraft, clusterName: string | undefined, problems: Problems): void {
  const { position, name = clusterName } = draft;
  if (position === undefined) return;
  if (clusterName !== undefined && name !== clusterName) {
    problems.error(position, 'cluster name conflicts between cluster and gateway definitions');
  }
  const other = draft.remotes.find((each) => each.name !== name && !leadsHere(each, draft));
  if (other === undefined) {
    problems.advise(position, 'gateway: only its name is used, and other clusters can not connect to this one');
    return;
  }
  problems.error(
    position,
    `"gateway" is not supported by this version: remove it, and connect the servers of "${other.name ?? ''}" to ` +
      'those of this cluster with `cluster.routes`',
  );
}

/** Whether all addresses of a remote gateway are this server's own listener. */
function leadsHere({ urls = [] }: RemoteDraft, own: GatewayDraft): boolean {
  const isOwn = (written: string): boolean => {
    const url = URL.parse(written);
    return url !== null && LOOPBACK.test(url.hostname) && Number(url.port) === own.port;
  };
  return urls.length > 0 && urls.every(isOwn);
}
