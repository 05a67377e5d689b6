/**
 * A workload in which one durable consumer without acks after another reads a backlog. Its leader records many
 * deliveries at once and sends them in slices, so most faults find some that are recorded and not yet sent.
 */
import { api, deliveryOf, isWorkedOff, NS_PER_MS, streamInfo } from '../clients/jetstream.ts';
import type { Stage, Workload } from '../stage.ts';

/** The small limits with which a short backlog takes as many turns as a long one. */
export const SMALL_SLICES = ['BEFORE_PULL', 'PER_SLICE'].map((each) => `consumer/leader/consumer.ts RECORDED_${each}`);

const STREAM = 'BACKLOG';
const MESSAGES = 400;
/** A reader that has got nothing for this long asks whether more will come. */
const SILENCE_MS = 500;
/** A consumer's info counts deliveries that still wait for a quorum, so the reader must outwait a stalled disk. */
const LAST_WAIT_MS = 6000;

export const backlogs: Workload = async (stage) => {
  const { admin } = stage.operator;
  await stage.addStream(STREAM, {});
  for (let count = 0; count < MESSAGES; count++) admin.publish(STREAM);
  await stage.eventually('the backlog is stored', async () => {
    return (await streamInfo(admin, STREAM))?.state.messages === MESSAGES;
  });
  const reading = stage.repeat('reading the backlog', 200, () => read(stage));
  return async () => {
    await reading();
  };
};

async function read(stage: Stage): Promise<void> {
  const { world, random, history } = stage;
  const client = stage.client('replayer');
  const [consumer, inbox, isPull] = [`${STREAM}.${client.name}`, client.newInbox(), random.chance(0.5)];
  const [got, sinceMs] = [new Set<number>(), world.nowMs];
  let isAsking = false;
  client.subscribe(inbox, (message) => {
    isAsking = message.status === 0;
    if (message.status !== 0) return;
    const { seq } = deliveryOf(message);
    history.check(!got.has(seq), () => `${consumer} has no acks, and delivered ${seq} twice`);
    got.add(seq);
  });
  await client.connected();
  await stage.addConsumer(consumer, { ack_policy: 'none', ...(!isPull && { deliver_subject: inbox }) });
  while (got.size < MESSAGES && client.hasStayed) {
    if (isPull && !isAsking) {
      const request = JSON.stringify({ batch: MESSAGES - got.size, expires: 10_000 * NS_PER_MS });
      client.publish(`$JS.API.CONSUMER.MSG.NEXT.${consumer}`, request, { reply: inbox });
      isAsking = true;
    }
    const before = got.size;
    await world.sleep(SILENCE_MS);
    if (got.size > before || !(await isWorkedOff(client, consumer))) continue;
    await world.sleep(LAST_WAIT_MS);
    if (got.size === before) break;
  }
  if (got.size === MESSAGES) history.count('backlogs read');
  else if (client.hasStayed)
    world.excuses.judge('skipped delivery', sinceMs, `${consumer} never got ${MESSAGES - got.size} messages`);
  await api(client, `CONSUMER.DELETE.${consumer}`);
  client.close();
}
