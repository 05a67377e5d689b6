/** Encodes and decodes the checkpoint page with the state that all consumers of a stream share. */
import { ByteReader, ByteWriter } from '../../base/bytes/byte-cursors.ts';
import { invariant } from '../../base/errors.ts';

const VERSION = 1;

export interface Globals {
  /** Id of the newest consumer. */
  readonly lastId: number;
  readonly clockMs: number;
  readonly digest: number;
  /** Range of messages that the interest sweep still has to check. */
  readonly sweep: { readonly next: number; readonly through: number };
  /** System time at which the page was written; undefined in pages of an earlier version. */
  readonly writtenUs: number | undefined;
  /** The number for the epoch of a new consumer. Only a page with `writtenUs` has it, from apply level 9 on. */
  readonly nextEpoch?: number | undefined;
}

export function encodeGlobals({ lastId, clockMs, digest, sweep, writtenUs, nextEpoch }: Globals): Buffer {
  const writer = new ByteWriter();
  writer.u8(VERSION);
  for (const value of [lastId, clockMs, digest, sweep.next, sweep.through]) writer.varint(value);
  if (writtenUs !== undefined) writer.varint(writtenUs);
  if (nextEpoch !== undefined) writer.varint(nextEpoch);
  return writer.copy();
}

export function decodeGlobals(page: Buffer): Globals {
  const reader = ByteReader.strict(page);
  const version = reader.u8();
  invariant(version === VERSION, `unknown version ${version} of the consumers' page`);
  const [lastId, clockMs, digest] = [reader.varint(), reader.varint(), reader.varint()];
  const sweep = { next: reader.varint(), through: reader.varint() };
  const optional = (): number | undefined => (reader.isAtEnd ? undefined : reader.varint());
  return { lastId, clockMs, digest, sweep, writtenUs: optional(), nextEpoch: optional() };
}
