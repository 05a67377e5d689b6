/** Limits in the claims of an account that concern a whole cluster: tiers of storage, and the number of clients. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { createAccount, type KeyPair } from '@nats-io/nkeys';
import { connect, jwtAuthenticator, type NatsConnection } from '@nats-io/transport-node';
import { createTestUser, TestOperator } from '../harness/operator.ts';
import { PATIENT } from '../harness/patience.ts';
import { startServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

const operator = new TestOperator();
const [tiered, crowded] = [createAccount(), createAccount()];
const TIERS = {
  R1: { disk_storage: 10_000, streams: 2, consumer: -1, max_ack_pending: 5 },
  R3: { disk_storage: 20_000, streams: -1, consumer: 1, max_bytes_required: true },
};
const connections: NatsConnection[] = [];
let servers: Servers;

before(async () => {
  const limits = { mem_storage: 0, disk_storage: 0, streams: 0, consumer: 0, tiered_limits: TIERS };
  const config = await operator.config({
    [tiered.getPublicKey()]: await operator.account('TIERED', tiered, { limits }),
    [crowded.getPublicKey()]: await operator.account('CROWDED', crowded, { limits: { conn: 3 } }),
  });
  servers = await startServers({ nodes: 3, config });
});

after(async () => {
  await Promise.all(connections.map((connection) => connection.close()));
  await servers.stop('SIGKILL');
});

async function login(account: KeyPair, node: number): Promise<NatsConnection> {
  const { jwt, key } = await createTestUser(account);
  const authenticator = jwtAuthenticator(jwt, key.getSeed());
  const connection = await connect({
    servers: servers.urls[node]!,
    authenticator,
    reconnect: false,
    noRandomize: true,
  });
  connections.push(connection);
  return connection;
}

interface Answer {
  readonly error?: { readonly err_code: number };
  readonly config?: { readonly max_ack_pending: number };
  readonly limits?: { readonly max_storage: number };
  readonly tiers?: Readonly<
    Record<string, Answer & { readonly streams: number; readonly consumers: number; readonly storage: number }>
  >;
}

test('each tier has its own streams, reservations, rules and storage', async () => {
  const client = await login(tiered, 0);
  const ask = async (subject: string, body: object | string = ''): Promise<Answer> =>
    (await client.request(subject, typeof body === 'string' ? body : JSON.stringify(body), PATIENT)).json();
  const refusal = async (call: string, name: string, config: object): Promise<number | undefined> =>
    (await ask(`$JS.API.STREAM.${call}.${name}`, { name, ...config })).error?.err_code;

  assert.equal(await refusal('CREATE', 'TWO', { num_replicas: 2 }), 10120);
  assert.equal(await refusal('CREATE', 'ONE', { max_bytes: 10_001 }), 10047);
  assert.equal(await refusal('CREATE', 'ONE', { max_bytes: 6000 }), undefined);
  assert.equal(await refusal('CREATE', 'FREE', { max_bytes: 6000 }), 10047);
  assert.equal(await refusal('CREATE', 'FREE', {}), undefined);
  assert.equal(await refusal('CREATE', 'THIRD', {}), 10027);
  assert.equal(await refusal('CREATE', 'THREE', { num_replicas: 3 }), 10113);
  assert.equal(await refusal('CREATE', 'THREE', { num_replicas: 3, max_bytes: 20_001 }), 10047);
  assert.equal(await refusal('CREATE', 'THREE', { num_replicas: 3, max_bytes: 15_000 }), undefined);
  assert.equal(await refusal('UPDATE', 'ONE', { num_replicas: 3, max_bytes: 6000 }), 10047);
  assert.equal(await refusal('UPDATE', 'THREE', { num_replicas: 1, max_bytes: 100 }), 10027);
  const durable = { stream_name: 'ONE', config: { durable_name: 'c', ack_policy: 'explicit' } };
  assert.equal((await ask('$JS.API.CONSUMER.CREATE.ONE.c', durable)).config?.max_ack_pending, 5);

  const consumerRefusal = async (name: string, replicas: number): Promise<number | undefined> => {
    const body = { stream_name: 'THREE', config: { durable_name: name, num_replicas: replicas } };
    return (await ask(`$JS.API.CONSUMER.CREATE.THREE.${name}`, body)).error?.err_code;
  };
  assert.equal(await consumerRefusal('single', 1), undefined);
  const atOnce = await Promise.all(['a', 'b', 'c', 'd'].map((name) => consumerRefusal(name, 3)));
  assert.deepEqual(atOnce.sort(), [10026, 10026, 10026, undefined]);
  assert.equal(await consumerRefusal('second', 3), 10026);
  assert.equal(await consumerRefusal('another', 1), undefined);

  assert.equal((await ask('THREE', 'x'.repeat(14_000))).error, undefined);
  assert.equal((await ask('FREE', 'x'.repeat(9000))).error, undefined);
  assert.equal((await ask('FREE', 'x'.repeat(2000))).error?.err_code, 10002);
  const { limits, tiers = {} } = await waitFor('all replicas report their bytes', async () => {
    const info = await ask('$JS.API.INFO');
    return info.tiers?.['R3']?.storage === 3 * 14_035 && info.tiers['R1']?.storage === 9034 ? info : undefined;
  });
  assert.equal(limits?.max_storage, 0);
  assert.deepEqual(
    Object.entries(tiers).map(([name, tier]) => [name, tier.streams, tier.consumers, tier.limits?.max_storage]),
    [
      ['R1', 2, 3, 10_000],
      ['R3', 1, 1, 20_000],
    ],
  );

  // The tier is filled to its last byte, and a purge makes room at once, although other nodes report only at intervals.
  assert.equal(await refusal('UPDATE', 'THREE', { num_replicas: 3, max_bytes: 20_000, discard: 'new' }), undefined);
  await ask('$JS.API.STREAM.PURGE.THREE');
  for (let sent = 0; sent < 20; sent++)
    assert.equal((await ask('THREE', 'x'.repeat(965))).error, undefined, String(sent));
});

test('the connection limit counts the clients of all nodes, and a lower one disconnects the newest', async () => {
  const tooMany = /maximum account active connections exceeded/i;
  const clients = [await login(crowded, 2), await login(crowded, 0), await login(crowded, 1)];
  // A node that has not heard of the others yet lets the client in, and disconnects it then.
  const fourth = await login(crowded, 0).then((connection) => connection.closed(), String);
  assert.match(String(fourth), tooMany);

  const system = await login(operator.system, 0);
  const lowered = await operator.account('CROWDED', crowded, { limits: { conn: 1 } });
  system.publish(`$SYS.REQ.ACCOUNT.${crowded.getPublicKey()}.CLAIMS.UPDATE`, lowered);
  for (const client of clients.slice(1)) assert.match(String(await client.closed()), tooMany);
  await clients[0]!.flush();

  await clients[0]!.close();
  await waitFor('the place of a client that left is free on another node', () =>
    login(crowded, 1).catch(() => undefined),
  );
});
