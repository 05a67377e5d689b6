/** Tests what the chart derives from its values, and which it refuses. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { CHART, ROOT } from '../../scripts/manifest-inputs.ts';
import { memoryStoreWarning } from '../../src/config/index.ts';
import { load } from '../config/fixture.ts';
import { Rendered } from './rendered.ts';

const skip = spawnSync('helm', ['version']).error !== undefined && 'needs helm';

function render(values: string): Rendered {
  const words = ['template', 'millrace', join(ROOT, CHART), '--set', values];
  return new Rendered(values, execFileSync('helm', words, { encoding: 'utf8', stdio: 'pipe' }));
}

function limitFor(store: string, more = ''): string | undefined {
  const { servers } = render(`config.jetstream.memoryStore.maxSize=${store}${more}`);
  return servers.template.spec.containers[0]!.resources.limits['memory'];
}

test('the default memory limit grows to hold the memory store, and another limit stays', { skip }, () => {
  const stores = ['624Mi', '1Gi', '1GB', '1g', '1073741824', '$SIZE'];
  assert.deepEqual(
    stores.map((store) => limitFor(store)),
    ['1Gi', '1558Mi', '1558Mi', '1464Mi', '1558Mi', '1Gi'],
  );
  assert.equal(limitFor('1Gi', ',container.resources.requests.memory=1200Mi'), '1558Mi');
  assert.equal(limitFor('1Gi', ',container.resources.requests.memory=4Gi'), '4Gi');
  assert.equal(limitFor('1Gi', ',container.merge.resources.limits.memory=1200Mi'), '1200Mi');
  const { jetStream } = load('jetstream { store_dir: "/data", max_memory_store: 1Gi }').options;
  assert.equal(memoryStoreWarning(jetStream, 1558 * 2 ** 20), undefined);
});

test('values that pin an image of nats-server are refused', { skip }, () => {
  for (const image of ['repository=nats', 'tag=2.15.4-alpine', 'fullImageName=docker.io/library/nats:2.15.4'])
    assert.throws(() => render(`container.image.${image}`), /an image of nats-server/, image);
  const own = render('container.image.repository=registry.example.org/nats,container.image.tag=2.15.4');
  assert.equal(own.servers.template.spec.containers[0]!.image, 'registry.example.org/nats:2.15.4');
});
