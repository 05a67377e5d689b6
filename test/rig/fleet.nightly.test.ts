/** Plays the rig's fleet at a small size, with the reference server at two of its edges. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PEER } from '../leafnode/linked-processes.ts';
import { reportLines } from './report.ts';
import { RUNS } from './runs.ts';
import { isBroken } from './trial.ts';

const skip = PEER === undefined && 'needs PEER';

test('a fleet with the same names everywhere stores each event once, and finishes each job', { skip }, async () => {
  const [fleet] = await RUNS['fleet']!.trials(['--peer', PEER!, '--size', '6', '--cuts', '1']);
  const lines: string[] = [];
  const report = await fleet!.run((line) => lines.push(line));
  assert.ok(!isBroken(report), [...lines, ...reportLines([report])].join('\n'));
});
