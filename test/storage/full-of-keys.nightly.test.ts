/** A server whose small volume is filled by distinct subjects, so that a merge of its index needs much of the room. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { connect, type NatsConnection, type NatsError } from 'nats';
import { SPACE_POLL_MS } from '../../src/storage/time-limits.ts';
import { nextBeat } from '../harness/pace.ts';
import { PATIENT } from '../harness/patience.ts';
import { type Servers, withServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { SmallDisk } from './small-disk.ts';

const DISK_BYTES = 256 * 1024 * 1024;
const PADDING = 'k'.repeat(100);
const BATCH = 2000;
/** A refusal during a merge is brief. After this time, an idle node has also compacted its index. */
const FULL_FOR_MS = 8 * SPACE_POLL_MS;

/** Publishes new subjects until one is refused. Returns the last sequence that was acknowledged. */
async function fill(connection: NatsConnection, round: number): Promise<number> {
  const js = connection.jetstream(PATIENT);
  for (let at = 0, seq = 0; ; at++) {
    const subject = `keys.${round}.${at}.${PADDING}`;
    if (at % BATCH !== 0) connection.publish(subject, 'x');
    else {
      const ack = await js.publish(subject, 'x').catch((error: unknown) => {
        assert.equal((error as NatsError).api_error?.description, 'insufficient resources');
      });
      if (ack === undefined) return seq;
      seq = ack.seq;
    }
  }
}

async function fillToTheBrim({ first }: Servers): Promise<void> {
  const connection = await connect({ servers: first.url, reconnect: false });
  try {
    const { streams } = await connection.jetstreamManager(PATIENT);
    await streams.add({ name: 'KEYS', subjects: ['keys.>'] });
    let stored = 0;
    for (let round = 0, acceptedMs = performance.now(); performance.now() - acceptedMs < FULL_FOR_MS; round++) {
      const seq = await fill(connection, round);
      if (seq > 0) [stored, acceptedMs] = [seq, performance.now()];
      await nextBeat();
    }
    assert.ok(stored > 300_000, `the volume holds only ${stored} subjects`);
    assert.ok((await streams.purge('KEYS')).purged >= stored);
    await waitFor('publishes being accepted again', () => connection.jetstream(PATIENT).publish('keys.again'));
  } finally {
    await connection.close();
  }
}

test('a server that distinct subjects have filled keeps running, and has room again after a purge', async (t) => {
  const disk = SmallDisk.mount(DISK_BYTES);
  if (disk === undefined) {
    t.skip('needs root, to mount a small file system');
    return;
  }
  try {
    await withServers({ nodes: 1, storeRoot: disk.directory }, fillToTheBrim);
  } finally {
    disk.unmount();
  }
});
