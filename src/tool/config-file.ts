/** Reads, writes and compares configurations as JSON documents. */
import { readFile, writeFile } from 'node:fs/promises';
import { isSettingKey } from '../base/api/setting-keys.ts';
import { isObject } from '../base/text/json-fields.ts';
import type { Context } from './context.ts';
import { ToolError } from './failure.ts';
import { brokenLineOf } from './json-text.ts';
import { formatDuration, fromNanos } from './units.ts';
import { wholeText } from './whole-text.ts';

/** Reads a JSON file in UTF-8 or UTF-16. @throws {ToolError} with the line of the error */
export async function readJsonFile(path: string): Promise<unknown> {
  const text = wholeText(await readFile(path), path);
  if (text.trim() === '') throw new ToolError(`${path}: the file is empty`);
  try {
    return JSON.parse(text);
  } catch (error) {
    // The message may quote several lines of the file.
    const message = (error as SyntaxError).message.replace(/\s+/g, ' ');
    const line = / \(line \d+ column \d+\)$/.test(message) ? '' : `line ${brokenLineOf(text)}: `;
    throw new ToolError(`${path}: ${line}${message}`, { cause: error });
  }
}

/** Reads a configuration, or takes it out of a document that `info --json` printed. @throws {ToolError} */
export async function readConfigFile<T extends object>(path: string): Promise<T> {
  const document = await readJsonFile(path);
  if (!isObject(document)) {
    throw new ToolError(`${path}: not a JSON object`);
  }
  return 'config' in document ? (document['config'] as T) : (document as T);
}

/** Writes a file that `--config` can read. */
export async function writeConfigFile(path: string, config: object, { output }: Context): Promise<void> {
  await writeFile(path, `${JSON.stringify(config, null, 2)}\n`);
  await output.say(`Wrote the configuration to ${path}.`);
}

/** Returns `fields` without those that are undefined. */
export function given<T extends object>(fields: { readonly [K in keyof T]?: T[K] | undefined }): Partial<T> {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as Partial<T>;
}

export interface Difference {
  readonly field: string;
  readonly before: string;
  readonly after: string;
}

/** Returns the fields whose values differ, sorted by name. */
export function differences(before: object, after: object): readonly Difference[] {
  const [was, is] = [fieldsOf(before), fieldsOf(after)];
  return [...new Set([...was.keys(), ...is.keys()])]
    .sort()
    .map((field) => ({ field, before: shown(field, was.get(field)), after: shown(field, is.get(field)) }))
    .filter((difference) => difference.before !== difference.after);
}

/** Each key of the metadata is a field of its own, except those that begin with `_`, which the server sets. */
function fieldsOf({ metadata, ...fields }: { readonly metadata?: object | null }): Map<string, unknown> {
  const own = Object.entries(metadata ?? {}).filter(([key]) => !key.startsWith('_'));
  const named = own.map(([key, value]) => [isSettingKey(key) ? key : `metadata.${key}`, value as unknown] as const);
  return new Map([...Object.entries(fields), ...named]);
}

export function differencesText(changes: readonly Difference[]): string {
  return changes.map(({ field, before, after }) => `${field}: ${before} -> ${after}\n`).join('');
}

/** Fields that the API gives in nanoseconds. */
const DURATIONS = new Set([
  'ack_wait',
  'duplicate_window',
  'idle_heartbeat',
  'inactive_threshold',
  'max_age',
  'max_expires',
  'priority_timeout',
  'subject_delete_marker_ttl',
]);

function shown(field: string, value: unknown): string {
  if (value === undefined) return 'not set';
  if (DURATIONS.has(field) && typeof value === 'number') return formatDuration(fromNanos(value));
  return JSON.stringify(value);
}
