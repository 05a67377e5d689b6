/** Runs the executable with a stdout whose reader has left. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import type { ConsumerInfo, StreamInfo } from '@nats-io/jetstream';
import { MILLRACE } from '../harness/server-process.ts';
import { commandLine, shellWords } from './command-line.ts';

const millrace = commandLine();
const output = (line: string): Promise<string> => millrace.output(shellWords(line));
const json = async <T>(line: string): Promise<T> => (await millrace.json(shellWords(line))) as T;

/** Resolves with the exit code. Like `2>&1 | head`, it closes stderr too. */
async function unread(line: string, input = ''): Promise<unknown> {
  const words = [...shellWords(line), '--server', millrace.url, '--timeout', '30s'];
  const child = spawn(MILLRACE, words, { timeout: 60_000, killSignal: 'SIGKILL' });
  child.stdout.destroy();
  child.stderr.destroy();
  child.stdin.end(input);
  return (await once(child, 'exit'))[0];
}

test('a command finishes its work without a reader, and keeps its exit code', async () => {
  await output('stream add LINES');
  assert.equal(await unread('pub LINES --lines --jetstream', 'line\n'.repeat(1000)), 0);
  assert.equal((await json<StreamInfo>('stream info LINES')).state.messages, 1000);
  assert.equal(await unread('stream edit LINES --max-msgs 2 --force'), 0);
  assert.equal((await json<StreamInfo>('stream info LINES')).config.max_msgs, 2);
  assert.equal(await unread('server check stream MISSING'), 2);
});

test('a command that would print forever ends with its reader', async () => {
  await output('kv add settings');
  await output('kv put settings theme dark');
  const lines = ['kv watch settings', 'sub --stream KV_settings --all', 'sub x --graph', 'stream graph KV_settings'];
  for (const line of lines) assert.equal(await unread(line), 0, line);
});

test('a message that could not be printed is not acknowledged', async () => {
  await output('stream add JOBS');
  await output('pub JOBS job --count 5 --jetstream');
  for (const [name, line, code] of [
    ['a', 'consumer next JOBS a --count 5', 1],
    ['b', 'consumer sub JOBS b', 0],
    ['c', 'sub --stream JOBS --durable c --until-end', 1],
    ['d', 'consumer next JOBS d --count 5 --no-ack', 0],
    ['e', 'consumer sub JOBS e --count 5 --no-ack', 0],
  ] as const) {
    await output(`consumer add JOBS ${name}`);
    assert.equal(await unread(line), code, line);
    const info = await json<ConsumerInfo>(`consumer info JOBS ${name}`);
    assert.equal(info.num_ack_pending + info.num_pending, 5, line);
  }
});
