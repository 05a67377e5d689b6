/**
 * Owns the offer with which the transfer of a checkpoint starts, and the answer that names what the receiver lacks.
 * Both are JSON in the body of a message.
 */
import { decodeMembership, encodeMembership, type SnapshotPoint } from '../../../storage/format/index.ts';
import type { InstallSnapshot } from '../../messages.ts';
import { IndexRanges } from '../../../storage/index.ts';

export interface SnapshotOffer {
  readonly point: SnapshotPoint;
  readonly digest: number;
  /** The entries that belong to the checkpoint are among these. */
  readonly entries: IndexRanges;
  /** False if the sender's version is from before store format 4. */
  readonly knowsFormat4: boolean;
}

export interface SnapshotAnswer {
  readonly missing: IndexRanges;
  /** True if both sides know store format 4. Other versions only read and write a bare list of the missing entries. */
  readonly knowsFormat4: boolean;
}

/** The parts of an offer that the message doesn't contain itself. */
interface OfferBody {
  readonly checksum: number;
  /** Encoded membership in base64. */
  readonly membership: string;
  readonly digest: number;
  readonly entries: readonly (readonly [number, number])[];
  readonly knowsFormat4?: boolean;
}

export function encodeOffer({ point, digest, entries, knowsFormat4 }: SnapshotOffer): Buffer {
  const membership = encodeMembership(point.membership).toString('base64');
  const body: OfferBody = { checksum: point.checksum, membership, digest, entries: entries.ranges(), knowsFormat4 };
  return Buffer.from(JSON.stringify(body), 'utf8');
}

/** Undefined if the offer is malformed. */
export function decodeOffer({ body, lastIncludedIndex, lastIncludedTerm }: InstallSnapshot): SnapshotOffer | undefined {
  const { checksum, membership: encoded, digest, entries, knowsFormat4 } = (parse(body) ?? {}) as Partial<OfferBody>;
  const membership = decodeMembership(Buffer.from(String(encoded), 'base64'));
  if (membership === undefined || !Number.isSafeInteger(checksum) || !isRanges(entries)) return undefined;
  return {
    point: { index: lastIncludedIndex, term: lastIncludedTerm, checksum: checksum!, membership },
    digest: Number(digest) >>> 0,
    entries: IndexRanges.from(entries),
    knowsFormat4: knowsFormat4 === true,
  };
}

export function encodeAnswer({ missing, knowsFormat4 }: SnapshotAnswer): Buffer {
  return Buffer.from(JSON.stringify(knowsFormat4 ? { missing: missing.ranges() } : missing.ranges()), 'utf8');
}

/** Undefined if the answer is malformed. */
export function decodeAnswer(body: Buffer): SnapshotAnswer | undefined {
  const answer = parse(body) ?? {};
  const knowsFormat4 = !Array.isArray(answer);
  const missing = knowsFormat4 ? (answer as { missing?: unknown }).missing : answer;
  return isRanges(missing) ? { missing: IndexRanges.from(missing), knowsFormat4 } : undefined;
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
