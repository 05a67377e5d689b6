/** Tests what a leaf link delivers when a server stops or the link is replaced, and how long that may take. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OpenLink } from '../../src/leafnode/open-link.ts';
import {
  LINK_END_ROUND_MS,
  LINK_END_SILENCE_MS,
  LINK_TICK_MS,
  STANDBY_REVIEW_MS,
} from '../../src/leafnode/time-limits.ts';
import { load } from '../config/fixture.ts';
import { until } from '../server/harness.ts';
import { client, linked, type LinkedServer, startLinked, TestCluster, wanted } from './harness.ts';
import { Peer, withServer } from './peer.ts';

const DEADLINE_MS = 20_000;
const HUB = 'leafnodes { port: -1 }';
const SPOKE = 'leafnodes { remotes: [{ url: "leaf://hub" }] }';

function linksOf({ leafNodes }: LinkedServer): OpenLink[] {
  return [...leafNodes.links()];
}

function reload({ leafNodes }: LinkedServer, config: string): void {
  leafNodes.reload(load(config).options.leafNodes);
}

/** Returns the subjects of the messages to `x.*` that `to` gets from now on. */
async function listen(to: LinkedServer, from: LinkedServer): Promise<string[]> {
  const subjects: string[] = [];
  to.frontEnd.router.subscribe('$G', 'x.*', ({ subject }) => subjects.push(subject));
  await wanted(from, 'x.1');
  return subjects;
}

function publish({ frontEnd: { router } }: LinkedServer, ...subjects: string[]): void {
  for (const subject of subjects) router.publish('$G', { subject, payload: Buffer.from('hi') });
  router.flushSoon();
}

/** Gives the servers some turns of the event loop. */
async function letWork(server: LinkedServer): Promise<void> {
  const bystander = await client(server);
  for (let turn = 0; turn < 5; turn++) await bystander.roundTrip();
}

function withLink(run: (sides: { hub: LinkedServer; spoke: LinkedServer }) => Promise<void>): Promise<void> {
  return withServer(HUB, async (hub) => {
    const spoke = startLinked('spoke', SPOKE);
    try {
      await linked(spoke);
      await run({ hub, spoke });
    } finally {
      await spoke.stop();
    }
  });
}

for (const [sender, receiver] of [
  ['hub', 'spoke'],
  ['spoke', 'hub'],
] as const) {
  for (const stopping of [sender, receiver]) {
    test(`a ${stopping} that stops keeps its link until the ${receiver} has handled the backlog`, () =>
      withLink(async (sides) => {
        const received = await listen(sides[receiver], sides[sender]);
        const [link] = linksOf(sides[receiver]);
        link!.pause();
        publish(sides[sender], 'x.1', 'x.2');
        const closed = sides[stopping].leafNodes.close(Infinity).then(() => [...received]);
        await letWork(sides.hub);
        link!.resume();
        assert.deepEqual(await closed, ['x.1', 'x.2']);
      }));
  }
}

test('a reload closes the link of a removed remote at once, and floods no reader with the input that was held back', () =>
  withLink(async ({ hub, spoke }) => {
    const received = await listen(spoke, hub);
    const [link] = linksOf(spoke);
    link!.connection.transport.gate.pause({ listening: true });
    publish(hub, 'x.1');
    await until('the input', () => link!.connection.parser.hasBacklog);
    reload(spoke, 'leafnodes { remotes: [] }');
    assert.deepEqual(linksOf(spoke), []);
    await letWork(hub);
    assert.deepEqual(received, []);
  }));

const [H1, H2] = ['url: "leaf://h1"', 'url: "leaf://h2"'];
const remotes = (...each: string[]): string => `leafnodes { remotes: [${each.map((one) => `{ ${one} }`).join()}] }`;

for (const { title, before, after, reached, isCluster = false } of [
  { title: 'a standby', before: [H1, H2], after: [H2], reached: [true, true], isCluster: true },
  { title: 'another hub', before: [H1], after: [H2], reached: [false, true] },
  { title: 'a changed remote', before: [H1], after: [`${H1}, deny_imports: y`], reached: [true, false] },
  {
    title: 'each of two changed remotes, under its own deny rules,',
    before: [H1, `${H2}, deny_exports: "x.*"`],
    after: [`${H1}, deny_imports: y`, `${H2}, deny_imports: y, deny_exports: "x.*"`],
    reached: [true, false],
  },
]) {
  test(`after a reload, ${title} takes over without waiting for the old link's backlog`, async () => {
    const cluster = isCluster ? new TestCluster('hubs') : undefined;
    const hubs = [startLinked('h1', HUB, cluster), startLinked('h2', HUB, cluster)];
    const received = hubs.map(({ frontEnd }) => {
      const subjects: string[] = [];
      frontEnd.router.subscribe('$G', 'x.*', ({ subject }) => subjects.push(subject));
      return subjects;
    });
    const spoke = startLinked('spoke', remotes(...before));
    try {
      await linked(spoke, before.length);
      await wanted(spoke, 'x.1');
      const old = linksOf(spoke)[0]!;
      old.pause();
      reload(spoke, remotes(...after));
      assert.ok(old.connection.closed);
      await linked(spoke, after.length);
      await wanted(spoke, 'x.1');
      publish(spoke, 'x.1');
      await letWork(spoke);
      assert.deepEqual(
        received,
        reached.map((isReached) => (isReached ? ['x.1'] : [])),
      );
    } finally {
      await Promise.all([...hubs, spoke].map((server) => server.stop()));
    }
  });
}

test('when a split hub is whole again, the backlog of the link that is closed does not hold up the other', async () => {
  const cluster = new TestCluster('hubs');
  const [first, second] = [startLinked('h1', HUB, cluster), startLinked('h2', HUB, cluster)];
  // Until the release, each node is a cluster of its own.
  cluster.hold();
  const spoke = startLinked('spoke', remotes(H1, H2));
  try {
    await linked(spoke, 2);
    await letWork(spoke);
    spoke.runtime.advance(STANDBY_REVIEW_MS);
    const received = await listen(spoke, first);
    await wanted(second, 'x.1');
    const [slow, kept] = linksOf(spoke);
    slow!.pause();
    cluster.release();
    await letWork(spoke);
    spoke.runtime.advance(STANDBY_REVIEW_MS);
    await letWork(spoke);
    publish(first, 'x.1');
    await letWork(spoke);
    assert.deepEqual([received, linksOf(spoke).map((link) => link === kept)], [['x.1'], [true]]);
  } finally {
    await Promise.all([first, second, spoke].map((server) => server.stop()));
  }
});

async function linkToHub(login = ''): Promise<Peer> {
  const peer = new Peer('hub');
  await peer.roundTrip(`CONNECT {"name":"LEAF","server_id":"N1","sends_receipts":true${login}}\r\n`);
  return peer;
}

/** Stops the hub, and returns after how long its link was closed. */
async function timeOfStop(hub: LinkedServer, eachTick: () => Promise<void>): Promise<number> {
  const startMs = hub.runtime.monotonicMs();
  void hub.leafNodes.close(startMs + DEADLINE_MS);
  while (linksOf(hub).length > 0) {
    await eachTick();
    hub.runtime.advance(LINK_TICK_MS);
    await new Promise(setImmediate);
  }
  return hub.runtime.monotonicMs() - startMs;
}

test('a stop waits only briefly for a frozen server', () =>
  withServer(HUB, async (hub) => {
    (await linkToHub()).stopReading();
    assert.equal(await timeOfStop(hub, () => letWork(hub)), LINK_END_SILENCE_MS + LINK_TICK_MS);
  }));

test('a stop waits longer for a server that shows signs of life, but not without a limit', () =>
  withServer(HUB, async (hub) => {
    const peer = await linkToHub();
    assert.equal(await timeOfStop(hub, () => peer.roundTrip()), DEADLINE_MS);
  }));

test('the answer to an earlier PING does not end a link', () =>
  withServer(HUB, async (hub) => {
    const peer = await linkToHub();
    const [link] = linksOf(hub);
    link!.connection.closeUnlessAlive('Tested');
    void hub.leafNodes.close(Infinity);
    await peer.roundTrip('PONG\r\n');
    peer.send('PONG\r\n');
    await linked(hub, 0);
  }));

test('a stopping server keeps using its link for one more round if its PING has met a backlog', () =>
  withServer(HUB, async (hub) => {
    const peer = await linkToHub();
    const [link] = linksOf(hub);
    void hub.leafNodes.close(Infinity);
    hub.runtime.advance(LINK_END_ROUND_MS + 1);
    peer.send('PONG\r\n');
    await letWork(hub);
    assert.ok(link!.connection.takesMessages);
    hub.runtime.advance(LINK_END_ROUND_MS + 1);
    peer.send('PONG\r\n');
    await linked(hub, 0);
  }));

test('a server sends receipts while it works off the input that it has read ahead', () =>
  withServer(HUB, async (hub) => {
    const peer = await linkToHub();
    const [link] = linksOf(hub);
    const handle = link!.onMessage.bind(link);
    link!.onMessage = (...message) => {
      handle(...message);
      link!.pause();
    };
    peer.send('LMSG x 0\r\n\r\n'.repeat(9));
    await letWork(hub);
    const receiptsAfterTick = async (): Promise<number> => {
      hub.runtime.advance(LINK_TICK_MS);
      await letWork(hub);
      return peer.received.split('+OK').length - 1;
    };
    const before = await receiptsAfterTick();
    assert.equal(await receiptsAfterTick(), before);
    link!.resume();
    await letWork(hub);
    assert.equal(await receiptsAfterTick(), before + 1);
  }));

test('an ending link whose user is removed is closed at once, and its input is dropped', () => {
  const config = (user: string): string => `authorization { users: [{ user: ${user}, password: p }] }\n${HUB}`;
  return withServer(config('leaf'), async (hub) => {
    const peer = await linkToHub(',"user":"leaf","pass":"p"');
    const [link] = linksOf(hub);
    link!.connection.transport.gate.pause({ listening: true });
    peer.send('LMSG x 0\r\n\r\n');
    await until('the input', () => link!.connection.parser.hasBacklog);
    const closed = hub.leafNodes.close(Infinity);
    hub.reloadLogins(config('other'));
    await closed;
    assert.equal(link!.traffic.inMessages, 0);
  });
});
