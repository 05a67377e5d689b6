/** Tests that a deletion or edit doesn't wait for the account's lock beyond its deadline, or hold that for others. */
import assert from 'node:assert/strict';
import { CALL_DEADLINE_MS, NODE_ANSWER_MS } from '../../../src/base/time-limits.ts';
import { META_GROUP } from '../../../src/raft/index.ts';
import type { Client } from '../clients/client.ts';
import { api, storedPayloads, streamInfo } from '../clients/jetstream.ts';
import { Shop } from '../commands/shop.ts';
import { createStream, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

const SYNC_MS = 100;

/** Resolves with the answer, however late it comes. */
async function patiently(client: Client, call: string, body?: object): Promise<string> {
  return (await client.request(`$JS.API.${call}`, body && JSON.stringify(body), { timeoutMs: 60_000 }))!.payload;
}

/** Creates S, and queues edits of another stream that hold the lock beyond the deadline of the next call. */
async function crowdTheLock(stage: Stage): Promise<Client> {
  const client = stage.operator.admin;
  for (const name of ['S', 'OTHER']) await createStream(stage, name);
  for (const payload of ['a', 'b']) await client.request('S', payload);
  client.node.volume.syncMs = SYNC_MS;
  const editor = stage.client('editor', { node: client.node, stays: true });
  for (let number = 0; number < CALL_DEADLINE_MS / SYNC_MS / 2; number++)
    void patiently(editor, 'STREAM.UPDATE.OTHER', { name: 'OTHER', description: `${number}` });
  // An edit that began in time holds the lock for as long as its disk takes, which varies around `syncMs`.
  void stage.world.sleep(1000).then(async () => {
    client.node.volume.syncMs = 2 * CALL_DEADLINE_MS;
    await stage.world.sleep(1000);
    client.node.volume.syncMs = 1;
  });
  await stage.world.sleep(SYNC_MS);
  return client;
}

const CHANGES = {
  'a deletion': (_stage: Stage, client: Client) => patiently(client, 'STREAM.DELETE.S'),
  'an edit': (_stage: Stage, client: Client) => patiently(client, 'STREAM.UPDATE.S', { name: 'S', max_msgs: 1 }),
  'the purge of an account': (stage: Stage, { node }: Client) =>
    patiently(stage.client('system', { node, user: 'operator', stays: true }), 'ACCOUNT.PURGE.APP'),
};

for (const [what, change] of Object.entries(CHANGES)) {
  scenario(`${what} that gets its turn too late is refused, and can be repeated`, { nodes: 1 }, async (stage) => {
    const client = await crowdTheLock(stage);
    assert.match(await change(stage, client), /10008.*changed nothing/);
    assert.deepEqual(await storedPayloads(client, 'S'), ['a', 'b']);
    assert.doesNotMatch(await change(stage, client), /error/);
    await stage.eventually('it has its effect', async () => (await streamInfo(client, 'S'))?.state.messages !== 2);
  });
}

scenario('a command repeats a deletion that got its turn too late', { nodes: 1 }, async (stage) => {
  const client = await crowdTheLock(stage);
  assert.match(await new Shop(stage).run('stream rm S --force --timeout 1m --trace'), /changed nothing.*Deleted S/s);
  assert.equal(await streamInfo(client, 'S'), undefined);
});

scenario('deletions on a frozen node hold up no others', { nodes: 3, inspected: {} }, async (stage) => {
  const { world } = stage;
  const leader = world.node(stage.inspector.processes[0]!.host.group(META_GROUP)!.status.leader!);
  const frozen = world.nodes.find((node) => node !== leader)!;
  const client = stage.client('user', { node: leader, stays: true });
  const byNode = new Map(world.nodes.map(({ name }) => [name, [] as string[]]));
  for (let number = 0; number < 24; number++) {
    await createStream(stage, `S${number}`, {}, client);
    byNode.get((await streamInfo(client, `S${number}`))!.cluster!.leader!)!.push(`S${number}`);
  }
  const away = byNode.get(frozen.name)!;
  assert.ok(away.length * NODE_ANSWER_MS > CALL_DEADLINE_MS);
  frozen.freeze(20_000);
  await world.sleep(700);
  const refusals = Promise.all(away.map((name) => patiently(client, `STREAM.DELETE.${name}`)));
  const other = patiently(client, `STREAM.DELETE.${byNode.get(leader.name)![0]!}`);
  assert.match((await Promise.race([other, world.sleep(2.5 * NODE_ANSWER_MS)])) ?? 'late', /"success":true/);
  for (const refusal of await refusals) assert.match(refusal, /10050/);

  const abandoned: unknown[] = [];
  leader.onLog = (event, { stream, abandonReplicas }) => {
    if (event === 'audit.stream.deleted') abandoned.push([stream, abandonReplicas]);
  };
  assert.ok(await api(client, `STREAM.DELETE.${away[0]!}`, { abandon_replicas: true }));
  assert.deepEqual(abandoned, [[away[0], true]]);
});
