/**
 * An event log: a stream keeps all events in order. Readers can start at the first event or at a time, or read only one
 * subject.
 *
 *     node examples/event-log.ts
 */
import { randomUUID } from 'node:crypto';
import { DeliverPolicy, jetstream, jetstreamManager, type OrderedConsumerOptions } from '@nats-io/jetstream';
import { connect, nanos } from '@nats-io/transport-node';
import { startServer } from 'millrace';
import { retry } from './lib/retry.ts';

const connection = await connect({ servers: process.env['NATS_URL'] ?? (await startServer()).url });
const manager = await retry(() => jetstreamManager(connection));
await retry(() =>
  manager.streams.add({ name: 'PAYMENTS', subjects: ['payments.*'], max_age: nanos(30 * 24 * 3600 * 1000) }),
);

const js = jetstream(connection);
const payments: readonly (readonly [account: string, amount: number])[] = [
  ['anna', 50],
  ['ben', 20],
  ['anna', -30],
  ['anna', 5],
];
let third = 0;
for (const [account, amount] of payments) {
  const msgID = randomUUID();
  const { seq } = await retry(() => js.publish(`payments.${account}`, JSON.stringify({ amount }), { msgID }));
  if (amount === -30) third = seq;
}

/** Sums up the events. An ordered consumer needs no acknowledgements, and the server deletes it afterwards. */
async function balances(from: Partial<OrderedConsumerOptions>): Promise<Record<string, number>> {
  const consumer = await retry(() => js.consumers.get('PAYMENTS', from));
  const totals: Record<string, number> = {};
  for await (const event of await consumer.consume()) {
    const account = event.subject.split('.')[1]!;
    totals[account] = (totals[account] ?? 0) + event.json<{ amount: number }>().amount;
    // This was the last stored event. Without this line, the loop would wait for new events.
    if (event.info.pending === 0) break;
  }
  return totals;
}

console.log('from the start:', await balances({ deliver_policy: DeliverPolicy.All }));
console.log('anna only:', await balances({ filter_subjects: 'payments.anna' }));
const fromThird = { deliver_policy: DeliverPolicy.StartSequence, opt_start_seq: third };
console.log('from the third event:', await balances(fromThird));

// Delete the stream, so that the example prints the same when it runs again.
await retry(() => manager.streams.delete('PAYMENTS'));
await connection.close();
