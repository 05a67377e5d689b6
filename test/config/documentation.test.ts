/** Compares docs/configuration.md with what the server reads: names of options, defaults, what a reload takes, and flags. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseFlags } from '../../src/node/cli/flags.ts';
import { usage } from '../../src/node/cli/usage.ts';
import { ConfigError, planReload, type ServerOptions } from '../../src/config/index.ts';
import { readManualPage } from '../harness/manual-page.ts';
import { load } from './fixture.ts';

const ROOT = join(import.meta.dirname, '..', '..');
const SOURCES = join(ROOT, 'src', 'config');
const PAGE = readManualPage(join(ROOT, 'docs', 'configuration.md'));

/** One table of options, in the page or in the source. */
interface OptionTable {
  readonly title: string;
  /** Options without effect, and refused ones, have that in front of their name. */
  readonly names: ReadonlySet<string>;
}

interface Row {
  /** The block that the option belongs to, such as `jetstream.limits`; empty: top level. */
  readonly path: string;
  readonly name: string;
  readonly fallback: string;
  readonly reload: string;
}

const REFUSED = 'Refused: ';
const INERT = 'Accepted without effect: ';
/** Rows such as "| `a`, `b` | | **refused** |". */
const MARKED = /\| \*\*(refused|ignored)\*\*/;

function codeIn(text: string): string[] {
  return [...text.matchAll(/`([^`]+)`/g)].map((match) => match[1]!);
}

/** Tables whose second row is `|---|…`. Those of the top level stand under several headings, and are one. */
function readPage(): { readonly tables: readonly OptionTable[]; readonly rows: readonly Row[] } {
  const tables: (OptionTable & { readonly names: Set<string> })[] = [];
  const rows: Row[] = [];
  const topLevel = { title: 'the tables of the top level', names: new Set<string>() };
  let path = '';
  let table: (typeof tables)[number] | undefined;
  const options = PAGE.slice(PAGE.indexOf('## Server and clients'), PAGE.indexOf('\n## Flags'));
  for (const line of options.split('\n')) {
    const heading = /^##+ (.*)$/.exec(line)?.[1];
    const mark = MARKED.exec(line)?.[1];
    const cells = line.split('|').map((cell) => cell.trim());
    if (heading !== undefined) {
      path = codeIn(heading)[0] ?? '';
      table = undefined;
    } else if (mark !== undefined) {
      const kind = mark === 'ignored' ? INERT : REFUSED;
      for (const name of codeIn(cells[1]!)) table!.names.add(`${kind}${name}`);
    } else if (line.startsWith('|---')) {
      continue;
    } else if (line.startsWith('| `') && table !== undefined && !/\| (Default|Meaning) \|/.test(line)) {
      for (const name of codeIn(cells[1]!)) {
        table.names.add(name);
        if (cells.length > 5) rows.push({ path, name, fallback: cells[2]!, reload: cells[3]! });
      }
    } else if (line.startsWith('| ')) {
      table = path === '' ? topLevel : { title: `"${path}", ${line}`, names: new Set() };
      if (!tables.includes(table)) tables.push(table);
    }
  }
  return { tables, rows };
}

/**
 * The sections in the source, as they are written there: each name of a row stands in its first string. A section also
 * has the options of the tables that it passes to `rowsOf`.
 */
function readSources(): readonly OptionTable[] {
  const paths = readdirSync(SOURCES, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.ts'));
  const files = paths.map((file) => ({ file, text: readFileSync(join(SOURCES, file), 'utf8') }));
  const all = files.map(({ text }) => text).join('');
  const namesInTable = (table: string): string[] => {
    const rows = new RegExp(`const ${table} = \\{\n([^]*?)\n\\};`).exec(all)![1]!;
    return [...rows.matchAll(/\boption(?:al)?\(\s*'([^']+)'/g)].flatMap((row) => row[1]!.split(' '));
  };
  const namesIn = (source: string): string[] => [
    ...source.split(/\[\s*(?='[a-z0-9_ ]+',\s)/).flatMap((row) => {
      const kind = row.includes('unsupported(') ? REFUSED : row.includes('inert()') ? INERT : '';
      return (/^'([^']+)'/.exec(row)?.[1]!.split(' ') ?? []).map((name) => `${kind}${name}`);
    }),
    ...[...source.matchAll(/rowsOf\(([^)]+)\)/g)].flatMap((call) => call[1]!.match(/[A-Z_]+/g)!.flatMap(namesInTable)),
    ...[...source.matchAll(/\.\.\.(\w+Rows)\b/g)].flatMap(([, rows]) =>
      namesIn(new RegExp(`const ${rows!}.* = \\[([^]*?)\n\\];`).exec(all)![1]!),
    ),
  ];
  return files.flatMap(({ file, text }) =>
    [...text.matchAll(/= section(?:<.*?>)?\((.*\);\n|[^]*?\n\s*\]\);)/g)].map((match) => ({
      title: `src/config/${file}`,
      names: new Set(namesIn(match[1]!)),
    })),
  );
}

function without(names: ReadonlySet<string>, others: ReadonlySet<string>): string[] {
  return [...names].filter((name) => !others.has(name));
}

/** The table of `others` that differs least from `table`. */
function closest(table: OptionTable, others: readonly OptionTable[]): OptionTable {
  const distance = ({ names }: OptionTable): number =>
    without(names, table.names).length + without(table.names, names).length;
  return others.reduce((best, other) => (distance(other) < distance(best) ? other : best));
}

test('docs/configuration.md names every option, and no other', () => {
  const { tables } = readPage();
  const sources = readSources();
  assert.ok(sources.length > 20, 'the tables of options in src/config were found');
  const wrong: string[] = [];
  for (const source of sources) {
    const table = closest(source, tables);
    if (without(source.names, table.names).length === source.names.size) {
      const names = [...source.names].join(', ');
      wrong.push(
        `${source.title} has a block that docs/configuration.md lacks. Add a heading and a table for ${names}`,
      );
      continue;
    }
    for (const name of without(source.names, table.names)) {
      const row = name.includes(': ') ? name : `| \`${name}\` | its default | yes or restart | what it does |`;
      wrong.push(
        `${source.title} has "${name}". Add to docs/configuration.md, under ${table.title}, a row like: ${row}`,
      );
    }
    for (const name of without(table.names, source.names)) {
      wrong.push(`${source.title} has no "${name}". Remove it from docs/configuration.md, under ${table.title}`);
    }
  }
  assert.deepEqual(wrong, []);
});

/** Blocks whose options can be tried one by one, and what must stand beside them. */
const SURROUNDINGS: Readonly<Record<string, (option: string) => string>> = {
  '': (option) => `server_name: n\nstore_dir: "/s"\n${option}`,
  jetstream: (option) => `jetstream { store_dir: "/s", key: k\n${option} }`,
  'jetstream.limits': (option) => `jetstream { store_dir: "/s"\nlimits { ${option} } }`,
  'jetstream.limits.batch': (option) => `jetstream { store_dir: "/s"\nlimits { batch { ${option} } } }`,
  cluster: (option) => `cluster { port: 6222\n${option} }`,
  websocket: (option) => `websocket { port: 8080, no_tls: true\n${option} }`,
  mqtt: (option) => `mqtt { port: 1883\n${option} }`,
  leafnodes: (option) => `leafnodes { port: 7422\n${option} }`,
};
/** Values of all kinds: the first one that an option takes, and that changes something, shows whether a reload takes it. */
const TRIED = ['false', 'true', '3', '64', '"40s"', '"1.2.3.4:99"', '["a:b"]', '{ a: b }', '"2.9.0"', 'aes', 's2_best'];

/** Undefined: the value is not one for this option. Without what only says where the options came from. */
function optionsWith(path: string, option: string): ServerOptions | undefined {
  try {
    return { ...load(SURROUNDINGS[path]!(option)).options, configDigest: '' };
  } catch (error) {
    if (error instanceof ConfigError) return undefined;
    throw error;
  }
}

function isSame(a: ServerOptions, b: ServerOptions): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

const TRIABLE = readPage().rows.filter(({ path }) => SURROUNDINGS[path] !== undefined);

test('defaults in docs/configuration.md are those of the server', () => {
  const wrong: string[] = [];
  let checked = 0;
  for (const { path, name, fallback } of TRIABLE) {
    const value = /^`([^`]+)`$/.exec(fallback)?.[1];
    if (value === undefined) continue;
    checked++;
    const given = optionsWith(path, `${name}: ${value}`);
    if (given === undefined || !isSame(given, optionsWith(path, '')!)) {
      wrong.push(`${path} ${name}: ${value} is not the default; see its table in src/config`);
    }
  }
  assert.deepEqual(wrong, []);
  assert.ok(checked > 50, `${checked} defaults were compared`);
});

test('docs/configuration.md says which changes need a restart', () => {
  const wrong: string[] = [];
  let checked = 0;
  for (const { path, name, reload } of TRIABLE) {
    const running = optionsWith(path, '')!;
    const loaded = TRIED.map((value) => optionsWith(path, `${name}: ${value}`));
    const changed = loaded.find((options) => options !== undefined && !isSame(options, running));
    if (changed === undefined) continue;
    checked++;
    const right = planReload(running, changed).kind === 'apply' ? 'yes' : 'restart';
    if (reload !== right) wrong.push(`${path} ${name}: "Reload" must say "${right}"; see src/config/reload.ts`);
  }
  assert.deepEqual(wrong, []);
  assert.ok(checked > 50, `${checked} changes were tried`);
});

test('docs/configuration.md has the flags of the server, and no others', () => {
  const flags = PAGE.slice(PAGE.indexOf('\n## Flags'), PAGE.indexOf('\n## Environment'));
  const documented = new Set(codeIn(flags).filter((code) => /^--?[a-zA-Z_]+$/.test(code)));
  for (const flag of documented) assert.doesNotThrow(() => parseFlags([flag, '1']), flag);
  const known = new Set([...usage('millrace').matchAll(/(?<=[\s,(])--?[a-zA-Z_]+/g)].map(([flag]) => flag));
  assert.deepEqual(without(known, documented), [], 'flags of --help that docs/configuration.md lacks');
});
