/** Tests which runs a dry run lists. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { overviewOf } from '../../src/tool/backup/run-overview.ts';

const DAY_MS = 86_400_000;
const timeOf = (day: number): string => new Date(day * DAY_MS).toISOString();

/** Returns the days that the overview of the `chosen` day lists, for a backup with `days` daily runs. */
function listedDays(chosen: number, days: number): number[] {
  const all = Array.from({ length: days }, (_, day) => timeOf(day));
  const overview = overviewOf(timeOf(chosen), all, days * DAY_MS);
  assert.deepEqual([overview.age_seconds, overview.other_runs_total], [(days - chosen) * 86_400, days - 1]);
  return overview.other_runs.map(({ time }) => Date.parse(time) / DAY_MS);
}

test('of hundreds of runs, the newest, the oldest and those around the chosen one are listed', () => {
  assert.deepEqual(listedDays(499, 500), [498, 497, 496, 495, 494, 493, 492, 491, 490, 0]);
  assert.deepEqual(listedDays(200, 500), [499, 204, 203, 202, 201, 199, 198, 197, 196, 0]);
  assert.deepEqual(listedDays(0, 500), [499, 9, 8, 7, 6, 5, 4, 3, 2, 1]);
});

test('up to ten other runs are all listed', () => {
  for (let days = 1; days <= 11; days++)
    for (let chosen = 0; chosen < days; chosen++) assert.equal(listedDays(chosen, days).length, days - 1);
});

test('a run from a clock that is ahead has no negative age', () => {
  assert.equal(overviewOf(timeOf(2), [], DAY_MS).age_seconds, 0);
});
