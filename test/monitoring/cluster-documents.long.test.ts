/** Tests the monitoring documents of a real cluster, and the notices to clients when its servers come and go. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { call } from '../conformance/account-steps.ts';
import { type ServerProcess, type Servers, startServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { RawClient } from '../rig/raw-client.ts';

const CONFIG = `
lame_duck_grace_period: "20s"
accounts {
  APP {
    jetstream: enabled, users: [{ user: app, password: app }], mappings { a: b }
    exports: [{ service: help, accounts: [OTHER], response_type: stream }, { stream: "news.>" }]
  }
  OTHER { imports: [{ service: { account: APP, subject: help }, to: ask }, { stream: { account: APP, subject: "news.>" }, prefix: in }] }
}`;

type Row = Readonly<Record<string, unknown>>;
let servers: Servers;
let client: RawClient;

before(async () => {
  servers = await startServers({ nodes: 2, config: CONFIG, jetstream: 'limits { default_max_consumers: 2 }' });
  client = await RawClient.connect(servers.first.url.replace('://', '://app:app@'));
});

after(async () => {
  client.close();
  await servers.stop('SIGKILL');
});

async function read<T = Row>(path: string, server: ServerProcess = servers.first): Promise<T> {
  return (await (await fetch(`http://127.0.0.1:${server.monitorPort}${path}`)).json()) as T;
}

test('/routez lists the subscriptions of the other node, and /subsz counts them', async () => {
  const other = servers.nodes[1]!;
  const count = async (): Promise<unknown> => (await read('/subsz?acc=APP', other))['num_subscriptions'];
  const listed = async (): Promise<Row[]> =>
    (await read<{ routes: { subscriptions_list_detail?: Row[] }[] }>('/routez?subs=detail', other)).routes.flatMap(
      (route) => route.subscriptions_list_detail ?? [],
    );
  client.subscribe('far.away');
  const found = await waitFor('the subscription', async () =>
    (await listed()).find(({ subject }) => subject === 'far.away'),
  );
  assert.equal(found['account'], 'APP');
  const own = (await read('/subsz?acc=APP&subs=1', other))['total'];
  assert.ok(Number(await count()) >= Number(own) + (await listed()).filter(({ account }) => account === 'APP').length);
});

interface StreamDetail {
  readonly stream_raft_group?: string;
  readonly consumer_raft_groups?: readonly { readonly raft_group: string }[];
  readonly consumer_detail?: readonly { readonly num_pending: number }[];
  readonly state: { readonly messages: number };
}

test('/jsz names a group for each stream and consumer, and only leaders report a backlog', async () => {
  for (const [name, replicas] of Object.entries({ BOTH: 2, A: 1, B: 1 })) {
    await call(client, `$JS.API.STREAM.CREATE.${name}`, { name, num_replicas: replicas });
  }
  const create = (name: string): Promise<Row> =>
    call(client, `$JS.API.CONSUMER.CREATE.BOTH.${name}`, { stream_name: 'BOTH', config: { durable_name: name } });
  await create('one');
  await create('two');
  assert.equal(((await create('beyond-default_max_consumers'))['error'] as Row)['err_code'], 10026);
  await call(client, 'BOTH', { order: 1 });
  const streams = await waitFor('both replicas have the message', async () => {
    const path = '/jsz?acc=APP&consumers=1&raft=1';
    const documents = servers.nodes.map((node) =>
      read<{ account_details: { stream_detail: StreamDetail[] }[] }>(path, node),
    );
    const all = (await Promise.all(documents)).flatMap(({ account_details }) => account_details[0]!.stream_detail);
    return all.length === 4 && all.filter(({ state }) => state.messages === 1).length === 2 && all;
  });
  const distinct = (names: readonly (string | undefined)[]): number => new Set(names.filter(Boolean)).size;
  assert.equal(distinct(streams.map((stream) => stream.stream_raft_group)), 3);
  assert.equal(
    distinct(streams.flatMap((stream) => stream.consumer_raft_groups ?? []).map((group) => group.raft_group)),
    2,
  );
  const pending = streams.flatMap((stream) => stream.consumer_detail ?? []).map((consumer) => consumer.num_pending);
  assert.deepEqual(pending.sort(), [0, 0, 1, 1]);
});

test('/routez has the id of the other server and a measured round trip', async () => {
  const { server_id: id } = await read('/varz', servers.nodes[1]);
  const route = await waitFor('the route was measured', async () => {
    const { routes } = await read<{ routes: Row[] }>('/routez');
    return routes.find((each) => each['remote_id'] === id);
  });
  assert.match(String(route['rtt']), /^[1-9][\d.]*[µm]?s$/);
  assert.ok(Date.parse(String(route['start'])) > Date.parse(String((await read('/varz'))['start'])));
});

test('the start of the server and of a connection is the same in every answer', async () => {
  const starts = new Set<string>();
  for (let i = 0; i < 5; i++) {
    const { connections } = await read<{ connections: Row[] }>('/connz');
    starts.add(JSON.stringify([(await read('/varz'))['start'], connections[0]!['start']]));
  }
  assert.equal(starts.size, 1);
});

test('/accountz shows exports, imports and mappings', async () => {
  const detail = async (account: string): Promise<Row> =>
    (await read(`/accountz?acc=${account}`))['account_detail'] as Row;
  const { exports, mappings } = await detail('APP');
  assert.deepEqual(mappings, { a: [{ subject: 'b', weight: 100 }] });
  assert.deepEqual(exports, [
    { subject: 'help', type: 'service', response_type: 'Streamed', approved_accounts: ['OTHER'] },
    { subject: 'news.>', type: 'stream' },
  ]);
  const common = { account: 'APP', invalid: false, share: false, tracking: false };
  assert.deepEqual((await detail('OTHER'))['imports'], [
    { ...common, subject: 'help', to: 'ask', local_subject: 'ask', type: 'service' },
    { ...common, subject: 'news.>', local_subject: 'in.news.>', type: 'stream' },
  ]);
});

test('CONNZ with filter_subject lists the clients that would get such messages', async () => {
  client.subscribe('orders.*');
  const listed = async (filter: string): Promise<unknown> => {
    const request = { server_name: 'n1', filter_subject: filter };
    return ((await call(client, '$SYS.REQ.SERVER.PING.CONNZ', request))['data'] as Row)['num_connections'];
  };
  assert.deepEqual([await listed('orders.new'), await listed('orders.>'), await listed('other')], [1, 1, 0]);
});

test('clients get one INFO for each server that goes or comes, and a second SIGUSR2 changes nothing', async () => {
  const client = await RawClient.connect(servers.first.url, { user: 'app', pass: 'app', protocol: 1 });
  const { infos } = client;
  try {
    await client.flush();
    infos.length = 0;
    const second = servers.nodes[1]!;
    await second.kill('SIGKILL');
    await waitFor('an INFO', () => infos.length > 0);
    second.start();
    await second.ready();
    await waitFor('a second INFO', () => infos.length > 1);
    await client.flush();
    assert.deepEqual(
      infos.map(({ connect_urls: urls }) => urls?.length),
      [1, 2],
    );

    const signals = async (): Promise<number> => (await servers.first.log()).split('user defined signal 2').length - 1;
    process.kill(servers.first.pid!, 'SIGUSR2');
    await waitFor('the INFO about lame duck mode', () => infos.at(-1)?.ldm);
    await waitFor('the other node no longer advertises the draining one', async () => {
      const { connect_urls: urls } = await second.document<{ connect_urls: string[] }>('/varz');
      return urls.length === 1;
    });
    process.kill(servers.first.pid!, 'SIGUSR2');
    await waitFor('the second signal is handled', async () => (await signals()) === 2);
    await client.flush();
  } finally {
    client.close();
  }
});
