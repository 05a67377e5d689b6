/** Lists for an operator the acks, workers and keys that a consumer is waiting for. It changes nothing. */
import type { Seq } from '../../base/brand.ts';
import { namesConnection } from '../../base/delivery/worker-header.ts';
import { fromByteString } from '../../base/text/byte-string.ts';
import type { KeyOrder } from '../order/key-order.ts';
import type { PullQueue } from '../pull/pull-queue.ts';
import type { Ledger } from '../state/ledger.ts';
import type { ConsumerAges, ConsumerInspection } from '../types.ts';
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
    outstanding: oldestOutstanding(environment, { ledger, order }, limit),
    stranded: stranded(ledger).take(limit).toArray(),
    pulls: pulls
      .first(limit)
      .map(({ target, remaining }) => ({ inbox: fromByteString(target.subject), wanted: remaining })),
    blockedKeys: order?.blockedKeys(limit).map((blocked) => ({ ...blocked, key: fromByteString(blocked.key) })) ?? [],
  };
}

function oldestOutstanding(
  { stream, nowMs }: CoreEnvironment,
  { ledger, order }: { readonly ledger: Ledger; readonly order: KeyOrder | undefined },
  limit: number,
): ConsumerInspection['outstanding'] {
  const { pending, custody } = ledger.state;
  const oldest = [];
  for (let at = pending.head; at < pending.tail && oldest.length < limit; at++) {
    const deliveries = pending.attemptsAt(at);
    if (deliveries === 0) continue;
    const seq = pending.seqAt(at);
    const dueInMs = Math.max(0, ledger.state.dueMsAt(at) - nowMs());
    const [key, worker = ''] = [order?.knownKey(seq), custody?.holderOf(seq)];
    oldest.push({
      seq,
      deliveries,
      storedUs: stream.timeOf(seq as Seq),
      dueInMs: dueInMs === Infinity ? undefined : dueInMs,
      heldMs: isHeld(ledger, seq) ? Math.max(0, nowMs() - pending.attemptMsAt(at)) : undefined,
      key: key === undefined ? undefined : fromByteString(key),
      worker: namesConnection(worker) ? worker : undefined,
    });
  }
  return oldest;
}

function* stranded({ state: { exhausted, jobs } }: Ledger): Generator<ConsumerInspection['stranded'][number]> {
  for (const { seq, deliveries } of jobs?.dead ?? []) yield { seq, deliveries, isDead: true };
  // A message without attempts has expired, and its dead letter is stored.
  for (const [seq, deliveries] of exhausted) if (deliveries > 0) yield { seq, deliveries, isDead: false };
}

/** For how long a client has had the message that it has had longest, in its present attempt. */
export function longestHeldMs(ledger: Ledger, nowMs: number): number | undefined {
  const { pending } = ledger.state;
  let sinceMs = Infinity;
  for (let at = pending.head; at < pending.tail; at++) {
    const isEarlier = pending.attemptMsAt(at) < sinceMs && pending.attemptsAt(at) > 0;
    if (isEarlier && isHeld(ledger, pending.seqAt(at))) sinceMs = pending.attemptMsAt(at);
  }
  return sinceMs === Infinity ? undefined : Math.max(0, nowMs - sinceMs);
}

export function mostTried({ state: { pending } }: Ledger): ConsumerAges['mostTried'] {
  let most = pending.head;
  for (let at = most; at < pending.tail; at++) if (pending.attemptsAt(at) > pending.attemptsAt(most)) most = at;
  return pending.size === 0 ? undefined : { seq: pending.seqAt(most), attempts: pending.attemptsAt(most) };
}

/** False if the pending message `seq` waits for its next attempt. */
function isHeld({ state, redelivery }: Ledger, seq: number): boolean {
  return !state.isGivenBack(seq) && !redelivery.has(seq);
}
