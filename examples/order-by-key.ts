/**
 * Order by key: several workers share the steps of all orders. The steps of one order run one after the other, and an
 * order that fails holds up no other one.
 *
 *     node examples/order-by-key.ts
 */
import { randomUUID } from 'node:crypto';
import { AckPolicy, jetstream, jetstreamManager, RetentionPolicy } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { startServer } from 'millrace';
import { acknowledge, retry } from './lib/retry.ts';

const connection = await connect({ servers: process.env['NATS_URL'] ?? (await startServer()).url });
const manager = await retry(() => jetstreamManager(connection));

await retry(() =>
  manager.streams.add({ name: 'STEPS', subjects: ['steps.*.*'], retention: RetentionPolicy.Workqueue }),
);
const { config } = await retry(() =>
  manager.consumers.add('STEPS', {
    durable_name: 'workers',
    ack_policy: AckPolicy.Explicit,
    metadata: {
      // The key is the second token of `steps.<order>.<step>`.
      'millrace.order_by': 'tokens:2',
      'millrace.max_per_worker': '1',
      // Otherwise a worker that dies would block its order for `ack_wait`.
      'millrace.release_after_disconnect': '5s',
    },
  }),
);
// Other servers store the setting and ignore it.
if (config.metadata?.['_millrace.active']?.includes('order_by') !== true) throw new Error('the server keeps no order');

const js = jetstream(connection);
const orders = { anna: [] as string[], ben: [] as string[] };
const steps = ['pay', 'pack', 'ship'];
for (const order of Object.keys(orders)) {
  for (const step of steps) {
    const msgID = randomUUID();
    await retry(() => js.publish(`steps.${order}.${step}`, '', { msgID }));
  }
}

let open = Object.keys(orders).length * steps.length;

async function work(): Promise<void> {
  const consumer = await retry(() => js.consumers.get('STEPS', 'workers'));
  while (open > 0) {
    const job = await consumer.next({ expires: 1000 });
    if (job === null) continue;
    const [, order, step] = job.subject.split('.') as [string, keyof typeof orders, string];
    if (job.subject === 'steps.anna.pay' && job.info.deliveryCount === 1) {
      console.log("anna's payment failed, so her other steps wait");
      job.nak(200);
      continue;
    }
    orders[order].push(step);
    open -= 1;
    // The acknowledgement frees the key for the next step.
    await acknowledge(job);
  }
}

await Promise.all([work(), work(), work()]);
for (const [order, done] of Object.entries(orders)) console.log(`${order}: ${done.join(', ')}`);
await connection.drain();
