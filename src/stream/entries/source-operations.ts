/** Applies the operations by which a leader records what it has learned from an origin (`LEVEL_OF.sourceHistories`). */
import { MAX_HISTORY_ITEMS, type Gap, type SourceCheckpoint } from '../source-history.ts';
import type { SourcePositions } from '../source-positions.ts';
import type { SourceOperation } from '../types.ts';

export function applySourceOperation(sources: SourcePositions, operation: SourceOperation): void {
  const { index } = operation;
  if (sources.historyOf(index) === undefined) return;
  switch (operation.op) {
    case 'markSource':
      markSource(sources, index, operation);
      return;
    case 'noteGap':
      noteGap(sources, index, operation.gap);
      return;
    case 'restartSource':
      restartSource(sources, index, operation.seq);
      return;
    case 'rewindSource':
      rewindSource(sources, index, operation.seq);
      return;
  }
}

function markSource(sources: SourcePositions, index: string, at: { identity: string; mark: SourceCheckpoint }): void {
  const { identity, mark } = at;
  const known = sources.get(index)?.identity ?? '';
  // The checkpoint is from an earlier session, or the stream has stored nothing of the present one.
  if (known !== '' && known !== identity) return;
  sources.advance({ index, seq: mark[0], identity });
  const leftOut = sources
    .historyOf(index)!
    .leftOut?.filter((each) => each.identity !== identity || each.lastSeq > mark[0]);
  sources.note(index, { mark, leftOut: leftOut?.length === 0 ? undefined : leftOut });
}

/** An idle source meets the same gap in each session, perhaps with a later end. */
function noteGap(sources: SourcePositions, index: string, gap: Gap): void {
  const others = (sources.historyOf(index)!.gaps ?? []).filter(([firstSeq]) => firstSeq < gap[0]);
  sources.note(index, { gaps: [...others, gap].slice(-MAX_HISTORY_ITEMS) });
}

function restartSource(sources: SourcePositions, index: string, seq: number): void {
  if (sources.historyOf(index)!.restartSeq !== seq) return;
  const earlier = sources.rangesOf(index, seq).slice(-MAX_HISTORY_ITEMS);
  const movedFrom = sources.unmovedSeqOf(index);
  sources.note(index, { restartSeq: undefined, movedFrom, earlier, firstSeq: seq, firstUs: undefined });
  sources.moveTo(index, seq - 1);
}

function rewindSource(sources: SourcePositions, index: string, seq: number): void {
  const { firstSeq = 1, gaps } = sources.historyOf(index)!;
  sources.moveTo(index, Math.min(seq, sources.get(index)?.seq ?? 0));
  // The ranges of its predecessors may have the same sequences.
  const cleared = { leftOut: undefined, firstSeq: Math.min(firstSeq, seq + 1) };
  sources.note(index, { ...cleared, gaps: gaps?.filter(([, lastSeq]) => lastSeq <= seq) });
}
