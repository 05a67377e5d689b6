/** The tables of docs/errors-and-advisories.md must match the code. `UPDATE=1` rewrites them. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as errors from '../../src/base/api/api-errors.ts';
import type { ApiError } from '../../src/base/api/api-errors.ts';
import { readManualPage } from '../harness/manual-page.ts';
import { advisorySamples } from './advisory-samples.ts';

const PAGE = join(import.meta.dirname, '..', '..', 'docs', 'errors-and-advisories.md');
/** Every advisory has these, or has them in its subject. */
const COMMON_FIELDS = new Set(['type', 'id', 'timestamp', 'stream', 'consumer']);
const AREAS = { STREAM: 'Streams', CONSUMER: 'Consumers' };

/** Returns all errors, with `…` for their variable parts, by their names in the source. */
function allErrors(): (readonly [name: string, error: ApiError])[] {
  const { apiError: _, UNREADABLE, messageUnreadable, ...plain } = errors;
  const made = Object.entries(plain).map(
    ([name, value]) => [name, typeof value === 'function' ? value('…' as never, '…') : value] as const,
  );
  const reasons = Object.keys(UNREADABLE) as (keyof typeof UNREADABLE)[];
  return [...made, ...reasons.map((why) => ['messageUnreadable', messageUnreadable('…' as never, why)] as const)];
}

function errorRows(): string[] {
  return allErrors()
    .toSorted(([, a], [, b]) => a.errCode - b.errCode)
    .map(([name, { errCode, code, description }]) => {
      const words = name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
      return `| ${errCode} | ${code} | ${description === '…' ? `varies: ${words}` : `\`${description}\``} |`;
    });
}

/** Returns a row for each subject, and the heading of the table that it belongs in. */
function advisoryRows(): { readonly heading: string; readonly row: string }[] {
  return advisorySamples().flatMap(({ when, sent }) => {
    assert.ok(sent.length > 0, `nothing was published when ${when}`);
    return [...Map.groupBy(sent, ({ subject }) => subject)].map(([subject, copies]) => {
      const { body, isInSystemAccount } = copies[0]!;
      const accounts = copies.length > 1 ? 'both' : isInSystemAccount ? 'system' : 'own';
      const fields = Object.keys(body).filter((field) => !COMMON_FIELDS.has(field));
      const type = String(body['type']).replace('io.nats.jetstream.advisory.v1.', '');
      const short = subject.replace('$JS.EVENT.ADVISORY.', '');
      const heading = Object.entries(AREAS).find(([token]) => subject.includes(`.${token}.`))?.[1];
      const cells = [`\`${short}\``, when, accounts, `\`${type}\``, fields.map((field) => `\`${field}\``).join(', ')];
      return { heading: heading ?? 'Nodes and the API', row: `| ${cells.join(' | ')} |` };
    });
  });
}

/** Replaces the rows of the first table below `heading`. */
function withRows(page: string, heading: string, rows: readonly string[]): string {
  const table = new RegExp(`(?<=^#+ ${heading}\n)([^]*?^\\|---.*\n)(?:\\|.*\n)*`, 'm');
  assert.match(page, table);
  return page.replace(table, (_, before: string) => `${before}${rows.join('\n')}\n`);
}

test('docs/errors-and-advisories.md lists every error of the API, and every advisory', () => {
  const page = readManualPage(PAGE);
  let expected = withRows(page, 'Errors', errorRows());
  for (const [heading, group] of Map.groupBy(advisoryRows(), (each) => each.heading)) {
    expected = withRows(
      expected,
      heading,
      group.map(({ row }) => row),
    );
  }
  if (process.env['UPDATE'] === '1') writeFileSync(PAGE, expected);
  else assert.ok(page === expected, 'run "UPDATE=1 npm test -- errors-and-advisories && npm run format"');
});
