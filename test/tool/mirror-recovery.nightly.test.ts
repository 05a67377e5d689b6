/** Tests what a mirror does when its origin, across a leaf link, is restored or has its disk put back. */
import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { StreamInfo } from 'nats';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';
import { LinkedProcesses } from '../leafnode/linked-processes.ts';
import { BackupStage } from './backup-stage.ts';
import { CommandLine } from './command-line.ts';

const [atHub, atLeaf] = [new CommandLine(), new CommandLine()];
const [hub, leaf] = [new BackupStage(atHub), new BackupStage(atLeaf)];
const root = temporaryDirectory('mirrors');
let linked: LinkedProcesses;
before(async () => {
  linked = await LinkedProcesses.start({});
  [atHub.url, atLeaf.url] = [linked.hub.first.url, linked.leaf.first.url];
});
after(() => linked.stop());

const holds = (stream: string, content: string): Promise<boolean> =>
  waitFor(`${stream} to hold ${content}`, async () => (await leaf.content(stream)) === content);
const stops = (stream: string): Promise<boolean> =>
  waitFor(`${stream} to stop`, async () => {
    const { mirror } = (await atLeaf.json(['stream', 'info', stream])) as StreamInfo;
    return mirror?.error?.description.includes('has stopped');
  });

/** Stops the leaf while `work` runs, so that its mirrors ask their origins at once afterwards. */
async function whileLeafIsDown(work: () => Promise<void>): Promise<void> {
  await linked.leaf.first.kill('SIGTERM');
  await work();
  linked.leaf.first.start();
  await linked.leaf.first.ready();
  await linked.ready();
}

async function restartHub(meanwhile: (store: string) => void): Promise<void> {
  const { first, directory } = linked.hub;
  await first.kill('SIGTERM');
  meanwhile(join(directory, first.name));
  first.start();
  await first.ready();
}

test('after a restore of its origin, a mirror that is behind goes on, and one that is ahead stops', async () => {
  for (const stream of ['AHEAD', 'BEHIND']) {
    await hub.add(stream, 'a');
    await hub.output(`stream backup ${stream} ${root}/${stream}`);
    await leaf.output(`stream add ${stream}_COPY --mirror ${stream} --mirror-domain hub`);
    await hub.publish(stream, 'b');
    await holds(`${stream}_COPY`, '1:a 2:b');
  }
  await whileLeafIsDown(async () => {
    await hub.publish('BEHIND', 'c');
    await hub.output(`stream backup BEHIND ${root}/BEHIND --incremental`);
    await hub.removeAll();
    await hub.output(`server restore ${root}`);
    for (const stream of ['AHEAD', 'BEHIND']) await hub.publish(stream, 'x y');
  });
  await holds('BEHIND_COPY', '1:a 2:b 3:c 4:x 5:y');
  await stops('AHEAD_COPY');
  assert.equal(await leaf.content('AHEAD_COPY'), '1:a 2:b');

  const { first } = linked.leaf;
  const get = async (path: string): Promise<string> =>
    (await fetch(`http://127.0.0.1:${first.monitorPort}${path}`)).text();
  assert.match(await first.log(), /\[ERR\] mirror\.stopped .*stream=AHEAD_COPY/);
  assert.match(await get('/metrics'), /^millrace_stream_origin_diverged\{.*"AHEAD_COPY".*\} 1$/m);
  assert.match(await get('/console/data/streams'), /mirror AHEAD at \$JS\.hub\.API stopped/);
  assert.match((await leaf.run('server check')).stdout, /AHEAD_COPY +FAILED/);

  await leaf.output('stream edit AHEAD_COPY --follow-new-origin --force');
  await holds('AHEAD_COPY', '1:a 2:x 3:y');
  await whileLeafIsDown(() => hub.publish('BEHIND', 'z'));
  await holds('BEHIND_COPY', '1:a 2:b 3:c 4:x 5:y 6:z');
  await leaf.removeAll();
  await hub.removeAll();
});

test('a mirror stops if the disk of its origin was put back, whether or not that has overtaken it since', async () => {
  const snapshot = join(temporaryDirectory('disk'), 'store');
  const streams = ['SHORT', 'LONG'];
  for (const stream of streams) await hub.add(stream, 'a');
  await restartHub((store) => {
    cpSync(store, snapshot, { recursive: true });
  });
  await linked.ready();
  for (const stream of streams) {
    await hub.publish(stream, 'b');
    await leaf.output(`stream add ${stream}_COPY --mirror ${stream} --mirror-domain hub`);
    await holds(`${stream}_COPY`, '1:a 2:b');
  }
  await whileLeafIsDown(async () => {
    await restartHub((store) => {
      rmSync(store, { recursive: true });
      cpSync(snapshot, store, { recursive: true });
    });
    await hub.publish('LONG', 'x y');
  });
  for (const stream of streams) {
    await stops(`${stream}_COPY`);
    assert.equal(await leaf.content(`${stream}_COPY`), '1:a 2:b');
  }
  await leaf.output('stream edit SHORT_COPY --no-mirror --subjects promoted');
  await leaf.publish('promoted', 'c');
  assert.equal(await leaf.content('SHORT_COPY'), '1:a 2:b 3:c');
  await leaf.output('stream purge LONG_COPY --force');
  await holds('LONG_COPY', '1:a 2:x 3:y');
});
