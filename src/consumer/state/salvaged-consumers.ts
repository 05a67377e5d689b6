/** Reads consumers from the intact pages of a damaged checkpoint, into the form that a backup has. */
import type { TimestampUs } from '../../base/brand.ts';
import type { ArchivedConsumer } from '../types.ts';
import { archiveConsumer } from './archived-state.ts';
import { GLOBALS_KEY, parsePageKey } from './checkpoint-pages.ts';
import { decodeConsumer } from './consumer-page.ts';
import { decodeGlobals } from './globals-page.ts';

export function salvagedConsumers(
  pages: readonly (readonly [Buffer, Buffer])[],
  nowUs: TimestampUs,
): ArchivedConsumer[] {
  const [, globals] = pages.find(([key]) => key.equals(GLOBALS_KEY)) ?? [];
  // Without the consumers' clock, every delay counts as over.
  const nowMs = globals === undefined ? Infinity : decodeGlobals(globals).clockMs;
  return pages
    .filter(([key]) => parsePageKey(key).kind === 'consumer')
    .map(([, page]) => archiveConsumer(decodeConsumer(page).state, { nowMs, nowUs }));
}
