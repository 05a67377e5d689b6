/**
 * Flips single bits in a data directory, and checks that each flip is detected or does no harm. This is hardest with a
 * single replica, which no other can repair: then the group must be refused, the damage reported, or all data
 * unchanged.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { NodeId } from '../../src/base/brand.ts';
import { silentLogger, type Logger } from '../../src/base/logger.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { createRaftHost, type GroupId, type LogIndex, type RaftHost } from '../../src/raft/index.ts';
import { type EncryptionOptions, openNodeStorage } from '../../src/storage/index.ts';
import { fastTemporaryFolder } from '../harness/store-folders.ts';
import { CountingMachine, recordOf } from './counting-machine.ts';

const NODE = 'n1' as NodeId;
const GROUP = 7 as GroupId;
const MESSAGES = 24;
/** Large values are stored in the log, small ones in its index. */
const LARGE_MESSAGE_BYTES = 5000;
/** Files that contain no stored data. */
const HARMLESS_FILES = ['reserve', 'LOG', 'LOG.old', 'LOCK'];
/** A byte counts as padding if this many bytes on either side are zero. */
const PADDING_REACH = 16;
const STARTS = 3;
const REPORTS = ['journal.gaps', 'group.damaged'];

export interface FlipOutcome {
  readonly file: string;
  readonly offset: number;
  /** `died`: LevelDB aborted the process at each of three starts. */
  readonly result: 'refused' | 'reported' | 'harmless' | 'died' | 'SILENT';
}

interface Opened {
  readonly host: RaftHost;
  readonly machine: CountingMachine;
  readonly reports: string[];
}

/**
 * Flips one bit in each of the chosen bytes, each time in a new copy of the directory. `choose` returns true for the
 * bytes to try.
 */
export async function flipBytes(
  choose: (file: string, offset: number) => boolean,
  encryption?: EncryptionOptions,
): Promise<FlipOutcome[]> {
  const root = await mkdtemp(join(fastTemporaryFolder(), 'millrace-flips-'));
  const judges = new Judges(encryption);
  try {
    const original = join(root, 'original');
    const expected = await makeDirectory(original, LARGE_MESSAGE_BYTES, encryption);
    const outcomes: FlipOutcome[] = [];
    const files = await filesIn(original);
    for (const [file, content] of files) {
      let tried = 0;
      for (let offset = 0; offset < content.length; offset++) {
        if (isPadding(content, offset) || !choose(file, tried++)) continue;
        const copy = join(root, 'copy');
        const bytes = Buffer.from(content);
        bytes[offset]! ^= 1 << (offset % 8);
        writeFiles(copy, new Map(files).set(file, bytes));
        outcomes.push({ file, offset, result: await judges.judge(copy, expected) });
        rmSync(copy, { recursive: true });
      }
    }
    return outcomes;
  } finally {
    judges.stop();
    await rm(root, { recursive: true });
  }
}

/** True within a range of zeros: between the records of a log segment, or after the last one. */
function isPadding(content: Buffer, offset: number): boolean {
  for (let at = offset - PADDING_REACH; at <= offset + PADDING_REACH; at++) if ((content[at] ?? 0) !== 0) return false;
  return true;
}

/** Runs a worker process, and starts another one when it has died. */
class Judges {
  readonly #encryption: EncryptionOptions | undefined;
  #worker: ChildProcess | undefined;

  constructor(encryption: EncryptionOptions | undefined) {
    this.#encryption = encryption;
  }

  /** Starts again after an abort, as a supervisor would. */
  async judge(directory: string, expected: readonly string[]): Promise<FlipOutcome['result']> {
    let result: FlipOutcome['result'] = 'died';
    for (let start = 0; start < STARTS && result === 'died'; start++)
      result = await this.#judgeOnce(directory, expected);
    return result;
  }

  #judgeOnce(directory: string, expected: readonly string[]): Promise<FlipOutcome['result']> {
    const worker = (this.#worker ??= fork(join(import.meta.dirname, 'flip-worker.ts'), {
      stdio: 'ignore',
      execArgv: [],
    }));
    return new Promise((resolve) => {
      const died = (): void => {
        this.#worker = undefined;
        resolve('died');
      };
      worker.once('exit', died);
      worker.once('message', (result) => {
        worker.off('exit', died);
        resolve(result as FlipOutcome['result']);
      });
      worker.send({ directory, expected, encryption: this.#encryption });
    });
  }

  stop(): void {
    this.#worker?.kill('SIGKILL');
  }
}

/**
 * Creates the data of a stopped node with a checkpoint, later log entries, and LevelDB tables as well as LevelDB's own
 * log.
 */
export async function makeDirectory(
  directory: string,
  largeBytes = LARGE_MESSAGE_BYTES,
  encryption?: EncryptionOptions,
): Promise<readonly string[]> {
  await mkdir(directory);
  let bodies: readonly string[] = [];
  for (const round of [1, 2]) {
    const { host, machine } = await open(directory, { bootstrap: round === 1, encryption });
    for (let at = 0; at < MESSAGES / 2; at++) {
      const message = `message ${round}/${at}`.padEnd(at === 0 ? largeBytes : 0, 'x');
      machine.group.propose(recordOf(message));
      await until(() => machine.bodies.includes(message));
    }
    bodies = machine.bodies;
    await host.shutdown({ transferLeaderships: false });
  }
  return bodies;
}

async function open(
  directory: string,
  options: { readonly bootstrap: boolean; readonly encryption: EncryptionOptions | undefined },
): Promise<Opened> {
  const reports: string[] = [];
  const report = (_fields: object, event: string): void => {
    reports.push(event);
  };
  const logger: Logger = { ...silentLogger, warn: report, error: report, child: () => logger };
  const runtime = new SystemRuntime();
  const storage = await openNodeStorage({ directory, node: NODE, clusterName: 'c', runtime, logger, ...options });
  const transport = { send: () => undefined, pendingBytes: () => 0 };
  const host = createRaftHost({ node: NODE, clusterName: 'c', runtime, transport, storage, logger });
  let machine: CountingMachine | undefined;
  try {
    await host.openGroup({
      id: GROUP,
      name: 'group',
      storage: 'file',
      bootstrap: { voters: [NODE], learners: [], firstLeader: NODE },
      machine: (group) => (machine = new CountingMachine(group)),
    });
  } catch (error) {
    await host.shutdown({ transferLeaderships: false });
    throw error;
  }
  const opened = { host, machine: machine!, reports };
  await until(() => opened.machine.status?.ready === true);
  return opened;
}

export async function judge(
  directory: string,
  expected: readonly string[],
  encryption?: EncryptionOptions,
): Promise<FlipOutcome['result']> {
  let opened: Opened;
  try {
    opened = await open(directory, { bootstrap: false, encryption });
  } catch {
    return 'refused';
  }
  const { host, machine, reports } = opened;
  try {
    if (reports.some((event) => REPORTS.includes(event))) return 'reported';
    if (machine.bodies.length !== expected.length || machine.bodies.some((body, at) => body !== expected[at])) {
      return 'SILENT';
    }
    // The content of the checkpoint is correct. The log's records must be correct too, or be reported as damaged.
    for (let index = 2; index <= MESSAGES / 2; index++) {
      try {
        const record = await machine.group.readRecord(index as LogIndex);
        if (!expected.some((body) => record.includes(body))) return 'SILENT';
      } catch {
        return 'reported';
      }
    }
    return 'harmless';
  } finally {
    await host.shutdown({ transferLeaderships: false });
  }
}

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await delay(1);
}

/** Returns the content of the files with stored data, by their paths within `directory`. */
async function filesIn(directory: string): Promise<Map<string, Buffer>> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const paths = entries
    .filter((entry) => entry.isFile() && !HARMLESS_FILES.includes(entry.name))
    .map((entry) => join(entry.parentPath, entry.name));
  const files = new Map<string, Buffer>();
  for (const path of paths.sort()) files.set(path.slice(directory.length + 1), await readFile(path));
  return files;
}

function writeFiles(directory: string, files: ReadonlyMap<string, Buffer>): void {
  for (const [file, content] of files) {
    const path = join(directory, file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
  }
}
