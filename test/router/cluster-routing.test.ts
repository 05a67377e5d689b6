import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../harness/properties.ts';
import { sampleCount } from '../harness/seeds.ts';
import type { NodeId } from '../../src/base/brand.ts';
import { CONNECT, startServer, TestClient, type TestServer, until } from '../server/harness.ts';
import { runOfOne } from './run-of-one.ts';

interface Fabric {
  readonly servers: TestServer[];
  /** Frames that crossed, by `from>to`. */
  readonly frames: Map<string, number>;
  /** Bytes that a link claims to hold back. */
  pending: number;
  /** Called before a frame arrives at the node with this number. */
  onArrival: (node: number) => void;
  cut(node: number): void;
}

/** Front ends whose interest and frames reach one another at once, as over a perfect link. */
function startCluster(size: number, limits: { readonly maxPending?: number } = {}): Fabric {
  const nodeIds = Array.from({ length: size }, (_, i) => `n${i}` as NodeId);
  const away = new Set<NodeId>();
  const frames = new Map<string, number>();
  const fabric: Fabric = {
    servers: [],
    frames,
    pending: 0,
    onArrival: () => undefined,
    cut: (node) => {
      away.add(nodeIds[node]!);
      fabric.servers.forEach(({ frontEnd }, i) => {
        if (i !== node) frontEnd.router.remoteInterestLost(nodeIds[node]!);
      });
    },
  };
  const others = (self: NodeId): NodeId[] => nodeIds.filter((node) => node !== self && !away.has(node));
  const routerOf = (node: NodeId) => fabric.servers[nodeIds.indexOf(node)]!.frontEnd.router;
  for (const self of nodeIds) {
    fabric.servers.push(
      startServer({
        limits,
        announce: (interest) => {
          for (const node of others(self)) routerOf(node).remoteInterest(self, interest);
        },
        traffic: {
          send: (node, frame) => {
            if (away.has(node)) return false;
            const link = `${self}>${node}`;
            frames.set(link, (frames.get(link) ?? 0) + 1);
            fabric.onArrival(nodeIds.indexOf(node));
            routerOf(node).remoteMessages(self, frame);
            return true;
          },
          pendingTraffic: () => fabric.pending,
        },
      }),
    );
  }
  return fabric;
}

async function stop({ servers }: Fabric): Promise<void> {
  await Promise.all(servers.map(({ frontEnd }) => frontEnd.close()));
}

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

const messages = (output: string): number => output.split(/H?MSG /).length - 1;

test('a message reaches plain subscribers on every node once, with its headers and reply', async () => {
  const fabric = startCluster(3);
  const [a, b, c] = await Promise.all(fabric.servers.map((server) => TestClient.connected(server)));
  await b!.roundTrip('SUB x.* 1\r\nSUB x.> 2\r\n');
  await c!.roundTrip('SUB x.y 3\r\n');
  await a!.roundTrip('HPUB x.y r 12 14\r\nNATS/1.0\r\n\r\nhi\r\n'.repeat(2) + 'PUB unrelated 0\r\n\r\n');
  const body = ' r 12 14\r\nNATS/1.0\r\n\r\nhi\r\n';
  await c!.expect(`HMSG x.y 3${body}`.repeat(2));
  await b!.roundTrip();
  for (const sid of [1, 2]) assert.equal(b!.received.split(`HMSG x.y ${sid}${body}`).length - 1, 2);
  assert.deepEqual(
    [...fabric.frames],
    [
      ['n0>n1', 1],
      ['n0>n2', 1],
    ],
  );
  await stop(fabric);
});

test('an answer whose client has left a stopping node reaches it through another one, once', async () => {
  const fabric = startCluster(2);
  const [stopping, other] = fabric.servers;
  const late = stopping!.frontEnd.router.keepLateReplies();
  const reply = Buffer.from('inbox.1');
  stopping!.frontEnd.router.publishReply('$G', reply, 0, reply.length, Buffer.from('stored, and more'), 6);
  const client = await TestClient.connected(other!);
  await client.roundTrip('SUB elsewhere 1\r\nSUB inbox.* 2\r\n');
  await client.expect('MSG inbox.1 2 6\r\nstored\r\n');
  await late.settled();
  await client.roundTrip('SUB inbox.1 3\r\n');
  assert.equal(messages(client.received), 1);
  await stop(fabric);
});

test('what a client sends while a stopping node ends its connection is published, and answered at the next node', async () => {
  const fabric = startCluster(2);
  const [stopping, other] = fabric.servers;
  const { frontEnd, runtime } = stopping!;
  const [client, service] = await Promise.all([TestClient.connected(stopping!), TestClient.connected(other!)]);
  await service.roundTrip('SUB ask.* 1\r\n');
  await client.roundTrip('SUB inbox.* 1\r\n');
  frontEnd.plannedClose.begin();
  client.send('PUB ask.early inbox.1 0\r\n\r\n');
  await service.expect('MSG ask.early 1 inbox.1 0\r\n');
  const done = frontEnd.plannedClose.closeAll();
  await nextTurn();
  // The client always waits for something. Its time is over, and the end follows what it says next.
  runtime.advance(1_000);
  await nextTurn();
  assert.equal(frontEnd.connectionCount, 1);
  client.transport.removeAllListeners('end');
  client.send('PUB ask.last inbox.2 0\r\n\r\n');
  await until('the server has ended the connection', () => frontEnd.connectionCount === 0);
  client.send('PUB ask.crossing inbox.3 0\r\n\r\nSUB ask.* 3\r\nPUB nobody inbox.4 0\r\n\r\n');
  await service.expect('MSG ask.crossing 1 inbox.3 0\r\n');
  const answers = ['inbox.1', 'inbox.2', 'inbox.3', 'inbox.never-asked'].map((reply) => `PUB ${reply} 1\r\nx\r\n`);
  await service.roundTrip(answers.join(''));
  assert.equal(messages(client.received), 0);
  client.transport.end();
  const back = await TestClient.connected(other!);
  await back.roundTrip('SUB inbox.* 1\r\n');
  await back.expect('MSG inbox.4 1 ');
  await back.roundTrip('PUB inbox.1 5\r\nagain\r\n');
  const received = back.received.match(/(?<=MSG )inbox\S+/g);
  assert.deepEqual(received?.sort(), ['inbox.1', 'inbox.1', 'inbox.2', 'inbox.3', 'inbox.4']);
  assert.match(back.received, /HMSG inbox\.4 1 .*\r\nNATS\/1\.0 503\r\n/);
  await done;
  await frontEnd.router.lateReplies!.settled();
  await stop(fabric);
});

test('a queue group loses no message whose member has just left a stopping node', async () => {
  const fabric = startCluster(3);
  const [publisher, leaving, staying] = await Promise.all(fabric.servers.map((server) => TestClient.connected(server)));
  await leaving!.roundTrip('SUB w q 1\r\n');
  await staying!.roundTrip('SUB w q 1\r\n');
  const { frontEnd } = fabric.servers[1]!;
  frontEnd.router.keepLateReplies();
  fabric.onArrival = (node) => {
    if (node === 1) for (const connection of frontEnd.connections()) connection.close('Server Shutdown');
  };
  await publisher!.roundTrip('PUB w 0\r\n\r\n'.repeat(100));
  await staying!.roundTrip();
  assert.equal(messages(staying!.received), 100);
  await stop(fabric);
});

test('a queue group loses no message that is on its way to a member which unsubscribes', async () => {
  const fabric = startCluster(3);
  const [publisher, staying] = await Promise.all([0, 2].map((node) => TestClient.connected(fabric.servers[node]!)));
  const unsubscribe = fabric.servers[1]!.frontEnd.router.subscribe('$G', 'w', () => assert.fail('it has left'), 'q');
  await staying!.roundTrip('SUB w q 1\r\n');
  fabric.onArrival = unsubscribe;
  await publisher!.roundTrip('PUB w 0\r\n\r\n'.repeat(100));
  await staying!.roundTrip();
  assert.equal(messages(staying!.received), 100);
  assert.equal(fabric.frames.get('n1>n2'), 1);
  await stop(fabric);
});

test('a stalled node keeps its subscribers, but consumers and queue groups with other members pass it over', async () => {
  const fabric = startCluster(2);
  const [near, far] = await Promise.all(fabric.servers.map((server) => TestClient.connected(server)));
  await near!.roundTrip('SUB shared q 1\r\n');
  await far!.roundTrip('SUB shared q 1\r\nSUB alone q 2\r\nSUB plain 3\r\n');
  const { router } = fabric.servers[0]!.frontEnd;
  const interest: boolean[] = [];
  const route = router.openRoute('$G', 'plain', () => interest.push(route.interested, route.exactPlain() > 0));
  router.remoteStalled('n1' as NodeId, true);
  await near!.roundTrip('PUB shared 0\r\n\r\n'.repeat(20) + 'PUB alone 0\r\n\r\nPUB plain 0\r\n\r\n');
  await far!.roundTrip();
  assert.deepEqual([messages(near!.received), messages(far!.received)], [20, 2]);
  router.remoteStalled('n1' as NodeId, false);
  await nextTurn();
  assert.deepEqual(interest, [false, false, true, true]);
  await stop(fabric);
});

test('a subscriber that falls behind stalls its publishers on another node for a moment, and no others', async () => {
  const fabric = startCluster(2, { maxPending: 1_000_000 });
  const { frontEnd, runtime } = fabric.servers[0]!;
  const [publisher, slow, quick] = await Promise.all(
    [0, 1, 1].map((node) => TestClient.connected(fabric.servers[node]!)),
  );
  await slow!.roundTrip('SUB burst.* 1\r\n');
  await quick!.roundTrip('SUB other 1\r\n');
  slow!.transport.pause();
  await publisher!.roundTrip(`PUB burst.a 700000\r\n${'x'.repeat(700_000)}\r\n`);
  await publisher!.roundTrip('PUB other 0\r\n\r\n');
  assert.equal(frontEnd.statistics.stalledClients, 0);
  publisher!.send('PUB burst.b 0\r\n\r\n');
  await until('the publisher is stalled', () => frontEnd.statistics.stalledClients === 1);
  runtime.advance(200);
  await publisher!.roundTrip('PUB burst.b 0\r\n\r\n');
  assert.equal(frontEnd.statistics.stalledClients, 1);
  slow!.transport.resume();
  await stop(fabric);
});

test('an answer finds its client although that was back at the stopping node in between', async () => {
  const fabric = startCluster(2);
  const [stopping, other] = fabric.servers;
  const { frontEnd } = stopping!;
  const service = await TestClient.connected(other!);
  await service.roundTrip('SUB ask 1\r\n');
  for (const asks of [true, false]) {
    const client = await TestClient.connected(stopping!);
    frontEnd.plannedClose.begin();
    await client.roundTrip('SUB inbox.* 1\r\n');
    if (asks) client.send('PUB ask inbox.1 0\r\n\r\n');
    await service.expect('MSG ask 1 inbox.1 0\r\n');
    for (const connection of frontEnd.natsClients()) connection.handOver('Server Shutdown');
    await client.expectClosed();
  }
  await service.roundTrip('PUB inbox.1 1\r\nx\r\n');
  const back = await TestClient.connected(other!);
  await back.roundTrip('SUB inbox.* 1\r\n');
  await back.expect('MSG inbox.1 1 1\r\nx\r\n');
  await frontEnd.router.lateReplies!.settled();
  await back.roundTrip();
  assert.equal(messages(back.received), 1);
  await stop(fabric);
});

test('order from one publisher to one subscriber is kept across nodes', async () => {
  const fabric = startCluster(2);
  const [publisher, subscriber] = await Promise.all(fabric.servers.map((server) => TestClient.connected(server)));
  await subscriber!.roundTrip('SUB n.> 1\r\n');
  const numbers = Array.from({ length: 1000 }, (_, i) => String(i));
  await publisher!.roundTrip(numbers.map((n) => `PUB n.${n} ${n.length}\r\n${n}\r\n`).join(''));
  await subscriber!.expect('MSG n.999 ');
  assert.deepEqual(subscriber!.received.match(/^\d+(?=\r\n)/gm), numbers);
  await stop(fabric);
});

test('a queue group is served once cluster-wide, each member with the same chance', async () => {
  const fabric = startCluster(3);
  const [a, b, c] = await Promise.all(fabric.servers.map((server) => TestClient.connected(server)));
  await a!.roundTrip('SUB w q 1\r\n');
  await b!.roundTrip('SUB w q 1\r\nSUB w q 2\r\n');
  await c!.roundTrip('SUB w q 1\r\n');
  await a!.roundTrip('PUB w 0\r\n\r\n'.repeat(4000));
  await Promise.all([b!.roundTrip(), c!.roundTrip()]);
  const shares = [a, b, c].map((client) => messages(client!.received));
  assert.equal(
    shares.reduce((sum, share) => sum + share),
    4000,
  );
  for (const [i, members] of [1, 2, 1].entries()) {
    assert.ok(Math.abs(shares[i]! - members * 1000) < 200, `shares ${shares.join(' ')}`);
  }
  await stop(fabric);
});

test('several groups and plain subscribers on a node are served by one record', async () => {
  const fabric = startCluster(2);
  const [a, b] = await Promise.all(fabric.servers.map((server) => TestClient.connected(server)));
  await b!.roundTrip('SUB w.x g1 1\r\nSUB w.* g2 2\r\nSUB w.> 3\r\n');
  await a!.roundTrip('PUB w.x 2\r\nhi\r\n');
  await b!.roundTrip();
  for (const sid of [1, 2, 3]) assert.equal(b!.received.split(`MSG w.x ${sid} 2\r\nhi\r\n`).length - 1, 1);
  assert.equal([...fabric.servers[0]!.frontEnd.router.peers()][0]?.statistics.outMessages, 1);
  await stop(fabric);
});

test('a request is answered across nodes although its inbox was subscribed to in the same packet', async () => {
  const fabric = startCluster(2);
  const [asker, answerer] = await Promise.all(fabric.servers.map((server) => TestClient.connected(server)));
  await answerer!.roundTrip('SUB help 1\r\n');
  asker!.send('SUB inbox.1 9\r\nPUB help inbox.1 1\r\n?\r\n');
  await answerer!.expect('MSG help 1 inbox.1 1\r\n?\r\n');
  answerer!.send('PUB inbox.1 1\r\n!\r\n');
  await asker!.expect('MSG inbox.1 9 1\r\n!\r\n');
  await stop(fabric);
});

test('interest that changed in a turn is told within it, when something is sent that may rely on it', async () => {
  const fabric = startCluster(2);
  const [asker, answerer] = fabric.servers.map(({ frontEnd }) => frontEnd);
  const unsubscribe = answerer!.router.subscribe('$G', 'upload.1', () => undefined);
  const route = asker!.router.openRoute('$G', 'upload.1', () => undefined);
  answerer!.turnEnd.flushFirst();
  assert.ok(route.interested);
  unsubscribe();
  assert.ok(route.interested);
  answerer!.turnEnd.flushFirst();
  assert.ok(!route.interested);
  await stop(fabric);
});

test('no responders is decided cluster-wide, and follows withdrawn interest and lost nodes', async () => {
  const fabric = startCluster(2);
  const [asker, answerer] = await Promise.all(fabric.servers.map((server) => TestClient.connected(server)));
  const request = 'PUB help inbox 0\r\n\r\n';
  assert.equal(messages(await asker!.roundTrip(`SUB inbox 1\r\n${request}`)), 1);
  await answerer!.roundTrip('SUB help 1\r\nSUB help q 2\r\n');
  assert.equal(messages(await asker!.roundTrip(request)), 0);
  await answerer!.roundTrip('UNSUB 1\r\nUNSUB 2\r\n');
  assert.equal(messages(await asker!.roundTrip(request)), 1);
  await answerer!.roundTrip('SUB help 1\r\nUNSUB 1 1\r\n');
  assert.equal(messages(await asker!.roundTrip(request)), 0);
  await answerer!.roundTrip();
  assert.equal(messages(await asker!.roundTrip(request)), 1);
  await answerer!.roundTrip('SUB help 3\r\n');
  fabric.cut(1);
  assert.equal(messages(await asker!.roundTrip(request)), 1);
  await stop(fabric);
});

test('the many subscriptions of a lost node are void at once, and their slow removal spares those of its next link', async () => {
  const { router } = startServer({ traffic: { send: () => true, pendingTraffic: () => 0 } }).frontEnd;
  const node = 'n1' as NodeId;
  const announce = (subject: string, queue?: string): void => {
    router.remoteInterest(node, { account: '$G', subject, queue, members: 1 });
  };
  const reaches = (subject: string): boolean => router.publish('$G', { subject, payload: Buffer.alloc(0) });
  for (let at = 0; at < 2_000; at++) announce(`s.${at}`, at % 2 === 0 ? undefined : 'q');
  assert.ok(reaches('s.1998') && reaches('s.1999'));
  router.remoteInterestLost(node);
  announce('s.1996');
  assert.deepEqual([reaches('s.1998'), reaches('s.1999')], [false, false]);
  assert.notEqual(router.account('$G').exact('s.1999'), undefined);
  await until('all are removed', () => router.account('$G').exact('s.1999') === undefined);
  assert.ok(reaches('s.1996'));
});

test('a message from a peer goes to no other node, and to no service or capture', async () => {
  const fabric = startCluster(3);
  const [a, b] = await Promise.all(fabric.servers.map((server) => TestClient.connected(server)));
  let captured = 0;
  const capture = { capture: () => captured++ >= 0 };
  for (const { frontEnd } of fabric.servers) frontEnd.router.addCapture('$G', ['ev.>'], capture);
  await b!.roundTrip('SUB ev.> 1\r\n');
  await a!.roundTrip('PUB ev.x 0\r\n\r\n');
  await b!.expect('MSG ev.x 1 0\r\n\r\n');
  assert.equal(captured, 1);
  assert.deepEqual([...fabric.frames.keys()], ['n0>n1']);
  await stop(fabric);
});

test('a stored message delivered to another node keeps its own subject there', async () => {
  const fabric = startCluster(2);
  const client = await TestClient.connected(fabric.servers[1]!);
  await client.roundTrip('SUB deliver.* 1\r\nSUB deliver.x q 2\r\n');
  const { router } = fabric.servers[0]!.frontEnd;
  const route = router.openRoute('$G', 'deliver.x', () => undefined);
  assert.deepEqual([route.interested, route.exactPlain(), route.exactQueue('q')], [true, 0, 1]);
  const buffer = Buffer.from('orders.newhello');
  const message = { buffer, subjectStart: 0, headersStart: 10, payloadStart: 10, end: 15 };
  assert.ok(router.deliver(route, runOfOne(message, Buffer.from('$JS.ACK.1'))));
  await client.expect('MSG orders.new 1 $JS.ACK.1 5\r\nhello\r\n');
  await client.expect('MSG orders.new 2 $JS.ACK.1 5\r\nhello\r\n');
  await stop(fabric);
});

test('publishers to a congested node are not read until its link has drained', async () => {
  const fabric = startCluster(2);
  const [publisher, subscriber] = await Promise.all(fabric.servers.map((server) => TestClient.connected(server)));
  await subscriber!.roundTrip('SUB flood 1\r\n');
  fabric.pending = 20 * 1024 * 1024;
  publisher!.send('PUB flood 1\r\n1\r\nPUB flood 1\r\n2\r\nPING\r\n');
  await subscriber!.expect('MSG flood 1 1\r\n1\r\n');
  fabric.servers[0]!.runtime.advance(50);
  await subscriber!.roundTrip();
  assert.ok(!subscriber!.received.includes('\r\n2\r\n'));
  assert.ok(!publisher!.received.includes('PONG'));
  fabric.pending = 0;
  fabric.servers[0]!.runtime.advance(50);
  await publisher!.expect('PONG\r\n');
  await subscriber!.expect('MSG flood 1 1\r\n2\r\n');
  await stop(fabric);
});

test('frames that are cut, changed or random neither throw nor deliver beyond their end', async () => {
  const fabric = startCluster(2);
  const client = await TestClient.connected(fabric.servers[0]!, CONNECT);
  await client.roundTrip('SUB > 1\r\nSUB a q 2\r\n');
  const { router } = fabric.servers[0]!.frontEnd;
  const node = 'n1' as NodeId;
  const group = Buffer.from('a q');
  const record = Buffer.concat([Buffer.from([1 | 4 | 8 | 16, 1, 2, 3, 4, 1, group.length]), Buffer.from('aRR'), group]);
  const whole = Buffer.concat([Buffer.from([1, 2]), Buffer.from('$G'), record, Buffer.from('HHHBODY')]);
  router.remoteMessages(node, whole);
  await client.expect('HMSG a 1 RR 3 7\r\nHHHBODY\r\nHMSG a 2 RR 3 7\r\nHHHBODY\r\n');
  client.received = '';
  for (let end = 0; end < whole.length; end++) router.remoteMessages(node, whole.subarray(0, end));
  assert.equal(await client.roundTrip(), 'PONG\r\n');
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(whole.length - 1), fc.nat(255))), fc.uint8Array(), (changes, tail) => {
      const frame = Buffer.concat([whole, tail]);
      for (const [at, byte] of changes) frame[at] = byte;
      router.remoteMessages(node, frame);
    }),
    { numRuns: sampleCount(5_000) },
  );
  await stop(fabric);
});
