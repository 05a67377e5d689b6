/**
 * A workload with durable consumers. With acks, every message arrives, and none again after its ack was confirmed.
 * Without acks, none arrives twice, and only a failure lets one be skipped.
 */
import {
  ackConfirmed,
  type Delivery,
  deliveryOf,
  fetch,
  isWorkedOff,
  NS_PER_MS,
  streamInfo,
} from '../clients/jetstream.ts';
import type { Stage, Workload } from '../stage.ts';
import { PublishHistory } from './publish-history.ts';

const ACK_WAIT = { ack_wait: 1500 * NS_PER_MS };
/** A delivery counts in the consumer's info before it is recorded and sent. */
const ARRIVAL_MS = 500;

export const consumers: Workload = async (stage) => {
  const { random, history, operator } = stage;
  const publishes = new PublishHistory(stage, 'EVENTS');
  const retention = random.pick(['limits', 'interest']);
  await stage.addStream('EVENTS', { subjects: ['events.*'], retention });
  const checks = [await pullWorkers(stage, publishes)];
  checks.push(await random.pick([pushGroup, withoutAcks])(stage, publishes));
  const client = stage.client('publisher');
  const publish = () => publishes.publish(client, `events.${random.pick(['a', 'b'])}`);
  const published = stage.repeat(client.name, 300, () =>
    Promise.all(Array.from({ length: random.pick([1, 3]) }, publish)),
  );

  return async () => {
    await published();
    await stage.eventually('EVENTS stores a new message', async () => (await publish()).seq);
    for (const check of checks) await check();
    if (retention !== 'interest') return;
    await stage.eventually('EVENTS has let go of what was acknowledged', async () => {
      return (await streamInfo(operator.admin, 'EVENTS'))?.state.messages === 0;
    });
    history.count('interest streams emptied');
  };
};

type Check = () => Promise<void>;

async function pullWorkers(stage: Stage, publishes: PublishHistory): Promise<Check> {
  const { world, history, random } = stage;
  const consumer = 'EVENTS.pulled';
  await stage.addConsumer(consumer, { ...ACK_WAIT, max_ack_pending: random.pick([5, 1000]) });
  const acked = new Set<number>();
  const confirmedMs = new Map<number, number>();
  const work = async (): Promise<never> => {
    const client = stage.client('worker');
    const handle = async (askedMs: number, delivery: Delivery): Promise<void> => {
      const { id } = publishes.seen(delivery);
      history.count('deliveries');
      // A delivery for an earlier pull may have been on its way when the ack was confirmed.
      const isFinal = (confirmedMs.get(delivery.seq) ?? Infinity) < askedMs;
      history.check(!isFinal, () => `${consumer} delivered ${id} again after its ack was confirmed`);
      const way = stage.faultsAreOver ? 'confirm' : random.pick(['confirm', 'confirm', 'ack', 'ack', 'nak', 'drop']);
      if (way === 'ack' || way === 'confirm') acked.add(delivery.seq);
      if (way === 'ack' || way === 'nak') client.publish(delivery.reply, way === 'ack' ? '+ACK' : '-NAK');
      if (way === 'confirm' && (await ackConfirmed(client, delivery))) confirmedMs.set(delivery.seq, world.nowMs);
    };
    for (;;) {
      const askedMs = world.nowMs;
      const received = (delivery: Delivery): void => void handle(askedMs, delivery);
      await fetch(world, client, { consumer, batch: random.pick([1, 4, 20]), expiresMs: 1500, received });
      await world.sleep(50);
    }
  };
  void work();
  void work();
  return () => checkAllAcked(stage, publishes, { consumer, acked, subject: undefined });
}

async function pushGroup(stage: Stage, publishes: PublishHistory): Promise<Check> {
  const consumer = 'EVENTS.pushed';
  const subject = 'events.a';
  await stage.addConsumer(consumer, {
    ...ACK_WAIT,
    deliver_subject: 'push',
    deliver_group: 'g',
    filter_subject: subject,
  });
  const acked = new Set<number>();
  for (const client of [stage.client('member'), stage.client('member')]) {
    client.subscribe(
      'push',
      (message) => {
        if (message.status !== 0) return;
        const delivery = deliveryOf(message);
        const seen = publishes.seen(delivery);
        stage.history.check(seen.subject === subject, () => `${consumer} delivered ${seen.id} against its filter`);
        acked.add(delivery.seq);
        client.publish(delivery.reply, '+ACK');
      },
      'g',
    );
  }
  return () => checkAllAcked(stage, publishes, { consumer, acked, subject });
}

async function withoutAcks(stage: Stage, publishes: PublishHistory): Promise<Check> {
  const consumer = 'EVENTS.once';
  await stage.addConsumer(consumer, { ack_policy: 'none', deliver_subject: 'once' });
  const got = new Set<string>();
  const taker = stage.client('taker');
  taker.subscribe('once', (message) => {
    if (message.status !== 0) return;
    const { id } = publishes.seen(deliveryOf(message));
    stage.history.check(!got.has(id), () => `${consumer} has no acks, and delivered ${id} twice`);
    got.add(id);
  });
  return async () => {
    await stage.eventually(`${consumer} is worked off`, () => isWorkedOff(stage.operator.admin, consumer));
    await stage.world.sleep(ARRIVAL_MS);
    const skipped = publishes.acknowledged().findLast(({ id }) => !got.has(id));
    if (skipped !== undefined && taker.hasStayed)
      stage.world.excuses.judge('skipped delivery', skipped.sentMs, `${consumer} never got ${skipped.id}`);
  };
}

async function checkAllAcked(
  stage: Stage,
  publishes: PublishHistory,
  work: { readonly consumer: string; readonly acked: ReadonlySet<number>; readonly subject: string | undefined },
): Promise<void> {
  const { consumer, acked, subject } = work;
  await stage.eventually(`${consumer} is worked off`, () => isWorkedOff(stage.operator.admin, consumer));
  for (const message of publishes.acknowledged()) {
    const isDone = acked.has(message.seq!) || (subject !== undefined && message.subject !== subject);
    stage.history.check(isDone, () => `${consumer} is done with ${message.id}, which no worker has acknowledged`);
  }
}
