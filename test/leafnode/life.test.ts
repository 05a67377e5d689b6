/** Tests how leaf links begin and end: failover, reloads, replacement, and slow links. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readInfo } from '../../src/leafnode/far-server.ts';
import { load } from '../config/fixture.ts';
import { until } from '../server/harness.ts';
import { linked, startLinked, TestCluster, type LinkedServer } from './harness.ts';
import { Peer, withServer } from './peer.ts';

const HUB = 'leafnodes { port: -1 }';
/** Time between two checks of a link. */
const TICK_MS = 500;

function linksOf({ leafNodes }: LinkedServer): string[] {
  return Array.from(leafNodes.links(), ({ account, connectionId }) => `${account} ${connectionId}`);
}

async function withHubs(run: (one: LinkedServer, two: LinkedServer, cluster: TestCluster) => Promise<void>) {
  const cluster = new TestCluster('hubs');
  const hubs = [startLinked('one', HUB, cluster), startLinked('two', HUB, cluster)] as const;
  try {
    await run(...hubs, cluster);
  } finally {
    for (const hub of hubs) await hub.stop();
  }
}

async function linkTo(hub: string, fields = ''): Promise<Peer> {
  const peer = new Peer(hub);
  await peer.roundTrip(`CONNECT {"name":"LEAF","server_id":"N1","remote_account":"$G"${fields}}\r\n`);
  return peer;
}

const attempt = (remote: number, nth: number): string => `,"remote_number":${remote},"remote_attempt":${nth}`;

test('a spoke fails over to an address that its hub advertised in the handshake, unless it ignores those', async () => {
  for (const ignores of [false, true]) {
    const [one, two] = [startLinked('one', 'leafnodes { port: -1, advertise: "two:1" }'), startLinked('two', HUB)];
    const spoke = startLinked('spoke', `leafnodes { remotes: [{ url: "leaf://one", ignore_discovered: ${ignores} }] }`);
    await linked(spoke);
    await one.stop();
    await linked(spoke, 0);
    const restarted = startLinked('one', HUB);
    spoke.runtime.advance(1_000);
    await linked(spoke);
    assert.deepEqual([linksOf(restarted).length, linksOf(two).length], ignores ? [1, 0] : [0, 1]);
    for (const server of [spoke, restarted, two]) await server.stop();
  }
});

test('a hub that advertises no address is not taken for a listener of clients', () => {
  const infos = [{ client_id: 7, info_on_connect: true }, { client_id: 6, client_ip: '127.0.0.1' }, { server_id: 'N' }];
  assert.deepEqual(
    infos.map((fields) => readInfo(fields).isForLeafs),
    [true, false, false],
  );
});

test('a reload adds, changes and removes remotes, and keeps the links of the others', () =>
  withServer(HUB, async (hub) => {
    const config = (...remotes: string[]): string =>
      `accounts { A {}, B {} }\nleafnodes { remotes: [${remotes.map((each) => `{ url: "nats://hub", ${each} }`).join()}] }`;
    const spoke = startLinked('spoke', config('account: A'));
    const reload = async (remotes: string[], expected: string[]): Promise<void> => {
      spoke.leafNodes.reload(load(config(...remotes)).options.leafNodes);
      await until(`the links ${expected.join()}`, () => linksOf(spoke).join() === expected.join());
      await linked(hub, remotes.length);
    };
    try {
      await linked(spoke);
      await reload(['account: A, dial_timeout: 5', 'account: B'], ['A 1', 'B 2']);
      await reload(['account: A', 'account: B, deny_imports: x'], ['A 1', 'B 3']);
      await reload(['account: B, deny_imports: x'], ['B 3']);
      await reload([], []);
    } finally {
      await spoke.stop();
    }
  }));

test('a remote that links to another node of the hub replaces its old link at once', () =>
  withHubs(async (one, two) => {
    const before = await linkTo('one', attempt(1, 1));
    await linkTo('two', attempt(1, 2));
    await before.refused('Duplicate Remote LeafNode Connection');
    assert.deepEqual([linksOf(one).length, linksOf(two).length], [0, 1]);
  }));

test('two remotes of one server that reach the same node both keep their links', () =>
  withServer(HUB, async (hub) => {
    const first = await linkTo('hub', attempt(1, 1));
    await linkTo('hub', attempt(2, 1));
    await first.roundTrip('PONG\r\n');
    hub.runtime.advance(500);
    await new Promise(setImmediate);
    assert.equal(linksOf(hub).length, 2);
  }));

test('a late notice of an old link does not end the link that has replaced it', () =>
  withHubs(async (_one, _two, cluster) => {
    cluster.hold();
    const [before, after] = [await linkTo('one', attempt(1, 1)), await linkTo('two', attempt(1, 2))];
    cluster.release();
    await before.refused('Duplicate Remote LeafNode Connection');
    await after.roundTrip();
  }));

test('if a server does not say which link a new one replaces, its link to another node stays only if it answers', async () => {
  for (const answers of [true, false]) {
    await withHubs(async (one) => {
      const before = await linkTo('one');
      await linkTo('two');
      await before.expect(/PING\r\n/);
      if (answers) await before.roundTrip('PONG\r\n');
      one.runtime.advance(500);
      await new Promise(setImmediate);
      assert.equal(linksOf(one).length, answers ? 1 : 0);
    });
  }
});

test('a link on which a message arrives slowly is not stale and sends receipts, until nothing arrives', () =>
  withServer(`ping_interval: "1s"\nping_max: 2\n${HUB}`, async (server) => {
    const peer = await linkTo('hub', ',"sends_receipts":true');
    peer.send('LMSG a 100000\r\n');
    for (let tick = 1; tick <= 20; tick++) {
      peer.send('x'.repeat(1_000));
      await until(`receipt ${tick}`, () => {
        server.runtime.advance(TICK_MS / 5);
        return peer.received.split('+OK\r\n').length > tick;
      });
    }
    assert.equal(linksOf(server).length, 1);
    server.runtime.advance(4_000);
    await peer.expect(/-ERR 'Stale Connection'/);
  }));

test('a remote counts as unlinked until its link is open, and again when that ends', async () => {
  const hub = startLinked('hub', HUB);
  const spoke = startLinked('spoke', 'leafnodes { remotes: [{ url: "leaf://hub" }, { url: "leaf://away" }] }');
  const unlinked = (): string[] => spoke.leafNodes.unlinkedRemotes().map(({ urls }) => urls[0]!.host);
  assert.deepEqual(unlinked(), ['hub', 'away']);
  await linked(spoke);
  assert.deepEqual(unlinked(), ['away']);
  await hub.stop();
  await linked(spoke, 0);
  assert.deepEqual(unlinked(), ['hub', 'away']);
  await spoke.stop();
});

test('the pings of the leafnodes block replace those of the server', () =>
  withServer('leafnodes { port: -1, ping_interval: "1s", ping_max: 1 }', async (server) => {
    const peer = await linkTo('hub');
    server.runtime.advance(6_000);
    await peer.expect(/-ERR 'Stale Connection'/);
  }));

test('a server that knows no receipts gets a PING instead', () =>
  withServer(HUB, async (server) => {
    const peer = await linkTo('hub');
    await peer.roundTrip(`LMSG a 1000\r\n${'x'.repeat(1_000)}\r\n`);
    server.runtime.advance(TICK_MS);
    await peer.expect(/PING\r\n/);
  }));

test('a long write does not end a link while receipts arrive', () =>
  withServer(`write_deadline: "2s"\n${HUB}`, async (server) => {
    const peer = await linkTo('hub', ',"sends_receipts":true');
    await peer.roundTrip('LS+ a\r\n');
    peer.stopReading();
    const { router } = server.frontEnd;
    for (let i = 0; i < 3; i++) router.publish('$G', { subject: 'a', payload: Buffer.alloc(900_000) });
    router.flushSoon();
    for (let tick = 0; tick < 20; tick++) {
      peer.send('+OK\r\n');
      await new Promise(setImmediate);
      server.runtime.advance(TICK_MS);
    }
    assert.equal(linksOf(server).length, 1);
    server.runtime.advance(3_000);
    assert.equal(linksOf(server).length, 0);
  }));

test('a message is stored on one side only if the spoke is configured to extend the JetStream of its hub', async () => {
  const accounts = `accounts { A { users: [{ user: a, password: a }] }, S { users: [{ user: s, password: s }] } }
    system_account: S`;
  const [app, system] = ['{ url: "nats://a:a@hub", account: A }', '{ url: "nats://s:s@hub", account: S }'];
  const cases = [
    { domain: '', remotes: [app, system], stored: ['hub: from hub', 'hub: only at hub', 'spoke: from spoke'] },
    { domain: '', remotes: [app], stored: 5 },
    { domain: 'domain: edge', remotes: [app, system], stored: 5 },
  ];
  for (const { domain, remotes, stored: expected } of cases) {
    await withServer(`jetstream {}\n${accounts}\n${HUB}`, async (hub) => {
      const remotesBlock = `leafnodes { remotes: [${remotes.join()}] }`;
      const spoke = startLinked('spoke', `jetstream { ${domain} }\n${accounts}\n${remotesBlock}`);
      const stored: string[] = [];
      let received = 0;
      for (const [name, { frontEnd }] of Object.entries({ hub, spoke })) {
        frontEnd.router.addCapture('A', name === 'hub' ? ['both', 'one'] : ['both'], {
          capture: ({ buffer, payloadStart, payloadEnd }) =>
            stored.push(`${name}: ${buffer.toString('utf8', payloadStart, payloadEnd)}`) > 0,
        });
        frontEnd.router.subscribe('A', '*', () => received++);
      }
      await until('interest on both sides', () =>
        [hub, spoke].every(({ leafNodes }) => [...leafNodes.links()].some((link) => link.wanted.has('*'))),
      );
      const publish = ({ frontEnd: { router } }: LinkedServer, subject: string, text: string): void => {
        router.publish('A', { subject, payload: Buffer.from(text) });
        router.flushSoon();
      };
      publish(hub, 'both', 'from hub');
      publish(spoke, 'both', 'from spoke');
      publish(spoke, 'one', 'only at hub');
      await until('the subscribers of both sides have all messages', () => received === 6);
      assert.deepEqual(typeof expected === 'number' ? stored.length : stored.sort(), expected);
      await spoke.stop();
    });
  }
});
