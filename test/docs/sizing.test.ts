/** Computes the worked sizing of the production page from the server's own accounting. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { countedBytes } from '../../src/base/api/message-size.ts';

const PAGE = readFileSync(join(import.meta.dirname, '..', '..', 'docs', 'production.md'), 'utf8').replaceAll('\n', ' ');
const GIB = 2 ** 30;

function figure(pattern: RegExp): number {
  const found = pattern.exec(PAGE);
  assert.ok(found !== null, `the page no longer says ${pattern.source}`);
  return Number(found[1]);
}

test("the page's sizing follows from the server's accounting, and fits under its limit", () => {
  const perDay = 86_400 * figure(/week of (\d+) messages a second/);
  const header = `NATS/1.0\r\nNats-Msg-Id: ${'x'.repeat(figure(/id\]\S* of (\d+) characters/))}\r\n\r\n`;
  const each = countedBytes(
    'file',
    figure(/subjects of (\d+) characters/),
    header.length,
    figure(/of (\d+) bytes each/),
  );
  const bytes = 7 * perDay * each;
  assert.equal(figure(/holds all (\d+) million/), Math.round((7 * perDay) / 1e6));
  assert.equal(figure(/counts (\d+) bytes for each/), each);
  assert.equal(figure(/which makes (\d+) GiB/), Math.round(bytes / GIB));
  const limit = figure(/max_file_store: (\d+)GiB/);
  assert.equal(figure(/`max_file_store` to (\d+) GiB/), limit);
  assert.ok(limit * GIB > 1.1 * bytes);
  assert.ok(figure(/a volume of (\d+) GiB/) * GIB > figure(/can take ([\d.]+) times/) * limit * GIB);
  const [runs, chainDays] = [100, 7 + 99 / 24];
  const chains = Math.ceil((30 * 24) / runs) + 1;
  assert.equal(figure(/up to ([\d.]+) TiB/), Math.round((10 * chains * chainDays * perDay * each) / 2 ** 40) / 10);
});
