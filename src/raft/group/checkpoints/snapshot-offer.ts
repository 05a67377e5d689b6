/**
 * Owns the offer with which the transfer of a checkpoint starts, and the answer that names what the receiver lacks.
 * Both are JSON in the body of a message.
 */
import type { SnapshotPoint } from '../../core/input.ts';
import { decodeMembership, encodeMembership } from '../../core/membership.ts';
import type { InstallSnapshot } from '../../messages.ts';
import { IndexRanges } from '../../storage/index-ranges.ts';

export interface SnapshotOffer {
  readonly point: SnapshotPoint;
  readonly digest: number;
  /** Entries that belong to the checkpoint. */
  readonly entries: IndexRanges;
}

/** The parts of an offer that the message doesn't contain itself. */
interface OfferBody {
  readonly checksum: number;
  /** Encoded membership in base64. */
  readonly membership: string;
  readonly digest: number;
  readonly entries: readonly (readonly [number, number])[];
}

export function encodeOffer({ point, digest, entries }: SnapshotOffer): Buffer {
  const membership = encodeMembership(point.membership).toString('base64');
  const body: OfferBody = { checksum: point.checksum, membership, digest, entries: entries.ranges() };
  return Buffer.from(JSON.stringify(body), 'utf8');
}

/** Undefined if the offer is malformed. */
export function decodeOffer({ body, lastIncludedIndex, lastIncludedTerm }: InstallSnapshot): SnapshotOffer | undefined {
  const { checksum, membership: encoded, digest, entries } = (parse(body) ?? {}) as Partial<OfferBody>;
  const membership = decodeMembership(Buffer.from(String(encoded), 'base64'));
  if (membership === undefined || !Number.isSafeInteger(checksum) || !isRanges(entries)) return undefined;
  return {
    point: { index: lastIncludedIndex, term: lastIncludedTerm, checksum: checksum!, membership },
    digest: Number(digest) >>> 0,
    entries: IndexRanges.from(entries),
  };
}

export function encodeRanges(ranges: IndexRanges): Buffer {
  return Buffer.from(JSON.stringify(ranges.ranges()), 'utf8');
}

/** Undefined if the ranges are malformed. */
export function decodeRanges(body: Buffer): IndexRanges | undefined {
  const ranges = parse(body);
  return isRanges(ranges) ? IndexRanges.from(ranges) : undefined;
}

function parse(body: Buffer): unknown {
  try {
    return JSON.parse(body.toString('utf8'));
  } catch {
    return undefined; // The body is malformed, so no Millrace node sent it.
  }
}

function isRanges(value: unknown): value is [number, number][] {
  return (
    Array.isArray(value) &&
    value.every(
      (range) => Array.isArray(range) && range.length === 2 && range.every(Number.isSafeInteger) && range[0] > 0,
    )
  );
}
