/**
 * Runs the real command-line tool, with its client library, as a process of a simulated world. Each run evaluates the
 * tool's bundle anew, so it remembers nothing of an earlier one, and it can be killed after any of its requests.
 */
import { mkdtempSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { runTool } from '../../../src/tool/index.ts';
import { extractSources } from '../../harness/releases.ts';
import { temporaryDirectory } from '../../harness/temporary-directory.ts';
import { NodeProgram } from '../machine/node-program.ts';
import { Process } from '../machine/process.ts';
import { CLIENT_PORT, type World } from '../world.ts';

const ROOT = join(import.meta.dirname, '..', '..', '..');
const HOST = '192.0.2.101';
/** Matches a command of the protocol, and the length of its payload if it has one. */
const COMMAND = /^(?:H?PUB .* (\d+)|.*)\r\n/;
const LONGEST_LINE = 4096;

export const scratch = temporaryDirectory('commands');
const tool = new NodeProgram<{ runTool: typeof runTool }>(entryOf(process.env['TOOL_COMMIT']));

/** `commit`: the tool of an earlier version, to see whether a test would have found its faults. */
function entryOf(commit: string | undefined): string {
  const root = commit === undefined ? ROOT : mkdtempSync(join(scratch, 'sources-'));
  if (commit !== undefined) {
    extractSources(commit, root, ['src', 'package.json']);
    symlinkSync(join(ROOT, 'node_modules'), join(root, 'node_modules'));
  }
  return join(root, 'src', 'tool', 'index.ts');
}

export interface ToolRun {
  /** Undefined if the run was killed. */
  readonly code: number | undefined;
  /** All that it has printed. */
  readonly text: string;
}

export function urlOf(world: World, user = 'app'): string {
  return `nats://${user}:secret@${world.random.pick(world.nodes).host}:${CLIENT_PORT}`;
}

export interface Mishaps {
  /** The number of the last message that leaves the process. No answer to that one is read. */
  readonly killedAfter?: number;
  /** Called for each message, with its number and its first line. It and all later ones wait for the result. */
  readonly delay?: (count: number, head: string) => Promise<unknown> | undefined;
}

export function runCommand(
  world: World,
  line: string,
  { killedAfter = Infinity, delay }: Mishaps = {},
): Promise<ToolRun> {
  const own = new Process(HOST, world.time, world.random.fork());
  world.history.note('TOOL', line);
  return new Promise((resolve, reject) => {
    let [text, sent] = ['', 0];
    let delayed: Promise<unknown> | undefined;
    const end = (code: number | undefined): void => {
      if (!own.isAlive) return;
      own.stop();
      world.network.processEnded(own);
      world.history.note('TOOL', `${code === undefined ? 'IS KILLED' : `ends with ${code}`} ${text.slice(0, 600)}`);
      resolve({ code, text });
    };
    const write = (bytes: Buffer, send: (bytes: Buffer) => void): void => {
      for (let at = 0; at < bytes.length && own.isAlive;) {
        const [head, payloadBytes] = COMMAND.exec(bytes.toString('latin1', at, at + LONGEST_LINE))!;
        const next = at + head.length + (payloadBytes === undefined ? 0 : Number(payloadBytes) + 2);
        const message = bytes.subarray(at, next);
        delayed ??= payloadBytes === undefined ? undefined : delay?.(sent + 1, head);
        if (delayed === undefined) send(message);
        else {
          void delayed.then(() => {
            delayed = undefined;
            send(message);
          });
        }
        at = next;
        if (payloadBytes === undefined || ++sent < killedAfter) continue;
        world.history.note('TOOL', `sends its last message: ${head.trim()}`);
        end(undefined);
      }
    };
    const temporary = mkdtempSync(join(scratch, 'tmp-'));
    const program = tool.start({ world, process: own, temporaryDirectory: temporary, write });
    const output = { write: (more: string): boolean => (text += more) !== '' };
    const io = { stdin: {}, stdout: output, stderr: output, env: { NATS_URL: urlOf(world), HOME: temporary } };
    program.runTool(line.split(' '), io as unknown as Parameters<typeof runTool>[1]).then(end, reject);
  });
}
