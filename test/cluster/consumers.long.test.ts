/** Tests consumers on a real cluster while their leader changes: every waiting pull request gets an answer. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { RawClient, type Subscription } from '../rig/raw-client.ts';
import { startServers, type ServerProcess, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

const NEXT = '$JS.API.CONSUMER.MSG.NEXT.S';
const EXPIRES_NS = 20e9;

let servers: Servers;
let client: RawClient;

interface Info {
  readonly num_waiting: number;
  readonly cluster: {
    readonly name: string;
    readonly raft_group?: string;
    readonly leader: string;
    readonly replicas?: readonly { readonly name: string }[];
  };
}

async function call<T = Record<string, unknown>>(subject: string, body: object | string = ''): Promise<T> {
  const [reply] = await client.request(`$JS.API.${subject}`, typeof body === 'string' ? body : JSON.stringify(body));
  assert.ok(reply !== undefined, `${subject} was not answered`);
  const answer = JSON.parse(reply.payload) as T & { readonly error?: object };
  assert.equal(answer.error, undefined, `${subject}: ${reply.payload}`);
  return answer;
}

async function consumer(name: string, config: object = {}): Promise<Info> {
  const body = { stream_name: 'S', config: { durable_name: name, ack_policy: 'explicit', ...config } };
  return call<Info>(`CONSUMER.CREATE.S.${name}`, body);
}

async function waits(name: string, inbox: string, request: object = {}): Promise<Subscription> {
  const subscription = client.subscribe(inbox);
  client.publish(`${NEXT}.${name}`, JSON.stringify({ batch: 5, expires: EXPIRES_NS, ...request }), { reply: inbox });
  await waitFor(`a request that waits for ${name}`, async () => {
    return (await call<Info>(`CONSUMER.INFO.S.${name}`)).num_waiting > 0;
  });
  return subscription;
}

async function nodeOf(name: string): Promise<ServerProcess> {
  const { cluster } = await call<Info>(`CONSUMER.INFO.S.${name}`);
  return servers.byName(cluster.leader);
}

before(async () => {
  servers = await startServers({ nodes: 3 });
  client = await RawClient.connect(servers.first.url);
  await call('STREAM.CREATE.S', { name: 'S', subjects: ['s.>'], num_replicas: 3 });
});

after(async () => {
  client.close();
  await servers.stop();
});

test('the info of a consumer lists as many replicas as it has', async () => {
  const durable = await consumer('three');
  assert.match(durable.cluster.raft_group ?? '', /^C-R3F-\w{8}$/);
  assert.equal(durable.cluster.replicas?.length, 2);
  const single = await consumer('one', { num_replicas: 1, mem_storage: true });
  assert.deepEqual(single.cluster, { name: durable.cluster.name, leader: durable.cluster.leader });
});

test("when a consumer's leader changes, waiting pull requests go on unnoticed, and an advisory is published", async () => {
  await consumer('d');
  const waiting = await waits('d', 'in.d');
  const events = client.subscribe('$JS.EVENT.ADVISORY.CONSUMER.LEADER_ELECTED.S.d');
  await call('CONSUMER.LEADER.STEPDOWN.S.d');
  await waitFor('the event', () => events.received.length > 0);
  const event = JSON.parse(events.received[0]!.payload) as { readonly leader: string; readonly replicas: object[] };
  assert.equal(event.leader, (await nodeOf('d')).name);
  assert.equal(event.replicas.length, 3);
  await client.request('s.after', 'm');
  await waitFor('the next message', () => waiting.received.length > 0);
  assert.equal(waiting.received[0]!.subject, 's.after');
  client.closeSubscriptions();
});

test("a pinned client stays pinned when the consumer's leader changes", async () => {
  await consumer('p', { priority_policy: 'pinned_client', priority_groups: ['g'], filter_subject: 's.pin' });
  const pinned = await waits('p', 'in.pinned', { group: 'g' });
  await client.request('s.pin', 'm');
  await waitFor('its first message', () => pinned.received.length > 0);
  const id = /Nats-Pin-Id: (\w+)/.exec(pinned.received[0]!.headers)![1]!;
  await call('CONSUMER.LEADER.STEPDOWN.S.p');
  const standby = client.subscribe('in.standby');
  client.publish(`${NEXT}.p`, JSON.stringify({ group: 'g', expires: EXPIRES_NS }), { reply: 'in.standby' });
  await client.request('s.pin', 'm');
  await waitFor('its next message', () => pinned.received.length > 1);
  assert.equal(/Nats-Pin-Id: (\w+)/.exec(pinned.received[1]!.headers)?.[1], id);
  assert.equal(standby.received.length, 0);
  client.closeSubscriptions();
});

test('if ten clients on three servers create the same push consumer at once, exactly one succeeds', async () => {
  const clients = await Promise.all(
    Array.from({ length: 10 }, (_, at) => RawClient.connect(servers.nodes[at % 3]!.url)),
  );
  try {
    for (const deliver_group of [undefined, 'workers']) {
      const name = `push-${deliver_group}`;
      const answers = await Promise.all(
        clients.map(async (one, at) => {
          const deliver_subject = `to.${name}.${at}`;
          one.subscribe(deliver_subject, deliver_group);
          const config = { durable_name: name, ack_policy: 'explicit', deliver_subject, deliver_group };
          const body = JSON.stringify({ stream_name: 'S', config });
          const [answer] = await one.request(`$JS.API.CONSUMER.CREATE.S.${name}`, body);
          return JSON.parse(answer!.payload) as { readonly config?: object; readonly error?: { err_code: number } };
        }),
      );
      const accepted = answers.findIndex(({ error }) => error === undefined);
      assert.deepEqual(
        answers.map(({ error }) => error?.err_code),
        answers.map((_, at) => (at === accepted ? undefined : 10013)),
      );
      const { config } = await call<{ config: { deliver_subject: string } }>(`CONSUMER.INFO.S.${name}`);
      assert.equal(config.deliver_subject, `to.${name}.${accepted}`);
    }
  } finally {
    for (const one of clients) one.close();
  }
});

test('when a leader stops, the pull requests from other servers go on at the next one', async () => {
  await consumer('stop', { filter_subject: 's.stop' });
  // The server to which the test's client is connected must keep running.
  while ((await nodeOf('stop')) === servers.first) {
    await call('CONSUMER.LEADER.STEPDOWN.S.stop');
    await waitFor('another leader', async () => (await nodeOf('stop')) !== servers.first);
  }
  const waiting = await waits('stop', 'in.stop');
  const leader = await nodeOf('stop');
  await leader.kill('SIGTERM');
  await client.request('s.stop', 'm');
  const message = await waitFor('a message', () => waiting.received[0]);
  assert.equal(message.payload, 'm');
});
