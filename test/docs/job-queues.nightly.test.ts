/** Runs the programs of docs/job-queues.md as they are printed, on the queue that the commands of that page build. */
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
const [WORKER, RESULT, SET_UP] = blocksOf('js');

let servers: Servers;
let millrace: CommandLine;
before(async () => {
  servers = await startServers({ nodes: 3, oneProcess: true });
  millrace = new CommandLine(servers.urls.join(','));
  for (const line of blocksOf('sh').join('').trim().split('\n')) await millrace.output(shellWords(line).slice(1));
  // The nightly schedule must not add a job in the middle of a test.
  await millrace.output(['stream', 'purge', 'INVOICES', '--subject', 'invoices.later.>', '--force']);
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

/** The subjects on which a stream has messages now. */
async function subjectsOf(stream: string, filter: string): Promise<string[]> {
  const json = await millrace.output(['stream', 'subjects', stream, filter, '--json']);
  return Object.keys(JSON.parse(json) as object);
}

async function consumerInfo(): Promise<{ config: object }> {
  const json = await millrace.output(['consumer', 'info', 'INVOICES', 'billing', '--json']);
  return JSON.parse(json) as Awaited<ReturnType<typeof consumerInfo>>;
}

test('the program creates the same consumer as the command', async (t) => {
  const { config } = await consumerInfo();
  await millrace.output(['consumer', 'rm', 'INVOICES', 'billing', '--force']);
  await start(t, SET_UP!).succeeded;
  assert.deepEqual((await consumerInfo()).config, config);
});

test('the worker finishes one job, gives up the malformed one, and ends at Ctrl-C', async (t) => {
  const { child, succeeded } = start(t, WORKER!);
  const printed = await Promise.race([once(child.stdout, 'data'), succeeded]);
  assert.match(String(printed), /^billing 40 on invoices\.new\.anna\n/);
  await waitFor('the dead letter', async () => (await subjectsOf('UNPAID', '>')).includes('unpaid.invoices.new.ben'));
  child.kill('SIGINT');
  await succeeded;
  await waitFor('an empty queue', async () => (await subjectsOf('INVOICES', 'invoices.new.*')).length === 0);
});

test('a worker that publishes a result passes its job on to the second stage', async (t) => {
  const first = start(t, WORKER!.replace('{ connect }', '{ connect, headers }').replace('job.ack();', RESULT!));
  await millrace.output(['pub', 'invoices.new.carl', '{"amount":7}', '--jetstream']);
  await waitFor('the result', async () => (await subjectsOf('INVOICES', 'invoices.billed.*')).length > 0);
  assert.deepEqual(await subjectsOf('INVOICES', 'invoices.new.*'), []);

  const second = start(t, WORKER!.replace("'billing'", "'mailing'"));
  const printed = await Promise.race([once(second.child.stdout, 'data'), second.succeeded]);
  assert.equal(String(printed), 'billing 7 on invoices.billed.carl\n');
  for (const { child } of [first, second]) child.kill('SIGINT');
  await Promise.all([first.succeeded, second.succeeded]);
});

test("the page's schedule is stored, and is refused without its TTL", async () => {
  const publish = shellWords(/^millrace (pub .*--schedule 30d.*)$/m.exec(PAGE)![1]!);
  assert.match((await millrace.run(publish.slice(0, -2))).stderr, /Nats-TTL: never/);
  await millrace.output(publish);
  assert.match(
    await millrace.output(['stream', 'get', 'INVOICES', '-S', 'invoices.later.reminder-17']),
    /Nats-TTL: never/,
  );
});
