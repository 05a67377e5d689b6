/** Times `server check` on a cluster with 1,000 work queues and 10,000 consumers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '@nats-io/transport-node';
import { commandLine, shellWords } from './command-line.ts';

const ACCOUNTS = `accounts {
  SYS: { users: [{ user: admin, password: secret }] }
  SHOP: { jetstream: enabled, users: [{ user: shop, password: shop }] }
}
system_account: SYS
no_auth_user: shop`;
const STREAMS = 1000;
const CONSUMERS_EACH = 10;
const CREATED_AT_ONCE = 10;
const MAX_MS = 5000;

const millrace = commandLine({ nodes: 3, config: ACCOUNTS });

test('server check takes under five seconds, for an account and for the system login', async (t) => {
  await using connection = await connect({ servers: millrace.url.split(',') });
  const request = async (subject: string, body: object): Promise<void> => {
    const answer = await connection.request(subject, JSON.stringify(body), { timeout: 60_000 });
    // A busy machine may cause an election.
    if (answer.string().includes('"err_code":10008')) return request(subject, body);
    assert.doesNotMatch(answer.string(), /"error"/);
  };
  const create = async (name: string): Promise<void> => {
    const stream = { name, subjects: [`${name}.*`], retention: 'workqueue', num_replicas: 3 };
    await request(`$JS.API.STREAM.CREATE.${name}`, stream);
    const consumers = Array.from({ length: CONSUMERS_EACH }, (_, at) => {
      const config = { durable_name: `c${at}`, ack_policy: 'explicit', filter_subject: `${name}.${at}` };
      return request(`$JS.API.CONSUMER.CREATE.${name}.c${at}`, { stream_name: name, config });
    });
    await Promise.all(consumers);
    await request(`${name}.unread`, {});
  };
  for (let first = 0; first < STREAMS; first += CREATED_AT_ONCE)
    await Promise.all(Array.from({ length: CREATED_AT_ONCE }, (_, at) => create(`S${first + at}`)));

  const times: number[] = [];
  for (const login of ['--user shop --password shop', '--user admin --password secret']) {
    const begin = performance.now();
    const { stdout } = await millrace.run(shellWords(`server check ${login}`));
    const tookMs = Math.round(performance.now() - begin);
    t.diagnostic(`${login}: ${tookMs} ms`);
    assert.match(stdout, /1 job without a consumer/);
    times.push(tookMs);
  }
  assert.ok(Math.max(...times) < MAX_MS, `${times.join(' and ')} ms`);
});
