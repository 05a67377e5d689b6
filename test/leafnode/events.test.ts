/** Events of the system account about leaf links, compared with what the reference server sends on either side. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimestampUs } from '../../src/base/brand.ts';
import type { FrontEnd } from '../../src/server/front-end.ts';
import type { ServerOptions } from '../../src/config/index.ts';
import type { MonitoringSources } from '../../src/monitoring/index.ts';
import { type ServerHeader, SystemEvents } from '../../src/monitoring/system/index.ts';
import { until } from '../server/harness.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';
import { linked, startLinked } from './harness.ts';

const ACCOUNTS = `accounts {
  SYS { users: [{ user: sys, password: sys }] }
  APP { users: [{ user: app, password: app }] }
}
system_account: SYS`;

interface Event {
  readonly type: string;
  readonly client: Readonly<Record<string, unknown>>;
  readonly reason?: string;
}

/** Starts a server that notes the events in `seen`. */
function startWatched(name: string, config: string, seen: [subject: string, event: Event][]) {
  const watcher = (frontEnd: FrontEnd, options: ServerOptions): SystemEvents => {
    const sources = {
      identity: { serverId: name, serverName: name },
      options: () => options,
      accounts: () => [],
      accountOptions: () => options.security.accounts,
      nowUs: () => 1_000_000 as TimestampUs,
    } as unknown as MonitoringSources;
    for (const subject of ['$SYS.ACCOUNT.*.CONNECT', '$SYS.ACCOUNT.*.DISCONNECT']) {
      frontEnd.router.subscribe('SYS', subject, ({ subject: of, payload }) => {
        seen.push([of, JSON.parse(payload.toString()) as Event]);
      });
    }
    const header = { next: () => ({ name }) } as unknown as ServerHeader;
    return new SystemEvents({ sources, header, frontEnd, runtime: new ManualRuntime() });
  };
  return startLinked(name, `${ACCOUNTS}\n${config}`, undefined, watcher);
}

test('both servers report the beginning and the end of a link', async () => {
  const atHub: [string, Event][] = [];
  const atSpoke: [string, Event][] = [];
  const hub = startWatched('hub', 'leafnodes { port: -1 }', atHub);
  const remote = 'leafnodes { remotes: [{ url: "nats-leaf://app:app@hub", account: APP }] }';
  const spoke = startWatched('spoke', remote, atSpoke);
  try {
    await linked(hub);
    await linked(spoke);
    await until('the first event', () => atHub.length === 1);
    const [subject, { type, client }] = atHub[0]!;
    assert.equal(subject, '$SYS.ACCOUNT.APP.CONNECT');
    assert.equal(type, 'io.nats.server.advisory.v1.client_connect');
    const { start, id, ...facts } = client;
    assert.deepEqual([typeof start, typeof id], ['string', 'number']);
    assert.deepEqual(facts, {
      host: '127.0.0.1',
      acc: 'APP',
      user: 'app',
      name: 'spoke',
      ver: '2.15.1',
      name_tag: 'APP',
      kind: 'Leafnode',
    });
    assert.deepEqual(
      atSpoke.map(([of, event]) => [of, event.client['kind']]),
      [[subject, 'Leafnode']],
    );

    for (const link of hub.leafNodes.links()) link.connection.close('Stale Connection');
    await until('the last events', () => atHub.length === 2 && atSpoke.length === 2);
    assert.deepEqual(
      [atHub[1]![0], atHub[1]![1].reason, atHub[1]![1].client['name']],
      ['$SYS.ACCOUNT.APP.DISCONNECT', 'Stale Connection', 'spoke'],
    );
    const [atSpokeSubject, ended] = atSpoke[1]!;
    assert.deepEqual([atSpokeSubject, ended.reason], ['$SYS.ACCOUNT.APP.DISCONNECT', 'Client Closed']);
    assert.deepEqual([ended.client['kind'], ended.client['name']], ['Leafnode', undefined]);
  } finally {
    await Promise.all([spoke.stop(), hub.stop()]);
  }
});
