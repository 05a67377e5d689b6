/** The manual's metrics and conditions must match the code. `UPDATE=1` rewrites them, for `npm run format` to lay out. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { CONDITIONS } from '../../src/base/api/conditions.ts';
import { FAMILIES } from '../../src/monitoring/prometheus/index.ts';
import { readManualPage } from '../harness/manual-page.ts';

const page = join(import.meta.dirname, '..', '..', 'docs', 'monitoring.md');
const TABLE = /^\| Metric \|.*\n(?:\|.*\n)+/m;

test('docs/monitoring.md lists every metric with its type, labels and meaning', () => {
  const rows = FAMILIES.map(({ name, type, labels, help }) => {
    const shown = labels.filter((label) => label !== 'le').map((label) => `\`${label}\``);
    return `| \`${name}\` | ${type} | ${shown.join(', ')} | ${help.replace(/\.$/, '')} |`;
  });
  const table = ['| Metric | Type | Labels | Meaning |', '|---|---|---|---|', ...rows, ''].join('\n');
  const text = readManualPage(page);
  if (process.env['UPDATE'] === '1')
    writeFileSync(
      page,
      text.replace(TABLE, () => table),
    );
  else assert.equal(TABLE.exec(text)?.[0], table);
});

test('docs/troubleshooting.md lists every condition with its cure', () => {
  const file = join(page, '..', 'troubleshooting.md');
  const groups = { Consumers: CONDITIONS.consumer, Streams: CONDITIONS.stream, 'Nodes and accounts': CONDITIONS.node };
  const sections = Object.entries(groups).map(([title, rows]) => {
    const items = Object.entries<readonly string[]>(rows).map(
      ([code, [, , advice]]) => `- \`${code}\`: ${advice!.replace('{error}', '')}\n`,
    );
    return `## ${title}\n\n${items.join('')}`;
  });
  const text = readManualPage(file);
  const [before, after] = [text.slice(0, text.indexOf('## Consumers')), text.slice(text.indexOf('## Looking further'))];
  const expected = before + [...sections, after].join('\n');
  if (process.env['UPDATE'] === '1') writeFileSync(file, expected);
  else assert.deepEqual(text.split(/\s+/), expected.split(/\s+/));
});
