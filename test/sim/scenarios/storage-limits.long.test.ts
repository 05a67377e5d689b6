/** Tests that each limit of bytes refuses the first message that doesn't fit, none before it, and no removal. */
import assert from 'node:assert/strict';
import { USAGE_REFRESH_MS } from '../../../src/jetstream/time-limits.ts';
import { SPACE_POLL_MS } from '../../../src/storage/time-limits.ts';
import type { Client } from '../clients/client.ts';
import { addConsumer, api, outcomeOf } from '../clients/jetstream.ts';
import type { Message } from '../clients/message-reader.ts';
import { createStream, restart, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

/** The limits have room for so many messages with their overhead, and a little more. */
const ROOM = 12;
const PAYLOAD = 'x'.repeat(10_000);
const LIMIT_BYTES = (ROOM + 0.5) * PAYLOAD.length;
/** Free space below the low-water mark. */
const LOW_BYTES = 20 * 2 ** 20;
const ACCOUNT_RESOURCES_EXCEEDED = 10_002;
const INSUFFICIENT_RESOURCES = 10_023;

const accountWith = (jetstream: string): string =>
  `OTHER { users: [{ user: other, password: secret }], jetstream ${jetstream} }`;

/** Publishes until a message is refused, or `most` are stored. Returns their number, and the code of the refusal. */
async function fill({ world }: Stage, client: Client, stream: string, most = 2 * ROOM): Promise<unknown[]> {
  await world.sleep(2 * USAGE_REFRESH_MS);
  for (let stored = 0; stored < most; stored++) {
    const outcome = outcomeOf(await client.request(stream, PAYLOAD));
    if (outcome.kind !== 'done') return [stored, outcome.kind === 'refused' && outcome.error?.err_code];
  }
  return [most];
}

for (const storage of ['file', 'memory']) {
  const accounts = accountWith(`{ ${storage === 'file' ? 'max_file' : 'max_mem'}: ${LIMIT_BYTES} }`);
  scenario(
    `an account's ${storage} limit counts all its replicas, and nothing else`,
    { nodes: 3, accounts },
    async (stage) => {
      const { world, random, operator } = stage;
      const [client, taken] = [stage.client('other', { user: 'other' }), random.integer(1, 4)];
      await createStream(stage, 'FOREIGN', { storage, num_replicas: 3 });
      await createStream(stage, 'FREE', { storage: storage === 'file' ? 'memory' : 'file' }, client);
      await createStream(stage, 'THREE', { storage, num_replicas: 3 }, client);
      await createStream(stage, 'ONE', { storage }, client);
      assert.deepEqual(await fill(stage, operator.admin, 'FOREIGN'), [2 * ROOM]);
      assert.deepEqual(await fill(stage, client, 'FREE'), [2 * ROOM]);
      assert.deepEqual(await fill(stage, client, 'THREE', taken), [taken]);
      await restart(stage, [random.pick(world.nodes)]);
      assert.deepEqual(await fill(stage, client, 'ONE'), [ROOM - 3 * taken, ACCOUNT_RESOURCES_EXCEEDED]);
      assert.ok(await api(client, `STREAM.${random.pick(['DELETE', 'PURGE'])}.ONE`));
      assert.deepEqual(await fill(stage, client, 'THREE'), [ROOM / 3 - taken, ACCOUNT_RESOURCES_EXCEEDED]);
      for (const node of world.nodes) node.reload((config) => config.replace(`${LIMIT_BYTES}`, `${2 * LIMIT_BYTES}`));
      assert.deepEqual(await fill(stage, client, 'THREE'), [ROOM / 3, ACCOUNT_RESOURCES_EXCEEDED]);
    },
  );

  const limited = { nodes: 1, accounts: accountWith(': enabled'), jetstream: `max_${storage}_store: ${LIMIT_BYTES}` };
  scenario(`a server's ${storage} limit counts the streams of all accounts`, limited, async (stage) => {
    const { admin } = stage.operator;
    const [client, taken] = [stage.client('other', { user: 'other' }), stage.random.integer(1, ROOM)];
    await createStream(stage, 'FIRST', { storage });
    await createStream(stage, 'SECOND', { storage }, client);
    assert.deepEqual(await fill(stage, admin, 'FIRST', taken), [taken]);
    assert.deepEqual(await fill(stage, client, 'SECOND'), [ROOM - taken, INSUFFICIENT_RESOURCES]);
    assert.ok(await api(admin, 'STREAM.DELETE.FIRST'));
    assert.deepEqual(await fill(stage, client, 'SECOND'), [taken, INSUFFICIENT_RESOURCES]);
  });
}

scenario(
  'a limit that a reload adds counts other nodes, and messages on their way to the disk',
  { nodes: 3, accounts: accountWith('{ max_file: -1 }') },
  async (stage) => {
    const { world } = stage;
    const client = stage.client('other', { user: 'other' });
    await createStream(stage, 'THREE', { num_replicas: 3 }, client);
    await createStream(stage, 'ONE', {}, client);
    assert.deepEqual(await fill(stage, client, 'THREE', 2), [2]);
    for (const node of world.nodes) {
      node.reload((config) => config.replace('max_file: -1', `max_file: ${LIMIT_BYTES}`));
      node.volume.syncMs = 100;
    }
    await world.sleep(2 * USAGE_REFRESH_MS);
    const publishes = Array.from({ length: ROOM }, (_, at) =>
      world.sleep(at).then(() => client.request('ONE', PAYLOAD)),
    );
    const stored = (await Promise.all(publishes)).filter((answer) => outcomeOf(answer).kind === 'done');
    assert.equal(stored.length, ROOM - 3 * 2);
  },
);

for (const storage of ['file', 'memory']) {
  const limits = {
    account: { accounts: accountWith(`{ ${storage === 'file' ? 'max_file' : 'max_mem'}: ${3 * LIMIT_BYTES} }`) },
    server: { accounts: accountWith(': enabled'), jetstream: `max_${storage}_store: ${LIMIT_BYTES}` },
  };
  for (const [limit, options] of Object.entries(limits)) {
    scenario(
      `at the ${storage} limit of the ${limit}, each node replaces values and purges keys`,
      { nodes: 3, ...options },
      async (stage) => {
        const clients = stage.world.nodes.map((node) => stage.client('other', { user: 'other', node, stays: true }));
        const bucket = { subjects: ['KEYS.*'], discard: 'new', max_msgs_per_subject: 1, allow_rollup_hdrs: true };
        await createStream(stage, 'KEYS', { ...bucket, storage, num_replicas: 3 }, clients[0]);
        const write = async (at: number, payload: string, headers = {}): Promise<unknown> => {
          const outcome = outcomeOf(await clients[at % clients.length]!.request(`KEYS.${at}`, payload, { headers }));
          return outcome.kind === 'refused' ? outcome.error?.err_code : outcome.kind;
        };
        const full = limit === 'account' ? ACCOUNT_RESOURCES_EXCEEDED : INSUFFICIENT_RESOURCES;
        for (let at = 0; at < ROOM; at++) assert.equal(await write(at, PAYLOAD), 'done');
        await stage.world.sleep(2 * USAGE_REFRESH_MS);
        assert.equal(await write(ROOM, PAYLOAD), full);
        for (const at of clients.keys()) {
          assert.equal(await write(at, PAYLOAD.repeat(2)), full);
          assert.equal(await write(at, PAYLOAD), 'done');
        }
        await restart(stage, [stage.random.pick(stage.world.nodes)]);
        await stage.eventually(
          'a rollup is stored',
          async () => (await write(0, PAYLOAD.slice(100), { 'Nats-Rollup': 'sub' })) === 'done',
        );
        assert.equal(await write(1, '', { 'Nats-Rollup': 'sub' }), 'done');
        await stage.eventually('a new key has room', async () => (await write(ROOM, PAYLOAD)) === 'done');
      },
    );
  }
}

scenario(
  'on an almost full disk a rollup is refused, and a purge of its subject works',
  { nodes: 1 },
  async (stage) => {
    const { admin } = stage.operator;
    const { volume } = stage.world.nodes[0]!;
    await createStream(stage, 'KEYS', { allow_rollup_hdrs: true });
    assert.deepEqual(await fill(stage, admin, 'KEYS', 2), [2]);
    volume.foreignBytes = volume.freeBytes - LOW_BYTES;
    await stage.world.sleep(2 * SPACE_POLL_MS);
    const outcome = outcomeOf(await admin.request('KEYS', '', { headers: { 'Nats-Rollup': 'sub' } }));
    assert.equal(outcome.kind === 'refused' && outcome.error?.err_code, INSUFFICIENT_RESOURCES);
    assert.equal((await api<{ purged: number }>(admin, 'STREAM.PURGE.KEYS', { filter: 'KEYS' }))?.purged, 2);
  },
);

scenario(
  'a full account accepts a fast batch that no consumer needs, and refuses one that a consumer needs',
  { nodes: 3, accounts: accountWith(`{ max_file: ${LIMIT_BYTES} }`) },
  async (stage) => {
    const client = stage.client('other', { user: 'other' });
    const config = { subjects: ['EVENTS.*'], retention: 'interest', allow_rollup_hdrs: true, allow_batched: true };
    await createStream(stage, 'EVENTS', { ...config, num_replicas: 3 }, client);
    assert.ok(await addConsumer(client, 'EVENTS.C', { filter_subject: 'EVENTS.wanted' }));
    await createStream(stage, 'FILLER', {}, client);
    assert.deepEqual(await fill(stage, client, 'FILLER'), [ROOM, ACCOUNT_RESOURCES_EXCEEDED]);
    await stage.world.sleep(2 * USAGE_REFRESH_MS);
    const publishBatch = async (topic: string): Promise<unknown> => {
      // The batch's only message commits it. Answers with a type are flow control.
      const reply = `_INBOX.${topic}.1.fail.1.2.$FI`;
      const answer = await new Promise<Message>((resolve) => {
        client.subscribe(reply, (message) => {
          if (!message.payload.includes('"type"')) resolve(message);
        });
        client.publish(`EVENTS.${topic}`, PAYLOAD, { reply });
      });
      const outcome = outcomeOf(answer);
      return outcome.kind === 'refused' ? outcome.error?.err_code : outcome.kind;
    };
    assert.equal(await publishBatch('wanted'), ACCOUNT_RESOURCES_EXCEEDED);
    assert.equal(await publishBatch('other'), 'done');
  },
);
