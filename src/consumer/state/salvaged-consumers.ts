/** Reads consumers from the intact pages of a damaged checkpoint, into the form that a backup has. */
import type { TimestampUs } from '../../base/brand.ts';
import type { ArchivedConsumer } from '../types.ts';
import { archiveConsumer } from './archived-state.ts';
import { GLOBALS_KEY, parsePageKey } from './checkpoint-pages.ts';
import { decodeConsumer } from './consumer-page.ts';
import { decodeGlobals } from './globals-page.ts';
import type { ReplicatedConsumer } from './replicated-state.ts';

export interface SalvagedConsumers {
  readonly archived: readonly ArchivedConsumer[];
  /** The consumers as their pages have them, and `Globals.nextEpoch`. A backup has no numbers of epochs. */
  readonly states: readonly ReplicatedConsumer[];
  readonly nextEpoch: number | undefined;
}

export function salvagedConsumers(
  pages: readonly (readonly [Buffer, Buffer])[],
  nowUs: TimestampUs,
): SalvagedConsumers {
  const [, globals] = pages.find(([key]) => key.equals(GLOBALS_KEY)) ?? [];
  // Without the consumers' clock, every delay counts as over.
  const { clockMs: nowMs = Infinity, nextEpoch } = globals === undefined ? {} : decodeGlobals(globals);
  const states = pages
    .filter(([key]) => parsePageKey(key).kind === 'consumer')
    .map(([, page]) => decodeConsumer(page).state);
  return { archived: states.map((state) => archiveConsumer(state, { nowMs, nowUs })), states, nextEpoch };
}
