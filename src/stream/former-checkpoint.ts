/** Owns a stream's checkpoint as versions before store format 4 have it, for a replica that still runs one. */
import type { FormerFormat, LogIndex } from '../raft/index.ts';
import { ERASURE_PAGES } from './removal/erasures.ts';
import { formerPagesOf } from './store/former-blocks.ts';
import { FORMER_REMOVAL_PAGES, FORMER_ROW_PAGES } from './store/former-row.ts';
import { BLOCK_PAGES, REMOVAL_PAGES } from './store/message-store.ts';
import { pageNumber } from './store/page-tracker.ts';

export const FORMER_CHECKPOINT: FormerFormat = {
  retiredPages: { first: FORMER_ROW_PAGES, last: FORMER_REMOVAL_PAGES },

  async *convert(pages) {
    const removals = new Map<number, Buffer>();
    for await (const [key, value] of pages) {
      const id = pageNumber(key) as LogIndex;
      if (key[0] === REMOVAL_PAGES) removals.set(id, value);
      else if (key[0] === BLOCK_PAGES) yield* formerPagesOf(id, value, removals.get(id));
      else if (key[0] !== ERASURE_PAGES) yield [key, value];
    }
  },
};
