/** Computes the worked sizing of the production page from the server's own accounting. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { countedBytes } from '../../src/base/message-size.ts';

const PAGE = readFileSync(join(import.meta.dirname, '..', '..', 'docs', 'production.md'), 'utf8').replaceAll('\n', ' ');
const GB = 1e9;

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
  assert.equal(figure(/which makes (\d+) GB/), Math.round(bytes / GB));
  const limit = figure(/max_file_store: (\d+)GB/);
  assert.equal(figure(/`max_file_store` to (\d+)GB/), limit);
  assert.ok(limit * 2 ** 30 > 1.1 * bytes);
  assert.ok(figure(/a volume of (\d+) GB/) * GB > figure(/can take ([\d.]+) times/) * limit * 2 ** 30);
  const [runs, chainDays] = [100, 7 + 99 / 24];
  const chains = Math.ceil((30 * 24) / runs) + 1;
  assert.equal(figure(/up to ([\d.]+) TB/), Math.round((chains * chainDays * perDay * each) / 1e11) / 10);
});
