import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until, type TestClient } from '../server/harness.ts';
import { connectLine } from '../rig/raw-client.ts';
import { client, linked, startLinked, wanted, type LinkedServer } from './harness.ts';
import { runOfOne } from '../router/run-of-one.ts';

const HUB = 'leafnodes { port: -1 }';
const LEAF = 'leafnodes { remotes: [{ url: "nats-leaf://hub" }] }';

async function withServers(
  configs: Readonly<Record<string, string>>,
  run: (servers: Readonly<Record<string, LinkedServer>>) => Promise<void>,
): Promise<void> {
  const servers = Object.fromEntries(
    Object.entries(configs).map(([name, config]) => [name, startLinked(name, config)]),
  );
  try {
    await run(servers);
  } finally {
    await Promise.all(Object.values(servers).map((server) => server.stop()));
  }
}

const messages = ({ received }: TestClient): string[] => received.match(/H?MSG .*\r\n/g) ?? [];

test('messages, replies and headers pass a link in both directions, once per subscriber', () =>
  withServers({ hub: HUB, leaf: LEAF }, async ({ hub, leaf }) => {
    await linked(hub!);
    for (const [here, there] of [
      [hub!, leaf!],
      [leaf!, hub!],
    ] as const) {
      const receiver = await client(there);
      await receiver.roundTrip('SUB a.* 1\r\nSUB a.> 2\r\n');
      await wanted(here, 'a.b');
      const sender = await client(here);
      await sender.roundTrip('HPUB a.b r 12 14\r\nNATS/1.0\r\n\r\nhi\r\nPUB a.b 2\r\nho\r\nPUB other 0\r\n\r\n');
      const body = ' r 12 14\r\nNATS/1.0\r\n\r\nhi\r\n';
      await receiver.expect(`HMSG a.b 2${body}`);
      await receiver.expect('MSG a.b 2 2\r\nho\r\n');
      assert.equal(messages(receiver).length, 4);
      await receiver.roundTrip('UNSUB 1\r\nUNSUB 2\r\n');
      await until('no interest', () => !leaf!.frontEnd.router.account('$G').match(Buffer.from('a.b'), 0, 3).interested);
      receiver.transport.end();
      sender.transport.end();
    }
    const { traffic } = [...hub!.leafNodes.links()][0]!;
    assert.deepEqual([traffic.inMessages, traffic.outMessages], [2, 2]);
    void leaf!.leafNodes.close(Infinity);
    await linked(hub!, 0);
    assert.equal(hub!.leafNodes.traffic.total().inMessages, 2, 'the totals include closed links');
  }));

test('the answer to a request over a link reaches its inbox, and a request without a responder is refused immediately', () =>
  withServers({ hub: HUB, leaf: LEAF }, async ({ hub, leaf }) => {
    await linked(hub!);
    const service = await client(hub!);
    await service.roundTrip('SUB svc 1\r\n');
    await wanted(leaf!, 'svc');
    const asking = await client(leaf!);
    asking.send('SUB inbox 9\r\nPUB svc inbox 1\r\n?\r\n');
    await service.expect('MSG svc 1 inbox 1\r\n?\r\n');
    await service.roundTrip('PUB inbox 1\r\n!\r\n');
    await asking.expect('MSG inbox 9 1\r\n!\r\n');
    await service.roundTrip('UNSUB 1\r\n');
    await until('no interest', () => leaf!.frontEnd.router.account('$G').match(Buffer.from('svc'), 0, 3).empty);
    await asking.roundTrip('PUB svc inbox 1\r\n?\r\n');
    assert.match(asking.received, /HMSG inbox 9 \d+ \d+\r\nNATS\/1.0 503/);
  }));

test('one member of a queue group receives a message: a local one if possible, or else one at the other end of a link', () =>
  withServers({ hub: HUB, one: LEAF, two: LEAF }, async ({ hub, one, two }) => {
    await linked(hub!, 2);
    const members = await Promise.all([client(one!), client(two!)]);
    for (const member of members) await member.roundTrip('SUB q G 1\r\nSUB q 2\r\n');
    const sender = await client(hub!);
    await until('two links', () => hub!.frontEnd.router.account('$G').match(Buffer.from('q'), 0, 1).leafs.length === 2);
    await sender.roundTrip('PUB q 1\r\nx\r\n'.repeat(200));
    const counts = (sid: number) => members.map((member) => member.received.split(`MSG q ${sid} 1\r\n`).length - 1);
    await until('all are there', () => counts(1)[0]! + counts(1)[1]! === 200 && counts(2).join() === '200,200');
    assert.ok(
      counts(1).every((count) => count > 50),
      `shared unfairly: ${counts(1).join()}`,
    );

    const local = await client(hub!);
    await local.roundTrip('SUB q G 3\r\n');
    await sender.roundTrip('PUB q 1\r\ny\r\n'.repeat(20));
    await until('the last are there', () => counts(2).join() === '220,220');
    assert.equal(messages(local).length, 20);
    assert.equal(counts(1)[0]! + counts(1)[1]!, 200);
  }));

test('a hub forwards messages between its spokes, and a chain of links works in both directions', () =>
  withServers(
    {
      hub: HUB,
      middle: 'leafnodes { port: -1, remotes: [{ url: "nats-leaf://hub" }] }',
      end: 'leafnodes { remotes: [{ url: "nats-leaf://middle" }] }',
      other: LEAF,
    },
    async ({ hub, middle, end, other }) => {
      await linked(hub!, 2);
      await linked(middle!, 2);
      const all = [hub!, middle!, end!, other!];
      const receivers = await Promise.all(all.map(client));
      for (const receiver of receivers) await receiver.roundTrip('SUB x 1\r\n');
      for (const server of all) {
        await until('interest everywhere', () => {
          const { leafs } = server.frontEnd.router.account('$G').match(Buffer.from('x'), 0, 1);
          return leafs.length === [...server.leafNodes.links()].length;
        });
      }
      for (const [i, server] of all.entries()) {
        const sender = await client(server);
        await sender.roundTrip(`PUB x 1\r\n${i}\r\n`);
        for (const receiver of receivers) await receiver.expect(`MSG x 1 1\r\n${i}\r\n`);
      }
      assert.deepEqual(
        receivers.map((receiver) => messages(receiver).length),
        [4, 4, 4, 4],
      );
    },
  ));

test('an isolated spoke is not told about the interest of others, but can receive messages', () =>
  withServers(
    {
      hub: HUB,
      one: 'leafnodes { remotes: [{ url: "nats-leaf://hub", request_isolation: true }] }',
      two: LEAF,
    },
    async ({ hub, one, two }) => {
      await linked(hub!, 2);
      const [first, second, third] = await Promise.all([client(one!), client(two!), client(hub!)]);
      await first.roundTrip('SUB a 1\r\n');
      await second.roundTrip('SUB b 1\r\n');
      await third.roundTrip('SUB c 1\r\n');
      await wanted(two!, 'a');
      await wanted(one!, 'c');
      assert.equal(one!.frontEnd.router.account('$G').match(Buffer.from('b'), 0, 1).empty, true);
      await second.roundTrip('PUB a 1\r\n!\r\n');
      await first.expect('MSG a 1 1\r\n!\r\n');
    },
  ));

for (const [where, forAll, forRemote] of [
  ['its remotes', '', 'isolate: true'],
  ['all its links', 'isolate_leafnode_interest: true', ''],
]) {
  test(`a hub that dials its spokes and isolates ${where} tells none the interest of another`, () => {
    const remotes = ['one', 'two'].map((name) => `{ url: "nats-leaf://${name}", hub: true\n${forRemote}\n}`);
    const dialing = `leafnodes { remotes: [${remotes.join(', ')}]\n${forAll}\n}`;
    return withServers({ one: HUB, two: HUB, hub: dialing }, async ({ hub, one, two }) => {
      await linked(hub!, 2);
      await (await client(two!)).roundTrip('SUB of.spoke 1\r\n');
      await wanted(hub!, 'of.spoke');
      await (await client(hub!)).roundTrip('SUB of.hub 1\r\n');
      await wanted(one!, 'of.hub');
      const subject = Buffer.from('of.spoke');
      assert.equal(one!.frontEnd.router.account('$G').match(subject, 0, subject.length).empty, true);
    });
  });
}

test('a remote neither receives nor sends denied subjects or calls of the JetStream API without a domain', () =>
  withServers(
    {
      hub: HUB,
      leaf: 'leafnodes { remotes: [{ url: "nats-leaf://hub", deny_imports: "in.>", deny_exports: "out.>" }] }',
    },
    async ({ hub, leaf }) => {
      await linked(hub!);
      const [there, here] = await Promise.all([client(hub!), client(leaf!)]);
      await here.roundTrip('SUB > 1\r\n');
      await there.roundTrip('SUB > 1\r\n');
      await wanted(hub!, 'x');
      await wanted(leaf!, 'x');
      for (const sender of [there, here]) {
        const subjects = ['in.a', 'out.a', '$JS.API.INFO', '$KV.b.k', 'last'];
        await sender.roundTrip(subjects.map((subject) => `PUB ${subject} 0\r\n\r\n`).join(''));
      }
      const received = ({ received: all }: TestClient) => all.match(/(?<=MSG )\S+/g);
      await until('both are there', () => received(there)!.length === 7 && received(here)!.length === 7);
      assert.deepEqual(received(there)!.slice(5), ['in.a', 'last']);
      assert.deepEqual(received(here)!.slice(0, 2), ['out.a', 'last']);
    },
  ));

test('the accounts on both sides of a link may have different names, and other accounts receive nothing', () =>
  withServers(
    {
      hub: `accounts { A { users: [{ user: a, password: a }] }, B { users: [{ user: b, password: b }] } }\n${HUB}`,
      leaf: `accounts { C { users: [{ user: c, password: c }] } }
        leafnodes { remotes: [{ url: "nats-leaf://a:a@hub", account: C }] }`,
    },
    async ({ hub, leaf }) => {
      await linked(hub!);
      const login = (user: string): string => connectLine({ protocol: 1, user, pass: user });
      const { TestClient: Client } = await import('../server/harness.ts');
      const [a, b, c] = await Promise.all([
        Client.connected(hub!, login('a')),
        Client.connected(hub!, login('b')),
        Client.connected(leaf!, login('c')),
      ]);
      for (const each of [a, b]) await each.roundTrip('SUB x 1\r\n');
      await wanted(leaf!, 'x', 'C');
      await c.roundTrip('PUB x 1\r\n!\r\n');
      await a.expect('MSG x 1 1\r\n!\r\n');
      await b.roundTrip();
      assert.deepEqual(messages(b), []);
    },
  ));

test('a lost link ends its interest, and is opened again automatically', () =>
  withServers({ hub: HUB, leaf: LEAF }, async ({ hub, leaf }) => {
    await linked(hub!);
    const [there, here] = await Promise.all([client(hub!), client(leaf!)]);
    await there.roundTrip('SUB x 1\r\n');
    await wanted(leaf!, 'x');
    [...hub!.leafNodes.links()][0]!.connection.close('Kicked');
    await until('no interest', () => leaf!.frontEnd.router.account('$G').match(Buffer.from('x'), 0, 1).empty);
    leaf!.runtime.advance(1_001);
    await wanted(leaf!, 'x');
    await here.roundTrip('PUB x 1\r\n!\r\n');
    await there.expect('MSG x 1 1\r\n!\r\n');
  }));

test('a message delivered from a stream keeps its own subject over a link', () =>
  withServers({ hub: HUB, leaf: LEAF }, async ({ hub, leaf }) => {
    await linked(hub!);
    const receiver = await client(leaf!);
    await receiver.roundTrip('SUB dlv 1\r\n');
    await wanted(hub!, 'dlv');
    const { router } = hub!.frontEnd;
    const route = router.openRoute('$G', 'dlv', () => undefined);
    const buffer = Buffer.from('s.o@nehi');
    const reply = Buffer.from('$JS.ACK.S.C.1.1.1.1797554480162791078.0');
    const message = { buffer, subjectStart: 0, headersStart: 6, payloadStart: 6, end: 8 };
    assert.equal(route.exactPlain(), 1);
    assert.equal(router.deliver(route, runOfOne(message, reply)), true);
    await receiver.expect(`MSG s.o@ne 1 ${reply.toString()} 2\r\nhi\r\n`);
  }));

test('a link that accepts no data delays no other client, and its pending output is limited', () =>
  withServers({ hub: `max_payload: 1000\nmax_pending: 20000\n${HUB}`, leaf: LEAF }, async ({ hub, leaf }) => {
    await linked(hub!);
    const far = await client(leaf!);
    await far.roundTrip('SUB x 1\r\n');
    await wanted(hub!, 'x');
    const [near, sender] = await Promise.all([client(hub!), client(hub!)]);
    await near.roundTrip('SUB x 2\r\n');
    const [inbound] = leaf!.leafNodes.links();
    inbound!.pause();
    const message = `PUB x 900\r\n${'x'.repeat(900)}\r\n`;
    for (let sent = 20; sent <= 400; sent += 20) {
      sender.send(message.repeat(20));
      await until('all being delivered nearby', () => {
        hub!.runtime.advance(1);
        return messages(near).length === sent;
      });
    }
    const [link] = hub!.leafNodes.links();
    assert.ok(link!.traffic.dropped > 0 && link!.pendingBytes < 25_000, `${link!.pendingBytes} bytes are pending`);
    inbound!.resume();
    const { outMessages } = link!.traffic;
    await until('the others arrive', () => messages(far).length === outMessages);
  }));

test('a hub passes no messages between leaf nodes that have the same cluster name', () =>
  withServers(
    { hub: HUB, one: `${LEAF}, cluster { name: shops }`, two: `${LEAF}, cluster { name: shops }` },
    async ({ hub, one, two }) => {
      await linked(hub!, 2);
      const receiver = await client(two!);
      await receiver.roundTrip('SUB news 1\r\n');
      const central = await client(hub!);
      await wanted(hub!, 'news');
      await central.roundTrip('SUB news 1\r\n');
      await wanted(one!, 'news');
      await (await client(one!)).roundTrip('PUB news 4\r\nshop\r\n');
      await central.expect('shop');
      await central.roundTrip('PUB news 7\r\ncentral\r\n');
      await receiver.expect('central');
      assert.deepEqual(messages(receiver), ['MSG news 1 7\r\n']);
    },
  ));
