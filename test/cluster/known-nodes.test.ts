/** Tests which description of a peer a node keeps when greetings and the link's frames overtake each other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { NodeId } from '../../src/base/brand.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { KnownNodes } from '../../src/cluster/known-nodes.ts';
import type { Description, Links } from '../../src/cluster/links.ts';
import { encodeNodes } from '../../src/cluster/wire/link-frames.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const PEER = 'n2' as NodeId;
const STARTING: Description = {
  node: PEER,
  instance: 'present',
  address: '192.0.2.2:6222',
  clientUrls: [],
  version: '1.0.0',
  jetstream: false,
  tags: [],
  metaId: '',
  expectedNodes: 0,
  applyLevel: 1,
};
const URLS = ['192.0.2.2:4222'];

/** The peer has sent its client URLs over the link, while a greeting still awaits its answer. */
async function overtakenGreeting() {
  const link = { isUp: false };
  const greetings: ((nodes: Description[]) => void)[] = [];
  const nothing = (): void => undefined;
  const links: Partial<Links> = {
    greet: () => new Promise((resolve) => greetings.push(resolve)),
    isUp: () => link.isUp,
    connect: nothing,
  };
  const nodes = new KnownNodes({
    links: links as Links,
    runtime: new ManualRuntime(),
    logger: silentLogger,
    routes: [{ host: '192.0.2.2', port: 6222 }],
    resolve: (host) => Promise.resolve([host]),
    expectedNodes: undefined,
    self: { ...STARTING, node: 'n1' as NodeId, address: '192.0.2.1:6222' },
    isRetired: () => false,
    reachedBy: () => Promise.resolve([]),
    changed: nothing,
    excluded: nothing,
    invited: nothing,
  });
  nodes.start(new Map());
  await setImmediate();
  nodes.introduced(STARTING);
  link.isUp = true;
  assert.ok(nodes.receive(PEER, encodeNodes([{ ...STARTING, clientUrls: URLS }])));
  const urlsAfter = async (late: 'answer' | 'greeting', instance: string) => {
    if (late === 'answer') greetings[0]!([{ ...STARTING, instance }]);
    else nodes.introduced({ ...STARTING, instance });
    await setImmediate();
    return nodes.descriptionOf(PEER)!.clientUrls;
  };
  return { nodes, link, urlsAfter };
}

for (const late of ['answer', 'greeting'] as const) {
  test(`a late ${late} does not replace what a working link has brought`, async () => {
    for (const instance of ['present', 'former']) {
      const { urlsAfter } = await overtakenGreeting();
      assert.deepEqual(await urlsAfter(late, instance), URLS, instance);
    }
  });

  test(`while the link is silent, only the ${late} of another process counts`, async () => {
    for (const [instance, urls] of Object.entries({ present: URLS, next: [] })) {
      const { link, urlsAfter } = await overtakenGreeting();
      link.isUp = false;
      assert.deepEqual(await urlsAfter(late, instance), urls, instance);
    }
  });

  test(`once the link has broken, any ${late} counts`, async () => {
    const { nodes, link, urlsAfter } = await overtakenGreeting();
    link.isUp = false;
    nodes.lost(PEER);
    assert.deepEqual(await urlsAfter(late, 'present'), []);
  });
}
