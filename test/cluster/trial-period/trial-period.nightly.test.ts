/**
 * Tests an upgrade with a trial period, on real processes of the last release under load. Nothing acknowledged may be
 * lost or doubled, and a client of the nodes that keep running sees no failed call.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { APPLY_LEVEL, OLDEST_PEER_LEVEL } from '../../../src/stream/apply-level.ts';
import { PATIENT } from '../../harness/patience.ts';
import { executableOf } from '../../harness/release-builds.ts';
import { LAST_RELEASE, missingReleases } from '../../harness/releases.ts';
import { MILLRACE, type ServerProcess } from '../../harness/server-process.ts';
import { waitFor } from '../../harness/wait-for.ts';
import { SteadyClient } from '../../rig/steady-client.ts';
import { SIGN_OF_DAMAGE } from '../written-store.ts';
import { Load } from './load.ts';
import { Site } from './site.ts';

const HOLD = 'feature_flags { hold_apply_level: true }';
const WITH_RELEASES = { skip: missingReleases() };

async function expectLevel(node: ServerProcess, level: number, holders: readonly object[] = []): Promise<void> {
  await waitFor(`level ${level} on ${node.name}`, async () => {
    const { apply_level: shown } = await node.document<{ apply_level: object }>('/varz');
    assert.deepEqual(shown, { level, newest: APPLY_LEVEL, holders });
    return true;
  });
}

/** Drains the node and starts it with `binary`, while a client of another node makes calls that it doesn't repeat. */
async function replace(site: Site, node: ServerProcess, binary: string): Promise<void> {
  const connection = await site.connect(
    'app',
    site.nodes.find((other) => other !== node),
  );
  const [js, { streams, consumers }] = [jetstream(connection, PATIENT), await jetstreamManager(connection, PATIENT)];
  await streams.add({ name: 'CALLS', subjects: ['calls'], num_replicas: 3 });
  const progress = { isReplaced: false };
  const call = async (): Promise<void> => {
    while (!progress.isReplaced) {
      const { seq } = await js.publish('calls');
      assert.equal((await streams.getMessage('CALLS', { seq }))?.seq, seq);
      await consumers.add('CALLS', { durable_name: 'reader', ack_policy: 'explicit' });
    }
  };
  const restart = async (): Promise<void> => {
    await node.kill('SIGUSR2');
    node.binary = binary;
    await site.start(node);
  };
  await Promise.all([call(), restart().finally(() => (progress.isReplaced = true))]);
  await connection.close();
}

test('a cluster is upgraded, kept at its level, taken back, upgraded again and let go', WITH_RELEASES, async () => {
  const released = await executableOf(LAST_RELEASE);
  const site = await Site.open(released);
  const [first, holder] = site.nodes as [ServerProcess, ServerProcess];
  const client = new SteadyClient();
  let load: Load | undefined;
  const replaceAll = async (binary: string): Promise<void> => {
    for (const node of site.nodes) {
      await replace(site, node, binary);
      await load!.progress();
    }
  };
  try {
    load = await Load.start(site, client);
    await site.edit(/$/, `\n${HOLD}`, [holder]);
    await site.reload();
    await replaceAll(MILLRACE);
    await expectLevel(first, OLDEST_PEER_LEVEL, [{ node: holder.name, reason: 'setting' }]);
    const held = new RegExp(`apply level +warning +${OLDEST_PEER_LEVEL}; .* because n2 has hold_apply_level`);
    assert.match(await site.tool('app', 'server check'), held);
    const metrics = await (await site.get(first, '/metrics')).text();
    assert.match(metrics, /^millrace_apply_level_held\{node="n2",reason="setting"\} 1$/m);

    await replaceAll(released);
    await replaceAll(MILLRACE);
    await site.edit(HOLD, '', [holder]);
    await site.reload();
    for (const node of site.nodes) await expectLevel(node, APPLY_LEVEL);
    await load.progress();
    await load.audit();
    for (const node of site.nodes) assert.doesNotMatch(await node.log(), SIGN_OF_DAMAGE, node.name);
  } finally {
    load?.orders.stopWorkers();
    await Promise.allSettled([client.stop()]);
    await site.close();
  }
});
