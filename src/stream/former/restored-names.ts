/** Completes the lineage of a backup from before version 0.9, which has some sources under cut names (cut-names.ts). */
import type { Lineage } from '../lineage.ts';
import { indexName } from '../source-names.ts';
import type { StreamInstance } from '../types.ts';
import { cutIndex } from './cut-names.ts';

/**
 * Call it once the messages are restored. They give a position under the whole name, but a lower one if the latest were
 * removed, as a queue's finished jobs are. Their identity stays, so a recreated origin is noticed.
 */
export function withWholeNames(lineage: Lineage, stream: StreamInstance): Lineage {
  const saved = new Map(lineage.sources.map(([index, seq]) => [index, seq]));
  const indexes = stream.config.sources.map(indexName);
  const added = indexes.flatMap((index): Lineage['sources'] => {
    const [cut, restored] = [cutIndex(index), stream.sourcePosition(index)];
    const seq = saved.get(cut) ?? 0;
    if (saved.has(index) || restored === undefined || restored.seq >= seq) return [];
    // Sources with the same cut name have shared a position, which may be ahead of one of them.
    return indexes.some((other) => other !== index && cutIndex(other) === cut) ? [] : [[index, seq, restored.identity]];
  });
  return { ...lineage, sources: [...lineage.sources, ...added] };
}
