/** `startCluster` as its users call it. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect, nanos } from '@nats-io/transport-node';
import { startCluster } from '../../src/launcher/index.ts';
import { PATIENT } from '../harness/patience.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { HOUR_MS, messagesIn, runFailingJob } from './timed-work.ts';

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

test('a cluster skips time under traffic and across a partition, and is empty after a reset', async (t) => {
  const nodes = [{}, {}, { config: 'server_tags: ["host:far", ssd]' }];
  await using cluster = await startCluster({ config: 'jetstream { unique_tag: host }', nodes });
  const managerAt = async (url: string) => {
    const connection = await connect({ servers: url, reconnect: false });
    t.after(() => connection.close());
    return jetstreamManager(connection, PATIENT);
  };
  const manager = await managerAt(cluster.urls[0]!);
  await runFailingJob({ manager, replicas: 3 }, cluster.advanceTime);
  await manager.streams.add({ name: 'KV_TAGGED', placement: { cluster: '', tags: ['ssd'] } });
  assert.equal((await cluster.leaderOf('TAGGED')).name, 'n3');

  await manager.streams.add({ name: 'S', subjects: ['s'], num_replicas: 3, max_age: nanos(24 * HOUR_MS) });
  const traffic = { isOn: true, published: 0 };
  const publishing = (async () => {
    while (traffic.isOn) traffic.published = (await manager.jetstream().publish('s')).seq;
  })();
  for (let jump = 0; jump < 10; jump++) await cluster.advanceTime('1h');
  traffic.isOn = false;
  await publishing;
  assert.equal(await messagesIn(manager, 'S'), traffic.published);

  const leader = await cluster.leaderOf('S');
  await cluster.partition([leader]);
  const successor = await cluster.leaderOf('S');
  assert.notEqual(successor.name, leader.name);
  await (await connect({ servers: leader.url })).close();
  const majority = await managerAt(successor.url);
  await cluster.advanceTime('13h');
  assert.equal(await messagesIn(majority, 'S'), traffic.published, 'the new leader has the same time');
  await cluster.advanceTime('11h');
  assert.equal(await messagesIn(majority, 'S'), 0);
  await cluster.heal();

  await cluster.reset();
  assert.deepEqual(await manager.streams.names().next(), []);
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
