/**
 * Reads the rows of a section from the sources of src/config, each with the comment that describes its option. The
 * formatter puts every row on a line of its own, which is all the syntax that this relies on.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const ROOT = join(import.meta.dirname, '..', '..');
const SOURCES = new Map(
  readdirSync(join(ROOT, 'src/config'), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts'))
    .map((path) => [`src/config/${path}`, readFileSync(join(ROOT, 'src/config', path), 'utf8')]),
);

export interface OptionRow {
  readonly names: readonly string[];
  readonly kind: 'read' | 'ignored' | 'refused';
  /** Empty: the row has none. */
  readonly comment: string;
}

/** The rows of each section, by a title such as `mqtt in src/config/listeners/mqtt.ts`. */
export const SECTIONS: ReadonlyMap<string, readonly OptionRow[]> = new Map(
  [...SOURCES].flatMap(([file, text]) =>
    [...text.matchAll(/const (\w+) = section[<(]/g)].map(([, name]) => [`${name!} in ${file}`, rowsIn(name!, text)]),
  ),
);

/** Returns the rows of the constant `name` in `source`, which is a section, a table, or a list of rows. */
function rowsIn(name: string, source: string): OptionRow[] {
  const declaration = new RegExp(`^( *)(?:export )?const ${name}\\b(?:.*;$|.*\n([^]*?)\n\\1[\\]}])`, 'm');
  const [whole, indent = '', body] = declaration.exec(source)!;
  if (body === undefined) return includedRows(whole);
  // An item is a doc comment, or a line together with those that continue it.
  const items = body.split(new RegExp(`\n+(?=${indent}  [^\\s\\])}])`)).map((item) => item.trim());
  return items.flatMap((item, at) => {
    if (item.startsWith('/')) return [];
    if (item.startsWith('...')) return includedRows(item);
    const names = /^(?:\[|\w+: option(?:al)?\()\s*'([^']+)'/.exec(item)?.[1];
    assert.ok(names !== undefined, `a row of ${name} must begin with the option's names: ${item}`);
    const above = /^\/\*\*([^]*)\*\/$/.exec(items[at - 1] ?? '')?.[1]!.replace(/\n *\*?/g, '');
    const comment = above ?? /, \/\/ (.*)$/.exec(item)?.[1] ?? '';
    const kind = item.includes('unsupported(') ? 'refused' : item.includes('inert()') ? 'ignored' : 'read';
    return [{ names: names.split(' '), kind, comment: comment.trim() }];
  });
}

/** Returns the rows of the tables and lists that `code` names, such as `rowsOf(LIMITS)` or `...operatorRows`. */
function includedRows(code: string): OptionRow[] {
  const names = code.match(/\b[A-Z_]{2,}\b|\b[a-z]\w*Rows\b/g);
  assert.ok(names !== null, `expected the name of a table or of a list of rows: ${code}`);
  return names.flatMap((name) => {
    const source = SOURCES.values().find((text) => new RegExp(`const ${name}\\b`).test(text));
    return rowsIn(name, source!);
  });
}
