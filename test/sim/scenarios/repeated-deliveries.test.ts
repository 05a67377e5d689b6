/**
 * Tests who gets the messages of a consumer without acks a second time. A subscription's node drops what it has had, and
 * must never drop anything else.
 */
import assert from 'node:assert/strict';
import { FAILOVER_MS } from '../../../src/base/time-limits.ts';
import { SECOND_SUBSCRIBER_MS } from '../../../src/consumer/time-limits.ts';
import type { Client } from '../clients/client.ts';
import { api, deliveryOf, NS_PER_MS, settledMembers, streamInfo } from '../clients/jetstream.ts';
import { scenario, type ScenarioOptions } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import { HUB, startEdge } from '../sites.ts';
import type { Stage } from '../stage.ts';

/** These count on deliveries that stay unconfirmed, and on leaders that change only when asked to. */
const CLUSTER: ScenarioOptions = { nodes: 3, isTestOnly: true };
const STREAM = { subjects: ['s.*'] };
const OWN = { name: 'c', ack_policy: 'none', inactive_threshold: 300e9, num_replicas: 1, mem_storage: true };
const PUSHED = { ...OWN, deliver_subject: 'out', flow_control: true, idle_heartbeat: 100 * NS_PER_MS };
const ORDERED = { ...PUSHED, max_deliver: 1 };

/** The nodes of a stream with three replicas, which has the messages `a1`, `b2` and `a3`. */
interface Site {
  readonly stage: Stage;
  readonly leader: ServerNode;
  readonly follower: ServerNode;
  /** A client of the third node. */
  readonly admin: Client;
}

async function setUp(stage: Stage): Promise<Site> {
  await stage.addStream('S', STREAM);
  const names = await stage.eventually('S is settled', () => settledMembers(stage.operator.admin, 'S'));
  const [leader, follower, third] = names.map((name) => stage.world.node(name));
  const admin = await clientAt(stage, third!);
  await publish(admin, 'a1', 'b2', 'a3');
  return { stage, leader: leader!, follower: follower!, admin };
}

async function clientAt(stage: Stage, node: ServerNode, user = 'app'): Promise<Client> {
  const client = stage.client('reader', { node, user, stays: true });
  await client.connected();
  return client;
}

/** The first letter of a payload is its subject's last token. */
async function publish(client: Client, ...payloads: string[]): Promise<void> {
  for (const payload of payloads) assert.ok(await client.request(`s.${payload[0]!}`, payload));
}

/** Returns an array that grows with the payloads. The subscriber confirms none. */
function listen(client: Client, subject = 'out', queue?: string): string[] {
  const payloads: string[] = [];
  client.subscribe(subject, ({ status, payload }) => status === 0 && payloads.push(payload), queue);
  return payloads;
}

async function call({ stage, admin }: Site, name: string, body?: object): Promise<void> {
  await stage.world.sleep(100);
  await stage.eventually(name, () => api(admin, name, body));
  await stage.world.sleep(100);
}

function create(site: Site, config: object): Promise<void> {
  return call(site, 'CONSUMER.CREATE.S.c', { stream_name: 'S', config });
}

async function crash({ stage, leader, admin }: Site): Promise<void> {
  leader.kill();
  await stage.eventually('another node leads', async () => {
    return ![undefined, leader.name].includes((await streamInfo(admin, 'S'))?.cluster?.leader);
  });
  await stage.world.sleep(FAILOVER_MS);
}

// ---- what is dropped ------------------------------------------------------------------------------------------

const IMPORTING: ScenarioOptions = {
  ...CLUSTER,
  app: 'exports: [{ stream: out }]',
  accounts: `OTHER {
    users: [{ user: other, password: secret }], imports: [{ stream: { account: APP, subject: out }, to: in }]
  }`,
};

for (const [title, config] of Object.entries({ "a library's": ORDERED, "a user's": PUSHED })) {
  scenario(`after a crash, no subscriber of ${title} consumer gets a message again`, IMPORTING, async (stage) => {
    const site = await setUp(stage);
    const [near, importer] = [await clientAt(stage, site.follower), await clientAt(stage, site.follower, 'other')];
    const readers = [listen(near), listen(near), listen(site.admin), listen(importer, 'in')];
    await create(site, config);
    await crash(site);
    await publish(site.admin, 'a4');
    await stage.world.sleep(100);
    for (const payloads of readers) assert.deepEqual(payloads, ['a1', 'b2', 'a3', 'a4']);
  });
}

for (const nodes of [1, 3]) {
  scenario(
    `a second subscriber of an ordered consumer first sees it idle, and its reader no repeat, on ${nodes} nodes`,
    { ...CLUSTER, nodes },
    async (stage) => {
      const {
        world,
        operator: { admin },
      } = stage;
      await stage.addStream('S', { ...STREAM, num_replicas: nodes });
      await publish(admin, 'a1', 'a2');
      const reader = listen(admin);
      assert.ok(await api(admin, 'CONSUMER.CREATE.S.c', { stream_name: 'S', config: ORDERED }));
      await stage.eventually('the messages arrive', () => reader.length === 2);
      const second = await clientAt(stage, world.nodes.at(-1)!);
      const statuses: number[] = [];
      const payloads = listen(second);
      second.subscribe('out', ({ status }) => statuses.push(status));
      await world.sleep(2 * SECOND_SUBSCRIBER_MS);
      assert.equal(statuses[0], 100);
      // It may be the reader itself, whose old connection is dead.
      assert.deepEqual(
        [reader, payloads],
        [
          ['a1', 'a2'],
          ['a1', 'a2'],
        ],
      );
    },
  );
}

scenario("further subscribers of a user's consumer get only the later messages", CLUSTER, async (stage) => {
  const site = await setUp(stage);
  const first = listen(site.admin);
  await create(site, { ...PUSHED, num_replicas: 0 });
  const second = listen(site.admin);
  await stage.world.sleep(2 * SECOND_SUBSCRIBER_MS);
  await publish(site.admin, 'a4');
  await stage.world.sleep(100);
  assert.deepEqual([first, second], [['a1', 'b2', 'a3', 'a4'], ['a4']]);
});

scenario(
  'a subscriber that joins a consumer with one replica gets its gap, and the first no repeat',
  CLUSTER,
  async (stage) => {
    const site = await setUp(stage);
    const first = listen(await clientAt(stage, site.follower));
    await create(site, PUSHED);
    // It may be the first one, whose old connection is dead without the server knowing.
    const second = listen(site.admin);
    await stage.world.sleep(FAILOVER_MS);
    assert.deepEqual(
      [first, second],
      [
        ['a1', 'b2', 'a3'],
        ['a1', 'b2', 'a3'],
      ],
    );
  },
);

scenario("workers that share a user's pull consumer get no message again at a step-down", CLUSTER, async (stage) => {
  const site = await setUp(stage);
  await create(site, { ...OWN, deliver_policy: 'new' });
  const seqs: number[] = [];
  const pull = (client: Client, batch: number): void => {
    const reply = client.newInbox();
    client.subscribe(reply, (message) => message.status === 0 && seqs.push(deliveryOf(message).seq));
    client.publish('$JS.API.CONSUMER.MSG.NEXT.S.c', JSON.stringify({ batch, expires: 100e9 }), { reply });
  };
  pull(await clientAt(stage, site.follower), 100);
  await stage.world.sleep(100);
  pull(site.admin, 1);
  await publish(site.admin, 'a4', 'a5');
  await call(site, 'STREAM.LEADER.STEPDOWN.S');
  await stage.world.sleep(FAILOVER_MS);
  assert.deepEqual(seqs, [4, 5]);
});

// ---- what is not ----------------------------------------------------------------------------------------------

/** Each with what the same subscription must then get in addition. */
const NEW_SERIES: readonly (readonly [string, (site: Site) => Promise<void>, string[]])[] = [
  ['that is reset', (site) => call(site, 'CONSUMER.RESET.S.c', { seq: 1 }), ['a1', 'a3']],
  [
    'that is deleted and created again',
    async (site) => {
      await call(site, 'CONSUMER.DELETE.S.c');
      await create(site, { ...ORDERED, filter_subject: 's.a' });
    },
    ['a1', 'a3'],
  ],
  [
    'that is created again with its stream',
    async (site) => {
      // With clocks that are behind, the times of the new messages don't tell them from the old ones.
      for (const node of site.stage.world.nodes) node.setClock(-60_000);
      await call(site, 'STREAM.DELETE.S');
      await call(site, 'STREAM.CREATE.S', { name: 'S', ...STREAM, num_replicas: 3 });
      await publish(site.admin, 'a7', 'b8', 'a9');
      await create(site, { ...ORDERED, filter_subject: 's.a' });
    },
    ['a7', 'a9'],
  ],
  [
    'that gets another filter, and then loses its leader',
    async (site) => {
      await create(site, { ...ORDERED, filter_subject: 's.b' });
      await crash(site);
    },
    ['b2'],
  ],
];

for (const [title, change, expected] of NEW_SERIES) {
  scenario(`a subscription gets all messages of a consumer ${title}`, CLUSTER, async (stage) => {
    const site = await setUp(stage);
    const payloads = listen(await clientAt(stage, site.follower));
    await create(site, { ...ORDERED, filter_subject: 's.a' });
    assert.deepEqual(payloads.splice(0), ['a1', 'a3']);
    await change(site);
    assert.deepEqual(payloads, expected);
  });
}

scenario(
  'after a crash, a message is not dropped for having a consumer sequence that is used',
  CLUSTER,
  async (stage) => {
    const site = await setUp(stage);
    const payloads = listen(await clientAt(stage, site.follower));
    await create(site, ORDERED);
    await call(site, 'STREAM.MSG.DELETE.S', { seq: 2 });
    await crash(site);
    await publish(site.admin, 'a4');
    await stage.world.sleep(100);
    assert.deepEqual(payloads, ['a1', 'b2', 'a3', 'a4']);
  },
);

scenario('after a crash, a queue group gets what was lost with the leader', CLUSTER, async (stage) => {
  const site = await setUp(stage);
  const members = [await clientAt(stage, site.follower), site.admin, await clientAt(stage, site.leader)];
  const [first, second] = members.map((member) => listen(member, 'out', 'q'));
  const later = Array.from({ length: 20 }, (_, at) => `a${at + 4}`);
  await publish(site.admin, ...later);
  await create(site, { ...PUSHED, deliver_group: 'q' });
  await crash(site);
  assert.deepEqual(new Set([...first!, ...second!]), new Set(['a1', 'b2', 'a3', ...later]));
});

scenario(
  'after a crash, a later subscriber beyond a leaf link gets the repeats',
  { ...CLUSTER, ...HUB },
  async (stage) => {
    const site = await setUp(stage);
    const edge = startEdge(stage.world, 'west', '', [site.follower]);
    await stage.eventually('the edge has a link', () => edge.logged.has('leaf.created'));
    const first = listen(await clientAt(stage, edge));
    await create(site, ORDERED);
    assert.deepEqual(first, ['a1', 'b2', 'a3']);
    // The hub can't tell this from the first reader after a reconnect.
    const second = listen(await clientAt(stage, edge));
    await stage.world.sleep(100);
    await crash(site);
    assert.deepEqual(second, ['a1', 'b2', 'a3']);
  },
);
