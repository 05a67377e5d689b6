import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until, type TestClient } from '../server/harness.ts';
import { client, linked, startLinked, TestCluster, wanted, type LinkedServer } from './harness.ts';

const HUB = 'leafnodes { port: -1 }';
const leafOf = (hub: string): string => `leafnodes { remotes: [{ url: "nats-leaf://${hub}" }] }`;

/** Runs `run` with two hubs in one cluster and two spokes in another. Each spoke has a link to one hub. */
async function withClusters(run: (servers: readonly LinkedServer[]) => Promise<void>): Promise<void> {
  const hubs = new TestCluster('hubs');
  const spokes = new TestCluster('spokes');
  const servers = [
    startLinked('h1', HUB, hubs),
    startLinked('h2', HUB, hubs),
    startLinked('s1', leafOf('h1'), spokes),
    startLinked('s2', leafOf('h2'), spokes),
  ];
  try {
    for (const server of servers) await linked(server);
    await run(servers);
  } finally {
    await Promise.all(servers.map((server) => server.stop()));
  }
}

const count = ({ received }: TestClient, text: string): number => received.split(text).length - 1;

test('between two clusters with two links, every subscriber receives each message once, from every publisher', () =>
  withClusters(async (servers) => {
    const receivers = await Promise.all(servers.map(client));
    for (const receiver of receivers) await receiver.roundTrip('SUB x 1\r\n');
    for (const server of servers) {
      await until('interest nearby and far away', () => {
        const { peers, leafs } = server.frontEnd.router.account('$G').match(Buffer.from('x'), 0, 1);
        return peers.length === 1 && leafs.length === 1;
      });
    }
    for (const [i, server] of servers.entries()) {
      const sender = await client(server);
      await sender.roundTrip(`PUB x 1\r\n${i}\r\n`);
      for (const receiver of receivers) await receiver.expect(`MSG x 1 1\r\n${i}\r\n`);
    }
    for (const receiver of receivers) await receiver.roundTrip();
    assert.deepEqual(
      receivers.map((receiver) => count(receiver, 'MSG x 1 1')),
      [4, 4, 4, 4],
    );
  }));

test('a hub does not request messages from a cluster of spokes that only this cluster wants', () =>
  withClusters(async (servers) => {
    const [, second, , fourth] = servers;
    const receiver = await client(fourth!);
    await receiver.roundTrip('SUB only.spokes 1\r\n');
    await wanted(second!, 'only.spokes');
    const [first, , third] = servers;
    await wanted(first!, 'only.spokes');
    await wanted(third!, 'only.spokes');
    const subject = Buffer.from('only.spokes');
    const atThird = third!.frontEnd.router.account('$G').match(subject, 0, subject.length);
    assert.deepEqual([atThird.peers.length, atThird.leafs.length], [1, 0]);
    const sender = await client(first!);
    await sender.roundTrip('PUB only.spokes 1\r\n!\r\n');
    await receiver.expect('MSG only.spokes 1 1\r\n!\r\n');
    await receiver.roundTrip();
    assert.equal(count(receiver, 'MSG'), 1);
  }));

test("one member of a queue group receives a message, in the publisher's cluster if possible", () =>
  withClusters(async (servers) => {
    const [first, second, third, fourth] = servers;
    const far = await Promise.all([client(third!), client(fourth!)]);
    for (const member of far) await member.roundTrip('SUB q G 1\r\n');
    await until('members beyond both links', () => {
      const [group] = first!.frontEnd.router.account('$G').match(Buffer.from('q'), 0, 1).queues;
      return (
        group?.beyondLinks
          .map(({ hop }) => hop.peer.kind)
          .sort()
          .join() === 'link,node'
      );
    });
    const sender = await client(first!);
    await sender.roundTrip('PUB q 1\r\n!\r\n'.repeat(100));
    const sum = (): number => far.reduce((total, member) => total + count(member, 'MSG q'), 0);
    await until('all are served', () => sum() === 100);
    assert.ok(far.every((member) => count(member, 'MSG q') > 20));

    const near = await client(second!);
    await near.roundTrip('SUB q G 1\r\n');
    await until('a member nearby', () => {
      const [group] = first!.frontEnd.router.account('$G').match(Buffer.from('q'), 0, 1).queues;
      return group?.membersOnNodes === 1;
    });
    await sender.roundTrip('PUB q 1\r\n!\r\n'.repeat(50));
    await until('all are served nearby', () => count(near, 'MSG q') === 50);
    assert.equal(sum(), 100);
  }));

test('a message whose queue members have left two nodes reaches one beyond a link, and no others there again', async () => {
  const hubs = new TestCluster('hubs');
  const [first, second] = [startLinked('h1', HUB, hubs), startLinked('h2', HUB, hubs)];
  const spoke = startLinked('spoke', leafOf('h1'));
  try {
    await linked(spoke);
    const [near, other, far] = await Promise.all([client(first), client(second), client(spoke)]);
    await far.roundTrip('SUB q 1\r\nSUB q $MILLRACE.GROUPS 3\r\nSUB q G 2\r\n');
    for (const member of [near, other]) await member.roundTrip('SUB q G 1\r\n');
    const groupAt = ({ frontEnd }: LinkedServer) =>
      frontEnd.router.account('$G').match(Buffer.from('q'), 0, 1).queues[0];
    await until('the members nearby', () => [first, second].every((hub) => groupAt(hub)?.membersOnNodes === 1));
    await until('the member beyond the link', () => groupAt(first)?.beyondLinks.length === 1);
    hubs.hold();
    await other.roundTrip('UNSUB 1\r\n');
    await near.roundTrip('PUB q 1\r\n!\r\n'.repeat(20));
    // The messages that the other node passes back are still on their way.
    await near.roundTrip('UNSUB 1\r\n');
    const passedOn = 20 - count(near, 'MSG q');
    assert.ok(passedOn > 0);
    hubs.release();
    await until('the group has all', () => count(far, 'MSG q 2') === passedOn);
    await far.roundTrip();
    assert.equal(count(far, 'MSG q 1'), 20);
  } finally {
    await Promise.all([first, second, spoke].map((server) => server.stop()));
  }
});

test('if several nodes are linked to a hub, one announces the interest of all, and another one takes over when its link ends', async () => {
  const spokes = new TestCluster('spokes');
  const service = { handle: () => true };
  const hub = startLinked('hub', HUB);
  const nodes = ['s1', 's2'].map((name) => startLinked(name, leafOf('hub'), spokes));
  try {
    await linked(hub, 2);
    for (const { frontEnd } of nodes) frontEnd.router.addService('$G', 'svc.>', service);
    const subject = Buffer.from('svc.a');
    const linksWith = () => hub.frontEnd.router.account('$G').match(subject, 0, subject.length).leafs;
    await until('one of them tells of the service', () => linksWith().length === 1);
    const [before] = linksWith();
    await nodes.find(({ options }) => options.serverName === before!.name)!.stop();
    await until('the other one does', () => linksWith().length === 1 && linksWith()[0] !== before);
  } finally {
    await Promise.all([hub, ...nodes].map((server) => server.stop()));
  }
});

test('if two nodes are linked to a hub before they hear of each other, never do both announce their services', async () => {
  const spokes = new TestCluster('spokes');
  spokes.hold();
  const hub = startLinked('hub', HUB);
  const nodes = ['s1', 's2'].map((name) => startLinked(name, leafOf('hub'), spokes));
  const subject = Buffer.from('svc.a');
  const announcing = (): number => hub.frontEnd.router.account('$G').match(subject, 0, subject.length).leafs.length;
  try {
    for (const { frontEnd } of nodes) frontEnd.router.addService('$G', 'svc.>', { handle: () => true });
    await linked(hub, 2);
    for (const node of nodes) await (await client(node)).roundTrip();
    const sender = await client(hub);
    await sender.roundTrip();
    assert.equal(announcing(), 0);
    spokes.release();
    await until('one of them announces the service', () => announcing() > 0);
    for (const node of nodes) await (await client(node)).roundTrip();
    await sender.roundTrip();
    assert.equal(announcing(), 1);
  } finally {
    await Promise.all([hub, ...nodes].map((server) => server.stop()));
  }
});
