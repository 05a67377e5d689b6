/**
 * A work queue: one of several workers does each job. If the worker fails or dies, another one gets the job.
 *
 *     node examples/work-queue.ts
 */
import { randomUUID } from 'node:crypto';
import { AckPolicy, jetstream, jetstreamManager, RetentionPolicy } from '@nats-io/jetstream';
import { connect, nanos } from '@nats-io/transport-node';
import { startServer } from 'millrace';
import { acknowledge, retry } from './lib/retry.ts';

const servers = process.env['NATS_URL'] ?? (await startServer()).url;
// With its defaults, the client would stay with a frozen node for minutes, and give up after a long outage.
const connection = await retry(() => connect({ servers, pingInterval: 1000, timeout: 2000, maxReconnectAttempts: -1 }));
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
    // The jobs of a worker whose connection has ended come again sooner.
    metadata: { 'millrace.release_after_disconnect': '5s' },
  }),
);

// A publish that was lost with its node is repeated after this time, instead of 5 s.
const js = jetstream(connection, { timeout: 1500 });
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
// Unlike close(), this lets the last acknowledgements arrive.
await connection.drain();
