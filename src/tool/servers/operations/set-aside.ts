/** The `server set-aside` commands, which list, back up and delete the messages that rescues have set aside. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { keepBackupsPrivate } from '../../../base/platform/private-files.ts';
import type { SetAsideItem } from '../../../base/api/set-aside-item.ts';
import { command, group } from '../../command.ts';
import type { Context } from '../../context.ts';
import { ToolError } from '../../failure.ts';
import type { Column } from '../../output/index.ts';
import { argument, flag, nonEmpty, optional } from '../../parameters/index.ts';
import { type BackupPart, DATA_FILE, holdsBackup, writeWhole } from '../../backup/chain-files.ts';
import { writeWholly } from '../../backup/download.ts';
import { DELETE_SET_ASIDE_MS } from '../../time-limits.ts';
import { formatBytes, formatCount, formatCountOf, formatTime } from '../../units.ts';
import { type AnsweringServer, documentOf, serversToAsk } from '../all-servers.ts';

interface Item extends SetAsideItem {
  readonly server: AnsweringServer;
}

/** Only the first chunk comes with the stream's configuration and state. */
type Chunk = Pick<BackupPart, 'config' | 'state'> & { readonly data: string; readonly created?: string };

const NEEDS_SYSTEM_ACCOUNT = 'Needs a user of the system account, unless the server has no logins at all.';
const NOTHING = 'Nothing is set aside.';

const COLUMNS: readonly Column<Item>[] = [
  { title: 'ID', cell: idOf },
  { title: 'Account', cell: ({ account }) => account || '(unknown)' },
  { title: 'Stream', cell: ({ stream }) => stream || '(unknown)' },
  { title: 'Messages', align: 'right', cell: contentText },
  { title: 'Sequences', cell: ({ messages, firstSeq, lastSeq }) => (messages === 0 ? '' : `${firstSeq}-${lastSeq}`) },
  { title: 'Size', align: 'right', cell: ({ bytes }) => formatBytes(bytes) },
  { title: 'Last stored', cell: ({ lastTimestampUs }) => formatMicroseconds(lastTimestampUs) },
  { title: 'Set aside', cell: ({ setAsideUs }) => formatMicroseconds(setAsideUs) },
];

function contentText({ messages, unreadEntries }: SetAsideItem): string {
  const unread = unreadEntries === undefined ? '' : `, and ${formatCountOf(unreadEntries, 'unreadable record')}`;
  return formatCount(messages) + unread;
}

const LS = command({
  summary: 'List the messages that are set aside',
  details: NEEDS_SYSTEM_ACCOUNT,
  parameters: {},
  examples: ['server set-aside ls --user admin --password secret'],
  run: async (_input, context) => {
    const items = await chosenItems(context, undefined);
    const documents = items.map((item) => ({ ...item, id: idOf(item), server: item.server.name }));
    await context.output.document(documents, () => context.output.table(COLUMNS, items, NOTHING));
  },
});

const BACKUP = command({
  summary: 'Write messages that are set aside as ordinary backups',
  details: `Each gets a directory below that of its account, which a user of that account can restore with "stream restore". ${NEEDS_SYSTEM_ACCOUNT}`,
  parameters: {
    directory: nonEmpty(argument('DIRECTORY', 'Directory for the backups; it is created if it does not exist')),
    id: optional(nonEmpty(argument('ID', 'As "server set-aside ls" shows it (default: all)'))),
  },
  examples: ['server set-aside backup ./aside --user admin --password secret'],
  run: async ({ directory, id }, context) => {
    const items = await chosenItems(context, id);
    if (items.length === 0) context.note(NOTHING);
    for (const item of items) {
      const path = await backUp(item, directory, context);
      const { account, stream, messages } = item;
      await context.output.item({ id: idOf(item), account, stream, messages, directory: path }, () => {
        return `Wrote ${describe(item)} to ${path}\n`;
      });
    }
  },
});

const RM = command({
  summary: 'Delete messages that are set aside',
  details: NEEDS_SYSTEM_ACCOUNT,
  parameters: {
    id: argument('ID', 'As "server set-aside ls" shows it'),
    force: flag('Skip the confirmation', { short: 'f' }),
  },
  examples: ['server set-aside rm n3:1 --force --user admin --password secret'],
  run: async ({ id, force }, context) => {
    const [item] = (await chosenItems(context, id)) as [Item];
    await context.confirm(`Delete ${describe(item)} permanently?`, force);
    await documentOf(context, item.server, 'MILLRACE.SETASIDE.DELETE', { id: item.id }, DELETE_SET_ASIDE_MS);
    await context.output.document({ id, deleted: true }, () => `Deleted ${describe(item)}.\n`);
  },
});

export const SET_ASIDE = group({
  summary: 'List, back up or delete the messages that a rescue has set aside',
  commands: { ls: LS, backup: BACKUP, rm: RM },
  aliases: { list: 'ls', delete: 'rm', del: 'rm' },
  examples: ['server set-aside ls --user admin --password secret'],
});

function idOf({ server, id }: Item): string {
  return `${server.name}:${id}`;
}

function describe({ messages, stream, account }: Item): string {
  return `${formatCountOf(messages, 'message')} of ${account || '(unknown)'} > ${stream}`;
}

/** Empty for a stream that never had a message. */
export function formatMicroseconds(timestampUs = 0): string {
  return timestampUs === 0 ? '' : formatTime(new Date(timestampUs / 1000));
}

/** Without `id`, those of all servers. @throws {ToolError} if nothing has the `id` */
async function chosenItems(context: Context, id: string | undefined): Promise<Item[]> {
  const items: Item[] = [];
  for (const server of await serversToAsk(context)) {
    if (server.jetstream === false || (id !== undefined && !id.startsWith(`${server.name}:`))) continue;
    for (let offset = 0, total = 1; offset < total;) {
      const page = await documentOf<{ total: number; items: SetAsideItem[] }>(context, server, 'MILLRACE.SETASIDE', {
        offset,
      });
      items.push(...page.items.map((item) => ({ ...item, server })));
      [offset, total] = [offset + page.items.length, page.total];
    }
  }
  const chosen = items.filter((item) => id === undefined || idOf(item) === id);
  if (id !== undefined && chosen.length === 0) throw new ToolError(`nothing is set aside as ${id}`);
  return chosen;
}

/** Resolves with the directory of the backup. */
async function backUp(item: Item, parent: string, context: Context): Promise<string> {
  const { server, id, chunks } = item;
  // An id is given again after a deletion, so the name has the time as well.
  const name = [item.stream, server.name, id, Math.floor(item.setAsideUs / 1e6)].join('-');
  const directory = join(parent, fileNameOf(item.account || 'unknown'), fileNameOf(name));
  if (await holdsBackup(directory)) return directory;
  const read = (chunk: number): Promise<Chunk> => documentOf(context, server, 'MILLRACE.SETASIDE.READ', { id, chunk });
  const first = await read(0);
  async function* compressed(): AsyncIterable<Buffer> {
    const { S2Encoder } = await import('../../../archive/index.ts');
    const encoder = new S2Encoder();
    for (let chunk = 0; chunk < chunks; chunk++) {
      yield await encoder.encode(Buffer.from((chunk === 0 ? first : await read(chunk)).data, 'base64'));
    }
  }
  keepBackupsPrivate(directory);
  await mkdir(directory, { recursive: true });
  let bytes = 0;
  const file = await writeWholly(directory, DATA_FILE, compressed(), (length) => (bytes += length));
  const time = new Date(item.setAsideUs / 1000).toISOString();
  const part = { ...file, config: first.config, state: first.state, bytes, time };
  await writeWhole(directory, { created: first.created, parts: [part] });
  return directory;
}

/** Users choose the names of accounts and servers, which must not lead out of the directory. */
function fileNameOf(name: string): string {
  return name.replace(/[^\p{L}\p{N}_$-]/gu, (char) => `%${Buffer.from(char).toString('hex').toUpperCase()}`);
}
