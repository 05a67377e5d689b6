/** Compares the segment files that a start finds with what the index expects, and lists the entries that are cut off. */
import type { CutFile, EntrySpan } from '../key-value-disk.ts';
import { entriesOfKey, GROUPS_RANGE } from '../keys.ts';
import type { BatchLog } from './batch-log.ts';
import { segmentName } from './segment-files.ts';
import type { ValueIndex } from './value-index.ts';

const KEYS_PER_STEP = 4096;

export class CutSegments {
  readonly files: CutFile[] = [];
  readonly #index: ValueIndex;
  /** The length of each segment that is too short; 0 for a missing one. */
  readonly #lengths = new Map<number, number>();

  /** Call it when the index has the whole log, and before the first write. */
  constructor(log: BatchLog, index: ValueIndex) {
    this.#index = index;
    const present = new Set(log.segments());
    for (const [segment, expectedBytes] of index.expectedLengths()) {
      const bytes = log.bytesOf(segment);
      if (bytes >= expectedBytes) continue;
      this.#lengths.set(segment, bytes);
      this.files.push({ file: segmentName(segment), bytes: present.has(segment) ? bytes : undefined, expectedBytes });
    }
  }

  /** See `KeyValueDisk.cutOffEntries`. */
  async *entries(): AsyncIterable<readonly EntrySpan[]> {
    const harmless = new Map(this.#lengths);
    const spans: EntrySpan[] = [];
    let keys = 0;
    for await (const [key, , location] of this.#index.entries(GROUPS_RANGE)) {
      const length = location && this.#lengths.get(location.segment);
      if (location !== undefined && location.offset + location.bytes > (length ?? Infinity)) {
        harmless.delete(location.segment);
        const span = entriesOfKey(key);
        if (span !== undefined) spans.push(span);
      }
      if (++keys % KEYS_PER_STEP === 0) yield spans.splice(0);
    }
    yield spans;
    // Their missing parts were mended, or held only garbage. The next start need not look again.
    for (const [segment, bytes] of harmless) this.#index.endsAt(segment, bytes);
  }
}
