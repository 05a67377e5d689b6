/**
 * Runs a publisher and a worker on three new streams during an operation such as an upgrade, and counts what went
 * wrong.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { NatsConnection } from '@nats-io/transport-node';
import { RECONNECT_WAIT_MS } from '../../../../src/base/time-limits.ts';
import { SECOND_MS } from '../../../../src/base/time/units.ts';
import { messagesKept } from '../../checkers/messages.ts';
import { StreamLoad } from '../../loads/stream-load.ts';
import { SteadyClient, timeOfDay } from '../../steady-client.ts';

const STREAMS = 3;
const PAUSE_MS = 100;
const PATIENCE_MS = 300_000;
/**
 * A client that loses its first connection tries the same server again, but only after its pause between two attempts,
 * which is at most this long. It drops what it is given during that pause (docs/clients.md).
 */
const LONGEST_PAUSE_MS = RECONNECT_WAIT_MS + SECOND_MS;

export interface LoadReport {
  readonly acknowledged: number;
  /** Promises about messages that were broken, each with its number of cases. */
  readonly broken: readonly string[];
  /** Time and error of each publish whose first attempt failed. */
  readonly failures: readonly string[];
  /** The longest time in which a worker got no new message, and when it ended. */
  readonly idleMs: number;
  readonly idleUntil: string;
}

/** Resolves when the load runs, with the function that waits until it runs again, ends it, and deletes its streams. */
export async function startLoad({
  publisher,
  worker,
}: Readonly<Record<'publisher' | 'worker', NatsConnection>>): Promise<() => Promise<LoadReport>> {
  const reconnectsAtOnce = delay(LONGEST_PAUSE_MS);
  const client = new SteadyClient({ retryMs: PAUSE_MS, whereabouts: whereaboutsOf(publisher) });
  const plan = { publishers: [publisher], workers: [worker], publishes: 'awaited', pauseMs: PAUSE_MS } as const;
  const streams: StreamLoad[] = [];
  while (streams.length < STREAMS) {
    streams.push(await StreamLoad.open(client, { ...plan, stream: `LOAD_${Date.now()}_${streams.length}` }));
  }
  const progress = () => Promise.all(streams.map((stream) => stream.progress(2, { patienceMs: PATIENCE_MS })));
  // A new installation may refuse the first attempts to create streams.
  client.takeTally();
  for (const stream of streams) stream.startPublishing();
  await Promise.all([progress(), reconnectsAtOnce]);

  return async () => {
    await progress().catch(async (error: unknown) => {
      await client.stop();
      throw error;
    });
    await Promise.all(streams.map((stream) => stream.finish(PATIENCE_MS)));
    const cleaner = new SteadyClient();
    for (const load of streams) {
      await cleaner.persist(`delete ${load.stream}`, async () => (await load.manager()).streams.delete(load.stream));
    }
    const promises = Object.entries(messagesKept({ load: { streams } }).promises);
    const [idle] = streams.map(({ pauses }) => pauses!.deliveries).sort((a, b) => b.ms - a.ms);
    return {
      acknowledged: streams.reduce((sum, { ledger }) => sum + ledger.acks.size, 0),
      broken: promises.flatMap(([promise, { length }]) => (length === 0 ? [] : `${promise}: ${length} cases`)),
      failures: client.tally.failures,
      idleMs: Math.round(idle!.ms),
      idleUntil: timeOfDay(idle!.endMs),
    };
  };
}

/** The library drops what it is given at the moment of a disconnect, so a failure's report names that moment. */
function whereaboutsOf(connection: NatsConnection): () => string {
  let disconnects = '';
  const follow = async (): Promise<void> => {
    for await (const { type } of connection.status()) {
      if (type === 'disconnect') disconnects += `, disconnected at ${timeOfDay(performance.now())}`;
    }
  };
  void follow();
  return () => `${connection.info?.server_name}${disconnects}`;
}
