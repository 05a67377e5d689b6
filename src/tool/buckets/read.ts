/** The `kv` commands that read keys. */
import type { KvEntry, KvWatchOptions } from '@nats-io/kv';
import { command } from '../command.ts';
import { onInterruption, type Context } from '../context.ts';
import { ToolError, UsageError } from '../failure.ts';
import { stopAfter } from '../messages/stop-after.ts';
import { type Column, asText, harmlessLine, type Output } from '../output/index.ts';
import { argument, count, flag, manyArguments, nonEmpty, optional } from '../parameters/index.ts';
import { formatTime } from '../units.ts';
import { BUCKET, KEY, openBucket } from './bucket.ts';

export const GET = command({
  summary: 'Print the value of a key',
  parameters: {
    bucket: BUCKET,
    key: KEY,
    revision: count('Print the value at this revision', { placeholder: 'REVISION' }),
    raw: flag('Print the value without a newline at its end', { short: 'r' }),
  },
  examples: ['kv get settings theme', 'kv get settings theme --raw'],
  run: async ({ bucket, key, revision, raw }, context) => {
    const kv = await openBucket(context, bucket);
    const entry = await kv.get(key, revision === undefined ? undefined : { revision });
    if (entry?.operation !== 'PUT')
      throw new ToolError(`${bucket} has no key ${key}${revision === undefined ? '' : ' at that revision'}`);
    if (context.output.json) await context.output.document(entryDocument(entry), String);
    else await context.output.write(raw ? entry.value : Buffer.concat([entry.value, Buffer.from('\n')]));
  },
});

export const KEYS = command({
  summary: 'List the keys of a bucket',
  parameters: {
    bucket: BUCKET,
    filters: nonEmpty(manyArguments('FILTER', 'Only keys that match one of these, such as "user.*"')),
  },
  examples: ['kv keys settings', 'kv keys settings "user.>"'],
  run: async ({ bucket, filters }, context) => {
    await context.output.names(await keysOf(context, bucket, filters));
  },
});

/** Returns the keys, sorted. */
export async function keysOf(context: Context, bucket: string, filters: readonly string[]): Promise<readonly string[]> {
  const kv = await openBucket(context, bucket);
  const keys: string[] = [];
  for await (const key of await kv.keys(filters.length === 0 ? undefined : [...filters])) keys.push(key);
  return keys.sort();
}

interface HistoryRow {
  readonly revision: number;
  readonly operation: string;
  readonly created: Date;
  readonly key: string;
  readonly value: string;
}

const HISTORY_COLUMNS: readonly Column<HistoryRow>[] = [
  { title: 'Key', cell: ({ key }) => key },
  { title: 'Revision', align: 'right', cell: ({ revision }) => String(revision) },
  { title: 'Operation', cell: ({ operation }) => operation },
  { title: 'Time', cell: ({ created }) => formatTime(created) },
  { title: 'Value', cell: ({ value }) => value },
];
const LONGEST_VALUE = 60;

/** Returns the current entries of the keys. */
export async function listValues(context: Context, bucket: string, filters: readonly string[]): Promise<void> {
  const kv = await openBucket(context, bucket);
  const [documents, rows]: [object[], HistoryRow[]] = [[], []];
  for (const key of await keysOf(context, bucket, filters)) {
    const entry = await kv.get(key);
    // The key may have been deleted since the list was read.
    if (entry?.operation !== 'PUT') continue;
    documents.push(entryDocument(entry));
    rows.push(rowOf(entry));
  }
  const columns = HISTORY_COLUMNS.filter(({ title }) => title !== 'Operation');
  await context.output.document(documents, () => context.output.table(columns, rows, 'No keys.'));
}

function rowOf(entry: KvEntry): HistoryRow {
  const { revision, operation, created, key } = entry;
  return { revision, operation, created, key, value: firstLine(entry.string()) };
}

export const HISTORY = command({
  summary: 'List the current and earlier values of keys',
  parameters: {
    bucket: BUCKET,
    key: optional(nonEmpty(argument('KEY', 'Key, or a pattern such as "user.*" (default: all)'))),
  },
  examples: ['kv history settings theme', 'kv history settings --json'],
  run: async ({ bucket, key }, context) => {
    const kv = await openBucket(context, bucket);
    const documents: object[] = [];
    const rows: HistoryRow[] = [];
    for await (const entry of await kv.history(key === undefined ? {} : { key })) {
      documents.push(entryDocument(entry));
      rows.push(rowOf(entry));
    }
    await context.output.document(documents, () => context.output.table(HISTORY_COLUMNS, rows, 'No values.'));
  },
});

function firstLine(value: string): string {
  const line = value.split('\n', 1)[0]!;
  return line.length <= LONGEST_VALUE ? line : `${line.slice(0, LONGEST_VALUE - 1)}…`;
}

export const WATCH = command({
  summary: 'Print the current values of keys, then each change',
  details: 'Runs until Ctrl-C unless --count is given.',
  parameters: {
    bucket: BUCKET,
    keys: nonEmpty(manyArguments('KEY', 'Keys to watch, such as "user.*" (default: all)')),
    history: flag('Start with all stored values, not only the current ones'),
    updatesOnly: flag('Start with the next change'),
    fromRevision: count('Start at this revision', { placeholder: 'REVISION' }),
    ignoreDeletes: flag('Leave out deletions'),
    count: count('Stop after this many changes', { short: 'n' }),
  },
  examples: ['kv watch settings', 'kv watch settings "user.*" --updates-only', 'kv watch settings --count 1 --json'],
  run: async (input, context) => {
    const { history, updatesOnly, fromRevision } = input;
    if ([history, updatesOnly, fromRevision !== undefined].filter(Boolean).length > 1) {
      throw new UsageError('--history, --updates-only and --from-revision exclude each other');
    }
    context.output.whenClosed = 'end';
    const signal = context.untilInterrupted();
    await context.connect({ reconnects: true });
    const kv = await openBucket(context, input.bucket);
    const options: KvWatchOptions = { ignoreDeletes: input.ignoreDeletes };
    if (input.keys.length > 0) options.key = [...input.keys];
    if (history) options.include = 'history';
    if (updatesOnly) options.include = 'updates';
    if (fromRevision !== undefined) options.resumeFromRevision = fromRevision;
    const changes = await kv.watch(options);
    context.note(`Watching ${input.bucket}`);
    const stop = (): void => {
      changes.stop();
    };
    onInterruption(signal, stop);
    const quota = stopAfter(input.count, stop);
    for await (const entry of changes) {
      if (quota.take() === undefined) break;
      await context.output.item(entryDocument(entry), () => entryLine(entry, context.output));
    }
  },
});

/** JSON form of an entry: `value` if it is text, otherwise `value_base64`. */
function entryDocument({ bucket, key, value, revision, created, operation }: KvEntry): object {
  const text = asText(value);
  return {
    bucket,
    key,
    revision,
    created: created.toISOString(),
    operation,
    ...(text === undefined ? { value_base64: Buffer.from(value).toString('base64') } : { value: text }),
  };
}

/** One line with time, operation and key. */
function entryLine(entry: KvEntry, { style }: Output): string {
  const { key, value, revision, created, operation } = entry;
  const content = operation === 'PUT' ? (asText(value) ?? Buffer.from(value).toString('base64')) : '';
  const head = `${formatTime(created)}  #${revision}  ${operation.padEnd(5)}`;
  return `${style.dim(head)}  ${style.bold(key)}${content === '' ? '' : `  ${harmlessLine(content)}`}\n`;
}
