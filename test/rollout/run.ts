/**
 * Plays seeds of the rollout: `npm run rollout -- --first 1000 --seeds 40`. `--server` names another executable, and
 * `--verbose` prints the steps, and the servers' logs of a seed that fails.
 */
import { parseArgs } from 'node:util';
import { exitWithUsageIfAsked } from '../../scripts/usage.ts';
import { describeFailure, playRollout } from './rollout.ts';
import { Counts } from './verdict.ts';

exitWithUsageIfAsked(import.meta.filename);

/** A run fails if more of its steps need a rare excuse: the server is at fault, or the machine too busy to tell. */
const MAX_EXCUSED_SHARE = 1 / 3;
/** In a shorter run, that may be chance. */
const FEWEST_STEPS_FOR_SHARE = 25;

const { values } = parseArgs({
  options: {
    first: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '1' },
    server: { type: 'string' },
    verbose: { type: 'boolean', default: false },
  },
});
const [first, seeds] = [Number(values.first), Number(values.seeds)];
if (!Number.isInteger(first) || !Number.isInteger(seeds) || seeds < 1) {
  console.error('--first takes a whole number, and --seeds a positive one');
  process.exit(2);
}

const [checked, excused, faults] = [new Counts(), new Counts(), new Counts()];
let [failed, excusedSteps] = [0, 0];
for (let seed = first; seed < first + seeds; seed++) {
  const options = { seed, server: values.server, log: values.verbose ? console.log : undefined };
  const beginMs = performance.now();
  const verdict = await playRollout(options);
  for (const [what, count] of verdict.checked) checked.add(what, count);
  for (const [what, count] of verdict.excused) excused.add(what, count);
  excusedSteps += verdict.excusedSteps.size;
  for (const fault of new Set(verdict.findings.map((finding) => finding.fault))) faults.add(fault);
  if (verdict.findings.length > 0) {
    failed++;
    console.log(describeFailure(options, verdict));
  } else {
    const seconds = ((performance.now() - beginMs) / 1000).toFixed(1);
    console.log(`Seed ${seed} has passed in ${seconds} s. Excused: ${verdict.excused.toString()}`);
  }
}
console.log(`Checked: ${checked.toString()}\nExcused: ${excused.toString()}`);
const steps = checked.get('steps') ?? 0;
const isTooOftenExcused = steps >= FEWEST_STEPS_FOR_SHARE && excusedSteps > steps * MAX_EXCUSED_SHARE;
console.log(`${excusedSteps} of ${steps} steps have needed a rare excuse${isTooOftenExcused ? ': too many' : ''}`);
console.log(`${failed} of ${seeds} seeds have failed${failed === 0 ? '' : `. Seeds with ${faults.toString()}`}`);
process.exit(failed === 0 && !isTooOftenExcused ? 0 : 1);
