/** Lists the reports that `server report` and `server watch` offer. */
import { group } from '../../command.ts';
import { ACCOUNTS } from './accounts.ts';
import { BUSY } from './busy.ts';
import { CONNECTIONS } from './connections.ts';
import { HEALTH } from './health.ts';
import { JETSTREAM } from './jetstream.ts';
import { once, repeatedly } from './report.ts';
import { ROUTES } from './routes.ts';
import { CPU, MEMORY, SERVERS } from './servers.ts';

export const REPORT = group({
  summary: 'Compare servers, accounts, connections, storage and health',
  commands: {
    servers: once(SERVERS),
    jetstream: once(JETSTREAM),
    connections: once(CONNECTIONS),
    accounts: once(ACCOUNTS),
    busy: once(BUSY),
    health: once(HEALTH),
    routes: once(ROUTES),
    cpu: once(CPU),
    mem: once(MEMORY),
  },
  aliases: {
    js: 'jetstream',
    jsz: 'jetstream',
    conn: 'connections',
    conns: 'connections',
    connz: 'connections',
    acct: 'accounts',
    route: 'routes',
    healthz: 'health',
    accountz: 'accounts',
  },
  examples: ['server report jetstream --user admin --password secret'],
});

export const WATCH = group({
  summary: 'Show reports live',
  commands: {
    servers: repeatedly(SERVERS),
    jetstream: repeatedly(JETSTREAM),
    connections: repeatedly(CONNECTIONS),
    accounts: repeatedly(ACCOUNTS),
    health: repeatedly(HEALTH),
  },
  aliases: {
    js: 'jetstream',
    jsz: 'jetstream',
    server: 'servers',
    srv: 'servers',
    conn: 'connections',
    conns: 'connections',
    account: 'accounts',
    acct: 'accounts',
  },
  examples: ['server watch jetstream --user admin --password secret'],
});
