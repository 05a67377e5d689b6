/** Work that waits for its time, for tests of `advanceTime` on a server and on a cluster. */
import assert from 'node:assert/strict';
import type { JetStreamManager } from '@nats-io/jetstream';
import { headers, nanos } from '@nats-io/transport-node';
import type { Launched } from '../../src/launcher/api.ts';

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;

export async function messagesIn(manager: JetStreamManager, stream: string): Promise<number> {
  return (await manager.streams.info(stream)).state.messages;
}

/** A job whose worker always fails is retried after a minute, an hour and a day, and then becomes a dead letter. */
export async function runFailingJob(
  { manager, replicas }: { readonly manager: JetStreamManager; readonly replicas: number },
  advance: Launched['advanceTime'],
): Promise<void> {
  const advanceTime = (duration: string): Promise<void> => advance(duration, { workerTimeoutMs: 0 });
  await manager.streams.add({ name: 'JOBS', subjects: ['jobs'], num_replicas: replicas });
  await manager.streams.add({
    name: 'DEAD',
    subjects: ['dead.>'],
    num_replicas: replicas,
    metadata: { 'millrace.accept_dead_letters': 'true' },
  });
  await manager.consumers.add('JOBS', {
    durable_name: 'worker',
    ack_policy: 'explicit',
    backoff: [MINUTE_MS, HOUR_MS, 24 * HOUR_MS].map(nanos),
    max_deliver: 4,
    metadata: { 'millrace.dead_letter': 'dead' },
  });
  const attempts: number[] = [];
  const consumer = await manager.jetstream().consumers.get('JOBS', 'worker');
  const messages = await consumer.consume({ callback: (job) => void attempts.push(job.info.deliveryCount) });
  await manager.jetstream().publish('jobs');
  await advanceTime('30s');
  assert.deepEqual(attempts, [1]);
  await advanceTime('30s');
  assert.deepEqual(attempts, [1, 2]);
  await advanceTime('1d1h');
  assert.deepEqual([attempts, await messagesIn(manager, 'DEAD')], [[1, 2, 3, 4], 0]);
  await advanceTime('1d');
  assert.equal(await messagesIn(manager, 'DEAD'), 1);
  messages.stop();
}

export function headersOf(values: Readonly<Record<string, string>>): ReturnType<typeof headers> {
  const made = headers();
  for (const [name, value] of Object.entries(values)) made.set(name, value);
  return made;
}
