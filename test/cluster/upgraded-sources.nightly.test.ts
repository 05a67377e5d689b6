/** Tests where sources start on a store of version 0.8. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { connect, type NatsConnection, type StreamInfo } from 'nats';
import { callApi } from '../harness/api-call.ts';
import { REPEATED } from '../harness/patience.ts';
import { executableOf } from '../harness/release-builds.ts';
import { findRelease, missingReleases } from '../harness/releases.ts';
import { MILLRACE, startServers, type ServerProcess } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

/** The last version whose sources had no start. */
const WITHOUT_STARTS = findRelease('0.8.0')!;
const RECONNECTING = { maxReconnectAttempts: -1, reconnectTimeWait: 100 };

/** Repeats the call until it succeeds. */
function call(connection: NatsConnection, subject: string, body?: object): Promise<StreamInfo> {
  return waitFor(subject, async () => {
    const answer = await callApi<StreamInfo & { error?: object }>(connection, subject, body, REPEATED);
    return answer.error === undefined && answer;
  });
}

async function publish(connection: NatsConnection, subject: string, ...payloads: readonly string[]): Promise<void> {
  const js = connection.jetstream(REPEATED);
  for (const msgID of payloads) await waitFor(`${msgID} is stored`, () => js.publish(subject, msgID, { msgID }));
}

/** Waits for the last of the expected payloads in the stream INTO, and compares all. */
async function assertContent(connection: NatsConnection, expected: readonly string[]): Promise<void> {
  const { streams } = await connection.jetstreamManager(REPEATED);
  const content = await waitFor(`${expected.at(-1)!} arrives`, async () => {
    const { first_seq: first, messages: length } = (await streams.info('INTO')).state;
    const read = async (_: unknown, at: number) => (await streams.getMessage('INTO', { seq: first + at })).string();
    const payloads = await Promise.all(Array.from({ length }, read));
    return payloads.includes(expected.at(-1)!) && payloads;
  });
  assert.deepEqual(content, expected);
}

/** Creates the origins A and B with an old message each, and INTO, which has lost its first message. */
async function createStreams(connection: NatsConnection): Promise<(...origins: string[]) => Promise<unknown>> {
  for (const name of ['A', 'B']) {
    await call(connection, `STREAM.CREATE.${name}`, { name });
    await publish(connection, name, `old ${name}`);
  }
  const config = { name: 'INTO', subjects: ['own'], duplicate_window: 1e8 };
  await call(connection, 'STREAM.CREATE.INTO', config);
  await publish(connection, 'own', 'purged', 'own');
  await call(connection, 'STREAM.PURGE.INTO', { keep: 1 });
  return (...origins) =>
    call(connection, 'STREAM.UPDATE.INTO', { ...config, sources: origins.map((name) => ({ name })) });
}

async function upgrade(node: ServerProcess): Promise<void> {
  await node.kill('SIGTERM');
  node.binary = MILLRACE;
  node.start();
  await node.ready();
}

describe('sources after an upgrade', { skip: missingReleases() }, () => {
  test('a source without a position fetches nothing old, and one that is added later fetches all', async () => {
    const servers = await startServers({ nodes: 1, binary: await executableOf(WITHOUT_STARTS) });
    const connection = await connect({ servers: servers.urls, ...RECONNECTING });
    try {
      const setSources = await createStreams(connection);
      await setSources('A');
      await upgrade(servers.first);
      await publish(connection, 'A', 'new A');
      await assertContent(connection, ['own', 'new A']);
      await setSources('A', 'B');
      await assertContent(connection, ['own', 'new A', 'old B']);
    } finally {
      await connection.close();
      await servers.stop('SIGKILL');
    }
  });
});
