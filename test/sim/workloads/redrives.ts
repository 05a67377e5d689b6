/**
 * A workload whose jobs all fail at first, become dead letters, and are sent back by calls that overlap and are cut
 * short. Each job comes back exactly once, and no letter is left.
 */
import { ackConfirmed, api, fetch, NS_PER_MS, streamInfo } from '../clients/jetstream.ts';
import type { Stage, Workload } from '../stage.ts';
import { PublishHistory } from './publish-history.ts';

const CONSUMER = 'RETRY.worker';

export const redrives: Workload = async (stage) => {
  const { world, random, history } = stage;
  await stage.addStream('RETRY', { subjects: ['retry.*'], retention: 'workqueue' });
  await stage.addStream('PARKED', { subjects: ['parked.>'], metadata: { 'millrace.accept_dead_letters': 'true' } });
  await stage.addConsumer(CONSUMER, {
    ack_wait: 500 * NS_PER_MS,
    max_deliver: 1000,
    metadata: { 'millrace.dead_letter': 'parked' },
  });
  const [publishes, worker] = [new PublishHistory(stage, 'RETRY'), stage.client('mender')];
  const firstSeqs = new Map<string, number>();
  /** For each job that has come back, its new sequence. */
  const returned = new Map<string, number>();
  const work = async (): Promise<void> => {
    for (const delivery of await fetch(world, worker, { consumer: CONSUMER, batch: 20, expiresMs: 200 })) {
      const { id } = publishes.find(delivery.payload);
      if (!firstSeqs.has(id)) firstSeqs.set(id, delivery.seq);
      if (firstSeqs.get(id) === delivery.seq) {
        worker.publish(delivery.reply, '+TERM');
        continue;
      }
      history.check((returned.get(id) ?? delivery.seq) === delivery.seq, () => `${id} was sent back twice`);
      returned.set(id, delivery.seq);
      history.count('jobs sent back');
      void ackConfirmed(worker, delivery);
    }
  };
  const operators = [stage.client('sender'), stage.client('sender')];
  const sendBack = (request = {}) => api(random.pick(operators), `CONSUMER.REDRIVE.${CONSUMER}`, request);
  const loads = [
    stage.repeat('failing', 200, () => publishes.publish(worker, `retry.${random.below(2)}`)),
    stage.repeat('mending', 50, work),
    ...operators.map(({ name }) =>
      stage.repeat(name, 800, () =>
        sendBack(random.pick([{}, { count: 2 }, { subject: 'retry.1' }, { dry_run: true }, { reason: 'term' }])),
      ),
    ),
  ];
  return async () => {
    for (const isOver of loads) await isOver();
    const missing = () => publishes.acknowledged().find(({ id }) => !returned.has(id));
    await stage.eventually(
      () => `${missing()?.id ?? 'the last letter'} is sent back`,
      async () => {
        await Promise.all([work(), sendBack()]);
        return missing() === undefined && (await isEmpty(stage, 'PARKED')) && isEmpty(stage, 'RETRY');
      },
    );
  };
};

async function isEmpty({ operator }: Stage, stream: string): Promise<boolean> {
  return (await streamInfo(operator.admin, stream))?.state.messages === 0;
}
