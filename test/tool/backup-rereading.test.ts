/** Tests which earlier parts of a chain each run of a backup reads again. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DAY_MS, HOUR_MS } from '../../src/base/time/units.ts';
import { SHARE_BYTES, shareOf } from '../../src/tool/backup/chain-rereading.ts';

/** Returns the parts of a chain of a hundred runs. */
function chainOf(bytes: number, intervalMs: number): { reread: number[] }[] {
  const parts = [{ bytes, time: new Date(0).toISOString(), reread: [] as number[] }];
  for (let run = 1; run < 100; run++)
    parts.push({
      bytes,
      time: new Date(run * intervalMs).toISOString(),
      reread: [...shareOf(parts, run * intervalMs)],
    });
  return parts;
}

test('each run reads all of a small chain', () => {
  for (const [run, { reread }] of chainOf(SHARE_BYTES / 100, HOUR_MS).entries()) assert.equal(reread.length, run);
});

test('a run reads a seventh of a large chain', () => {
  for (const [run, { reread }] of chainOf(2 * SHARE_BYTES, DAY_MS).entries())
    assert.equal(reread.length, Math.floor(run / 7));
});

test('each part is read within a week, and within seven runs even if the clock goes backwards', () => {
  for (const [intervalMs, runs] of [
    [-DAY_MS, 7],
    [HOUR_MS, 7],
    [2 * DAY_MS, 3],
    [4 * DAY_MS, 1],
    [30 * DAY_MS, 1],
  ] as const) {
    const parts = chainOf(2 * SHARE_BYTES, intervalMs);
    for (let first = 1; first + runs <= parts.length; first++) {
      const read = new Set(parts.slice(first, first + runs).flatMap(({ reread }) => reread));
      assert.equal([...read].filter((position) => position < first).length, first, `every ${intervalMs} ms`);
    }
  }
});
