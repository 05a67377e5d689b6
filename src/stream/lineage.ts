/**
 * Tracks a stream's identity and its former identities, so that mirrors and sources can continue after a change of
 * identity without taking any message twice. A stream that was restored, or whose log may have lost its end (a *fork*),
 * gives sequences again that named other messages before. So it has a new identity, and remembers the former one as an
 * *ancestor*, with the sequence up to which the two are the same.
 *
 * The identity of a fork is `<own>.<base>.<sequence>`: up to that sequence, it has the messages of the identity `base`.
 * So it can be placed even if the stream has forgotten it, because the fork's entry was itself lost. And an identity
 * under which no message was stored need not be remembered at all, however often an idle server crashes.
 */
import type { TimestampUs } from '../base/brand.ts';
import { shortHash } from '../base/text/short-hash.ts';
import { formatRfc3339 } from '../base/time/rfc3339.ts';
import { isHistory, type HistoryRow } from './source-history.ts';
import { MAX_POSITIONS, type SourcePositions, type SourceStart } from './source-positions.ts';

/** Number of ancestors that are always kept. A backup has any others in a second list, `earlier`. */
const LATEST_ANCESTORS = 16;
const SEPARATOR = '.';

export type Ancestor = readonly [identity: string, lastSharedSeq: number];

/** The last message that a stream had when it took a new identity. Both are 0 if it never had one. */
export interface ForkPoint {
  readonly lastSeq: number;
  readonly lastTimestampUs: number;
}

export interface Lineage {
  readonly ancestors: readonly Ancestor[];
  /** The stream's own positions in its sources. Its messages don't show them once they are removed. */
  readonly sources: ReturnType<SourcePositions['entries']>;
  /** The starts of its sources without a position. Versions before 0.9 neither write nor read them. */
  readonly starts?: readonly SourceStart[] | undefined;
  /** Both are missing if the stream never had an origin, and before version 0.11. */
  readonly histories?: readonly HistoryRow[] | undefined;
  /** See `StreamInstance.copyId`. */
  readonly copyId?: number | undefined;
}

/** A fork changes these fields. `life` distinguishes the histories of one stream; it is empty for the first. */
export interface Descent {
  readonly life: string;
  readonly ancestors: readonly Ancestor[];
}

export interface ForkSettings {
  readonly createdUs: TimestampUs;
  /** Random. */
  readonly life: string;
  readonly firstSeq: number;
  readonly lastSeq: number;
}

export function identityOf(createdUs: TimestampUs, life: string): string {
  const created = formatRfc3339(createdUs);
  const [own, ...base] = life.split(SEPARATOR);
  return [shortHash(own === '' ? created : `${created} ${own}`), ...base].join(SEPARATOR);
}

/** A stream forgets an ancestor only when it has none of the shared messages left, so that no source can take one twice. */
export function forked(before: Descent, { createdUs, life, firstSeq, lastSeq }: ForkSettings): Descent {
  const [own, base, baseSeq] = identityOf(createdUs, before.life).split(SEPARATOR);
  if (Number(baseSeq) === lastSeq) return { life: [life, base, lastSeq].join(SEPARATOR), ancestors: before.ancestors };
  const all = [...before.ancestors, [own!, lastSeq] as const];
  const ancestors = all.filter(([, sharedSeq], at) => sharedSeq >= firstSeq || at >= all.length - LATEST_ANCESTORS);
  return { life: [life, own, lastSeq].join(SEPARATOR), ancestors };
}

/** A fork below apply level 7. */
export function forkedAtLevel6(before: Descent, { createdUs, life, lastSeq }: ForkSettings): Descent {
  const ancestors = [...before.ancestors, [identityOf(createdUs, before.life), lastSeq] as const];
  return { life, ancestors: ancestors.slice(-LATEST_ANCESTORS) };
}

/** Returns the sequence up to which a stream has the messages of the identity `copied`. Undefined: they are unrelated. */
export function lastSharedSeq(copied: string, identity: string, ancestors: readonly Ancestor[]): number | undefined {
  const known: readonly Ancestor[] = [...ancestors, [identity, Infinity]];
  const sharedWith = (own?: string): number | undefined =>
    known.findLast(([each]) => each.split(SEPARATOR)[0] === own)?.[1];
  const [own, base, baseSeq] = copied.split(SEPARATOR);
  const throughBase = isSeq(Number(baseSeq)) ? sharedWith(base) : undefined;
  return sharedWith(own) ?? (throughBase === undefined ? undefined : Math.min(throughBase, Number(baseSeq)));
}

/** True unless the identity `copied` is one that the stream has had since it was created or restored. */
export function isBeforeRestore(
  copied: string,
  identity: string,
  ancestors: readonly Ancestor[],
  createdUs: TimestampUs,
): boolean {
  const first = ancestors.findIndex(([each]) => each === identityOf(createdUs, ''));
  const forks = identity.includes(SEPARATOR) ? ancestors.slice(Math.max(0, first)) : [];
  return lastSharedSeq(copied, identity, forks) === undefined;
}

/** Returns the lineage for a backup that ends at `lastSeq`, of a stream that is known by these identities. */
export function lineageOfBackup(lineage: Lineage, identities: readonly string[], lastSeq: number): object {
  const own = identities.filter((identity) => identity !== '').map((identity): Ancestor => [identity, lastSeq]);
  const all = [...lineage.ancestors, ...own];
  const earlier = all.slice(0, -LATEST_ANCESTORS);
  return { ...lineage, ancestors: all.slice(-LATEST_ANCESTORS), ...(earlier.length > 0 && { earlier }) };
}

/** Checks a lineage from a backup. Undefined: it is malformed. */
export function readLineage(value: unknown): Lineage | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const { ancestors, earlier = [], sources, starts, histories, copyId } = value as Readonly<Record<string, unknown>>;
  const isSound =
    isTable(ancestors, LATEST_ANCESTORS, [isText, isSeq]) &&
    isTable(earlier, Infinity, [isText, isSeq]) &&
    isTable(sources, MAX_POSITIONS, [isText, isSeq, isText]) &&
    (starts === undefined || isTable(starts, MAX_POSITIONS, [isText, isSeq])) &&
    (histories === undefined || isTable(histories, Infinity, [isText, isHistory])) &&
    (copyId === undefined || isSeq(copyId));
  if (!isSound) return undefined;
  const later = { ...(starts && { starts }), ...(histories && { histories, copyId }) };
  return { ancestors: [...earlier, ...ancestors], sources, ...later } as unknown as Lineage;
}

function isTable(
  value: unknown,
  maxRows: number,
  columns: readonly ((cell: unknown) => boolean)[],
): value is unknown[] {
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
