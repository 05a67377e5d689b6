/**
 * Runs random topologies against the model: `npm run routing -- --batches 100`. `--servers` is `simulated`, `millrace`, or
 * with PEER, the reference server's executable, `reference` or `mixed`. `--only SEED` repeats one topology, and
 * `--planted` checks that each planted bug is found. `--nodes 2,1,1` sets the sizes of up to four sites.
 * `--first` is the first batch, `--topologies` the size of each, and `--patience` the seconds that real servers may disagree.
 *
 * Simulated servers have streams that capture, republish and push, and one round of probes decides. Real ones are also
 * probed with pulls, acks, direct gets, API calls, mirrors, sources and dead letters, until two rounds in a row agree.
 * With `mixed`, half of the sites run the reference server. Isolated leaf links and weighted mappings are left to tests
 * of their own.
 */
import { parseArgs } from 'node:util';
import { exitWithUsageIfAsked } from '../../../scripts/usage.ts';
import { type BatchOptions, runBatch } from './batch.ts';
import { DIFFERENCES } from './model.ts';
import { PLANTED_BUGS } from './planted-bugs.ts';

exitWithUsageIfAsked(import.meta.filename);

const { values } = parseArgs({
  options: {
    first: { type: 'string', default: '1' },
    batches: { type: 'string', default: '1' },
    topologies: { type: 'string', default: '50' },
    servers: { type: 'string', default: 'simulated' },
    patience: { type: 'string', default: '20' },
    nodes: { type: 'string' },
    only: { type: 'string' },
    planted: { type: 'boolean', default: false },
  },
});

const only = values.only === undefined ? undefined : Number(values.only);
const options: BatchOptions = {
  seed: only === undefined ? Number(values.first) : Math.floor(only / 1000),
  only,
  nodes: values.nodes?.split(',').map(Number),
  topologies: Number(values.topologies),
  // `piped` is the former name.
  servers: (values.servers === 'piped' ? 'simulated' : values.servers) as BatchOptions['servers'],
  peer: process.env['PEER'],
  patienceMs: Number(values.patience) * 1000,
};

async function findPlantedBugs(): Promise<boolean> {
  let foundAll = true;
  for (const { what, plant } of PLANTED_BUGS) {
    const remove = plant();
    const { failures } = await runBatch(options);
    remove();
    const seeds = failures.map((failure) => /\d+/.exec(failure)![0]);
    console.log(`${what}: found by ${seeds.length} of ${options.topologies} topologies: ${seeds.join(' ')}`);
    if (failures.length === 0) foundAll = false;
  }
  return foundAll;
}

async function compareWithModel(): Promise<boolean> {
  const total = { topologies: 0, failures: 0, probes: 0 };
  const skipped: string[] = [];
  for (let seed = options.seed; seed < options.seed + Number(values.batches); seed++) {
    const result = await runBatch({ ...options, seed });
    for (const failure of result.failures) console.log(failure);
    total.topologies += only === undefined ? options.topologies : 1;
    total.failures += result.failures.length;
    total.probes += result.probes;
    skipped.push(...result.skipped);
    console.log(`batch ${seed}: ${total.topologies} topologies, ${total.probes} probes, ${total.failures} disagree`);
  }
  for (const [name, text] of Object.entries(DIFFERENCES)) {
    const count = skipped.filter((each) => each === name).length;
    if (count > 0) console.log(`${count} probes left out. ${text}`);
  }
  return total.failures === 0;
}

process.exit((await (values.planted ? findPlantedBugs() : compareWithModel())) ? 0 : 1);
