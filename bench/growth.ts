/**
 * `npm run bench -- growth [subjects|streams] [CALL…]`: the servers' processor time for one call, in a small store and
 * in a large one. All servers run at once, and take turns. Words choose the calls whose names contain them. Linux only.
 *
 * PEER: executable of the server to compare with. NODES (1 or 3, default 1). SIZES: the small and the large number of
 * subjects (default 10000,1000000) or streams (default 100,10000). RUNS (default 3): the median counts. TURN_MS (default
 * 500): the length of a turn. WARM (default 3000): at most this many calls warm a server up, within four such lengths.
 */
import { MILLRACE, startServers, type Servers } from '../test/harness/server-process.ts';
import { alternate, sumOf, times } from './contest.ts';
import { Application, scattered } from './survey/application.ts';
import { addUsers, FILTERED_READS, PER_USER } from './survey/filtered-reads.ts';

const { PEER, NODES = '1', SIZES, RUNS = '3', TURN_MS = '500', WARM = '3000' } = process.env;
const IN_FLIGHT = 10;

interface Store {
  readonly servers: Servers;
  readonly application: Application;
  readonly size: number;
  calls: number;
}

interface Subject {
  readonly sizes: string;
  readonly fill: (application: Application, size: number) => Promise<void>;
  /** Each takes a number below `size / PER_USER`. */
  readonly calls: Readonly<Record<string, (application: Application, number: number) => Promise<unknown>>>;
}

const addStream = (application: Application, name: string): Promise<void> =>
  application.addStream({ name, subjects: [`${name}.>`] });

const SUBJECTS: Subject = {
  sizes: '10000,1000000',
  fill: (application, size) => addUsers(application, size / PER_USER),
  calls: FILTERED_READS,
};

let created = 0;
const STREAMS: Subject = {
  sizes: '100,10000',
  fill: (application, size) => times(size, 50, (number) => addStream(application, `S${number}`)),
  calls: {
    "an account's info": ({ manager }) => manager.getAccountInfo(),
    "a stream's info": ({ manager }, number) => manager.streams.info(`S${number}`),
    'create and delete a stream': async (application) => {
      const name = `N${created++}`;
      await addStream(application, name);
      await application.manager.streams.delete(name);
    },
  },
};

/** Calls for `ms`, or `maxCalls` times. Returns the microseconds of processor time for each call. */
async function turn(store: Store, call: Subject['calls'][string], ms: number, maxCalls = Infinity): Promise<number> {
  const used = (): Promise<number> => sumOf(store.servers, (node) => node.cpuSeconds());
  const [before, first, endMs] = [await used(), store.calls, performance.now() + ms];
  const open = new Set<number>();
  await times(IN_FLIGHT, IN_FLIGHT, async () => {
    while (performance.now() < endMs && store.calls - first < maxCalls) {
      let number = scattered(store.calls++, store.size / PER_USER);
      while (open.has(number)) number = (number + 1) % (store.size / PER_USER);
      open.add(number);
      await call(store.application, number);
      open.delete(number);
    }
  });
  return (((await used()) - before) * 1e6) / (store.calls - first);
}

function printRow(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(30) + cells.map((cell) => cell.padStart(13)).join(''));
}

const [kind = 'subjects', ...words] = process.argv.slice(2);
if (kind !== 'subjects' && kind !== 'streams') throw new Error(`expected "subjects" or "streams", not "${kind}"`);
const subject = kind === 'subjects' ? SUBJECTS : STREAMS;
const sizes = (SIZES ?? subject.sizes).split(',').map(Number);
const started: Servers[] = [];
try {
  const stores: Store[] = [];
  for (const binary of PEER === undefined ? [MILLRACE] : [MILLRACE, PEER]) {
    for (const size of sizes) {
      const servers = await startServers({ nodes: Number(NODES), binary, jetstream: 'sync_interval: "2m"' });
      started.push(servers);
      const application = await Application.start(servers, { caFile: '', scale: 1 });
      await subject.fill(application, size);
      stores.push({ servers, application, size, calls: 0 });
    }
  }
  const columns = [...sizes.map(String), 'growth'];
  printRow('processor µs', PEER === undefined ? columns : [...columns, ...columns.map((name) => `peer ${name}`)]);
  for (const [name, call] of Object.entries(subject.calls)) {
    if (words.length > 0 && !words.some((word) => name.includes(word))) continue;
    for (const store of stores) await turn(store, call, 4 * Number(TURN_MS), Number(WARM));
    const costs = await alternate(stores, Number(RUNS), (store) => turn(store, call, Number(TURN_MS)));
    const cells = costs.map((cost, at) => [cost.toFixed(0), ...(at % 2 ? [(cost / costs[at - 1]!).toFixed(2)] : [])]);
    printRow(name, cells.flat());
  }
} finally {
  await Promise.all(started.map((servers) => servers.stop('SIGKILL')));
}
