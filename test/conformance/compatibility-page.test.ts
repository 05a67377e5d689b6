/** Keeps the differences on docs/compatibility.md in step with `DIFFERENCES`. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { readManualPage } from '../harness/manual-page.ts';
import { DIFFERENCES, type Difference } from './differences.ts';

const PAGE = join(import.meta.dirname, '..', '..', 'docs', 'compatibility.md');
/** The part of the page from here to its end is made from the list. */
const BEGIN = '\n### ';

function table(title: string, differences: readonly Difference[]): string {
  const rows = differences.map(({ what, why }) => `| ${what} | ${why} |\n`);
  return `${BEGIN}${title}\n\n| Millrace | Why |\n|---|---|\n${rows.join('')}`;
}

function tables(): string {
  const noticeable = DIFFERENCES.filter(({ isNoticeable }) => isNoticeable);
  const others = DIFFERENCES.filter(({ isNoticeable }) => !isNoticeable);
  const topics = [...new Set(others.map(({ topic }) => topic))].sort();
  const byTopic = topics.map((topic) =>
    table(
      topic,
      others.filter((each) => each.topic === topic),
    ),
  );
  return [table('What an application can notice', noticeable), ...byTopic].join('');
}

test('docs/compatibility.md lists all differences from nats-server', () => {
  const page = readManualPage(PAGE);
  const expected = page.slice(0, page.indexOf(BEGIN)) + tables();
  if (process.env['UPDATE'] === '1') writeFileSync(PAGE, expected);
  else
    assert.ok(
      page === expected,
      'run "UPDATE=1 node test/run.ts compatibility-page && npm run format" to write the new list',
    );
});
