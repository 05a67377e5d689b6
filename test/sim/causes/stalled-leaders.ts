/**
 * A leader that has stood still for an election's time may have been replaced. It delivers again only when it has a
 * lease, or a confirmation that it has asked for after the stall.
 */
import { ELECTION_TIMEOUT_MS } from '../../../src/base/time-limits.ts';
import type { ConsumerSet } from '../../../src/consumer/index.ts';
import type { Delivering, DeliveryScheduler } from '../../../src/consumer/leader/delivery-scheduler.ts';
import type { ConsumerHost } from '../../../src/stream/index.ts';
import type { Process } from '../machine/process.ts';
import { privateOf } from '../probed.ts';
import type { World } from '../world.ts';

/**
 * A leader that stalls during so many confirmations in a row delivers anyway. Like a stall right after a confirmation,
 * that can repeat a message whose ack the next leader has confirmed, unless the worker's node has already had a
 * delivery from that leader (docs/rare-cases.md).
 */
const EXCUSED_CONFIRMATIONS = 8;

export function watchStalledLeader(
  world: World,
  { host, consumers, process }: { host: ConsumerHost; consumers: ConsumerSet; process: Process },
): void {
  const confirmed = { askedMs: 0, staleInRow: 0 };
  const isStale = (): boolean => process.stallEndedMs(ELECTION_TIMEOUT_MS) > confirmed.askedMs;
  const [readBarrier, statusChanged] = [host.readBarrier.bind(host), consumers.statusChanged.bind(consumers)];
  host.readBarrier = () => {
    const [askedMs, barrier] = [world.nowMs, readBarrier()];
    const note = (): void => {
      confirmed.askedMs = Math.max(confirmed.askedMs, askedMs);
      confirmed.staleInRow = isStale() ? confirmed.staleInRow + 1 : 0;
    };
    barrier.then(note, () => undefined);
    return barrier;
  };
  const watched = new WeakSet<object>();
  const watchConsumer = (consumer: Delivering): void => {
    const deliver = consumer.deliver.bind(consumer);
    watched.add(consumer);
    consumer.deliver = (budget) => {
      const isSure = !isStale() || confirmed.staleInRow >= EXCUSED_CONFIRMATIONS - 1 || hadLease;
      world.history.check(isSure, () => `${host.config.name} delivers after a stall, unconfirmed since`);
      return deliver(budget);
    };
  };
  // The rare events take leases away at random, so the checker remembers the answer that the scheduler got.
  let hadLease = false;
  const hasLeaderLease = host.hasLeaderLease.bind(host);
  host.hasLeaderLease = () => (hadLease = hasLeaderLease());
  consumers.statusChanged = (status) => {
    statusChanged(status);
    const scheduler = consumers.term && (privateOf(consumers.term, '#scheduler') as DeliveryScheduler);
    if (scheduler === undefined || watched.has(scheduler)) return;
    const wake = scheduler.wake.bind(scheduler);
    watched.add(scheduler);
    scheduler.wake = (consumer) => {
      if (!watched.has(consumer)) watchConsumer(consumer);
      wake(consumer);
    };
  };
}
