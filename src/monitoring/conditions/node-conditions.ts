/** Decides which conditions hold for this node, and for the accounts as this node sees them. */
import type { Condition, LocatedCondition } from '../../base/api/condition.ts';
import { condition, worstFirst } from '../../base/api/conditions.ts';
import { formatAge, formatBytes, formatCountOf } from '../../base/text/quantity-text.ts';
import { healthOfNode } from '../documents/healthz.ts';
import type { StreamLoad } from '../loads.ts';
import type { MonitoringSources } from '../sources.ts';
import { CERTIFICATE_NOTICE_S } from '../time-limits.ts';

/** These are the thresholds of the alerts too. On a small volume, the store refuses while more than a tenth is free. */
export const ALMOST_FULL = 0.9;
const SMALL_VOLUME = { share: 0.75, freeBytes: 500e6 };
const NAMED_REPLICAS = 5;

interface NodeCondition extends LocatedCondition {
  /** Set if the condition threatens the streams with this storage. */
  readonly storage?: 'file' | 'memory';
}

/** `replicas`: the results of `replicaTrouble` for all streams, which the caller visits anyway. */
export function nodeConditions(sources: MonitoringSources, replicas: readonly string[]): NodeCondition[] {
  const readiness = sources.readiness();
  const error = healthOfNode(readiness);
  const { memoryPressure: pressure = 'normal' } = readiness;
  return worstFirst<NodeCondition>([
    error !== undefined && condition('node_unhealthy', { error: sentence(error) }),
    replicas.length > 0 &&
      condition('replicas_unhealthy', {
        replicas: formatCountOf(replicas.length, 'replica'),
        error: replicas.slice(0, NAMED_REPLICAS).map(sentence).join(''),
      }),
    pressure !== 'normal' && condition('memory_short', { pressure }, pressure === 'critical' ? 'bad' : 'warn'),
    ...roomConditions(sources),
    ...certificateConditions(sources),
    ...(sources.mqtt()?.sessionCounts() ?? []).map(({ account, abandoned, abandonedForMs }) => {
      const values = { account, sessions: formatCountOf(abandoned, 'session'), age: formatAge(abandonedForMs) };
      return abandoned > 0 && { ...condition('sessions_abandoned', values), account };
    }),
  ]);
}

/** Returns why this node's replica of the stream is not healthy. Undefined: it is, or there is none. */
export function replicaTrouble({ account, name, isHere, replica, whyClosed }: StreamLoad): string | undefined {
  const problem = replica === undefined ? whyClosed : replica.problem;
  return isHere && problem !== undefined ? `${account} > ${name}: ${problem}` : undefined;
}

/** Returns a function that picks the conditions which a stream shares with this node, if it leads the stream. */
export function sharedWith(sources: MonitoringSources, only?: string): (stream: StreamLoad) => Condition[] {
  const all = worstFirst(roomConditions(sources, only));
  return ({ account, storage, replica }) =>
    all
      .filter((each) => replica?.role === 'leader' && each.storage === storage && (each.account ?? account) === account)
      .map(({ code, severity, label, advice }) => ({ code, severity, label, advice }));
}

/** `only`: the one account of interest. */
function roomConditions(sources: MonitoringSources, only?: string): (NodeCondition | false)[] {
  const load = sources.storage();
  if (load === undefined) return [];
  const node = sources.identity.serverName;
  const { freeBytes = 1, totalBytes = 1 } = load.disk ?? {};
  const isDiskShort =
    1 - freeBytes / totalBytes > (freeBytes < SMALL_VOLUME.freeBytes ? SMALL_VOLUME.share : ALMOST_FULL);
  return [
    isDiskShort && { ...condition('disk_almost_full', { node, bytes: formatBytes(freeBytes) }), storage: 'file' },
    ...(['file', 'memory'] as const).map((storage) => {
      const share = load.fullness[storage];
      if (share === undefined) return false;
      if (load.isFull[storage]) return { ...condition('storage_full', { node, storage }), storage };
      const values = { node, storage, percent: percentOf(share) };
      return share > ALMOST_FULL && { ...condition('store_almost_full', values), storage };
    }),
    ...sources.accountQuotas(only).map(({ account, storage, usedBytes, limitBytes }) => {
      const share = usedBytes / Math.max(1, limitBytes);
      const values = { account, storage, percent: percentOf(share) };
      return share > ALMOST_FULL && { ...condition('account_almost_full', values), account, storage };
    }),
  ];
}

function certificateConditions(sources: MonitoringSources): (Condition | false)[] {
  return Object.entries(sources.certificateSecondsLeft()).map(([listener, seconds]) => {
    const expiry = seconds > 0 ? `expires in ${formatAge(seconds * 1000)}` : 'has expired';
    const values = { listener, node: sources.identity.serverName, expiry };
    return seconds < CERTIFICATE_NOTICE_S && condition('certificate_expiring', values, seconds > 0 ? 'warn' : 'bad');
  });
}

export function percentOf(share: number): number {
  return Math.floor(share * 100);
}

/** Makes an error's text the first sentence of an advice. */
export function sentence(error: string): string {
  return `${error.replace(/\.$/, '')}. `;
}
