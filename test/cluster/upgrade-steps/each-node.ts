/** The steps with each node. The first one stops it, and it starts with the new version after the last. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFile, rm } from 'node:fs/promises';
import { get } from 'node:http';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type ServerProcess, withServers } from '../../harness/server-process.ts';
import { waitFor } from '../../harness/wait-for.ts';
import { CommandLine, shellWords } from '../../tool/command-line.ts';
import type { Proof } from './before.ts';
import { PASSWORD, type Site } from './site.ts';

const MANUAL = join(import.meta.dirname, '..', '..', '..', 'docs', 'upgrading.md');
const DASHBOARD = 'https://dashboard.example.org';
const PROXY = 'proxy.example.org';

/** The command waits through the other nodes. A single server has none, and needs the signal. */
export async function drain(site: Site, node: ServerProcess): Promise<undefined> {
  await site.tool('admin', `server drain ${node.name} --wait 50s --force`);
  await waitFor('the end of the process', () => !node.isRunning);
  assert.equal(await node.kill('SIGKILL'), 0);
  if (node !== site.servers.first) return;

  const config = `system_account: SYS, accounts { SYS { users: [{ user: admin, password: ${PASSWORD} }] } }
    lame_duck_grace_period: "1s"`;
  await withServers({ nodes: 1, binary: site.oldBinary, config }, async (single) => {
    const line = `server drain n1 --wait 15s --force --user admin --password ${PASSWORD}`;
    await assert.rejects(
      new CommandLine(single.first.url).output(shellWords(line)),
      /not known whether n1 has stopped/,
    );
    await single.first.kill('SIGKILL');
    await single.start();
    assert.equal(await single.first.kill('SIGUSR2'), 0);
  });
}

/** Runs the manual's command, and then empties the temporary directory, as a reboot may. */
export async function moveStore(site: Site, node: ServerProcess): Promise<Proof> {
  const { HOME, TMPDIR } = site.environmentOf(node);
  const identityIn = async (...path: string[]): Promise<unknown> =>
    JSON.parse(await readFile(join(...path, 'millrace', 'jetstream', 'identity.json'), 'utf8'));
  const identity = await identityIn(TMPDIR);
  const [command] = /^state=.*/m.exec(await readFile(MANUAL, 'utf8'))!;
  await promisify(execFile)('sh', ['-c', command], { env: { PATH: process.env['PATH'], HOME, TMPDIR } });
  await rm(join(TMPDIR, 'millrace'), { recursive: true, force: true });
  const { length } = await node.log();
  return async () => {
    assert.deepEqual(await identityIn(HOME, '.local', 'state'), identity);
    assert.doesNotMatch((await node.log()).slice(length), /temporary directory|amnesia/);
  };
}

/** Returns true if a page of this origin may read `/varz`. */
async function isReadableBy(site: Site, node: ServerProcess, origin: string): Promise<boolean> {
  const { headers } = await site.get(node, '/varz', { headers: { Origin: origin } });
  return ['*', origin].includes(headers.get('access-control-allow-origin') ?? '');
}

/** Returns the status that a proxy gets if it passes on this name. `fetch` can't set that header. */
function statusUnder({ monitorPort: port }: ServerProcess, name: string): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    get({ host: '127.0.0.1', port, path: '/varz', headers: { Host: name } }, (answer) => {
      resolve(answer.resume().statusCode);
    }).on('error', reject);
  });
}

export async function allowOrigins(site: Site, node: ServerProcess): Promise<Proof> {
  await site.edit(/$/, `\nhttp_allowed_origins: ["${DASHBOARD}", "https://${PROXY}"]`, [node]);
  assert.match((await site.complaints(node, site.oldBinary)) ?? '', /http_allowed_origins/);
  return async () => {
    assert.equal(await isReadableBy(site, node, DASHBOARD), true);
    assert.equal(await isReadableBy(site, node, 'https://forgotten.example.org'), false);
    assert.equal(await statusUnder(node, PROXY), 200);
    assert.equal(await statusUnder(node, 'forgotten.example.org'), 403);
  };
}
