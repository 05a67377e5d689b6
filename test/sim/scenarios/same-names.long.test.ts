/** Streams and consumers that have the same names on a hub and on its edges. */
import assert from 'node:assert/strict';
import { EXPORTS, GUEST_ACCOUNT } from '../../conformance/ways-in.ts';
import { THIRD_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { Device } from '../clients/device.ts';
import { ackConfirmed, addConsumer, api, type ConsumerInfo, fetch, streamInfo } from '../clients/jetstream.ts';
import type { Message } from '../clients/message-reader.ts';
import { createStream, scenario } from '../scenario.ts';
import { apiOf, HUB, originIn, startEdge } from '../sites.ts';
import type { Stage } from '../stage.ts';

const SITES = ['hub', 'west', 'east'] as const;
type Site = (typeof SITES)[number];

/** The hub has the stream S, and each edge a mirror of that name. Returns a client at each site. */
async function mirrored(stage: Stage, payloads: readonly string[]): Promise<Record<Site, Client>> {
  const hub = stage.operator.admin;
  const west = stage.client('west', { node: startEdge(stage.world, 'west'), stays: true });
  const east = stage.client('east', { node: startEdge(stage.world, 'east'), stays: true });
  await createStream(stage, 'S');
  for (const edge of [west, east]) await createStream(stage, 'S', { mirror: originIn('hub', 'S') }, edge);
  for (const payload of payloads) await hub.request('S', payload);
  for (const edge of [west, east]) await holds(stage, edge, payloads.length);
  return { hub, west, east };
}

async function holds(stage: Stage, client: Client, messages: number): Promise<void> {
  await stage.eventually(`the stream of ${client.name} holds ${messages} messages`, async () => {
    return (await streamInfo(client, 'S'))?.state.messages === messages;
  });
}

function pull(client: Client, domain: Site, consumer: string): Promise<Message> {
  const reply = client.newInbox();
  return new Promise((resolve) => {
    client.subscribe(reply, resolve);
    client.publish(`${apiOf(domain)}.CONSUMER.MSG.NEXT.${consumer}`, '', { reply });
  });
}

scenario("mirrors with their origin's name copy more than a window", { ...HUB, nodes: 1 }, async (stage) => {
  await mirrored(stage, new Array<string>(30).fill('x'.repeat(100_000)));
});

scenario(
  'mirrors with that name copy twice the largest window',
  { ...HUB, ...THIRD_TIER, nodes: 1, isTestOnly: true },
  async (stage) => {
    await mirrored(stage, new Array<string>(70).fill('x'.repeat(1_000_000)));
  },
);

for (const nodes of [1, 3]) {
  const title = `an ack counts only where its message came from, although mirrors have sent the same (hub of ${nodes})`;
  scenario(title, { ...HUB, nodes }, async (stage) => {
    const clients = await mirrored(stage, ['job']);
    const ways: [worker: Site, origin: Site][] = [
      ['hub', 'hub'],
      ['west', 'west'],
      ['west', 'hub'],
      ['west', 'east'],
    ];
    for (const [worker, origin] of ways) {
      const consumer = `S.${worker}-${origin}`;
      for (const site of SITES) await addConsumer(clients[site], consumer, {});
      for (const site of SITES) if (site !== origin) await pull(clients[site], site, consumer);
      assert.ok(await ackConfirmed(clients[worker], await pull(clients[worker], origin, consumer)), consumer);
      await stage.world.sleep(200);
      for (const site of SITES) {
        const info = await api<ConsumerInfo>(clients[site], `CONSUMER.INFO.${consumer}`);
        assert.equal(info?.num_ack_pending, site === origin ? 0 : 1, `${consumer} at ${site}`);
      }
    }
  });
}

scenario('acks pass a hub that has deleted its own stream of that name', { ...HUB, nodes: 1 }, async (stage) => {
  const { hub, west, east } = await mirrored(stage, ['job']);
  await addConsumer(east, 'S.C', {});
  await api(hub, 'STREAM.DELETE.S');
  await stage.world.sleep(200);
  assert.ok(await ackConfirmed(west, await pull(west, 'east', 'S.C')));
});

const IMPORTING = { nodes: 3, app: EXPORTS, accounts: GUEST_ACCOUNT };

scenario("a stream doesn't refuse the acks for a same-named one in another account", IMPORTING, async (stage) => {
  const [app, guest] = [stage.operator.admin, stage.client('guest', { user: 'guest' })];
  for (const client of [app, guest]) {
    await createStream(stage, 'S', { subjects: [client.user], num_replicas: 3 }, client);
    await addConsumer(client, `S.${client.user}`, {});
  }
  for (const node of stage.world.nodes) {
    const worker = stage.client('worker', { user: 'guest', node });
    for (const client of [app, guest]) {
      await client.request(client.user, 'job');
      const [job] = await fetch(stage.world, client, { consumer: `S.${client.user}`, batch: 1, expiresMs: 1000 });
      assert.ok(await ackConfirmed(worker, job!), `an ack for ${client.user} at ${node.name}`);
    }
  }
});

scenario('a mirror of a far stream is no alternate for the one with its name', { ...HUB, nodes: 3 }, async (stage) => {
  await createStream(stage, 'S');
  await createStream(stage, 'NEAR', { mirror: { name: 'S' } });
  await createStream(stage, 'FAR', { mirror: originIn('west', 'S') });
  const info = await api<{ alternates: { name: string }[] }>(stage.operator.admin, 'STREAM.INFO.S');
  assert.deepEqual(
    info?.alternates.map(({ name }) => name),
    ['S', 'NEAR'],
  );
});

scenario(
  "a consumer that starts at the time of a same-named stream's delivery gets that message",
  { ...HUB, nodes: 1 },
  async (stage) => {
    const { west, east } = await mirrored(stage, ['job']);
    await addConsumer(east, 'S.C', {});
    const timeNs = BigInt((await pull(west, 'east', 'S.C')).reply.split('.').at(-2)!);
    const createFrom = async (ns: bigint): Promise<ConsumerInfo> => {
      const opt_start_time = new Date(Number(ns / 1_000_000n)).toISOString().replace('Z', `${String(ns).slice(-6)}Z`);
      const body = { stream_name: 'S', config: { deliver_policy: 'by_start_time', opt_start_time } };
      const answer = await west.request(`${apiOf('east')}.CONSUMER.CREATE.S`, JSON.stringify(body));
      return JSON.parse(answer!.payload) as ConsumerInfo;
    };
    const pendingFrom = async (ns: bigint): Promise<number> => (await createFrom(ns)).num_pending;
    assert.deepEqual([await pendingFrom(timeNs), await pendingFrom(timeNs + 1n)], [1, 0]);
    // The times of nats-server have any nanoseconds before the tag.
    assert.match(JSON.stringify(await createFrom(timeNs + 450n)), /"opt_start_time":"[^"]+450?Z"/);
  },
);

scenario(
  "a worker that has moved to the hub finishes the job of its edge's mirror",
  { ...HUB, nodes: 3 },
  async (stage) => {
    const clients = await mirrored(stage, ['job']);
    for (const site of SITES) await addConsumer(clients[site], 'S.C', {});
    for (const site of ['hub', 'east'] as const) await pull(clients[site], site, 'S.C');
    assert.ok(await ackConfirmed(clients.hub, await pull(clients.west, 'west', 'S.C')));
    await stage.world.sleep(200);
    for (const site of SITES) {
      const info = await api<ConsumerInfo>(clients[site], 'CONSUMER.INFO.S.C');
      assert.equal(info?.num_ack_pending, site === 'west' ? 0 : 1, site);
    }
  },
);

scenario('a hub remembers a same-named stream whose link has ended', { ...HUB, nodes: 3 }, async (stage) => {
  const { hub, west, east } = await mirrored(stage, ['job']);
  await createStream(stage, 'ALONE');
  await hub.request('ALONE', 'job');
  for (const { node } of [west, east]) node.kill();
  await stage.world.sleep(1000);
  for (const stream of ['S', 'ALONE']) {
    await addConsumer(hub, `${stream}.C`, {});
    const withoutTime = { ...(await pull(hub, 'hub', `${stream}.C`)), reply: `$JS.ACK.${stream}.C.1.1.1.0.0` };
    assert.equal(await ackConfirmed(hub, withoutTime), stream === 'ALONE', stream);
  }
});

scenario("acks for removed messages keep an edge's consumer active", { ...HUB, nodes: 1 }, async (stage) => {
  const { world } = stage;
  const west = stage.client('west', { node: startEdge(world, 'west'), stays: true });
  await createStream(stage, 'S', { retention: 'interest' }, west);
  await addConsumer(west, 'S.C', { inactive_threshold: 3e9 });
  for (let count = 0; count < 10; count++) await west.request('S', 'job');
  const jobs = await fetch(world, west, { consumer: 'S.C', batch: 8, expiresMs: 1000 });
  await api(west, 'STREAM.PURGE.S', { keep: 2 });
  for (const { reply } of jobs) {
    west.publish(reply);
    await world.sleep(1000);
  }
  assert.equal((await api<ConsumerInfo>(west, 'CONSUMER.INFO.S.C'))?.num_pending, 2);
});

scenario("a same-named stream's ack for a removed message covers no earlier ones", IMPORTING, async (stage) => {
  const [app, guest] = [stage.operator.admin, stage.client('guest', { user: 'guest' })];
  let jobs: Message[] = [];
  for (const client of [app, guest]) {
    await createStream(stage, 'S', { subjects: [client.user] }, client);
    await addConsumer(client, 'S.C', { ack_policy: 'all' });
    for (const payload of ['first', 'second']) await client.request(client.user, payload);
    jobs = await fetch(stage.world, client, { consumer: 'S.C', batch: 2, expiresMs: 1000 });
  }
  await api(app, 'STREAM.MSG.DELETE.S', { seq: 2 });
  assert.ok(await ackConfirmed(guest, jobs[1]!));
  await stage.world.sleep(200);
  assert.equal((await api<ConsumerInfo>(app, 'CONSUMER.INFO.S.C'))?.num_ack_pending, 1);
});

scenario(
  "the MQTT broker's acks reach its consumers without being published",
  { nodes: 3, mqtt: '' },
  async (stage) => {
    const { world, operator } = stage;
    const published: string[] = [];
    let received = 0;
    operator.admin.subscribe('$JS.ACK.>', ({ subject }) => published.push(subject));
    for (const node of world.nodes)
      new Device(world, node.name, {
        node,
        version: 5,
        filters: [{ topic: 'door', qos: 1 }],
        receive: () => received++,
      });
    await world.sleep(5000);
    new Device(world, 'publisher', { node: world.node('n1'), version: 5 }).publish('door', 'open', 1, () => undefined);
    await stage.eventually('all devices have the message', () => received === world.nodes.length);
    await stage.eventually('the acks remove it', async () => {
      return (await streamInfo(operator.admin, '$MQTT_msgs'))?.state.messages === 0;
    });
    assert.deepEqual(published, []);
  },
);
