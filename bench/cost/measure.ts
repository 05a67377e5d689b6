/**
 * One measurement in a process of its own, which bench/cost.ts bundles and starts: `measure LOAD WHAT WARM UNITS`. It
 * prints its figures for one unit as JSON.
 */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { countCalls } from '../../test/cost/counts.ts';
import { type Load, messages, watchers, type Work } from '../../test/cost/simulated-loads.ts';
import { measureAllocations } from './allocations.ts';
import { measureProductShare } from './product-share.ts';
import { frames, writes } from './real-loads.ts';

const LOADS: Record<string, Load> = { messages, packing: messages, watchers, frames, writes };
const SAMPLING_BYTES = 512;
/** A sample of every object takes much memory, so objects are counted in this many parts of the work. */
const PARTS = 10;

export interface Figures {
  readonly counts: Record<string, number>;
  readonly sites: [string, number][];
}

async function count(work: Work, units: number): Promise<Figures> {
  const { bytes, sites } = await measureAllocations(SAMPLING_BYTES, () => work(units));
  let objects = 0;
  for (let part = 0; part < PARTS; part++) objects += (await measureAllocations(1, () => work(units / PARTS))).samples;
  const before = readsAndWrites();
  const calls = await countCalls(units, () => work(units));
  const systemCalls = (readsAndWrites() - before) / units;
  return {
    counts: { bytes: bytes / units, objects: objects / units, ...calls, systemCalls },
    sites: Array.from(sites, ([site, siteBytes]) => [site, siteBytes / units]),
  };
}

/** The system calls of this process that read or write. 0 where the system doesn't count them. */
function readsAndWrites(): number {
  if (process.platform !== 'linux') return 0;
  const counts = readFileSync('/proc/self/io', 'latin1').matchAll(/^sysc[rw]: (\d+)/gm);
  return [...counts].reduce((sum, [, calls]) => sum + Number(calls), 0);
}

/** Blocks until Callgrind, under which this process runs, has obeyed. It only listens while the process computes. */
function instrument(state: 'on' | 'off'): void {
  const { pid } = spawn('vgdb', [`--pid=${process.pid}`, '--max-invoke-ms=0', 'instrumentation', state]);
  while (!readFileSync(`/proc/${pid}/stat`, 'latin1').includes(') Z ')) continue;
}

const [name = '', what, warm, units] = process.argv.slice(2);
await LOADS[name]!(async (work) => {
  await work(Number(warm));
  if (what === 'counts') {
    console.log(JSON.stringify(await count(work, Number(units))));
    return;
  }
  if (what === 'share') {
    console.log(await measureProductShare(() => work(Number(units))));
    return;
  }
  instrument('on');
  await work(Number(units));
  // Ending here leaves the cleaning up out of the count.
  process.exit();
});
