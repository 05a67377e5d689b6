/** Tests direct gets through a node that has no replica of the stream. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { connect, type JetStreamManager, type Msg, type NatsConnection } from 'nats';
import { PATIENT } from '../harness/patience.ts';
import { startServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

describe('direct gets through a node without a replica', () => {
  let servers: Servers;
  let connection: NatsConnection;
  let jsm: JetStreamManager;

  before(async () => {
    servers = await startServers({ nodes: 3, oneProcess: true });
    const admin = await connect({ servers: servers.first.url });
    const manager = await waitFor('JetStream', () => admin.jetstreamManager(PATIENT));
    const config = { name: 'KEYS', subjects: ['keys.>'], allow_direct: true, num_replicas: 2 };
    await waitFor('the stream', () => manager.streams.add(config));
    const members = await waitFor('its members', async () => {
      const { leader, replicas = [] } = (await manager.streams.info('KEYS')).cluster ?? {};
      return leader !== undefined && replicas.length === 1 && [leader, replicas[0]!.name];
    });
    await admin.close();
    connection = await connect({ servers: servers.nodes.find(({ name }) => !members.includes(name))!.url });
    jsm = await connection.jetstreamManager(PATIENT);
  });

  after(async () => {
    await connection.close();
    await servers.stop();
  });

  const put = async (key: string, value: string): Promise<number> =>
    (
      await waitFor('a put', () =>
        connection.jetstream().publish(`keys.${key}`, value, { msgID: key + value.slice(0, 9) }),
      )
    ).seq;
  const get = (key: string): Promise<Msg> => connection.request(`$JS.API.DIRECT.GET.KEYS.keys.${key}`, '', PATIENT);
  const getSeq = (seq: number): Promise<Msg> =>
    connection.request('$JS.API.DIRECT.GET.KEYS', `{"seq":${seq}}`, PATIENT);
  const shown = (answer: Msg): string => (answer.headers?.code === 404 ? 'not found' : answer.string());

  test('each of many gets at once has its own answer, also beside missing and deleted messages', async () => {
    const keys = Array.from({ length: 300 }, (_, number) => `k${number}`);
    const seqs = await Promise.all(keys.map((key) => put(key, `value of ${key}`)));
    await jsm.streams.deleteMessage('KEYS', seqs[7]!, false);
    const expected = keys.map((key, at) => (at === 7 ? 'not found' : `value of ${key}`));
    const answers = await Promise.all([...keys.map(get), get('missing'), ...seqs.map(getSeq), getSeq(99_999)]);
    assert.deepEqual(answers.map(shown), [...expected, 'not found', ...expected, 'not found']);
    assert.equal(answers[0].headers?.get('Nats-Sequence'), String(seqs[0]));
  });

  test('a client reads its own writes, whichever replica answers', async () => {
    for (let round = 0; round < 20; round++) {
      await put('own', `round ${round}`);
      assert.equal(shown(await get('own')), `round ${round}`);
    }
  });

  test('gets whose answers are too large for one frame are all answered', async () => {
    const value = 'x'.repeat(300_000);
    await put('large', value);
    const answers = await Promise.all(Array.from({ length: 8 }, () => get('large')));
    assert.ok(answers.every((answer) => answer.string() === value));
  });
});
