/**
 * Owns a process with several workers of the job trial, each with its own connection. It runs until it is killed, or
 * its parent ends. Arguments: the journal's path, the number of workers, and the servers' addresses.
 */
import { openSync, writeSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { jetstream, type JsMsg } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { waitFor } from '../harness/wait-for.ts';
import { CONSUMER, JOB_STREAM, machineMs, MAX_DELIVER, type Job, type JournalLine } from './jobs.ts';

const WORK_MS = 5;
const PULL_MS = 2000;
const RETRY_MS = 50;

const [path, count, ...servers] = process.argv.slice(2);
const journal = openSync(path!, 'a');

async function handle(worker: number, message: JsMsg): Promise<void> {
  const { id, fate } = message.json<Job>();
  const note = (event: JournalLine['event']): void => {
    const line: JournalLine = { worker, event, id, seq: message.seq, atMs: machineMs() };
    writeSync(journal, `${JSON.stringify(line)}\n`);
  };
  note('took');
  await delay(WORK_MS);
  const attempt = message.info.deliveryCount;
  const fails = (fate === 'failsAlways' && attempt <= MAX_DELIVER) || (fate === 'failsOnce' && attempt === 1);
  const success = fate === 'terminated' || fate === 'failsAlways' ? 'term' : 'ack';
  const answer = fails ? 'nak' : success;
  note(answer);
  message[answer]();
}

async function work(worker: number): Promise<never> {
  const options = { servers, maxReconnectAttempts: -1, reconnectTimeWait: RETRY_MS, waitOnFirstConnect: true };
  const js = jetstream(await connect(options));
  const consumer = await waitFor('the consumer', () => js.consumers.get(JOB_STREAM, CONSUMER));
  for await (const message of await consumer.consume({ max_messages: 1, expires: PULL_MS }))
    await handle(worker, message);
  throw new Error('the client has stopped consuming');
}

process.on('disconnect', () => process.exit());
await Promise.all(Array.from({ length: Number(count) }, (_, worker) => work(worker)));
