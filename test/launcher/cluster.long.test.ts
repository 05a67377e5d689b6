/** `startCluster` as its users call it. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { startCluster } from '../../src/launcher/index.ts';
import { PATIENT } from '../harness/patience.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

const ACCOUNTS = `accounts {
  A { jetstream: enabled, users: [{ user: a, password: a }] }
  B { jetstream: enabled, users: [{ user: b, password: b }] }
}`;

test('a cluster finds leaders without a login, also past a frozen node, and its nodes restart one by one', async () => {
  await using cluster = await startCluster({ config: ACCOUNTS });
  const addStream = async (user: string): Promise<void> => {
    const connection = await connect({ servers: cluster.urls, user, pass: user });
    await (await jetstreamManager(connection, PATIENT)).streams.add({ name: 'S', num_replicas: 3 });
    await connection.close();
  };
  await assert.rejects(cluster.leaderOf('S'), /no running node has a stream S/);
  await addStream('a');
  const first = await cluster.leaderOf('S');
  await addStream('b');
  await assert.rejects(cluster.leaderOf('S'), /several accounts/);

  first.freeze();
  assert.notEqual((await cluster.leaderOf('S', 'A')).name, first.name);
  first.resume();

  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) await node.start();
  assert.equal((await cluster.leaderOf('S', 'B')).state, 'running');
});

test('if one node fails to start, the others are ended', async () => {
  const storeDir = temporaryDirectory('launcher');
  writeFileSync(join(storeDir, 'n2'), 'a file, where the store should be');
  const pids = new Set<number>();
  const log = (line: string): unknown => pids.add(Number(/^\[(\d+)\]/.exec(line)?.[1]));
  await assert.rejects(startCluster({ nodes: 2, storeDir, log }), /^Error: n2 ended .*\[FTL\]/s);
  for (const pid of pids) assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' });
  await assert.rejects(startCluster({ nodes: 0 }), /nodes must be 1 or more/);
});
