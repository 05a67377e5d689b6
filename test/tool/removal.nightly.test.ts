/** Removing servers from a running cluster, step by step from four servers to two. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { startServers, type Servers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';
import { CommandLine, shellWords, type Outcome } from './command-line.ts';

const CONFIG = 'accounts { "$SYS" { users: [{ user: admin, password: secret }] } }';

describe('removing servers', () => {
  const millrace = new CommandLine();
  const directory = temporaryDirectory('removal');
  // As in the containers of deploy/: commands about servers log in as admin, and all others don't.
  const env = { MILLRACE_SYSTEM_USER: 'admin', MILLRACE_SYSTEM_PASSWORD_FILE: join(directory, 'password') };
  const run = (line: string): Promise<Outcome> => millrace.run(shellWords(line), { env });
  const output = (line: string): Promise<string> => millrace.output(shellWords(line), { env });
  let servers: Servers;

  async function holders(stream: string): Promise<string[]> {
    const { cluster } = JSON.parse(await output(`stream info ${stream} --json`)) as {
      cluster: { leader: string; replicas?: { name: string }[] };
    };
    return [cluster.leader, ...(cluster.replicas ?? []).map(({ name }) => name)];
  }

  async function stop(name: string): Promise<void> {
    await servers.byName(name).kill('SIGKILL');
    millrace.url = servers.nodes.find(({ pid }) => pid !== undefined)!.url;
  }

  before(async () => {
    writeFileSync(env.MILLRACE_SYSTEM_PASSWORD_FILE, 'secret\n');
    servers = await startServers({ nodes: 4, config: CONFIG });
    millrace.url = servers.first.url;
  });
  after(() => servers.stop('SIGKILL'));

  test('the password of the system user is not sent to a server that the environment does not name', async () => {
    assert.match(await output('server ls'), /^n1 .* \d+\.\d+\.\d+\S* +\d+\.\d+\.\d+\S* /m);
    assert.match((await run(`server ls --server ${servers.nodes[1]!.url}`)).stderr, /needs a user of the system/);
  });

  test('the command returns when the only copy of a stream has moved, and the server raises no alert', async () => {
    await output('stream add ONE --subjects one --replicas 1');
    await output('pub one text --count 20 --jetstream');
    const [leaving] = (await holders('ONE')) as [string];
    assert.match(await output(`server peer-remove ${leaving} --force`), /you can stop n\d and delete its disk/);
    assert.match(await output(`server peer-remove ${leaving} --force`), /delete its disk/, 'it can be repeated');
    type Jsz = { readonly meta_cluster: { readonly cluster_size: number; readonly replicas: { name: string }[] } };
    await waitFor('the removed server leaving /jsz while it still runs', async () => {
      const { meta_cluster: meta } = await servers.nodes.find(({ name }) => name !== leaving)!.document<Jsz>('/jsz');
      return meta.cluster_size === 3 && meta.replicas.every(({ name }) => name !== leaving);
    });
    await stop(leaving);
    assert.match(await output('stream get ONE 20'), /text/);
    await waitFor('verify', () => output('server verify'));
    const { monitorPort } = servers.nodes.find(({ pid }) => pid !== undefined)!;
    await waitFor('the removed server leaving the metrics', async () => {
      const metrics = await (await fetch(`http://127.0.0.1:${monitorPort}/metrics`)).text();
      return metrics.match(/^millrace_node_up.*/gm)?.length === 3;
    });
  });

  test('a restore passes over the directories of a file system', async () => {
    const volume = join(directory, 'volume');
    for (const name of ['lost+found', '.snapshot']) mkdirSync(join(volume, name), { recursive: true });
    await output(`server backup ${volume}`);
    assert.match(await output(`server restore ${volume} --dry-run`), /^ONE +20$/m);
  });

  test('verify fails while a replica has not left a removed server, and a needed server is not removed', async () => {
    await output('stream rm ONE --force');
    await output('stream add THREE --subjects three --replicas 3');
    const [first, second] = (await holders('THREE')) as [string, string];
    assert.match(await output(`server peer-remove ${first} --force`), /1 stream will lack a replica/);
    const [verified, refused] = await Promise.all([run('server verify'), run(`server peer-remove ${second} --force`)]);
    assert.equal(verified.code, 1);
    assert.match(verified.stdout, new RegExp(`THREE .* MOVING +still on ${first}: no suitable peers`));
    assert.equal(refused.code, 1);
    assert.match(refused.stderr, /was not removed, because no other server can take THREE/);
  });
});
