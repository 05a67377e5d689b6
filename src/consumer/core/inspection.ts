/** Lists for an operator the acks, workers and keys that a consumer is waiting for. It changes nothing. */
import type { Seq } from '../../base/brand.ts';
import { fromByteString } from '../../base/text/byte-string.ts';
import type { KeyOrder } from '../order/key-order.ts';
import type { PullQueue } from '../pull/pull-queue.ts';
import type { Ledger } from '../state/ledger.ts';
import type { ConsumerInspection } from '../types.ts';
import type { CoreEnvironment } from './environment.ts';

export function inspect(
  environment: CoreEnvironment,
  {
    ledger,
    pulls,
    order,
  }: { readonly ledger: Ledger; readonly pulls: PullQueue; readonly order: KeyOrder | undefined },
  limit: number,
): ConsumerInspection {
  return {
    outstanding: oldestOutstanding(environment, ledger, limit),
    pulls: pulls
      .first(limit)
      .map(({ target, remaining }) => ({ inbox: fromByteString(target.subject), wanted: remaining })),
    blockedKeys: order?.blockedKeys(limit).map((blocked) => ({ ...blocked, key: fromByteString(blocked.key) })) ?? [],
  };
}

function oldestOutstanding(
  { stream, nowMs }: CoreEnvironment,
  ledger: Ledger,
  limit: number,
): ConsumerInspection['outstanding'] {
  const { pending } = ledger.state;
  const oldest = [];
  for (let at = pending.head; at < pending.tail && oldest.length < limit; at++) {
    const deliveries = pending.attemptsAt(at);
    if (deliveries === 0) continue;
    const seq = pending.seqAt(at);
    const dueInMs = Math.max(0, ledger.state.dueMsAt(at) - nowMs());
    oldest.push({
      seq,
      deliveries,
      storedUs: stream.timeOf(seq as Seq),
      dueInMs: dueInMs === Infinity ? undefined : dueInMs,
    });
  }
  return oldest;
}
