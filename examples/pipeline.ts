/**
 * Exactly once: a pipeline of two stages, in which each result finishes its job. One worker stalls until its job has
 * gone to another, and the order is still priced only once.
 *
 *     node examples/pipeline.ts
 */
import { randomUUID } from 'node:crypto';
import { AckPolicy, jetstream, JetStreamApiError, jetstreamManager, type JsMsg } from '@nats-io/jetstream';
import { connect, headers, nanos } from '@nats-io/transport-node';
import { startServer } from 'millrace';
import { retry } from './lib/retry.ts';

const JOB_FINISHED = 10071;
const STAGES = {
  pricing: { from: 'placed', to: 'priced', work: (order: string) => `${order} for 20` },
  billing: { from: 'priced', to: 'billed', work: (order: string) => `invoice: ${order}` },
};
type Stage = keyof typeof STAGES;

const connection = await connect({ servers: process.env['NATS_URL'] ?? (await startServer()).url });
const manager = await retry(() => jetstreamManager(connection));
const js = jetstream(connection);

// Jobs and results share one stream, so that one entry of its log can change both.
await retry(() => manager.streams.add({ name: 'SALES', subjects: ['sales.>'], retention: 'workqueue' }));
for (const [name, { from, to }] of Object.entries(STAGES)) {
  await retry(() =>
    manager.consumers.add('SALES', {
      durable_name: name,
      filter_subject: `sales.${from}.*`,
      ack_policy: AckPolicy.Explicit,
      ack_wait: nanos(500),
      metadata: { 'millrace.results': `sales.${to}.*` },
    }),
  );
}

async function nextJob(stage: Stage): Promise<JsMsg> {
  const consumer = await retry(() => js.consumers.get('SALES', stage));
  return (await consumer.next({ expires: 1000 })) ?? nextJob(stage);
}

async function finish(stage: Stage, job: JsMsg): Promise<void> {
  const { to, work } = STAGES[stage];
  const sent = headers();
  // The library's type leaves out the reply subject that each job has.
  sent.set('Nats-Expected-Job', (job as JsMsg & { reply: string }).reply);
  try {
    // It is safe to repeat this without a message id.
    await retry(() => js.publish(`sales.${to}.${job.subject.split('.')[2]!}`, work(job.string()), { headers: sent }));
    job.ack(); // Only nats-server needs this.
  } catch (error) {
    if (!(error instanceof JetStreamApiError) || error.code !== JOB_FINISHED) throw error;
    console.log(`${job.subject} is finished already`);
  }
}

const orders = { anna: 'a kettle', ben: 'a lamp' };
for (const [customer, order] of Object.entries(orders)) {
  const msgID = randomUUID();
  await retry(() => js.publish(`sales.placed.${customer}`, order, { msgID }));
}

const stalled = await nextJob('pricing');
for (const stage of ['pricing', 'billing'] as const) {
  for (const _ of Object.keys(orders)) await finish(stage, await nextJob(stage));
}
await finish('pricing', stalled);

const { state } = await retry(() => manager.streams.info('SALES', { subjects_filter: '>' }));
for (const [subject, count] of Object.entries(state.subjects ?? {})) console.log(`${subject}: ${count}`);
await connection.drain();
