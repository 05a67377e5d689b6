/** First bytes of the keys of a message store's checkpoint pages, in the order in which a restore needs them. */
import { BULK_PAGES, LOCAL_PAGES } from '../../raft/index.ts';

export const SPAN_PAGES = LOCAL_PAGES.first;
export const FIGURE_PAGES = LOCAL_PAGES.first + 1;
export const DERIVED_HEAD_PAGE = LOCAL_PAGES.last;
export const SUBJECT_PAGES = 0x30;
export const REMOVAL_PAGES = BULK_PAGES;
export const BLOCK_PAGES = BULK_PAGES + 1;
