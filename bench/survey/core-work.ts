/** The survey's work without streams: messages, requests, connections and subscriptions. */
import type { NatsConnection } from '@nats-io/transport-node';
import { waitFor } from '../../test/harness/wait-for.ts';
import { times } from '../contest.ts';
import { type Kind, ORDER, PATIENCE, several, type Way, type Work } from './application.ts';
import { echo, spread } from './flood.ts';

const FAN = { connections: 10, subscriptionsEach: 10, burst: 100, maxAhead: 1000 };

const fanOut: Work = async (application) => {
  const count = application.scaled(10_000);
  const copies = FAN.connections * FAN.subscriptionsEach;
  let received = 0;
  const callback = (): void => {
    received++;
  };
  const readers: NatsConnection[] = [];
  await times(FAN.connections, 1, async () => readers.push(await application.connect()));
  for (const reader of readers) several(FAN.subscriptionsEach, () => reader.subscribe('news', { callback }));
  await spread(readers);
  return async () => {
    for (let sent = 1; sent <= count; sent++) {
      application.connection.publish('news', ORDER);
      if (sent % FAN.burst === 0) await waitFor('the readers', () => received >= (sent - FAN.maxAhead) * copies);
    }
    await waitFor('all copies', () => received === count * copies);
  };
};

function requests(security: 'plain' | 'tls'): Work {
  return async (application) => {
    const service = await application.connect(security);
    const client = await application.connect(security);
    await echo(service, 'echo');
    return () => times(application.scaled(60_000), 20, () => client.request('echo', ORDER, PATIENCE));
  };
}

export function visits(count: number, way: Way): Work {
  return (application) => () =>
    times(application.scaled(count), 10, async () => (await application.connect(way)).close());
}

const changingSubscriptions: Work = (application) => () =>
  times(application.scaled(200), 1, async (round) => {
    const { connection } = application;
    const subscriptions = several(500, (user) => connection.subscribe(`user.${round}.${user}.>`));
    await connection.flush();
    for (const subscription of subscriptions) subscription.unsubscribe();
  });

export const CORE_WORK: Readonly<Record<string, Kind>> = {
  'core: one to 100 subscribers': fanOut,
  'core: requests, 20 at once': requests('plain'),
  'core: requests over TLS': { needs: { offersTls: true }, work: requests('tls') },
  'core: connect and close': visits(3000, 'plain'),
  'core: connect and close over TLS': { needs: { offersTls: true }, work: visits(1000, 'tls') },
  'core: subscribe and unsubscribe': changingSubscriptions,
};
