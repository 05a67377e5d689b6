/** Tests that the user of a leaf link has the limits of a client, and that the link outlives what only one message breaks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SubjectGate } from '../../src/leafnode/subject-gate.ts';
import { until } from '../server/harness.ts';
import { client, linked, startLinked, wanted, type LinkedServer } from './harness.ts';
import { Peer, withServer } from './peer.ts';

const HUB = 'leafnodes { port: -1 }';

async function logIn(name = 'LEAF', more = ''): Promise<Peer> {
  const peer = new Peer('hub');
  await peer.roundTrip(`CONNECT {"user":"u","pass":"p","name":"${name}","headers":true${more}}\r\n`);
  return peer;
}

function message(payloadBytes: number, headers = ''): string {
  const body = headers + 'x'.repeat(payloadBytes);
  return `${headers === '' ? 'LMSG a' : `HMSG a ${headers.length}`} ${body.length}\r\n${body}\r\n`;
}

function interestOf({ leafNodes }: LinkedServer): string[] {
  return [...leafNodes.links()].flatMap((link) => [...link.wanted.keys()]);
}

test('interest in a forbidden queue group is ignored, and the link stays', async () => {
  const rules: [string, string[]][] = [
    ['deny: "job.* bad"', ['job.a good', 'job.a']],
    ['allow: "job.* good"', ['job.a good']],
  ];
  for (const [rule, admitted] of rules) {
    const user = `{ user: u, password: p, permissions { subscribe { ${rule} } } }`;
    await withServer(`authorization { users: [${user}] }\n${HUB}`, async (server) => {
      const peer = await logIn();
      await peer.roundTrip('LS+ job.a bad 1\r\nLS+ job.* bad 1\r\nLS+ job.a good 1\r\nLS+ job.a\r\nLS- job.a bad\r\n');
      assert.deepEqual(interestOf(server), admitted, rule);
      assert.doesNotMatch(peer.received, /-ERR/);
    });
  }
});

test('a spoke announces no interest that only a rule for a queue group allows', () => {
  const gate = new SubjectGate({ allow: ['job good', 'news'] });
  assert.deepEqual([gate.passesInterest('job'), gate.passesInterest('news')], [false, true]);
});

test('the limit on subscriptions applies to a link, which is closed when the limit falls below them', () =>
  withServer(`accounts { A { limits { max_subs: 2 }, users: [{ user: u, password: p }] } }\n${HUB}`, async (server) => {
    const peer = await logIn();
    await peer.roundTrip('LS+ a\r\nLS+ q G 1\r\nLS+ q G 2\r\nLS+ c\r\nLS- c\r\nLS+ d\r\nLS- a\r\nLS+ e\r\n');
    assert.deepEqual(interestOf(server), ['q G', 'e']);
    assert.equal(peer.received.split("-ERR 'maximum subscriptions exceeded'").length - 1, 2);
    const [link] = server.frontEnd.rightsHolders();
    link!.changeIdentity({ ...link!.identity!, maxSubscriptions: 1 });
    await linked(server, 0);
  }));

test("an account's limit on payloads applies to a link, but not to the headers that servers add", () =>
  withServer(`accounts { A { limits { max_payload: 100 }, users: [{ user: u, password: p }] } }\n${HUB}`, async () => {
    const peer = await logIn();
    await peer.roundTrip(message(100, 'NATS/1.0\r\nNats-Stream: S\r\n\r\n'));
    peer.send(message(101));
    await peer.refused('Maximum Payload Violation');
  }));

test('a message of max_payload passes with added headers or in base64, and a larger one is skipped', () =>
  withServer(`max_payload: 30000\n${HUB}`, async (server) => {
    const sizes: number[] = [];
    server.frontEnd.router.subscribe('$G', 'a', ({ payload }) => sizes.push(payload.length));
    const peer = await logIn();
    const headers = 'NATS/1.0\r\nNats-Stream: S\r\n\r\n';
    await peer.roundTrip(message(30_000, headers) + message(40_200) + message(200_000) + message(1));
    await until('three messages', () => sizes.length === 3);
    assert.deepEqual(sizes, [30_000, 40_200, 1]);
  }));

test('a message above max_payload is sent only to a server that does not close the link for it', () =>
  withServer(`max_payload: 100\n${HUB}`, async (server) => {
    const [strict, tolerant] = [await logIn('strict'), await logIn('tolerant', ',"skips_oversized":true')];
    for (const peer of [strict, tolerant]) await peer.roundTrip('LS+ a\r\n');
    const { router } = server.frontEnd;
    for (const bytes of [101, 100]) router.publish('$G', { subject: 'a', payload: Buffer.alloc(bytes, 'x') });
    router.flushSoon();
    for (const peer of [strict, tolerant]) await peer.expect(/LMSG a 100\r\n/);
    assert.deepEqual(
      [strict, tolerant].map(({ received }) => received.includes('LMSG a 101')),
      [false, true],
    );
  }));

test("the newest links are closed when an account's limit on links is lowered", () =>
  withServer(`accounts { A { users: [{ user: u, password: p }] } }\n${HUB}`, async (server) => {
    const [older, newer] = [await logIn('older'), await logIn('newer')];
    server.accounts.put({ ...server.accounts.all().find(({ name }) => name === 'A')!, maxLeafNodes: 1 });
    await newer.refused('maximum account active connections exceeded');
    await older.roundTrip();
  }));

test('a reload that gives links users of their own, or takes them away, applies to open links', () =>
  withServer(`authorization { user: u, password: p }\n${HUB}`, async (server) => {
    const reload = (block: string): void => {
      server.reloadLogins(`authorization { user: u, password: p }\nleafnodes { port: -1, ${block} }`);
    };
    const first = await logIn();
    reload('authorization { user: other, password: p }');
    await first.refused('Authorization Violation');
    reload('');
    await logIn();
    await linked(server);
  }));

test('a refused login of a link is counted like that of a client', () =>
  withServer(`authorization { user: u, password: other }\n${HUB}`, async ({ frontEnd }) => {
    const peer = new Peer('hub');
    peer.send('CONNECT {"user":"u","pass":"p"}\r\n');
    await peer.refused('Authorization Violation');
    assert.equal(frontEnd.refusals.logins.credentials, 1);
  }));

test('a client of a spoke that joins a forbidden queue group does not cut off the others', () =>
  withServer(
    `authorization { users: [{ user: u, password: p, permissions { subscribe { deny: "job bad" } } }] }\n${HUB}`,
    async (hub) => {
      const spoke = startLinked('spoke', 'leafnodes { remotes: [{ url: "nats://u:p@hub" }] }');
      try {
        await (await client(spoke)).roundTrip('SUB job bad 1\r\nSUB news 2\r\n');
        await wanted(hub, 'news');
        assert.ok(!interestOf(hub).includes('job bad'));
      } finally {
        await spoke.stop();
      }
    },
  ));
