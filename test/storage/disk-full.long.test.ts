/** A server on a file system that runs full: it refuses messages, keeps every acknowledged one, and recovers by itself. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { connect, type JetStreamClient, type JetStreamManager, type NatsConnection } from 'nats';
import { spaceMarks } from '../../src/storage/disk-space.ts';
import { startServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { SmallDisk } from './small-disk.ts';

/** Small volumes are as good as large ones. */
const DISK_BYTES = 200 * 1024 * 1024;
const { lowWaterBytes, reserveBytes } = spaceMarks(DISK_BYTES);
const STREAM = 'KEPT';
/** While the server stops no answer comes: what may meet that is repeated soon. */
const HASTY_TIMEOUT_MS = 500;
/** Long, because a test machine may be busy. */
const PATIENT_TIMEOUT_MS = 30_000;
const BODY = 'x'.repeat(1000);

/** The promises that the server has made. */
interface Promised {
  readonly stored: Set<number>;
  readonly deleted: Set<number>;
}

interface Client {
  readonly jsm: JetStreamManager;
  readonly js: JetStreamClient;
}

async function clientOf(connection: NatsConnection, timeoutMs: number): Promise<Client> {
  const options = { timeout: timeoutMs, checkAPI: false };
  return { jsm: await connection.jetstreamManager(options), js: connection.jetstream(options) };
}

async function publish({ js }: Client, { stored }: Promised): Promise<boolean> {
  try {
    stored.add((await js.publish('kept', BODY)).seq);
    return true;
  } catch {
    return false;
  }
}

/** Deletes the first message that is left. True if that was confirmed. */
async function deleteOne({ jsm }: Client, { stored, deleted }: Promised, erase = true): Promise<boolean> {
  const [seq] = stored;
  // Whatever comes of it: without an answer it may be gone or not.
  stored.delete(seq!);
  const done = await jsm.streams.deleteMessage(STREAM, seq!, erase).catch(() => false);
  if (done) deleted.add(seq!);
  return done;
}

/** Its connection is there again, too: what a client says while it has none may be lost. */
async function isBack({ jsm }: Client): Promise<void> {
  await waitFor('the stream being led', () => jsm.streams.info(STREAM));
}

async function checkPromises({ jsm }: Client, { stored, deleted }: Promised): Promise<void> {
  for (const seq of stored) assert.equal((await jsm.streams.getMessage(STREAM, { seq })).data.length, BODY.length);
  for (const seq of deleted)
    await assert.rejects(jsm.streams.getMessage(STREAM, { seq }), /no message found/, `${seq}`);
}

async function lifeOnAFullDisk(disk: SmallDisk): Promise<void> {
  const servers = await startServers({ nodes: 1, storeRoot: disk.directory });
  const node = servers.first;
  const connection = await connect({ servers: servers.urls, maxReconnectAttempts: -1, reconnectTimeWait: 50 });
  try {
    const client = await clientOf(connection, HASTY_TIMEOUT_MS);
    const patient = await clientOf(connection, PATIENT_TIMEOUT_MS);
    const promised: Promised = { stored: new Set(), deleted: new Set() };
    await patient.jsm.streams.add({ name: STREAM, subjects: ['kept'] });
    for (let count = 0; count < 300; count++) assert.ok(await publish(patient, promised));
    const reserve = await waitFor('the reserve', () => findReserve(disk));

    disk.fill(lowWaterBytes / 2);
    await waitFor('publishes being refused', async () => !(await publish(client, promised)));
    assert.ok(await deleteOne(patient, promised, false), 'deleting works where publishing is refused');
    disk.free();
    await waitFor('publishes being taken again', () => publish(client, promised));

    const pid = node.pid!;
    await waitFor('the index being written', () => isIndexed(disk));
    // A running server would give up its reserve while the disk is being filled, and the ballast would take that too.
    process.kill(pid, 'SIGSTOP');
    disk.fill(0);
    process.kill(pid, 'SIGCONT');
    await waitFor('publishes being refused', async () => !(await publish(client, promised)));
    for (let count = 0; count < 20; count++) assert.ok(await deleteOne(patient, promised), 'deleting still works');
    await checkPromises(patient, promised);
    assert.ok(process.kill(pid, 0), 'a write without room waits for some, and does not end the process');
    assert.ok(!existsSync(reserve), 'the reserve was given up for it');

    await node.kill('SIGKILL');
    node.start();
    await node.ready();
    await isBack(client);
    await checkPromises(patient, promised);
    disk.free();
    await waitFor('publishes being taken again', () => publish(client, promised));
    await node.kill('SIGKILL');
    node.start();
    await node.ready();
    await isBack(client);
    await checkPromises(patient, promised);
  } finally {
    await connection.close();
    await servers.stop();
  }
}

/** True if LevelDB was written after the batch log, so that no write to it is in flight. */
function isIndexed(disk: SmallDisk): boolean {
  const lastWriteMs = (folder: string): number => {
    const path = join(disk.directory, 'n1', 'jetstream', folder);
    return Math.max(...readdirSync(path).map((name) => statSync(join(path, name)).mtimeMs));
  };
  return lastWriteMs('db') > lastWriteMs('log');
}

function findReserve(disk: SmallDisk): string | undefined {
  const path = join(disk.directory, 'n1', 'jetstream', 'reserve');
  return existsSync(path) && statSync(path).size >= reserveBytes ? path : undefined;
}

test('a server on a full disk refuses publishes, serves all other requests, and keeps all that it promised', async (t) => {
  const disk = SmallDisk.mount(DISK_BYTES);
  if (disk === undefined) {
    t.skip('needs root, to mount a small file system');
    return;
  }
  try {
    await lifeOnAFullDisk(disk);
  } finally {
    disk.unmount();
  }
});
