/** The part of a message store that its own helpers read. */
import type { BlockTable } from './block-table.ts';
import type { SpanIndex } from './spans/span-index.ts';
import type { SubjectIndex } from './subject-index.ts';

export interface StoreView {
  readonly table: BlockTable;
  readonly subjects: SubjectIndex;
  readonly spans: SpanIndex;
  readonly messages: number;
  /** Lowest live sequence; last + 1 if the stream is empty. */
  readonly firstSeq: number;
  readonly lastSeq: number;
  /** See `BlockCache`. */
  readonly blockSlots: number;
  readonly spanBlocks: number;
  /** True if decoding all blocks at a start would take noticeable time. */
  readonly isLong: boolean;
}
