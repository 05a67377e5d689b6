/**
 * Tests that gets through this version's nodes are never stale while the last release leads their bucket now and then.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, type NatsConnection } from 'nats';
import { PATIENT } from '../harness/patience.ts';
import { executableOf } from '../harness/release-builds.ts';
import { LAST_RELEASE, missingReleases } from '../harness/releases.ts';
import { MILLRACE, startServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

const ROUNDS = 4;
const GETS_PER_LEADER = 100;

test('no get is stale while the leadership moves between the versions', { skip: missingReleases() }, async (t) => {
  const servers = await startServers({ nodes: 4, binary: await executableOf(LAST_RELEASE) });
  const connections: NatsConnection[] = [];
  let isRunning = true;
  t.after(async () => {
    isRunning = false;
    await Promise.all(connections.map((connection) => connection.close()));
    await servers.stop();
  });
  const admin = await connect({ servers: servers.urls, maxReconnectAttempts: -1, reconnectTimeWait: 100 });
  connections.push(admin);
  const { streams } = await waitFor('JetStream', () => admin.jetstreamManager(PATIENT));
  const leader = async (): Promise<string | undefined> => (await streams.info('B')).cluster?.leader;
  const config = { name: 'B', subjects: ['b'], allow_direct: true, max_msgs_per_subject: 1, num_replicas: 3 };
  await waitFor('the stream', () => streams.add(config));
  const old = servers.byName(await waitFor('its leader', leader));
  // One of them has no replica.
  const upgraded = servers.nodes.filter((node) => node !== old);
  for (const node of upgraded) {
    await node.kill('SIGTERM');
    node.binary = MILLRACE;
    node.start();
    await node.ready();
  }
  const readers = await Promise.all(upgraded.map(({ url }) => connect({ servers: url })));
  connections.push(...readers);

  let [known, gets] = [0, 0];
  const stale: string[] = [];
  const get = async (reader: NatsConnection, subject: string, body: string): Promise<void> => {
    const least = known;
    const answer = await reader.request(subject, body).catch(() => undefined);
    const seq = Number(answer?.headers?.get('Nats-Sequence') ?? 0);
    if (seq === 0) return;
    if (seq < least) stale.push(`${seq} after ${least} through ${reader.getServer()}`);
    known = Math.max(known, seq);
    gets++;
  };
  const putThenGet = async (): Promise<void> => {
    while (isRunning) {
      const ack = await admin
        .jetstream()
        .publish('b')
        .catch(() => undefined);
      known = Math.max(known, ack?.seq ?? 0);
      await Promise.all(
        readers.flatMap((reader) => [
          get(reader, '$JS.API.DIRECT.GET.B.b', ''),
          get(reader, '$JS.API.DIRECT.GET.B', '{"last_by_subj":"b"}'),
        ]),
      );
    }
  };
  const running = putThenGet();
  for (let round = 0; round < 2 * ROUNDS; round++) {
    const isOldsTurn = round % 2 === 0;
    await waitFor('the other version leads', async () => {
      const name = await leader();
      if (name !== undefined && (name === old.name) === isOldsTurn) return true;
      const request = isOldsTurn ? JSON.stringify({ placement: { preferred: old.name } }) : '';
      await admin.request('$JS.API.STREAM.LEADER.STEPDOWN.B', request, PATIENT);
      return false;
    });
    const enough = gets + GETS_PER_LEADER;
    await waitFor('gets under that leader', () => gets >= enough);
  }
  isRunning = false;
  await running;
  assert.deepEqual(stale, []);
});
