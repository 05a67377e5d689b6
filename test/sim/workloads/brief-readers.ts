/**
 * A workload in which everything is about to expire: consumers are created again just as they become inactive, and pull
 * requests last a moment. A creation is never answered with "not found", and a node that wakes up passes on the message
 * that has waited for it before it ends the request.
 *
 * Known limit: after a change of leader, a node waits up to a second for the former leader's last messages, or 0.2 s if
 * that leader is starved of CPU time or its links are slow or cut. If the node stands still beyond that time, it may
 * end an expired request just before it reads the message, and the run reports "woke up, and ended a request".
 */
import { DELETION_RETRY_MS, INACTIVITY_JITTER_MIN_MS } from '../../../src/consumer/time-limits.ts';
import type { Client } from '../clients/client.ts';
import { api, fetch, NS_PER_MS, tryApi } from '../clients/jetstream.ts';
import { RECOVERY_MS, type Stage, type Workload } from '../stage.ts';

const CONSUMER_NOT_FOUND = 10_014;
const INACTIVE_MS = 100;
const EXPIRES_MS = [200, 1000, 1200];
const PUBLISH_EVERY_MS = 200;
const PAUSE_MS = 10;

export const briefReaders: Workload = async (stage) => {
  const { world, random, history } = stage;
  await stage.addStream('BRIEF', { max_msgs: 10 });
  const client = stage.client('flitter');
  const loads = [
    stage.repeat('renewing', 0, async () => {
      const config = {
        name: 'passing',
        inactive_threshold: INACTIVE_MS * NS_PER_MS,
        description: `${random.below(9)}`,
      };
      const outcome = await tryApi(client, 'CONSUMER.CREATE.BRIEF.passing', { stream_name: 'BRIEF', config });
      const isNotFound = outcome.kind === 'refused' && outcome.error?.err_code === CONSUMER_NOT_FOUND;
      history.check(!isNotFound, () => 'the creation of a consumer was answered with "not found"');
      const use = random.pick(['pull', 'delete', 'none', 'none', 'none']);
      if (use === 'pull') await fetch(world, client, { consumer: 'BRIEF.passing', batch: 2, expiresMs: 0 });
      if (use === 'delete') await api(client, 'CONSUMER.DELETE.BRIEF.passing');
      await world.sleep(INACTIVE_MS + INACTIVITY_JITTER_MIN_MS - random.pick([30, 5, 1]) * random.next());
    }),
  ];
  for (const node of world.nodes.slice(0, 3)) {
    const reader = stage.client('reader', { node, stays: true });
    await stage.addConsumer(`BRIEF.${reader.name}`, { deliver_policy: 'new' });
    loads.push(
      stage.repeat('publishing briefly', PUBLISH_EVERY_MS, () => {
        reader.publish('BRIEF', 'news');
        return Promise.resolve();
      }),
      ...EXPIRES_MS.map((expiresMs) => stage.repeat('pulling briefly', 0, () => pullOnce(stage, reader, expiresMs))),
    );
  }
  return async () => {
    for (const isOver of loads) await isOver();
    // An expiry that meets a creation is put off.
    await world.within(DELETION_RETRY_MS + RECOVERY_MS, 'the passing consumer has expired', async () => {
      const names = await api<{ consumers: string[] }>(client, 'CONSUMER.NAMES.BRIEF');
      return names?.consumers.includes('passing') === false;
    });
  };
};

async function pullOnce({ world, history }: Stage, reader: Client, expiresMs: number): Promise<void> {
  await reader.connected();
  const inbox = reader.newInbox();
  let endedMs = -Infinity;
  await new Promise<void>((resolve) => {
    const giveUp = world.clients.after(8000, resolve);
    const unsubscribe = reader.subscribe(inbox, ({ status, reply }) => {
      // A later message has not waited at the node: its leader may have needed that node to commit the delivery.
      const latestMs = Math.min(endedMs, reader.node.frozenUntilMs) + world.network.maxDelayMs;
      const isOvertaken = status === 0 && world.nowMs <= latestMs;
      history.check(!isOvertaken, () => `${reader.node.name} woke up, and ended a request whose message had arrived`);
      if (status === 0) reader.publish(reply, '+ACK');
      else endedMs = world.nowMs;
      giveUp.cancel();
      world.clients.after(PAUSE_MS, resolve);
    });
    world.clients.after(9000, unsubscribe);
    const request = JSON.stringify({ batch: 1, expires: expiresMs * NS_PER_MS });
    reader.publish(`$JS.API.CONSUMER.MSG.NEXT.BRIEF.${reader.name}`, request, { reply: inbox });
  });
}
