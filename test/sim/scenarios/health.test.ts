/** Tests what `/healthz` and the log say about stopped replicas, repaired stores, and streams that no client reaches. */
import assert from 'node:assert/strict';
import { StorageError } from '../../../src/base/errors.ts';
import type { Group } from '../../../src/raft/group/group.ts';
import { Host } from '../../../src/raft/host/host.ts';
import { api, settledMembers } from '../clients/jetstream.ts';
import { runCommand, urlOf } from '../commands/simulated-tool.ts';
import { flipText, flushIndex } from '../machine/damage.ts';
import { privateOf } from '../probed.ts';
import { createStream, restart, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

const PROBES = [{ ready: true }, { probe: true }, { 'js-server-only': true }, { 'js-enabled-only': true }];

/** Returns "ok", or the error. */
function healthOf(stage: Stage, { name }: ServerNode, query: object = {}): Promise<string> {
  return stage.eventually(`${name} tells its health`, async () => {
    const body = JSON.stringify({ ...query, server_name: name, exact_match: true });
    const answer = await stage.operator.system.request('$SYS.REQ.SERVER.PING.HEALTHZ', body);
    const { data } = JSON.parse(answer?.payload || '{}') as { data?: { status: string; error?: string } };
    return data && (data.error ?? data.status);
  });
}

async function assertProbesPass(stage: Stage, node: ServerNode): Promise<void> {
  for (const query of PROBES) assert.equal(await healthOf(stage, node, query), 'ok', JSON.stringify(query));
}

/**
 * Stops the replica as an exception would, while the disk doesn't return its description. The log line is left out,
 * because the simulator takes it for a bug.
 */
function stopReplica(node: ServerNode, stream: string): void {
  const { host, catalogue } = node.server!.controlled.node!.cluster;
  const { group: id } = catalogue.stream(catalogue.accounts()[0]!, stream)!;
  const group = (privateOf(host, '#groups') as Map<number, Group>).get(id)!;
  assert.ok(host instanceof Host);
  const { logger, stored } = host;
  const [error, describe] = [logger.error.bind(logger), stored.describe.bind(stored)];
  logger.error = () => undefined;
  stored.describe = () => {
    throw new StorageError('STORAGE_READ', 'reading the database failed');
  };
  host.groupFailed(group, new TypeError('a bug'));
  logger.error = error;
  stored.describe = describe;
}

async function membersOf(stage: Stage, stream: string): Promise<ServerNode[]> {
  const names = await stage.eventually(`${stream} is settled`, () => settledMembers(stage.operator.admin, stream));
  return names.map((name) => stage.world.node(name));
}

function store(stage: Stage, subject: string, payload: string): Promise<unknown> {
  return stage.eventually(`${subject} stores ${payload}`, async () =>
    (await stage.operator.admin.request(subject, payload))?.payload.includes('"seq"'),
  );
}

for (const [role, position] of [
  ['leader', 0],
  ['follower', 1],
] as const) {
  scenario(
    `a node whose ${role} an error has stopped is not ready, and answers no get with an old value`,
    { nodes: 3, isTestOnly: true },
    async (stage) => {
      const metadata = { 'millrace.reads': 'plain' };
      await createStream(stage, 'S', { num_replicas: 3, allow_direct: true, metadata });
      await store(stage, 'S', 'old');
      const node = (await membersOf(stage, 'S'))[position]!;
      const reader = stage.client('reader', { node, stays: true });
      await stage.world.sleep(10_000);
      stopReplica(node, 'S');
      await store(stage, 'S', 'new');
      for (const query of [{}, { ready: true }])
        assert.match(await healthOf(stage, node, query), /replica has stopped/);
      assert.equal(await healthOf(stage, node, { probe: true }), 'ok');
      assert.equal((await reader.request('$JS.API.DIRECT.GET.S.S', ''))?.payload, 'new');
      await restart(stage, [node]);
    },
  );
}

for (const streams of [
  ['A', 'A', 'A'],
  ['A', 'B', 'C'],
]) {
  scenario(
    `all nodes stay ready if each has a stopped replica, of the streams ${streams.join()}`,
    { nodes: 3, isTestOnly: true },
    async (stage) => {
      const { world } = stage;
      for (const name of new Set(streams)) await createStream(stage, name, { num_replicas: 3 });
      await stage.healthy();
      for (const [at, node] of world.nodes.entries()) stopReplica(node, streams[at]!);
      await world.sleep(3000);
      for (const node of world.nodes) {
        assert.match(await healthOf(stage, node), /replica has stopped/);
        await assertProbesPass(stage, node);
      }
      await restart(stage, world.nodes);
    },
  );
}

scenario(
  'two nodes with stopped replicas are ready while the third one drains',
  { nodes: 3, isTestOnly: true },
  async (stage) => {
    const { world } = stage;
    const [n1, n2, n3] = world.nodes as [ServerNode, ServerNode, ServerNode];
    for (const name of ['A', 'B']) await createStream(stage, name, { num_replicas: 3 });
    await stage.healthy();
    const client = stage.client('lingering', { node: n3, stays: true });
    await stage.eventually('a client is on n3', () => api(client, 'INFO'));
    stopReplica(n1, 'A');
    stopReplica(n2, 'B');
    await world.sleep(3000);
    n3.beginStop('lameDuck');
    await world.sleep(1000);
    for (const node of [n1, n2]) await assertProbesPass(stage, node);
    assert.ok(n3.isRunning);
    await restart(stage, world.nodes);
  },
);

scenario(
  'after a salvage of its catalogue a server fails /healthz but no probe, until an operator acknowledges the loss',
  { nodes: 1, isTestOnly: true },
  async (stage) => {
    const { world } = stage;
    const [node] = world.nodes as [ServerNode];
    const startAgain = async (): Promise<void> => {
      node.kill();
      node.start();
      await stage.eventually('it is ready', async () => (await healthOf(stage, node, { ready: true })) === 'ok');
    };
    await createStream(stage, 'S');
    await restart(stage, [node]);
    node.kill();
    flushIndex(node.volume);
    node.volume.isDamaged = true;
    flipText(node.volume, '"groupName"');
    flushIndex(node.volume);
    for (const _ of ['salvages', 'finds nothing wrong']) {
      await startAgain();
      assert.match(await healthOf(stage, node), /data may be missing.*"millrace server acknowledge-loss n1"/);
      await assertProbesPass(stage, node);
    }
    const { text } = await runCommand(world, `server acknowledge-loss n1 --server ${urlOf(world, 'operator')}`);
    assert.match(text, /n1 no longer reports a possible loss/);
    assert.equal(await healthOf(stage, node), 'ok');
    await startAgain();
    assert.equal(await healthOf(stage, node), 'ok');
  },
);

scenario(
  'a start names the streams of an account that was removed from the configuration',
  { nodes: 1, isTestOnly: true, accounts: 'GONE { jetstream: enabled, users: [{ user: gone, password: secret }] }' },
  async (stage) => {
    const [node] = stage.world.nodes as [ServerNode];
    const tenant = stage.client('tenant', { user: 'gone' });
    await createStream(stage, 'OLD', {}, tenant);
    tenant.close();
    await createStream(stage, 'KEPT');
    await restart(stage, [node]);
    assert.ok(!node.logged.has('account.streamsLeft'));
    node.reload((config) => config.replace(/GONE .*/, ''));
    const events: string[] = [];
    node.onLog = (event) => events.push(event);
    await restart(stage, [node]);
    assert.equal(events.filter((event) => event === 'account.streamsLeft').length, 1);
  },
);

scenario('new streams are not placed on a node that is draining', { nodes: 3, isTestOnly: true }, async (stage) => {
  const { world, operator } = stage;
  const draining = world.node('n3');
  const client = stage.client('lingering', { node: draining, stays: true });
  await stage.eventually('a client is on n3', () => api(client, 'INFO'));
  draining.beginStop('lameDuck');
  await world.sleep(500);
  for (const name of ['A', 'B', 'C', 'D']) {
    await createStream(stage, name);
    assert.notDeepEqual(await settledMembers(operator.admin, name), ['n3']);
  }
  await createStream(stage, 'WIDE', { num_replicas: 3 });
  assert.ok(draining.isRunning);
});

for (const [nodes, via] of [
  [1, 'n1'],
  [3, 'n1'],
  [3, 'n2'],
] as const) {
  scenario(
    `server drain --wait through ${via} of ${nodes} nodes returns when n1 has stopped, and names its unreplicated streams`,
    { nodes, isTestOnly: true },
    async (stage) => {
      const { world } = stage;
      const n1 = world.node('n1');
      for (const name of ['A', 'B', 'C']) await createStream(stage, name);
      for (const role of ['first', 'second', 'third']) {
        const client = stage.client(role, { node: n1, stays: true });
        await stage.eventually('a client is on n1', () => api(client, 'INFO'));
      }
      const check = await runCommand(world, `server check --server ${urlOf(world, 'app')}`);
      assert.deepEqual(
        [check.code, /warning .*its only replica is on n1/.test(check.text)],
        [0, nodes > 1],
        check.text,
      );
      const url = urlOf(world, 'operator', world.node(via));
      const { code, text } = await runCommand(world, `server drain n1 --wait 3m --force --server ${url}`);
      assert.deepEqual([code, text.includes('n1 has stopped')], [0, true], text);
      assert.equal(/n1 has the only replica of 1 stream, which will be unavailable/.test(text), nodes > 1, text);
      await world.sleep(100);
      assert.ok(!n1.isRunning);
    },
  );
}
