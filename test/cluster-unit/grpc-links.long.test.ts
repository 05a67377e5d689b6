import assert from 'node:assert/strict';
import { createHook } from 'node:async_hooks';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { FRAME, type LinkName } from '../../src/cluster/links.ts';
import { HAS_IPV6 } from '../harness/has-ipv6.ts';
import { Relay } from '../../src/base/platform/relay.ts';
import { describe, nodeId, startLinks, until, type LinkedNode } from './link-harness.ts';

const n1 = nodeId('n1');
const n2 = nodeId('n2');

async function withPair(
  body: (a: LinkedNode, b: LinkedNode) => Promise<void>,
  options: Parameters<typeof startLinks>[1] = {},
): Promise<void> {
  const a = await startLinks('n1', options);
  const b = await startLinks('n2', options);
  try {
    a.links.connect(n2, b.address);
    await until('both are up', () => a.links.isUp(n2) && b.links.isUp(n1));
    await body(a, b);
  } finally {
    await Promise.all([a.links.stop(), b.links.stop()]);
  }
}

test('if one node connects to another, both can send, and frames arrive in order on every link', () =>
  withPair(async (a, b) => {
    const links: readonly LinkName[] = ['control', 'traffic', 'bulk'];
    for (const link of links) {
      for (let i = 0; i < 3; i++) assert.ok(a.links.send(n2, link, 40, Buffer.from(`${link}${i}`)));
    }
    assert.ok(b.links.send(n1, 'traffic', 41, Buffer.from('back')));
    await until('all frames arrived', () => b.heard.length === 10 && a.heard.length === 2);
    for (const link of links) {
      const arrived = b.heard.filter((line) => line.includes(link));
      assert.deepEqual(arrived, [`n1 40:${link}0`, `n1 40:${link}1`, `n1 40:${link}2`]);
    }
    assert.deepEqual(a.heard, ['up n2', 'n2 41:back']);
  }));

test('a very large frame arrives complete, and counts as pending until it is sent', () =>
  withPair(async (a, b) => {
    let received = 0;
    const large = Buffer.alloc(12 * 1024 * 1024, 'x');
    assert.ok(a.links.send(n2, 'bulk', 40, large));
    assert.ok(a.links.pendingBytes(n2, 'bulk') >= large.length);
    await until('it arrived', () => {
      received = b.heard.at(-1)!.length;
      return received > large.length;
    });
    await until('nothing is pending', () => a.links.pendingBytes(n2, 'bulk') === 0);
  }));

test('a full queue refuses frames that may be lost, but accepts those that must not be', () =>
  withPair(async (a) => {
    const frame = Buffer.alloc(1024 * 1024);
    let taken = 0;
    while (a.links.send(n2, 'bulk', 40, frame)) taken++;
    assert.ok(taken >= 16 && taken <= 40, `${taken} frames of 1 MiB were queued in one turn`);
    assert.ok(a.links.send(n2, 'bulk', 3, frame));
    await until('nothing is pending', () => a.links.pendingBytes(n2, 'bulk') === 0);
    assert.ok(a.links.send(n2, 'bulk', 40, frame));
  }));

test('if a node stops, the other node sees the link go down, and come up again after a restart', () =>
  withPair(async (a, b) => {
    await b.links.stop();
    await until('the link is down', () => !a.links.isUp(n2));
    assert.equal(a.links.send(n2, 'traffic', 40, Buffer.from('lost')), false);
    assert.deepEqual(a.heard.slice(0, 2), ['up n2', 'down n2']);
    const port = Number(b.address.split(':')[1]);
    const again = await startLinks('n2', { instance: 'n2-again', listen: { host: '127.0.0.1', port } });
    await until('the link is up', () => a.links.isUp(n2) && again.links.isUp(n1));
    await again.links.stop();
  }));

test('a node that has moved is found at its new address after it has connected once', () =>
  withPair(async (a, b) => {
    await b.links.stop();
    await until('the link is down', () => !a.links.isUp(n2));
    const moved = await startLinks('n2', { instance: 'n2-moved' });
    moved.links.connect(n1, a.address);
    await until('the link is up', () => a.links.isUp(n2) && moved.links.isUp(n1));
    assert.equal(a.introduced.at(-1)?.address, moved.address);
    await moved.links.stop();
  }));

test('a node of another cluster, with a wrong secret or without admission gets no link', async () => {
  const host = await startLinks('n1', { secret: 'right', refuse: 'not wanted' });
  const refusals: readonly [Parameters<typeof startLinks>[1], RegExp][] = [
    [{ secret: 'wrong' }, /^Error: the cluster's user or password is wrong$/],
    [{ secret: 'right', clusterName: 'other' }, /another cluster/],
    [{ secret: 'right' }, /not wanted/],
  ];
  for (const [options, reason] of refusals) {
    const guest = await startLinks('n2', options);
    await assert.rejects(guest.links.greet(host.address), (error) => reason.test(String(error)));
    guest.links.connect(n1, host.address);
    await guest.links.stop();
    assert.deepEqual([host.introduced, host.heard, guest.heard.includes('up n1')], [[], [], false]);
  }
  await host.links.stop();
});

test('nodes with the same secret link, and a node without one fits none of them', () =>
  withPair(async (a, b) => {
    a.links.reloadSecret('new');
    await assert.rejects(a.links.greet(b.address), /password is wrong/);
    await assert.rejects(b.links.greet(a.address), /password is wrong/);
    b.links.reloadSecret('new');
    assert.deepEqual(await a.links.greet(b.address), [describe('n2', b.address)]);
    assert.deepEqual([a.heard, b.heard], [['up n2'], ['up n1']], 'the link has stayed up');
    assert.ok(a.links.send(n2, 'control', 99, Buffer.from('nonsense')));
    await until('the link is up again', () => b.heard.includes('down n1') && b.links.isUp(n1));
  }));

test('a second node with the name of a connected one is refused, and the first stays connected', () =>
  withPair(async (a, b) => {
    const impostor = await startLinks('n2', { instance: 'impostor' });
    await assert.rejects(impostor.links.greet(a.address), /a server of this name is connected already/);
    impostor.links.connect(n1, a.address);
    await until('the impostor was turned away', () => impostor.heard.length > 0);
    assert.deepEqual([impostor.heard[0], a.heard, b.heard], ['down n1', ['up n2'], ['up n1']]);
    await impostor.links.stop();
  }));

test('a link is refused if the node at that address has another name', async () => {
  const a = await startLinks('n1');
  const b = await startLinks('n2');
  a.links.connect(nodeId('n3'), b.address);
  await until('the attempt failed', () => a.heard.length > 0);
  assert.deepEqual([a.heard[0], a.links.isUp(nodeId('n3'))], ['down n3', false]);
  await Promise.all([a.links.stop(), b.links.stop()]);
});

test('greeting an address returns the name of the node there', async () => {
  const a = await startLinks('n1');
  const b = await startLinks('n2');
  const [found] = await a.links.greet(b.address);
  assert.deepEqual([found?.node, found?.address], ['n2', b.address]);
  await Promise.all([a.links.stop(), b.links.stop()]);
});

test('after an invalid frame the link is closed, and the node may connect again', () =>
  withPair(async (a, b) => {
    assert.ok(a.links.send(n2, 'control', 99, Buffer.from('nonsense')));
    await until('the link broke', () => b.heard.includes('down n1'));
    await until('both are up again', () => a.links.isUp(n2) && b.links.isUp(n1));
    assert.deepEqual(b.heard.slice(0, 3), ['up n1', 'n1 99:nonsense', 'down n1']);
  }));

test('if a network drops all packets without an error, the peer counts as down after a silence, and no frame is lost when it returns', async () => {
  const a = await startLinks('n1');
  const b = await startLinks('n2');
  const relay = await Relay.to(Number(b.address.split(':')[1]));
  try {
    a.links.connect(n2, `127.0.0.1:${relay.port}`);
    await until('both are up', () => a.links.isUp(n2) && b.links.isUp(n1));
    relay.hold();
    assert.ok(b.links.send(n1, 'traffic', 40, Buffer.from('held')));
    await until('the silent peer counts as away', () => !a.links.isUp(n2));
    assert.ok((a.links.silentForMs(n2) ?? 0) > 1000);
    assert.equal(a.links.send(n2, 'control', FRAME.raft, Buffer.from('outdated')), false);
    relay.release();
    await until('the frame arrives', () => a.heard.length === 4);
    assert.deepEqual(a.heard, ['up n2', 'stalled n2', 'resumed n2', 'n2 40:held']);
  } finally {
    relay.close();
    await Promise.all([a.links.stop(), b.links.stop()]);
  }
});

test(
  'a node that listens on all interfaces can be reached over IPv4 and IPv6',
  { skip: !HAS_IPV6 && 'needs IPv6' },
  async () => {
    const [everywhere, other] = [
      await startLinks('n1', { listen: { host: '0.0.0.0', port: 0 } }),
      await startLinks('n2'),
    ];
    try {
      const port = everywhere.address.split(':')[1]!;
      for (const host of ['127.0.0.1', '[::1]']) {
        const [greeted] = await other.links.greet(`${host}:${port}`);
        assert.equal(greeted?.node, 'n1', host);
      }
    } finally {
      await Promise.all([everywhere.links.stop(), other.links.stop()]);
    }
  },
);

for (const host of ['127.0.0.1', 'localhost']) {
  test(`greetings of ${host} leave no files open`, async () => {
    const [a, b] = await Promise.all([startLinks('n1'), startLinks('n2')]);
    const greet = (): Promise<unknown> => a.links.greet(b.address.replace('127.0.0.1', host));
    const openFiles = (): number => readdirSync('/dev/fd').length;
    // Only from some version of Node.js on does a DNS client hold a file.
    const created = new Set<string>();
    const hook = createHook({ init: (_, type) => created.add(type) }).enable();
    try {
      await greet();
      const before = openFiles();
      // Waiting would let a garbage collection close them. The last connections may still be closing.
      for (let i = 0; i < 30; i++) {
        await greet();
        assert.ok(openFiles() < before + 10, `${openFiles() - before} more files after ${i + 1} greetings`);
      }
      assert.ok(!created.has('DNSCHANNEL'), 'a greeting has created a DNS client');
    } finally {
      hook.disable();
      await Promise.all([a.links.stop(), b.links.stop()]);
    }
  });
}

test('a greeting of an address without a host fails with its reason', async () => {
  const { links } = await startLinks('n1');
  await assert.rejects(links.greet(':6222'), { message: 'the name does not resolve' }).finally(() => links.stop());
});
