/** Tests dead letters under random faults. SIM_SEEDS=n runs more seeds, and SIM_SEED=n one. */
import assert from 'node:assert/strict';
import type { DeadLetterPort, DeadLetterResult } from '../../../src/consumer/index.ts';
import type { TimestampUs } from '../../../src/base/brand.ts';
import { test } from '../../harness/computing-test.ts';
import { DeadLetterRun } from './dead-letter-run.ts';

const SEEDS = Number(process.env['SIM_SEEDS'] ?? 2);
/** Most seeds that may pass before one must reveal a bug. */
const LUCKY_SEEDS = 60;
const SHOWN_EVENTS = 40;
const STORED: DeadLetterResult = { kind: 'stored' };
const NEVER_US = Number.MAX_SAFE_INTEGER as TimestampUs;

const only = process.env['SIM_SEED'];
const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1);

for (const seed of only === undefined ? upTo(SEEDS) : [Number(only)]) {
  test(`every job is done or has exactly one dead letter (SIM_SEED=${seed})`, async () => {
    const { violations, recent, letters } = await new DeadLetterRun({ seed }).run();
    assert.deepEqual(violations, [], [...violations, ...recent.slice(-SHOWN_EVENTS)].join('\n'));
    assert.ok(letters > 0);
  });
}

interface PlantedBug {
  readonly what: string;
  /** A seed that has revealed the bug, and with which the search starts. */
  readonly seed: number;
  readonly shows: RegExp;
  readonly port: (port: DeadLetterPort) => DeadLetterPort;
}

function takingAsStored(kind: DeadLetterResult['kind']): PlantedBug['port'] {
  return (port) => ({
    store: async (batch) => (await port.store(batch)).map((result) => (result.kind === kind ? STORED : result)),
  });
}

const PLANTED_BUGS: readonly PlantedBug[] = [
  { what: 'a refused copy ends its message', seed: 1, shows: /neither done/, port: takingAsStored('refused') },
  {
    what: 'a copy without an answer ends its message',
    seed: 1,
    shows: /neither done/,
    port: takingAsStored('unknown'),
  },
  {
    what: 'a repetition relies on the duplicate window alone',
    seed: 5,
    shows: /two dead letters/,
    port: (port) => ({ store: (batch) => port.store({ ...batch, sinceUs: NEVER_US }) }),
  },
];

for (const { what, seed: known, shows, port } of PLANTED_BUGS) {
  test(`the simulation finds a planted bug: ${what}`, async () => {
    for (const seed of new Set([known, ...upTo(LUCKY_SEEDS)])) {
      const { violations } = await new DeadLetterRun({ seed, port }).run();
      if (!violations.some((violation) => shows.test(violation))) continue;
      if (seed !== known) console.log(`To save time, give "seed: ${seed}" to the planted bug "${what}".`);
      return;
    }
    assert.fail('no run has shown it');
  });
}
