/**
 * Links each message of a store to the next one with its subject, for messages that were stored without links. A start
 * doesn't read a long stream's blocks, so this is made up for in the background once a removal has missed a link.
 */
import { SliceMeter, spend, type Sliced } from '../../base/concurrency/slices.ts';
import type { StoreView } from './store-view.ts';

/** Goes backwards, so that each link is set in the block at hand. The store may change between the slices. */
export function* linkMessages({ table, subjects, lastSeq }: StoreView): Sliced<void> {
  const meter = new SliceMeter();
  const { clears } = subjects;
  // By subject id. A message that is still live has kept its subject's id from being given to another.
  const nextSeqs = new Float64Array(subjects.idLimit);
  for (let upTo = lastSeq; subjects.clears === clears;) {
    const block = table.blocks[table.positionUpTo(upTo)];
    if (block === undefined) return;
    const ids = block.peekSubjects();
    for (let slot = block.slotFrom(upTo + 1) - 1; slot >= 0; slot--) {
      if (!block.isLive(slot)) continue;
      const id = ids[slot]!;
      const seq = block.seqAt(slot);
      if (nextSeqs[id] !== 0) block.setLink(slot, nextSeqs[id]! - seq);
      nextSeqs[id] = seq;
    }
    upTo = block.firstSeq - 1;
    spend(block.slots);
    if (meter.isOver) yield* meter.pause();
  }
}
