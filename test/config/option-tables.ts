/**
 * Writes the tables of docs/configuration.md from the rows in src/config. A comment above each table names its
 * section. The rows give names and meanings. The page keeps the order of the options, and the columns between those
 * two, which documentation.test.ts tries on the server.
 */
import assert from 'node:assert/strict';
import { type OptionRow, SECTIONS } from './option-rows.ts';

const TABLE = /^<!-- From (.*) -->\n\n(\|.*\n\|.*\n)((?:\|.*\n)*)/gm;
/** Stands in the cells of a new option that its author has to fill in. */
export const TO_FILL_IN = '???';

interface Table {
  readonly section: string;
  readonly header: string;
  /** `between`: the cells between names and meaning. Undefined: the page doesn't have them yet. */
  readonly lines: { readonly row: OptionRow; readonly between: readonly string[] | undefined }[];
}

export function codeIn(text: string): string[] {
  return [...text.matchAll(/`([^`]+)`/g)].map((match) => match[1]!);
}

/** Returns the page with its tables as the sources have them. */
export function withOptionTables(page: string): string {
  const tables = [...page.matchAll(TABLE)].map(([, section, header, body]) => readTable(section!, header!, body!));
  for (const [section, rows] of SECTIONS) {
    // Only the top level has several.
    const own = tables.filter((table) => table.section === section);
    assert.ok(own.length > 0, `docs/configuration.md needs "<!-- From ${section} -->", and a table's header below it`);
    addNewRows(rows, own);
  }
  const texts = tables.map((table) =>
    tableText(
      table,
      tables.findLast(({ section }) => section === table.section)!,
    ),
  );
  return page.replace(TABLE, () => texts.shift()!);
}

/** Leaves out the options that the section no longer reads. */
function readTable(section: string, header: string, body: string): Table {
  const rows = SECTIONS.get(section)?.filter(({ kind }) => kind === 'read');
  assert.ok(rows !== undefined, `there is no section ${section}`);
  const lines = body.split('\n').flatMap((line) => {
    const [first = '', ...others] = line.slice(2, -2).split(' | ');
    const written = codeIn(first);
    return rows
      .filter(({ names }) => names.some((name) => written.includes(name)))
      .map((row) => ({ row, between: others.slice(0, -1) }));
  });
  return { section, header, lines };
}

/** Puts each option that the tables lack behind the one that precedes it in the source. */
function addNewRows(rows: readonly OptionRow[], tables: readonly Table[]): void {
  let table = tables[0]!;
  let next = 0;
  for (const row of rows.filter(({ kind }) => kind === 'read')) {
    const holder = tables.find(({ lines }) => lines.some((line) => line.row === row));
    if (holder === undefined) table.lines.splice(next, 0, { row, between: undefined });
    else table = holder;
    next = table.lines.findIndex((line) => line.row === row) + 1;
  }
}

/** `last`: the section's last table, which ends with one line for the ignored options, and one for the refused. */
function tableText(table: Table, last: Table): string {
  const { section, header, lines } = table;
  const filled = (cell: string): string[] => header.split('\n')[0]!.split(' | ').slice(2).fill(cell);
  const cells = lines.map(({ row, between = filled(TO_FILL_IN) }) => {
    assert.ok(row.comment !== '', `"${row.names[0]!}" of ${section} needs a comment that says what it does`);
    return [namesOf([row]), ...between, meaningOf(row)];
  });
  for (const kind of table === last ? ['ignored', 'refused'] : []) {
    const rows = SECTIONS.get(section)!.filter((row) => row.kind === kind);
    const remarks = rows.filter(({ comment }) => comment !== '').map(meaningOf);
    if (rows.length > 0) cells.push([namesOf(rows), ...filled(''), [`**${kind}**`, ...remarks].join('; ')]);
  }
  return `<!-- From ${section} -->\n\n${header}${cells.map((line) => `| ${line.join(' | ')} |\n`).join('')}`;
}

function namesOf(rows: readonly OptionRow[]): string {
  return rows.flatMap(({ names }) => names.map((name) => `\`${name}\``)).join(', ');
}

/** A cell has no full stop, and no capital at its start, except in a word such as `JWT` or `JetStream`. */
function meaningOf({ comment }: OptionRow): string {
  return comment.replace(/^[A-Z][a-z]*\b/, (word) => word.toLowerCase()).replace(/\.$/, '');
}
