/**
 * Compares docs/configuration.md with what the server reads: options and their meanings, defaults, what a reload takes,
 * and flags. `UPDATE=1` rewrites the tables of options, for `npm run format` to lay out.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseFlags } from '../../src/node/cli/flags.ts';
import { usage } from '../../src/node/cli/usage.ts';
import { ConfigError, planReload, type ServerOptions } from '../../src/config/index.ts';
import { topLevel } from '../../src/config/schema.ts';
import { readManualPage } from '../harness/manual-page.ts';
import { load } from './fixture.ts';
import { SECTIONS } from './option-rows.ts';
import { codeIn, TO_FILL_IN, withOptionTables } from './option-tables.ts';

const FILE = join(import.meta.dirname, '..', '..', 'docs', 'configuration.md');
const PAGE = readManualPage(FILE);

test('the rows that are read from the source are those that the server has', () => {
  const names = SECTIONS.get('topLevel in src/config/schema.ts')!.flatMap((row) => row.names);
  assert.deepEqual(names, [...topLevel.keys()]);
});

test('docs/configuration.md has every option with the comment of its row, and no other', () => {
  const expected = withOptionTables(PAGE);
  if (process.env['UPDATE'] === '1') writeFileSync(FILE, expected);
  else assert.ok(PAGE === expected, 'run "UPDATE=1 npm test -- config/documentation && npm run format"');
  assert.ok(!expected.includes(TO_FILL_IN), `fill in the cells of docs/configuration.md that say ${TO_FILL_IN}`);
});

interface Row {
  /** The block that the option belongs to, such as `jetstream.limits`; empty: top level. */
  readonly path: string;
  readonly name: string;
  readonly fallback: string;
  readonly reload: string;
}

/** Returns the options in the tables that have a column "Reload". */
function readRows(): Row[] {
  const rows: Row[] = [];
  let path = '';
  for (const line of PAGE.slice(0, PAGE.indexOf('\n## Flags')).split('\n')) {
    if (line.startsWith('#')) path = codeIn(line)[0] ?? '';
    const [names = '', fallback = '', reload = '', meaning] = line.split(' | ');
    if (meaning === undefined || meaning.startsWith('**')) continue;
    for (const name of codeIn(names)) rows.push({ path, name, fallback, reload });
  }
  return rows;
}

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

const TRIABLE = readRows().filter(({ path }) => SURROUNDINGS[path] !== undefined);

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
  assert.deepEqual([...known.difference(documented)], [], 'flags of --help that docs/configuration.md lacks');
});
