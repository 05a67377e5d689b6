/**
 * Checks that no `--json` output has lost a field, or changed its type. A release and this build each run the same
 * commands (json-commands.ts) on a cluster of their own. `npm run test:release` starts this file.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import mqtt from 'mqtt';
import type { Command, CommandGroup } from '../../src/tool/command.ts';
import { COMMANDS } from '../../src/tool/commands.ts';
import { executableOf } from '../harness/release-builds.ts';
import { findRelease, LAST_RELEASE, type Release } from '../harness/releases.ts';
import { MILLRACE, withServers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';
import { shellWords } from './command-line.ts';
import { CONFIG, LEFT_OUT, SESSION, UNSTEADY, type Step } from './json-commands.ts';

const TIMEOUT_MS = 120_000;
/** A check fails while a replica is behind, and so may any command just after a change of leader. */
const RETRYING_MS = 10_000;

interface Ending {
  readonly failed: boolean;
  readonly stdout: string;
  readonly stderr: string;
}

function run(binary: string, line: string, options: object = {}): Promise<Ending> {
  return new Promise((resolve) => {
    execFile(binary, shellWords(line), { ...options, timeout: TIMEOUT_MS }, (error, stdout, stderr) => {
      resolve({ failed: error !== null, stdout, stderr });
    }).stdin!.end();
  });
}

/** Lists each field as `.path[].to: type`. The elements of an array are taken together. */
function fieldsOf(value: unknown, path = ''): string[] {
  if (value === null) return [];
  if (Array.isArray(value)) return [`${path}: array`, ...value.flatMap((each) => fieldsOf(each, `${path}[]`))];
  const within = typeof value === 'object' ? Object.entries(value) : [];
  return [`${path}: ${typeof value}`, ...within.flatMap(([key, each]) => fieldsOf(each, `${path}.${key}`))];
}

/** Each document begins at the margin, whether it has one line or is indented. */
function documentsOf(stdout: string): unknown[] {
  return stdout.split(/^(?=[[{])/m).flatMap((text) => (text === '' ? [] : [JSON.parse(text) as unknown]));
}

/** Resolves with the fields that the steps have printed, each after its command line. */
async function printedBy(binary: string, steps: readonly Step[]): Promise<Set<string>> {
  const fields = new Set<string>();
  const failures: string[] = [];
  await withServers({ nodes: 3, binary, config: CONFIG, mqtt: 'max_session_expiry: "720h"' }, async ({ first }) => {
    const cwd = temporaryDirectory('json-fields');
    writeFileSync(join(cwd, 'file'), 'content');
    const env = { ...process.env, MILLRACE_URL: first.url, NATS_TIMEOUT: '30s', XDG_CONFIG_HOME: cwd };
    const start = (line: string): Promise<Ending> => run(binary, `${line} --json`, { cwd, env });
    const record = (line: string, { failed, stdout, stderr }: Ending): void => {
      if (failed || !/^[[{]/.test(stdout)) failures.push(`${line}: ${stderr}${stdout}`);
      else
        for (const document of documentsOf(stdout))
          for (const field of fieldsOf(document)) fields.add(`${line}  ${field}`);
    };
    const untilDone = async (line: string): Promise<void> => {
      let ending = await start(line);
      if (ending.failed)
        await waitFor(line, async () => !(ending = await start(line)).failed, RETRYING_MS).catch(() => undefined);
      record(line, ending);
    };
    await addSession(first.mqttPort);
    for (const step of steps) {
      if (typeof step === 'string') await untilDone(step);
      else {
        const listener = { hasEnded: false };
        const listening = start(step.listener).finally(() => (listener.hasEnded = true));
        for (const line of step.beside) await untilDone(line);
        while (!listener.hasEnded) await start(step.trigger);
        record(step.listener, await listening);
      }
    }
  });
  assert.deepEqual(failures, [], `${binary}:\n${failures.join('\n')}`);
  return fields;
}

async function addSession(port: number): Promise<void> {
  const will = { topic: 'gone', payload: Buffer.from('lamp') };
  const device = await mqtt.connectAsync(`mqtt://127.0.0.1:${port}`, { clientId: 'lamp', clean: false, will }, true);
  await device.subscribeAsync('light', { qos: 1 });
  await device.endAsync();
}

async function compare(release: Release, steps: readonly Step[]): Promise<void> {
  const [before, now] = await Promise.all([printedBy(await executableOf(release), steps), printedBy(MILLRACE, steps)]);
  const lost = [...before.difference(now)].filter((field) => !UNSTEADY.test(field));
  assert.deepEqual(lost, []);
}

function pathsOf(found: Command | CommandGroup, path: string): string[] {
  if (found.kind === 'command') return [path];
  return Object.entries(found.commands).flatMap(([name, next]) => pathsOf(next, `${path} ${name}`));
}

test(`every JSON output has the fields of ${LAST_RELEASE.version}`, () => compare(LAST_RELEASE, SESSION));

// 0.11.0 lost them in a cluster.
test('the report of accounts has the fields of 0.10.0', () =>
  compare(findRelease('0.10.0')!, ['server report accounts --user admin --password secret']));

test(`every command of ${LAST_RELEASE.version} is compared, or left out for a reason`, async () => {
  const lines = SESSION.flatMap((step) => (typeof step === 'string' ? step : [step.listener, ...step.beside]));
  const named = [...lines, ...Object.values(LEFT_OUT).flat()];
  const binary = await executableOf(LAST_RELEASE);
  const missing: string[] = [];
  for (const [name, { load }] of Object.entries(COMMANDS)) {
    for (const path of pathsOf(await load(), name)) {
      if (named.some((line) => `${line} `.startsWith(`${path} `))) continue;
      if (!(await run(binary, `help ${path}`)).failed) missing.push(path);
    }
  }
  assert.deepEqual(missing, []);
});
