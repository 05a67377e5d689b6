/** Runs the two programs of docs/job-queues.md as they are printed, after the commands that come before them. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test, type TestContext } from 'node:test';
import { startServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { CommandLine, shellWords } from '../tool/command-line.ts';

const ROOT = join(import.meta.dirname, '..', '..');
const PAGE = readFileSync(join(ROOT, 'docs', 'job-queues.md'), 'utf8');
const blocksOf = (language: string): string[] =>
  Array.from(PAGE.matchAll(new RegExp(`^\`\`\`${language}\n([^]*?)^\`\`\``, 'gm')), ([, block]) => block!);
const [WORKER, SET_UP] = blocksOf('js');

let servers: Servers;
let millrace: CommandLine;
before(async () => {
  servers = await startServers({ nodes: 3, oneProcess: true });
  millrace = new CommandLine(servers.urls.join(','));
  for (const line of blocksOf('sh')[0]!.trim().split('\n')) await millrace.output(shellWords(line).slice(1));
});
after(() => servers.stop());

/** Starts a program, with the addresses of these servers in place of those of `npm start`. */
function start(t: TestContext, program: string) {
  const code = program.replace(/servers: \[.*?\]/, `servers: ${JSON.stringify(servers.urls)}`);
  assert.notEqual(code, program);
  const child = spawn(process.execPath, ['--input-type=module', '-e', code], { cwd: ROOT });
  t.after(() => child.kill('SIGKILL'));
  const succeeded = Promise.all([text(child.stderr), once(child, 'exit')]).then(([errors]) => {
    assert.equal(child.exitCode, 0, errors);
  });
  return { child, succeeded };
}

async function consumerInfo(): Promise<{ config: object; ack_floor: { stream_seq: number } }> {
  const json = await millrace.output(['consumer', 'info', 'INVOICES', 'billing', '--json']);
  return JSON.parse(json) as Awaited<ReturnType<typeof consumerInfo>>;
}

test('the program creates the same consumer as the command', async (t) => {
  const { config } = await consumerInfo();
  await millrace.output(['consumer', 'rm', 'INVOICES', 'billing', '--force']);
  await start(t, SET_UP!).succeeded;
  assert.deepEqual((await consumerInfo()).config, config);
});

test('the worker finishes the published job, and ends at Ctrl-C', async (t) => {
  const { child, succeeded } = start(t, WORKER!);
  const printed = await Promise.race([once(child.stdout, 'data'), succeeded]);
  assert.equal(String(printed), 'billing 40 on invoices.anna\n');
  child.kill('SIGINT');
  await succeeded;
  await waitFor('the ack', async () => (await consumerInfo()).ack_floor.stream_seq === 1);
});
