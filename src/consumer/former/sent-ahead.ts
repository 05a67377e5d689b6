/**
 * Takes over consumer state from a store of version 0.1, whose leader could send messages before it recorded their
 * delivery. That version *reserved* a range of sequences for a consumer without acks, and *cleared* single messages for
 * one with order by key. This version does neither.
 */
import type { Seq } from '../../base/brand.ts';
import type { SubjectFilter } from '../../stream/index.ts';
import type { CoreEnvironment } from '../core/environment.ts';
import type { Ledger } from '../state/ledger.ts';

/** Counts the reserved and the cleared messages as delivered, because it is unknown which of them were sent. */
export function assumeSent(
  ledger: Ledger,
  { stream, nowMs }: CoreEnvironment,
  filter: SubjectFilter | undefined,
): void {
  const { reservedThrough, deliveredStreamSeq, jobs } = ledger.state;
  for (const seq of jobs?.cleared ?? []) ledger.deliver(seq, nowMs());
  if (reservedThrough === 0) return;
  const countAfter = (seq: number): number => {
    using cursor = stream.openCursor({ position: (seq + 1) as Seq, filter, onReady: () => undefined });
    return cursor.countPending();
  };
  const lastSeq = Math.max(deliveredStreamSeq, Math.min(reservedThrough, stream.state().lastSeq));
  ledger.skipReserved(countAfter(deliveredStreamSeq) - countAfter(lastSeq), lastSeq);
}
