/** Cuts the lines of a fleet's edges, each at its own moments. A line falls silent first, so the bytes on it are lost. */
import { setTimeout as delay } from 'node:timers/promises';
import { Random } from '../../sim/random.ts';
import type { Edge, Fleet } from '../clusters/fleet.ts';
import type { Findings, Rig } from '../trial.ts';

const MIN_UP_MS = 3_000;
const MAX_UP_MS = 15_000;
/** The longest exceeds the write deadline, and the time for which a mirror or source bears silence. */
const SILENCES_MS = [0, 1_000, 4_000, 12_000];

export function lineCuts({ cuts, seed }: { readonly cuts: number; readonly seed: number }) {
  return async ({ cluster: { edges } }: { readonly cluster: Fleet }, { say }: Rig): Promise<Findings> => {
    const cutOften = async ({ domain, lines }: Edge, at: number): Promise<void> => {
      const random = new Random(seed * edges.length + at);
      for (let cut = 0; cut < cuts; cut++) {
        await delay(MIN_UP_MS + random.below(MAX_UP_MS - MIN_UP_MS));
        const silenceMs = random.pick(SILENCES_MS);
        say(`${domain} is cut off for ${silenceMs} ms`);
        for (const line of lines) line.hold();
        await delay(silenceMs);
        for (const line of lines) {
          line.disconnect();
          line.release();
        }
      }
    };
    await Promise.all(edges.map(cutOften));
    return { figures: { cuts: cuts * edges.length } };
  };
}
