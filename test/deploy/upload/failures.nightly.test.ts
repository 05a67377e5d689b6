/** Tests the chart's backup job when its upload is refused, cut off, or meets another job. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, renameSync } from 'node:fs';
import { createServer, request, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { Relay } from '../../../src/base/platform/relay.ts';
import { freePorts } from '../../harness/free-ports.ts';
import { waitFor } from '../../harness/wait-for.ts';
import { IS_CONFINED } from './backup-pod.ts';
import { Installation } from './installation.ts';
import { needsRestic as skip, ObjectStorage, repositoryAt } from './object-storage.ts';

const CHECK = 'millrace server restore /backup --dry-run';

/** Starts a release that has uploaded one snapshot. */
async function afterFirstUpload(t: TestContext): Promise<{ storage: ObjectStorage; release: Installation }> {
  const storage = await ObjectStorage.start(t);
  const release = await Installation.start(t, storage);
  await release.fill('ORDERS');
  await release.pod().ends(0);
  return { storage, release };
}

function finishedRuns({ volume }: Installation): number {
  return readdirSync(join(volume, 'ORDERS')).filter((file) => file.startsWith('run-')).length;
}

/** Starts a job, and holds its connections to the storage in the middle of the upload. */
async function stalledUpload(t: TestContext, storage: ObjectStorage, release: Installation) {
  await release.fill('ORDERS', { bytes: 100_000 });
  const relay = await Relay.to(storage.port, { bytesPerSecond: 500_000 });
  t.after(() => {
    relay.close();
  });
  const pod = release.pod({ env: { RESTIC_REPOSITORY: repositoryAt(relay.port) } });
  await waitFor('a part of the upload', () => relay.forwardedBytes > 200_000);
  relay.hold();
  return { pod, relay };
}

test(
  'a job that cannot open the repository backs up, says why it fails, and changes nothing there',
  { skip },
  async (t) => {
    const { storage, release } = await afterFirstUpload(t);
    const closed = repositoryAt((await freePorts(1))[0]!);
    const cases = [
      [{ RESTIC_PASSWORD: 'another' }, /RESTIC_PASSWORD is not the password of this repository/],
      [{ RESTIC_PASSWORD: '' }, /RESTIC_PASSWORD is not set/],
      [{ AWS_SECRET_ACCESS_KEY: 'another', UPLOAD_TIMEOUT: '3' }, /could not be opened/],
      [{ RESTIC_REPOSITORY: closed, UPLOAD_TIMEOUT: '3' }, /could not be opened/],
    ] as const;
    const objects = storage.objects();
    for (const [env, reason] of cases) assert.match(await release.pod({ env }).ends(1), reason);
    assert.deepEqual(storage.objects(), objects);
    assert.equal(finishedRuns(release), 1 + cases.length);
    await release.sh(CHECK).ends(0);
  },
);

test('a repository that has lost its configuration is not created again', { skip }, async (t) => {
  const { storage, release } = await afterFirstUpload(t);
  // A server that has not cached the repository's files.
  const damaged = await ObjectStorage.start(t);
  renameSync(join(storage.folder, 'config'), join(storage.folder, 'former'));
  renameSync(storage.folder, damaged.folder);
  const objects = damaged.objects();
  assert.match(await release.pod({ env: damaged.env }).ends(1), /could not create the repository/);
  assert.deepEqual(damaged.objects(), objects);
});

test(
  'a job creates no bucket, and completes a creation that was killed if it can open its key',
  { skip },
  async (t) => {
    const { storage, release } = await afterFirstUpload(t);
    const begun = await ObjectStorage.start(t);
    mkdirSync(begun.folder);
    renameSync(join(storage.folder, 'keys'), join(begun.folder, 'keys'));
    // Without a region, restic asks the bucket for it, and so notices by itself.
    const mistyped = {
      RESTIC_REPOSITORY: repositoryAt(begun.port).replace('/backups/', '/mistyped/'),
      AWS_DEFAULT_REGION: 'us-east-1',
    };
    assert.match(await release.pod({ env: mistyped }).ends(1), /the bucket does not exist/);
    assert.ok(!existsSync(join(begun.folder, '..', '..', 'mistyped')));
    const log = await release.pod({ env: { ...begun.env, RESTIC_PASSWORD: 'another' } }).ends(1);
    const [key] = begun.objects('keys');
    assert.match(log, new RegExp(`backups/millrace/keys/${key!}\\n.*doesn't open the key\\n.*delete the key`));
    await release.pod({ env: begun.env }).ends(0);
    assert.deepEqual(begun.objects('keys'), [key]);
    assert.equal((await begun.ids()).length, 1);
  },
);

test('a killed upload leaves no snapshot, and its lock does not fail the next job', { skip }, async (t) => {
  const { storage, release } = await afterFirstUpload(t);
  const ids = await storage.ids();
  const { pod, relay } = await stalledUpload(t, storage, release);
  await pod.kill();
  relay.close();
  assert.deepEqual([await storage.ids(), storage.objects('locks').length], [ids, 1]);
  await release.sh(CHECK).ends(0);
  const log = await release.pod().ends(0);
  if (IS_CONFINED) assert.match(log, /a later job will delete old snapshots/);
  assert.equal((await storage.ids()).length, 2);
  await storage.restic('check', '--read-data', '--no-lock');
});

test('a pod that is told to stop during its upload fails, and leaves no lock', { skip }, async (t) => {
  const { storage, release } = await afterFirstUpload(t);
  const { pod, relay } = await stalledUpload(t, storage, release);
  pod.terminate();
  await pod.logged('signal terminated');
  relay.release();
  await pod.ends(143);
  assert.deepEqual([(await storage.ids()).length, storage.objects('locks')], [1, []]);
});

test('a job waits for an exclusive lock, and removes it once it is stale', { skip }, async (t) => {
  const { storage, release } = await afterFirstUpload(t);
  await release.fill('ORDERS', { bytes: 100_000 });
  await release.pod().ends(0);
  const holder = release.pod({ words: ['restic', 'check', '--read-data', '--limit-download', '4'] });
  await holder.logged('load indexes');
  const waiting = release.pod();
  await waiting.logged('The repository is locked. Trying again');
  waiting.terminate();
  await waiting.ends(143);
  await holder.kill();
  assert.equal(storage.objects('locks').length, 1);
  // On the holder's own host, restic knows without waiting 30 minutes that the lock is stale.
  await release.pod({ hostName: holder.hostName }).ends(0);
  assert.deepEqual([(await storage.ids()).length, storage.objects('locks')], [3, []]);
});

test('a second job begins its run only when the first has finished its upload', { skip }, async (t) => {
  const { storage, release } = await afterFirstUpload(t);
  const { pod: nightly, relay } = await stalledUpload(t, storage, release);
  const manual = release.pod();
  await manual.logged('Waiting for another job');
  relay.release();
  await nightly.ends(0);
  await manual.ends(0);
  const runsIn = async (id: string) => (await storage.restic('ls', id)).match(/\/run-/g)!.length;
  assert.deepEqual(await Promise.all((await storage.ids()).map(runsIn)), [1, 2, 3]);
});

test('a snapshot stays readable if the configuration of a killed creation arrives after it', { skip }, async (t) => {
  const storage = await ObjectStorage.start(t);
  const release = await Installation.start(t, storage);
  await release.fill('ORDERS');
  let deliverConfig: (() => Promise<unknown>) | undefined;
  // Like a gateway that buffers requests, it delivers the configuration even if its sender has gone.
  const proxy = createServer((asked, response) => {
    const { method, url: path, headers } = asked;
    void buffer(asked).then((body) => {
      const deliver = async (): Promise<void> => {
        const passed = request({ host: '127.0.0.1', port: storage.port, method, path, headers, agent: false });
        const [answer] = (await once(passed.end(body), 'response')) as [IncomingMessage];
        answer.pipe(response.writeHead(answer.statusCode!, answer.headers));
      };
      if (method === 'PUT' && path!.endsWith('/config')) deliverConfig = deliver;
      else deliver().catch(() => response.destroy());
    });
  });
  t.after(() => proxy.close());
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const first = release.pod({ env: { RESTIC_REPOSITORY: repositoryAt((proxy.address() as AddressInfo).port) } });
  await waitFor('the configuration', () => deliverConfig !== undefined);
  await first.kill();
  assert.match(await release.pod().ends(0), /this one has completed it/);
  await deliverConfig!();
  await storage.restic('check', '--read-data');
  assert.equal((await storage.ids()).length, 1);
  await release.pod().ends(0);
});
