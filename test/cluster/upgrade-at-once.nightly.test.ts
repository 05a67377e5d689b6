/**
 * Tests the upgrade that works from every release: all nodes of its cluster stop, and start with this version. A backup
 * that the release's own tool has made must restore too.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { connect } from 'nats';
import { executableOf } from '../harness/release-builds.ts';
import { missingReleases, RELEASES, type Release } from '../harness/releases.ts';
import { MILLRACE, startServers, withServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { CommandLine } from '../tool/command-line.ts';
import { contentOf, type StreamContent } from './store-content.ts';
import { continueWork, LASTING_STREAMS, SIGN_OF_DAMAGE, writeStore, type WorkInHand } from './written-store.ts';

async function write({ first, nodes }: Servers): Promise<WorkInHand> {
  const connection = await connect({ servers: first.url });
  return writeStore(connection, nodes.length).finally(() => connection.close());
}

async function contentsOf({ first }: Servers): Promise<StreamContent[]> {
  const connection = await connect({ servers: first.url });
  return Promise.all(LASTING_STREAMS.map((stream) => contentOf(connection, stream))).finally(() => connection.close());
}

async function assertUpgrades(release: Release, signal: NodeJS.Signals): Promise<void> {
  const servers = await startServers({ nodes: 3, binary: await executableOf(release) });
  const { nodes, first } = servers;
  try {
    const work = await write(servers);
    const contents = await contentsOf(servers);
    await Promise.all(nodes.map((node) => node.kill(signal)));
    for (const node of nodes) node.binary = MILLRACE;
    await servers.start();

    assert.deepEqual(await contentsOf(servers), contents);
    const connection = await connect({ servers: first.url });
    await continueWork(connection, work, release).finally(() => connection.close());
    await waitFor('as many messages on each node', async () => {
      const documents = await Promise.all(nodes.map((node) => node.document<{ messages: number }>('/jsz')));
      return new Set(documents.map(({ messages }) => messages)).size === 1;
    });
    for (const node of nodes) assert.doesNotMatch(await node.log(), SIGN_OF_DAMAGE, node.name);
  } finally {
    await servers.stop('SIGKILL');
  }
}

/** A restored origin has a new identity, so a restore takes the old one out of the copies' headers. */
function withoutOriginIdentity(message: StreamContent['messages'][number]): unknown {
  if (typeof message !== 'object' || !('hdrs' in message)) return message;
  const block = Buffer.from(message.hdrs as string, 'base64').toString();
  return { ...message, hdrs: block.replace(/(Nats-Stream-Source:(?: \S+){5}) \S+/, '$1') };
}

async function assertRestores(release: Release): Promise<void> {
  const binary = await executableOf(release);
  await withServers({ nodes: 1, binary }, async (old) => {
    const directory = join(old.directory, 'backup');
    await write(old);
    const { code, stderr } = await new CommandLine(old.first.url, binary).start(['account', 'backup', directory]).ended;
    assert.equal(code, 0, stderr);
    const kept = ({ messages, consumers }: StreamContent): object => ({
      messages: messages.map(withoutOriginIdentity),
      positions: consumers.map((consumer) => ({ ...consumer, config: undefined, created: undefined })),
    });
    await withServers({ nodes: 1 }, async (current) => {
      await new CommandLine(current.first.url).output(['server', 'restore', directory]);
      assert.deepEqual((await contentsOf(current)).map(kept), (await contentsOf(old)).map(kept));
    });
  });
}

for (const release of RELEASES) {
  describe(`release ${release.version} (${release.commit})`, { skip: missingReleases() }, () => {
    for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
      test(`a cluster that was stopped by ${signal} continues whole on this version`, () =>
        assertUpgrades(release, signal));
    }
    test('its backup is restored', () => assertRestores(release));
  });
}
