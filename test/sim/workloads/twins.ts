/**
 * A part of the workload `edges`: a stream and its mirror at another site have the same name, and the same deliveries open
 * at consumers of the same name. Workers answer those of one stream, from any site. The other must deliver its own again.
 */
import type { Client } from '../clients/client.ts';
import { addConsumer, type Delivery, fetch, isWorkedOff } from '../clients/jetstream.ts';
import { createStream } from '../scenario.ts';
import { originIn } from '../sites.ts';
import type { Stage } from '../stage.ts';
import { PublishHistory } from './publish-history.ts';

const STREAM = 'TWIN';
const CONSUMER = `${STREAM}.worker`;
const PULL_MS = 300;

interface Site {
  readonly domain: string;
  readonly client: Client;
}

/** `sites` begins with the hub. Returns the final check. */
export async function startTwins(stage: Stage, sites: readonly Site[]): Promise<() => Promise<void>> {
  const { world, random, history } = stage;
  const twins = random
    .shuffled(sites)
    .slice(0, 2)
    .map((site) => ({ ...site, isHub: site === sites[0], answered: new Set<number>() }));
  const origin = twins[0]!;
  for (const twin of twins) {
    const config = twin === origin ? { subjects: ['twin'] } : { mirror: originIn(origin.domain, STREAM) };
    const window = twin === origin && { duplicate_window: 3600e9 };
    await (twin.isHub
      ? stage.addStream(STREAM, config)
      : createStream(stage, STREAM, { ...config, ...window }, twin.client));
    await stage.eventually(`${CONSUMER} is created`, () => addConsumer(twin.client, CONSUMER, { ack_wait: 1e9 }));
  }
  const publishes = new PublishHistory(stage, STREAM);
  const take = ({ client }: Site): Promise<Delivery[]> =>
    fetch(world, client, { consumer: CONSUMER, batch: 20, expiresMs: PULL_MS });
  const working = stage.repeat('the work on the twins', 300, async () => {
    await publishes.publish(origin.client, 'twin');
    const taken = await Promise.all(twins.map(take));
    const at = random.integer(0, twins.length);
    for (const { seq, reply } of taken[at]!) {
      twins[at]!.answered.add(seq);
      random.pick(sites).client.publish(reply);
      history.count('acks of a twin');
    }
  });
  return async () => {
    await working();
    for (const { domain, client, answered } of twins) {
      const open = (): number[] => publishes.acknowledged().flatMap(({ seq }) => (answered.has(seq!) ? [] : seq!));
      await stage.eventually(
        () => `${CONSUMER} at ${domain} delivers ${open().join()}, for which no worker of its own has sent an ack`,
        async () => {
          for (const { seq, reply } of await take({ domain, client })) {
            answered.add(seq);
            client.publish(reply);
          }
          return open().length === 0 && (await isWorkedOff(client, CONSUMER));
        },
      );
    }
  };
}
