/**
 * Lets a node that stops work off the input that congested links or slow readers have held back. A connection that is
 * being closed can't be paused any more, so little of that input would get through afterwards.
 */
import { waitUntil } from '../../base/concurrency/wait-until.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { RoutePeer } from '../nodes/route-peer.ts';
import { LAST_INPUT_MS, PAUSED_INPUT_POLL_MS, PAUSED_INPUT_QUIET_MS } from '../time-limits.ts';

/** The sockets don't tell how much is left. A sender with a backlog fills at least a read between two polls. */
const BACKLOG_BYTES_PER_POLL = 64 * 1024;

export interface InputHolder {
  readonly holdsInputBack: boolean;
  /** From this time on, clients no longer wait long for slow readers. */
  endWaitsAt(atMs: number): void;
}

/** Resolves once the publishers have caught up, or wait only for silent nodes, and at the latest at `untilMs`. */
export async function pausedInputSent(
  runtime: Runtime,
  peers: readonly RoutePeer[],
  readers: InputHolder,
  untilMs: number,
): Promise<void> {
  /** The links that have held input back, with the bytes that each had taken at the last poll. */
  const watched = new Map<RoutePeer, number>();
  const hasBacklog = (peer: RoutePeer): boolean => {
    const { congestion, statistics } = peer;
    if (!watched.has(peer) && !congestion.holdsInputBack) return false;
    const takenBytes = statistics.outBytes - (watched.get(peer) ?? statistics.outBytes);
    watched.set(peer, statistics.outBytes);
    return peer.isResponsive && (congestion.hasPaused || takenBytes >= BACKLOG_BYTES_PER_POLL);
  };
  const seesProgress = (): boolean => peers.filter(hasBacklog).length > 0 || readers.holdsInputBack;
  if (readers.holdsInputBack || peers.some(({ congestion }) => congestion.holdsInputBack)) {
    readers.endWaitsAt(untilMs - LAST_INPUT_MS);
    seesProgress();
    const patience = { seesProgress, ms: PAUSED_INPUT_QUIET_MS };
    await waitUntil(runtime, () => false, { pollMs: PAUSED_INPUT_POLL_MS, untilMs, patience });
  }
  // A drain closes the clients over a long time, in which no new backlog may form.
  readers.endWaitsAt(runtime.monotonicMs());
}
