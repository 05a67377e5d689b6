/**
 * Dead letters: the server copies a job that can't be done to another stream, with the reason.
 *
 *     node examples/dead-letters.ts
 *     bin/millrace consumer redrive MAIL senders     # sends the dead letters back
 */
import { randomUUID } from 'node:crypto';
import { AckPolicy, jetstream, jetstreamManager, RetentionPolicy } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { startServer } from 'millrace';
import { retry } from './lib/retry.ts';

const connection = await connect({ servers: process.env['NATS_URL'] ?? (await startServer()).url });
const manager = await retry(() => jetstreamManager(connection));

// Only a stream that opts in receives dead letters.
const { state } = await retry(() =>
  manager.streams.add({
    name: 'UNDELIVERABLE',
    subjects: ['undeliverable.>'],
    metadata: { 'millrace.accept_dead_letters': 'true' },
  }),
);
await retry(() => manager.streams.add({ name: 'MAIL', subjects: ['mail.*'], retention: RetentionPolicy.Workqueue }));
await retry(() =>
  manager.consumers.add('MAIL', {
    durable_name: 'senders',
    ack_policy: AckPolicy.Explicit,
    max_deliver: 3,
    metadata: {
      // The copy of `mail.ben` has the subject `undeliverable.mail.ben`.
      'millrace.dead_letter': 'undeliverable',
      'millrace.max_per_worker': '1',
      'millrace.release_after_disconnect': '5s',
    },
  }),
);

const js = jetstream(connection);
for (const [to, text] of Object.entries({ anna: 'welcome', ben: 'full mailbox', nobody: 'wrong address' })) {
  const msgID = randomUUID();
  await retry(() => js.publish(`mail.${to}`, text, { msgID }));
}

const senders = await retry(() => js.consumers.get('MAIL', 'senders'));
const jobs = await senders.consume({
  callback: (job) => {
    if (job.subject === 'mail.anna') job.ack();
    else if (job.subject === 'mail.ben') job.nak(); // may work next time
    else job.term('no such address'); // will never work
  },
});

const reader = await retry(() => js.consumers.get('UNDELIVERABLE', { opt_start_seq: state.last_seq + 1 }));
let awaited = 2;
for await (const letter of await reader.consume()) {
  const header = (name: string): string | undefined => letter.headers?.get(`Millrace-Dead-${name}`);
  console.log(`${header('Subject')}: "${letter.string()}", ${header('Reason')} at attempt ${header('Deliveries')}`);
  if (--awaited === 0) break;
}
await jobs.close();
await connection.drain();
