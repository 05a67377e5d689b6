/**
 * Tells apart groups that have the same number. After a rescue or a rollback a number may be assigned twice, but each
 * group also has a random name. That is stored with its data, and a checksum of it travels with its frames.
 */
import { crc32c } from '../base/bytes/checksum.ts';

export function identityOfGroup(name: string): number {
  return crc32c(Buffer.from(name));
}

/** True if a frame is for another group than the one with the identity `own`. */
export function isOtherGroup(named: number | undefined, own: number): boolean {
  return named !== undefined && named !== own;
}
