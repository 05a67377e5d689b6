/** First bytes of the keys of a message store's checkpoint pages, in the order in which a restore needs them. */
import { BULK_PAGES, LOCAL_PAGES } from '../../raft/index.ts';

export const SPAN_PAGES = LOCAL_PAGES.first;
export const FIGURE_PAGES = LOCAL_PAGES.first + 1;
export const DERIVED_HEAD_PAGE = LOCAL_PAGES.last;
export const SUBJECT_PAGES = 0x30;
export const REMOVAL_PAGES = BULK_PAGES;
export const BLOCK_PAGES = BULK_PAGES + 1;

/** Only checkpoints from before store format 4 have these (former/index-row.ts). */
export const FORMER_ROW_PAGES = 0x31;
export const FORMER_SIDE_PAGES = 0x32;
export const FORMER_REMOVAL_PAGES = 0x33;
export const RETIRED_PAGES = { first: FORMER_ROW_PAGES, last: FORMER_REMOVAL_PAGES };
