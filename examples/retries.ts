/**
 * Retries that are set on the consumer: growing pauses after a nak, and a quick redelivery when a worker dies.
 *
 *     node examples/retries.ts
 */
import { randomUUID } from 'node:crypto';
import { AckPolicy, jetstream, jetstreamManager, RetentionPolicy } from '@nats-io/jetstream';
import { connect, nanos } from '@nats-io/transport-node';
import { startServer } from 'millrace';
import { acknowledge, retry } from './lib/retry.ts';

const servers = process.env['NATS_URL'] ?? (await startServer()).url;
const connection = await connect({ servers });
const manager = await retry(() => jetstreamManager(connection));

await retry(() => manager.streams.add({ name: 'HOOKS', subjects: ['hooks.*'], retention: RetentionPolicy.Workqueue }));
await retry(() =>
  manager.consumers.add('HOOKS', {
    durable_name: 'callers',
    ack_policy: AckPolicy.Explicit,
    ack_wait: nanos(600_000),
    metadata: {
      // A worker holds one job at a time, however many its client prefetches.
      'millrace.max_per_worker': '1',
      // The pause after the first nak, and after each later one.
      'millrace.nak_delay': '100ms,300ms',
      // Jobs that pause leave room in `max_ack_pending` for others.
      'millrace.max_delayed': '1000',
      // The jobs of a worker whose connection has ended come again after this time, and not after `ack_wait`.
      'millrace.release_after_disconnect': '200ms',
    },
  }),
);

const js = jetstream(connection);
const msgID = randomUUID();
await retry(() => js.publish('hooks.shop', 'order 7 has shipped', { msgID }));

const doomed = await connect({ servers });
const doomedConsumer = await retry(() => jetstream(doomed).consumers.get('HOOKS', 'callers'));
const taken = await doomedConsumer.next();
console.log(`a worker dies in attempt ${taken?.info.deliveryCount}`);
await doomed.close();

const consumer = await retry(() => js.consumers.get('HOOKS', 'callers'));
let lastMs = performance.now();
for await (const job of await consumer.consume()) {
  const attempt = job.info.deliveryCount;
  console.log(`attempt ${attempt} comes after ${Math.round(performance.now() - lastMs)} ms`);
  lastMs = performance.now();
  if (attempt < 3) {
    job.nak();
  } else {
    await acknowledge(job);
    break;
  }
}
await connection.drain();
