/**
 * Tests a cluster in which the disk of one node is nearly full: its streams get other leaders, and no publish is
 * refused meanwhile.
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { connect } from 'nats';
import { spaceMarks } from '../../src/storage/disk-space.ts';
import { startServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { SmallDisk } from '../storage/small-disk.ts';

const DISK_BYTES = 200 * 1024 * 1024;
const PATIENCE_MS = 30_000;

async function publishWhileFull(disk: SmallDisk): Promise<void> {
  const elsewhere = mkdtempSync(join(tmpdir(), 'millrace-roomy-'));
  for (const node of ['n2', 'n3']) {
    mkdirSync(join(elsewhere, node));
    symlinkSync(join(elsewhere, node), join(disk.directory, node));
  }
  const servers = await startServers({ nodes: 3, storeRoot: disk.directory });
  const connection = await connect({ servers: servers.urls });
  try {
    const jsm = await connection.jetstreamManager({ timeout: PATIENCE_MS });
    const js = connection.jetstream({ timeout: PATIENCE_MS });
    const leader = async (): Promise<string | undefined> => (await jsm.streams.info('S')).cluster?.leader;
    await jsm.streams.add({ name: 'S', subjects: ['s'], num_replicas: 3 });
    await waitFor('n1 leading the stream', async () => {
      if ((await leader()) === 'n1') return true;
      const request = JSON.stringify({ placement: { preferred: 'n1' } });
      await connection.request('$JS.API.STREAM.LEADER.STEPDOWN.S', request, { timeout: PATIENCE_MS });
      return false;
    });
    disk.fill(spaceMarks(DISK_BYTES).lowWaterBytes / 2);
    // Every publish must succeed, whenever the node notices that its disk is nearly full.
    let count = 0;
    await waitFor('the stream leaving the full node', async () => {
      assert.equal((await js.publish('s', 'x')).seq, ++count);
      return (await leader()) !== 'n1';
    });
    assert.equal((await js.publish('s', 'x')).seq, ++count);
  } finally {
    await connection.close();
    await servers.stop();
    rmSync(elsewhere, { recursive: true });
  }
}

test("a node whose disk is nearly full gives up a stream's leadership before it has to refuse a publish", async (t) => {
  const disk = SmallDisk.mount(DISK_BYTES);
  if (disk === undefined) {
    t.skip('needs root, to mount a small file system');
    return;
  }
  try {
    await publishWhileFull(disk);
  } finally {
    disk.unmount();
  }
});
