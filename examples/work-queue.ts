/**
 * A work queue: one of several workers does each job. If the worker fails or dies, another one gets the job.
 *
 *     npx tsx examples/work-queue.ts
 */
import { randomUUID } from 'node:crypto';
import { AckPolicy, jetstream, jetstreamManager, RetentionPolicy } from '@nats-io/jetstream';
import { connect, nanos } from '@nats-io/transport-node';
import { startServer } from 'millrace';
import { acknowledge, retry } from './lib/retry.ts';

const connection = await connect({ servers: process.env['NATS_URL'] ?? (await startServer()).url });
const manager = await retry(() => jetstreamManager(connection));

// A job is removed from the stream once it is acknowledged.
await retry(() => manager.streams.add({ name: 'JOBS', subjects: ['jobs.>'], retention: RetentionPolicy.Workqueue }));
await retry(() =>
  manager.consumers.add('JOBS', {
    durable_name: 'workers',
    ack_policy: AckPolicy.Explicit,
    // If a worker does not acknowledge a job within this time, another worker gets it.
    ack_wait: nanos(30_000),
    max_deliver: 5,
  }),
);

const js = jetstream(connection);
const jobs = ['resize cat.png', 'resize dog.png', 'resize fish.png', 'resize bird.png'];
for (const job of jobs) {
  // The id prevents a duplicate if the job is published again after a timeout.
  const msgID = randomUUID();
  const { seq } = await retry(() => js.publish('jobs.images', job, { msgID }));
  console.log(`queued "${job}" as ${seq}`);
}

const open = new Set(jobs);

async function work(worker: string): Promise<void> {
  const consumer = await retry(() => js.consumers.get('JOBS', 'workers'));
  while (open.size > 0) {
    const job = await consumer.next({ expires: 1000 });
    if (job === null) continue;
    if (job.string().includes('dog') && job.info.deliveryCount === 1) {
      console.log(`${worker} failed at "${job.string()}"`);
      job.nak(); // or nak(delay) for a later redelivery
      continue;
    }
    console.log(`${worker} did "${job.string()}"`);
    open.delete(job.string());
    // Once the acknowledgement is confirmed, the job is never redelivered.
    if (!(await acknowledge(job))) console.log(`"${job.string()}" may come again`);
  }
}

await Promise.all([work('worker 1'), work('worker 2')]);
console.log('all jobs are done');
await connection.close();
