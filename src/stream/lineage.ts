/**
 * Owns the facts by which sourcing continues after a restore, without taking any message twice. A restored stream has a
 * new identity, because its sequences after the backup differ from those of the stream that was backed up. So it
 * remembers that stream as an *ancestor*, and up to which sequence the two are the same.
 */
import { MAX_POSITIONS, type SourcePositions } from './source-positions.ts';

/** Each restore adds one. The oldest are forgotten. */
const MAX_ANCESTORS = 16;

export type Ancestor = readonly [identity: string, lastSharedSeq: number];

export interface Lineage {
  readonly ancestors: readonly Ancestor[];
  /** The stream's own positions in its sources. Its messages don't show them once they are removed. */
  readonly sources: ReturnType<SourcePositions['entries']>;
}

/** Returns the lineage for a backup that ends at `lastSeq`, of a stream that is known by these identities. */
export function lineageOfBackup(
  { ancestors, sources }: Lineage,
  identities: readonly string[],
  lastSeq: number,
): Lineage {
  const own = identities.filter((identity) => identity !== '').map((identity): Ancestor => [identity, lastSeq]);
  return { ancestors: [...ancestors, ...own].slice(-MAX_ANCESTORS), sources };
}

/** Checks a lineage from a backup. Undefined: it is malformed. */
export function readLineage(value: unknown): Lineage | undefined {
  if (typeof value !== 'object' || value === null || !('ancestors' in value && 'sources' in value)) return undefined;
  const { ancestors, sources } = value;
  const isSound =
    isTable(ancestors, MAX_ANCESTORS, [isText, isSeq]) && isTable(sources, MAX_POSITIONS, [isText, isSeq, isText]);
  return isSound ? ({ ancestors, sources } as Lineage) : undefined;
}

function isTable(value: unknown, maxRows: number, columns: readonly ((cell: unknown) => boolean)[]): boolean {
  const isRow = (row: unknown): boolean =>
    Array.isArray(row) && row.length === columns.length && columns.every((fits, at) => fits(row[at]));
  return Array.isArray(value) && value.length <= maxRows && value.every(isRow);
}

function isText(value: unknown): boolean {
  return typeof value === 'string';
}

function isSeq(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
