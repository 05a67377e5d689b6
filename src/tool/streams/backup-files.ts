/**
 * Owns the files of a backup. `backup.json` and `stream.tar.s2` are a full backup, in the format of the `nats` tool.
 * `increments.json` lists the files of later incremental backups: each has the new messages, all consumers, and a list
 * of removed messages. The checksum of each file is stored.
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { StreamState } from '@nats-io/jetstream';
import { replaceDurably } from '../../base/durable-files.ts';
import { systemFiles } from '../../base/platform/system-files.ts';
import { readJsonFile } from '../config-file.ts';
import { ToolError } from '../failure.ts';
import type { StreamDocument } from './stream-config.ts';

const CONFIG_FILE = 'backup.json';
/** Name that the `nats` tool expects. */
export const DATA_FILE = 'stream.tar.s2';
const INCREMENTS_FILE = 'increments.json';

/** An archive, with configuration and state of the stream at the time of the backup. */
export interface BackupPart {
  readonly file: string;
  readonly config: StreamDocument;
  readonly state: StreamState;
  /** Checksum of the file; undefined in backups of other tools. */
  readonly sha256: string | undefined;
  readonly bytes: number | undefined;
  /** Ranges of removed sequences between the first and the last message, both ends included. */
  readonly removed: readonly (readonly [number, number])[];
}

export interface Backup {
  /** Creation time of the stream, which tells it from a later one with the same name. */
  readonly created: string | undefined;
  /** The full backup, then the increments, oldest first. */
  readonly parts: readonly [BackupPart, ...BackupPart[]];
}

interface WholeDocument {
  readonly config: StreamDocument;
  readonly state: StreamState;
  readonly created?: string;
  readonly sha256?: string;
  readonly bytes?: number;
}

export async function holdsBackup(directory: string): Promise<boolean> {
  return isThere(join(directory, CONFIG_FILE));
}

async function isThere(path: string): Promise<boolean> {
  return (await stat(path).catch(() => undefined)) !== undefined;
}

/** @throws {ToolError} if its files are invalid */
export async function readBackup(directory: string): Promise<Backup> {
  const whole = (await readJsonFile(join(directory, CONFIG_FILE))) as WholeDocument;
  const { config, state, created, sha256, bytes } = whole;
  if (typeof config !== 'object') throw new ToolError(`${join(directory, CONFIG_FILE)} describes no stream`);
  const increments = join(directory, INCREMENTS_FILE);
  const later = (await isThere(increments)) ? ((await readJsonFile(increments)) as readonly BackupPart[]) : [];
  return { created, parts: [{ file: DATA_FILE, config, state, sha256, bytes, removed: [] }, ...later] };
}

/** Writes `backup.json`. Call it last: this file makes the directory a backup. */
export async function writeWhole(directory: string, { created, parts: [part] }: Backup): Promise<void> {
  const { config, state, sha256, bytes } = part;
  await writeFile(
    join(directory, CONFIG_FILE),
    `${JSON.stringify({ config, state, created, sha256, bytes } satisfies { [K in keyof WholeDocument]: unknown }, null, 2)}\n`,
  );
}

export async function writeIncrements(directory: string, { parts: [, ...later] }: Backup): Promise<void> {
  await replaceDurably(systemFiles, join(directory, INCREMENTS_FILE), `${JSON.stringify(later, null, 2)}\n`);
}

/** Yields the content of a backup file. @throws {ToolError} at the end, if its checksum is wrong */
export async function* readPart(directory: string, { file, sha256 }: BackupPart): AsyncGenerator<Buffer> {
  const path = join(directory, file);
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(path, { highWaterMark: READ_BYTES }) as AsyncIterable<Buffer>) {
    hash.update(chunk);
    yield chunk;
  }
  if (sha256 !== undefined && hash.digest('hex') !== sha256) {
    throw new ToolError(`${path} is damaged: its checksum is wrong`);
  }
}

const READ_BYTES = 128 * 1024;
