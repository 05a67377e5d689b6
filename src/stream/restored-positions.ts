/**
 * Lets sources continue after a restore from backups without a lineage, such as those of the reference server. A restored
 * origin does not know its former identity, which the positions of its readers name. Times take its place: if the origin
 * has a message from before a source last copied from it, it is the stream that was copied.
 *
 * Such a time is kept as a further row among the stream's positions, which every version stores and backs up.
 */
import type { TimestampUs } from '../base/brand.ts';
import { headerValue } from '../base/headers/header-block.ts';
import type { Lineage } from './lineage.ts';
import { parseProvenance } from './provenance.ts';
import { MAX_POSITIONS } from './source-positions.ts';
import { ORIGIN_CLOCK_SKEW_US } from './time-limits.ts';
import type { StreamIndex, StreamInstance } from './types.ts';

/** The index of a source has three words, so this is never one. */
function timeIndex(index: string): string {
  return `${index} time`;
}

/** Collects from the messages of a backup when each source was last copied. */
export class RestoredPositions {
  readonly #rows = new Map<string, Lineage['sources'][number]>();

  add(headers: Buffer, timestampUs: number): void {
    if (headers.length === 0 || this.#isOverfull) return;
    const from = parseProvenance(headerValue(headers, 'Nats-Stream-Source', 'utf8') ?? '');
    if (from === undefined) return;
    const timeUs = Number.isSafeInteger(timestampUs) ? Math.max(0, timestampUs) : 0;
    this.#rows.set(from.index, [timeIndex(from.index), timeUs, from.identity]);
  }

  /** Undefined if the stream has nothing to inherit. */
  lineage(): Lineage | undefined {
    const sources = [...this.#rows.values()].filter(([, , identity]) => identity !== '');
    return sources.length === 0 || this.#isOverfull ? undefined : { ancestors: [], sources };
  }

  /** The times must fit beside the positions. */
  get #isOverfull(): boolean {
    return this.#rows.size > MAX_POSITIONS / 2;
  }
}

/** Returns when the stream last copied a source before its backup. Undefined once it has copied another identity. */
export function copiedBeforeBackupUs(stream: StreamInstance, index: string): number | undefined {
  const time = stream.sourcePosition(timeIndex(index));
  return time?.identity === stream.sourcePosition(index)?.identity ? time?.seq : undefined;
}

/**
 * Returns the last sequence that `origin` shares with the stream that had its name at `copiedUs`: that of its last restored
 * message from before then. Later ones may have taken the sequences of copied ones, after an earlier restore or in a merge.
 * Undefined: none of its messages can have been copied.
 */
export function lastRestoredSeq(origin: StreamIndex, copiedUs: number): number | undefined {
  const { messages, firstSeq } = origin.state();
  const firstOwnSeq = origin.seqAtTime(Math.min(origin.createdUs, copiedUs + ORIGIN_CLOCK_SKEW_US) as TimestampUs);
  const firstLaterSeq = origin.seqAtTime((copiedUs + 1) as TimestampUs);
  return messages > 0 && firstSeq < Math.min(firstOwnSeq, firstLaterSeq) ? firstOwnSeq - 1 : undefined;
}
