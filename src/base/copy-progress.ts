/** How far a replica's copy of a stream is, and its wording for health checks, the console and the command line. */
import { MINUTE_MS, SECOND_MS } from './time/units.ts';

const MIB = 2 ** 20;

export interface CopyProgress {
  /** Bytes that this attempt has copied. */
  readonly bytes: number;
  /** An estimate of what is left. Undefined before the first chunk, and if the leader has version 0.5. */
  readonly rest: { readonly bytes: number; readonly ms: number } | undefined;
}

/** Such as `copying, 42% of 310 MiB, about 12 s left`. */
export function describeCopy({ bytes, rest }: CopyProgress): string {
  if (rest === undefined) return bytes === 0 ? 'copying' : `copying, ${mebibytes(bytes)} so far`;
  const total = bytes + rest.bytes;
  return `copying, ${Math.floor((100 * bytes) / total)}% of ${mebibytes(total)}, about ${roughly(rest.ms)} left`;
}

function mebibytes(bytes: number): string {
  return `${Math.ceil(bytes / MIB)} MiB`;
}

function roughly(ms: number): string {
  return ms < 2 * MINUTE_MS ? `${Math.max(1, Math.round(ms / SECOND_MS))} s` : `${Math.round(ms / MINUTE_MS)} min`;
}
