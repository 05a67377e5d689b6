/**
 * Compares real servers with the model of logins: `npm run logins -- --seeds 100` makes 100,000 attempts. With PEER, the
 * reference server's executable, it checks the model against that instead. With `--release`, a version or commit
 * from the table of releases or the path of an executable, it accounts for each login which that admits and this version
 * refuses. `--first` is the first seed.
 */
import { execFileSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { exitWithUsageIfAsked } from '../../../scripts/usage.ts';
import { executableOf } from '../../harness/release-builds.ts';
import { findRelease } from '../../harness/releases.ts';
import { differenceOf } from './differences.ts';
import { Keyring } from './keyring.ts';
import { changeSince } from './released.ts';
import { runTrial } from './trial.ts';

exitWithUsageIfAsked(import.meta.filename);

const { values } = parseArgs({
  options: {
    first: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '6' },
    release: { type: 'string' },
  },
});
const release = findRelease(values.release ?? '');
const binary = release === undefined ? (values.release ?? process.env['PEER']) : await executableOf(release);
const isReference = values.release === undefined;
const other =
  binary === undefined
    ? undefined
    : { binary, isReference, hasMqtt: isReference || !/v?0\.1\./.test(execFileSync(binary, ['--version']).toString()) };
const keyring = new Keyring();
const total = { admitted: 0, refused: 0, disagree: 0 };
const known = new Map<string, number>();
try {
  for (let seed = Number(values.first); seed < Number(values.first) + Number(values.seeds); seed++) {
    const { admitted, refused, findings } = await runTrial({
      seed,
      configurations: 10,
      attempts: 100,
      keyring,
      other,
    });
    total.admitted += admitted;
    total.refused += refused;
    for (const finding of findings) {
      const difference = other && (isReference ? differenceOf(finding) : changeSince(finding));
      if (difference !== undefined) known.set(difference, (known.get(difference) ?? 0) + 1);
      else console.log(`seed ${seed}, finding ${++total.disagree}: ${JSON.stringify(finding)}`);
    }
  }
} finally {
  keyring.authority.remove();
}
for (const [difference, count] of known) console.log(`${count} times: ${difference}`);
console.log(`${total.admitted} admitted, ${total.refused} refused, ${total.disagree} disagree with the model`);
process.exit(total.disagree === 0 ? 0 : 1);
