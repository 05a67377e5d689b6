/** The `context` commands, which manage saved connection settings. */
import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { command, group } from '../command.ts';
import { SavedContexts, type SavedContext } from '../connection/index.ts';
import { given } from '../config-file.ts';
import type { Context } from '../context.ts';
import { ToolError, UsageError } from '../failure.ts';
import type { Column } from '../output/index.ts';
import { flag, nameArgument, optional, text } from '../parameters/index.ts';

const NAME = nameArgument('NAME', 'Name of the context');

function contextsOf({ io }: Context): SavedContexts {
  return new SavedContexts(io.env);
}

const SAVE = command({
  summary: 'Save connection settings under a name',
  details: 'Saves the connection options that are given. If the context exists, its other settings are kept.',
  parameters: {
    name: NAME,
    description: text('Description'),
    select: flag('Select it for later commands'),
  },
  examples: [
    'context save local --server nats://127.0.0.1:4222 --select',
    'context save prod --server tls://n1.example.org,tls://n2.example.org --creds ./prod.creds',
  ],
  run: async ({ name, description, select }, context) => {
    const contexts = contextsOf(context);
    const before = contexts.names().includes(name) ? contexts.read(name) : {};
    if (context.options.tlsInsecure) throw new UsageError('--tls-insecure can not be saved: give it with each command');
    contexts.write(name, { ...before, ...settingsOf(context, description) });
    if (select) contexts.select(name);
    await show(context, name);
  },
});

/** Makes paths absolute, so that they work from every directory. */
function settingsOf({ options }: Context, description: string | undefined): SavedContext {
  const file = (path: string | undefined): string | undefined => (path === undefined ? path : resolve(path));
  return given<SavedContext>({
    description,
    url: options.server?.join(','),
    user: options.user,
    password: options.password,
    token: options.token,
    creds: file(options.creds),
    nkey: file(options.nkey),
    cert: file(options.tlsCert),
    key: file(options.tlsKey),
    ca: file(options.tlsCa),
    tls_first: options.tlsFirst ? true : undefined,
    jetstream_domain: options.domain,
    jetstream_api_prefix: options.jsApiPrefix,
    inbox_prefix: options.inboxPrefix,
  });
}

const SECRETS = new Set(['password', 'token', 'user_jwt', 'user_seed']);

/** Prints the settings without passwords, tokens and keys. */
async function show(context: Context, name: string): Promise<void> {
  const saved = contextsOf(context).read(name);
  const fields = Object.entries(saved).map(([field, value]): [string, string] => {
    return [field, SECRETS.has(field) ? '********' : String(value)];
  });
  await context.output.document({ name, ...Object.fromEntries(fields) }, () =>
    fields.length === 0
      ? `Context ${name} is empty.\n`
      : context.output.facts([{ title: `Context ${name}`, facts: fields }]),
  );
}

const SHOW = command({
  summary: 'Show the settings of a context',
  parameters: { name: optional(NAME) },
  examples: ['context show', 'context show prod'],
  run: async ({ name }, context) => {
    const wanted = name ?? context.options.context ?? contextsOf(context).selected();
    if (wanted === undefined) throw new ToolError('no context is selected');
    await show(context, wanted);
  },
});

interface Row {
  readonly name: string;
  readonly selected: boolean;
  readonly description: string;
  readonly url: string;
}

const COLUMNS: readonly Column<Row>[] = [
  { title: 'Name', cell: ({ name, selected }) => `${name}${selected ? '*' : ''}` },
  { title: 'Description', cell: ({ description }) => description },
  { title: 'Servers', cell: ({ url }) => url },
];

const LS = command({
  summary: 'List the contexts; a star marks the selected one',
  parameters: { names: flag('Print only their names', { short: 'n' }) },
  examples: ['context ls'],
  run: async ({ names }, context) => {
    const contexts = contextsOf(context);
    const selected = contexts.selected();
    if (names) {
      await context.output.names(contexts.names());
      return;
    }
    const rows = contexts.names().map((name): Row => {
      const { description = '', url = '' } = contexts.readForDisplay(name);
      return { name, selected: name === selected, description, url };
    });
    await context.output.document(rows, () => context.output.table(COLUMNS, rows, 'No contexts.'));
  },
});

const SELECT = command({
  summary: 'Select the context for later commands; without NAME, none',
  parameters: { name: optional(NAME) },
  examples: ['context select prod', 'context select'],
  run: async ({ name }, context) => {
    contextsOf(context).select(name);
    await context.output.document({ selected: name ?? null }, () => `${name ?? 'No context'} is selected.\n`);
  },
});

const EDIT = command({
  summary: 'Change a context by options, or in an editor if none are given',
  details: 'The editor is $VISUAL or $EDITOR.',
  parameters: { name: NAME, description: text('Description') },
  examples: ['context edit prod --server tls://n3.example.org', 'context edit prod'],
  run: async ({ name, description }, context) => {
    const contexts = contextsOf(context);
    const changes = settingsOf(context, description);
    if (Object.keys(changes).length > 0) contexts.write(name, { ...contexts.read(name), ...changes });
    else {
      const path = contexts.pathOf(name);
      const before = readFileSync(path);
      await editFile(path, context);
      // Check the edited file now: otherwise all later commands would fail.
      try {
        contexts.read(name);
      } catch (error) {
        writeFileSync(path, before);
        throw error;
      }
    }
    await show(context, name);
  },
});

async function editFile(path: string, { io }: Context): Promise<void> {
  const { env, stdin, stdout } = io;
  const editor = env['VISUAL'] ?? env['EDITOR'];
  if (!stdin.isTTY || !stdout.isTTY) throw new UsageError('nothing to change: give options, or call it on a terminal');
  if (editor === undefined) throw new ToolError(`neither $VISUAL nor $EDITOR is set; the settings are in ${path}`);
  const { spawnSync } = await import('node:child_process');
  // $EDITOR may contain options, so a shell splits it.
  const { status, error } = spawnSync(`${editor} "$1"`, ['sh', path], { shell: '/bin/sh', stdio: 'inherit' });
  if (error !== undefined || status !== 0) throw new ToolError(`${editor} failed, and nothing was changed`);
}

const COPY = command({
  summary: 'Copy a context',
  details: 'Connection options change the copy.',
  parameters: { name: NAME, copy: nameArgument('NEW', 'Name of the copy'), description: text('Description') },
  examples: ['context copy prod staging --server tls://staging.example.org'],
  run: async ({ name, copy, description }, context) => {
    const contexts = contextsOf(context);
    if (contexts.names().includes(copy)) throw new ToolError(`${copy} exists already`);
    contexts.write(copy, { ...contexts.read(name), ...settingsOf(context, description) });
    await show(context, copy);
  },
});

const PREVIOUS = command({
  summary: 'Select the previously selected context',
  parameters: {},
  examples: ['context previous'],
  run: async (_, context) => {
    const contexts = contextsOf(context);
    const name = contexts.previous();
    if (name === undefined) throw new ToolError('there is no previously selected context');
    contexts.select(name);
    await context.output.document({ selected: name }, () => `${name} is selected.\n`);
  },
});

const UNSELECT = command({
  summary: 'Select no context for later commands',
  parameters: {},
  examples: ['context unselect'],
  run: async (_, context) => {
    contextsOf(context).select(undefined);
    await context.output.document({ selected: null }, () => 'No context is selected.\n');
  },
});

const RM = command({
  summary: 'Delete a context',
  parameters: { name: NAME, force: flag('Skip the confirmation', { short: 'f' }) },
  examples: ['context rm prod --force'],
  run: async ({ name, force }, context) => {
    const contexts = contextsOf(context);
    contexts.read(name);
    await context.confirm(`Delete the context ${name}?`, force);
    contexts.remove(name);
    await context.output.document({ removed: name }, () => `Removed ${name}.\n`);
  },
});

export const CONTEXT = group({
  summary: 'Save connection settings under names',
  commands: {
    save: SAVE,
    ls: LS,
    show: SHOW,
    edit: EDIT,
    copy: COPY,
    select: SELECT,
    previous: PREVIOUS,
    unselect: UNSELECT,
    rm: RM,
  },
  aliases: { add: 'save', create: 'save', list: 'ls', info: 'show', cp: 'copy', del: 'rm', delete: 'rm' },
  examples: ['context save prod --server tls://n1.example.org --creds ./prod.creds --select', 'context ls'],
});
