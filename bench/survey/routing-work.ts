/** The survey's work on the way of a core message: WebSocket, leaf links, accounts, permissions and mappings. */
import { randomBytes } from 'node:crypto';
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { createAccount } from '@nats-io/nkeys';
import { jwtAuthenticator, type NatsConnection, nuid } from '@nats-io/transport-node';
import { createTestUser, TestOperator } from '../../test/harness/operator.ts';
import { times } from '../contest.ts';
import { event, type Kind, MANY_IN_FLIGHT, MIB, ORDER, PATIENCE, scattered, several } from './application.ts';
import type { ServerNeeds, Way, Work } from './application.ts';
import { visits } from './core-work.ts';
import { Arrivals, echo, spread } from './flood.ts';

const ACCOUNTS = 500;
const RULES = 2000;
const USER = { user: 'u0', pass: 'p' };
const PLAIN_USER = '{ user: plain, password: p }';

function passing(count: number, from: Way, to: Way, payloadOf = event, ahead?: number): Work {
  return async (application) => {
    const sender = await application.connect(from);
    const arrivals = await Arrivals.at(await application.connect(to), 't.>');
    const send = (number: number): void => {
      sender.publish(`t.${number % 100}`, payloadOf(number));
    };
    return () => arrivals.flood(application.scaled(count), send, ahead);
  };
}

function websocket(compression: boolean): ServerNeeds {
  return { config: `websocket { host: 127.0.0.1, port: -1, no_tls: true, compression: ${compression} }` };
}

/** The account of the usual connections exports a service and a stream to `count` others. */
function importers(count: number): ServerNeeds {
  const imports = (n: number): string =>
    `[{ service: { account: HUB, subject: "ask.>" } }, { stream: { account: HUB, subject: "t.${n}.>" } }]`;
  const others = several(count, (n) => `A${n} { users: [{ user: u${n}, password: p }], imports: ${imports(n)} }`);
  const hub = `HUB { jetstream: enabled, users: [${PLAIN_USER}], exports: [{ service: "ask.>" }, { stream: "t.>" }] }`;
  return { config: `no_auth_user: plain\naccounts {\n${[hub, ...others].join('\n')}\n}` };
}

function manyRules(): ServerNeeds {
  const deny = several(RULES / 10, (n) => `t.${n}.secret.>`);
  const permissions = JSON.stringify({
    publish: { allow: several(RULES, (n) => `t.${n}.*.>`), deny },
    subscribe: { allow: several(RULES, (n) => `t.${n}.>`), deny },
  });
  const users = `[${PLAIN_USER}, { user: ${USER.user}, password: ${USER.pass}, permissions: ${permissions} }]`;
  return { config: `no_auth_user: plain\nauthorization { users: ${users} }` };
}

async function operatorMode(): Promise<ServerNeeds> {
  const [operator, account] = [new TestOperator(), createAccount()];
  const claims = await operator.account('A', account, { limits: { disk_storage: -1, streams: -1 } });
  const { jwt, key } = await createTestUser(account, { subs: -1, data: -1, payload: -1 });
  const config = await operator.config({ [account.getPublicKey()]: claims });
  return { config, login: { authenticator: jwtAuthenticator(jwt, key.getSeed()) } };
}

const LARGE_PAYLOAD = randomBytes(MIB);

export const ROUTING_WORK: Readonly<Record<string, Kind>> = {
  'core: 1 MiB messages': passing(500, 'plain', 'plain', () => LARGE_PAYLOAD, 4),

  'core: ever-new subjects, mapped': {
    needs: { config: 'mappings { "in.*.*": "t.{{partition(16,1)}}.{{wildcard(1)}}.{{wildcard(2)}}" }' },
    work: async (application) => {
      const arrivals = await Arrivals.at(await application.connect(), 't.>');
      return () =>
        arrivals.flood(application.scaled(150_000), (number) => {
          application.connection.publish(`in.${number}.x`, ORDER);
        });
    },
  },

  'core: a queue group of 1,000 that changes': async (application) => {
    const { connection } = application;
    const arrivals = new Arrivals();
    const workers = await Promise.all(several(10, () => application.connect()));
    several(1000, (n) => workers[n % 10]!.subscribe('job.*', { queue: 'q', callback: arrivals.callback }));
    await spread(workers);
    return () =>
      arrivals.flood(application.scaled(150_000), (number) => {
        connection.publish(`job.${number % 5000}`, ORDER);
        if (number % 100 === 0) connection.subscribe('job.*', { queue: 'q' }).unsubscribe();
      });
  },

  'core: 100,000 wildcards that change': async (application) => {
    const { connection } = application;
    const [reader, arrivals, count] = [await application.connect(), new Arrivals(), application.scaled(100_000)];
    several(count, (n) => reader.subscribe(n % 2 === 0 ? `*.${n}.*` : `u.${n}.>`, { callback: arrivals.callback }));
    await spread([reader]);
    return () =>
      arrivals.flood(count, (number) => {
        connection.publish(`u.${scattered(number, count)}.x`, ORDER);
        if (number % 10 === 0) connection.subscribe(`other.${number}.>`).unsubscribe();
      });
  },

  'websocket: publish and receive': {
    needs: websocket(false),
    work: passing(200_000, 'websocket', 'websocket', () => ORDER),
  },
  'websocket: connect and close': { needs: websocket(false), work: visits(1500, 'websocket') },
  'websocket: requests, compressed': {
    needs: websocket(true),
    work: async (application) => {
      await echo(application.connection, 'ask');
      const clients = await Promise.all(several(20, () => application.connect('websocket')));
      const ask = (client: NatsConnection): Promise<void> =>
        times(application.scaled(300), 1, (number) => client.request('ask', event(number), PATIENCE));
      return () => Promise.all(clients.map(ask));
    },
  },

  'leaf: messages': { needs: { leafCompression: 'off' }, work: passing(200_000, 'leaf', 'plain') },
  'leaf: messages, compressed': { needs: { leafCompression: 's2_fast' }, work: passing(200_000, 'leaf', 'plain') },
  'leaf: a source catches up': {
    needs: { leafCompression: 's2_auto' },
    work: async (application) => {
      const [leaf, name, count] = [await application.connect('leaf'), nuid.next(), application.scaled(50_000)];
      const js = jetstream(leaf, PATIENCE);
      await (await jetstreamManager(leaf, PATIENCE)).streams.add({ name, subjects: [`${name}.>`] });
      await times(count, MANY_IN_FLIGHT, (number) => js.publish(`${name}.${number % 100}`, ORDER));
      return async () => {
        await application.addStream({ subjects: [], sources: [{ name, domain: 'leaf' }] });
        await application.untilStored(count);
      };
    },
  },

  'accounts: requests through an import': {
    needs: importers(1),
    work: async (application) => {
      await echo(application.connection, 'ask.>');
      const client = await application.connect('plain', USER);
      return () => times(application.scaled(40_000), 20, () => client.request('ask.a', ORDER, PATIENCE));
    },
  },

  'accounts: 500 import a stream and a service': {
    needs: importers(ACCOUNTS),
    work: async (application) => {
      const arrivals = new Arrivals();
      const clients: NatsConnection[] = [];
      await echo(application.connection, 'ask.>');
      await times(ACCOUNTS, 10, async (n) => {
        clients[n] = await application.connect('plain', { ...USER, user: `u${n}` });
        clients[n].subscribe('t.>', { callback: arrivals.callback });
      });
      await spread(clients);
      return async () => {
        await arrivals.flood(application.scaled(30_000), (number) => {
          application.connection.publish(`t.${number % ACCOUNTS}.${number}`, ORDER);
        });
        await times(application.scaled(10_000), 20, (n) => clients[n % ACCOUNTS]!.request('ask.a', ORDER, PATIENCE));
      };
    },
  },

  'permissions: 2,000 rules, ever-new subjects': {
    needs: manyRules(),
    work: async (application) => {
      const sender = await application.connect('plain', USER);
      const arrivals = await Arrivals.at(await application.connect(), 't.>');
      return () =>
        arrivals.flood(application.scaled(100_000), (number) => {
          sender.publish(`t.${number % RULES}.order.${number}`, ORDER);
        });
    },
  },

  'permissions: 2,000 rules, log in and subscribe': {
    needs: manyRules(),
    work: (application) => () =>
      times(application.scaled(200), 10, async (number) => {
        const client = await application.connect('plain', USER);
        several(50, (n) => client.subscribe(`t.${(number + n) % RULES}.>`));
        await client.flush();
        await client.close();
      }),
  },

  'logins: JWT': { needs: await operatorMode(), work: visits(500, 'plain') },
};
