import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import type { PeerTlsOptions } from '../../src/cluster/index.ts';
import { Authority, needsOpenssl } from '../harness/certificates.ts';
import { nodeId, startLinks, until } from './link-harness.ts';

function nodeTls(authority: Authority, names = 'IP:127.0.0.1'): PeerTlsOptions {
  const { certificate, key } = authority.issue({ subject: '/CN=node', names });
  return { context: { ca: authority.ca, cert: certificate, key } };
}

test(
  'with mutual TLS, only nodes with a certificate of the right authority can connect',
  { skip: needsOpenssl },
  async () => {
    const authorities = [new Authority('right'), new Authority('wrong')] as const;
    try {
      const [right, wrong] = [nodeTls(authorities[0]), nodeTls(authorities[1])];
      const nodes = await Promise.all([
        startLinks('n1', { tls: right }),
        startLinks('n2', { tls: right }),
        startLinks('n3', { tls: { context: { ...wrong.context, ca: right.context.ca } } }),
        startLinks('n4'),
      ]);
      const [n1, n2, otherAuthority, plain] = nodes;
      n1.links.connect(nodeId('n2'), n2.address);
      await until('both are up', () => n1.links.isUp(nodeId('n2')) && n2.links.isUp(nodeId('n1')));
      await assert.rejects(otherAuthority.links.greet(n1.address));
      await assert.rejects(plain.links.greet(n1.address));
      assert.deepEqual([...new Set(n1.introduced.map(({ node }) => node))], ['n2']);
      await Promise.all(nodes.map(({ links }) => links.stop()));
    } finally {
      for (const authority of authorities) authority.remove();
    }
  },
);

for (const domain of ['nats-headless', 'nats-headless.default.svc']) {
  const title = `nodes called by address may have certificates for *.${domain}, which the routes name, and for no other`;
  test(title, { skip: needsOpenssl }, async () => {
    const authority = new Authority();
    try {
      const nodeNames = [`nats-0.${domain}`, `nats-1.${domain}`];
      const member = { ...nodeTls(authority, `DNS:*.${domain}`), nodeNames };
      const other = nodeTls(authority, 'DNS:somebody.default.svc,DNS:*.other,DNS:*.svc');
      const nodes = await Promise.all([
        startLinks('n1', { tls: member }),
        startLinks('n2', { tls: member }),
        startLinks('n3', { tls: other }),
      ]);
      const [n1, n2, n3] = nodes;
      assert.deepEqual(
        (await n1.links.greet(n2.address)).map(({ node }) => node),
        ['n2'],
      );
      await assert.rejects(n1.links.greet(n3.address));
      await Promise.all(nodes.map(({ links }) => links.stop()));
    } finally {
      authority.remove();
    }
  });
}

test('the certificates of nodes can be replaced while their links stay open', { skip: needsOpenssl }, async () => {
  const [before, later] = [new Authority('before'), new Authority('later')];
  try {
    const nodes = await Promise.all(['n1', 'n2'].map((name) => startLinks(name, { tls: nodeTls(before) })));
    const [n1, n2] = nodes as [(typeof nodes)[0], (typeof nodes)[0]];
    n1.links.connect(nodeId('n2'), n2.address);
    await until('both are up', () => n1.links.isUp(nodeId('n2')) && n2.links.isUp(nodeId('n1')));
    n2.links.reloadTls(nodeTls(later));
    await assert.rejects(n1.links.greet(n2.address), 'n1 does not know the new authority');
    n1.links.reloadTls(nodeTls(later));
    assert.deepEqual(
      (await n1.links.greet(n2.address)).map(({ node }) => node),
      ['n2'],
    );
    assert.deepEqual([...n1.heard, ...n2.heard], ['up n2', 'up n1']);
    await Promise.all(nodes.map(({ links }) => links.stop()));
  } finally {
    for (const authority of [before, later]) authority.remove();
  }
});

test(
  'a node whose certificate is not pinned is refused in both directions, and cut off by a reload',
  { skip: needsOpenssl },
  async () => {
    const authority = new Authority();
    try {
      const [own, others] = [nodeTls(authority), nodeTls(authority)];
      const pinning = (...pinned: PeerTlsOptions[]): PeerTlsOptions => ({
        ...own,
        admits: (der) => pinned.some(({ context }) => new X509Certificate(context.cert as string).raw.equals(der)),
      });
      const [n1, n2] = await Promise.all([
        startLinks('n1', { tls: pinning(own, others) }),
        startLinks('n2', { tls: others }),
      ]);
      const ups = (): number => Number(n1.links.isUp(nodeId('n2'))) + Number(n2.links.isUp(nodeId('n1')));
      n1.links.connect(nodeId('n2'), n2.address);
      await until('both are up', () => ups() === 2);
      n1.links.reloadTls(pinning(others));
      assert.deepEqual(n1.heard, ['up n2']);

      n1.links.reloadTls(pinning(own));
      await until('both are down', () => ups() === 0);
      await assert.rejects(n1.links.greet(n2.address), /not among the pinned_certs/);
      await assert.rejects(n2.links.greet(n1.address), /not among the pinned_certs/);

      n1.links.reloadTls(pinning(own, others));
      await until('both are up again', () => ups() === 2);
      await Promise.all([n1.links.stop(), n2.links.stop()]);
    } finally {
      authority.remove();
    }
  },
);
