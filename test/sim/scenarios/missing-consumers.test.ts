/** Pull requests for a consumer that does not exist, which a server must not refuse if another may have got them too. */
import assert from 'node:assert/strict';
import type { Client } from '../clients/client.ts';
import { addConsumer, api } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import { STORE_DIRECTORY } from '../server-node.ts';
import { apiOf, HUB, LEAF_PORT, startEdge } from '../sites.ts';
import type { Stage } from '../stage.ts';

const NEXT = 'CONSUMER.MSG.NEXT.S.C';

/** Resolves with the statuses and payloads that a pull request has brought after half a second. */
async function pull({ world }: Stage, client: Client, prefix = '$JS.API'): Promise<(number | string)[]> {
  const [reply, answers] = [client.newInbox(), [] as (number | string)[]];
  await client.connected();
  client.subscribe(reply, ({ status, payload }) => answers.push(status || payload));
  client.publish(`${prefix}.${NEXT}`, '1', { reply });
  await world.sleep(500);
  return answers;
}

for (const nodes of [1, 3]) {
  scenario(`a pull for a deleted consumer is refused by each of ${nodes} nodes`, { nodes }, async (stage) => {
    const { world, operator } = stage;
    await createStream(stage, 'S', { num_replicas: nodes });
    assert.ok(await addConsumer(operator.admin, 'S.C', {}));
    assert.ok(await api(operator.admin, 'CONSUMER.DELETE.S.C'));
    await world.sleep(200);
    for (const node of world.nodes) assert.deepEqual(await pull(stage, stage.client('near', { node })), [503]);
  });
}

scenario('a hub does not refuse a pull that another hub of its domain serves', { nodes: 1, ...HUB }, async (stage) => {
  const { world, operator } = stage;
  const spare = world.addOutsider(
    'spare',
    '192.0.2.61',
    `jetstream { store_dir: "${STORE_DIRECTORY}", max_file_store: 1GB, max_memory_store: 64MB, ${HUB.jetstream} }
    accounts { APP { jetstream: enabled, users: [{ user: app, password: secret }] } }
    ${HUB.settings}`,
  );
  const remotes = [world.nodes[0]!, spare].map(
    ({ host }) => `{ url: "nats://app:secret@${host}:${LEAF_PORT}", account: APP, compression: off }`,
  );
  const edge = world.addOutsider(
    'edge',
    '192.0.2.62',
    `accounts { APP { users: [{ user: app, password: secret }] } }
    leafnodes { reconnect: 300ms, remotes: [${remotes.join()}] }`,
  );
  for (const node of [spare, edge]) node.start();
  const worker = stage.client('worker', { node: edge, stays: true });
  await createStream(stage, 'S');
  await createStream(stage, 'S', { subjects: ['other'] }, stage.client('spare', { node: spare, stays: true }));
  assert.ok(await addConsumer(operator.admin, 'S.C', { ack_policy: 'none' }));
  for (const subject of ['S', 'other']) {
    await stage.eventually('the link is up', async () => (await worker.request(subject, 'job'))?.status === 0);
  }
  assert.deepEqual(await pull(stage, worker, apiOf('hub')), ['job']);
});

scenario(
  'an edge does not refuse a pull that another edge of its domain serves',
  { nodes: 1, ...HUB },
  async (stage) => {
    const { world, operator } = stage;
    const [owner, other] = (['west', 'east'] as const).map((name) =>
      stage.client(name, { node: startEdge(world, name, '', world.nodes, 'edge'), stays: true }),
    ) as [Client, Client];
    for (const client of [owner, other]) {
      await stage.eventually(
        'the link is up',
        async () => (await client.request(`${apiOf('hub')}.INFO`))?.status === 0,
      );
      await createStream(stage, 'S', { subjects: [client === owner ? 'S' : 'other'] }, client);
    }
    assert.ok(await addConsumer(owner, 'S.C', { ack_policy: 'none' }));
    await owner.request('S', 'job');
    assert.deepEqual(await pull(stage, operator.admin, apiOf('edge')), ['job']);
  },
);

scenario('a pull for a missing stream is left to a subscriber that answers it', { nodes: 1 }, async (stage) => {
  const proxy = stage.client('proxy');
  await proxy.connected();
  proxy.subscribe(`$JS.API.${NEXT}`, ({ reply }) => {
    proxy.publish(reply, 'job');
  });
  await stage.world.sleep(100);
  assert.deepEqual(await pull(stage, stage.operator.admin), ['job']);
});

const IMPORTS = {
  app: `exports: [{ service: "$JS.API.${NEXT}", response_type: stream }]`,
  accounts: `FAR { jetstream: enabled, users: [{ user: far, password: secret }],
    imports: [{ service: { account: APP, subject: "$JS.API.${NEXT}" } }] }`,
};

for (const owner of ['app', 'far']) {
  scenario(
    `a pull that two accounts get is not refused if the user ${owner} has the consumer`,
    { nodes: 1, ...IMPORTS },
    async (stage) => {
      const client = stage.client('owner', { user: owner });
      await createStream(stage, 'S', {}, client);
      assert.ok(await addConsumer(client, 'S.C', {}));
      const job = pull(stage, stage.client('worker', { user: 'far' }));
      await stage.world.sleep(200);
      await client.request('S', 'job');
      assert.deepEqual(await job, ['job']);
    },
  );
}
