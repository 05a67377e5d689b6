/** How far a replica's copy of a stream is, and its wording for health checks, the console and the command line. */
import { formatMebibytes, formatRoughly } from '../text/quantity-text.ts';
import { MINUTE_MS, SECOND_MS } from '../time/units.ts';

export interface CopyProgress {
  /** Bytes that this attempt has copied. */
  readonly bytes: number;
  /** An estimate of what is left. Undefined before the first chunk. */
  readonly rest: { readonly bytes: number; readonly ms: number } | undefined;
}

/** Such as `copying, 42% of 310 MiB, about 12 s left`. */
export function describeCopy({ bytes, rest }: CopyProgress): string {
  if (rest === undefined) return bytes === 0 ? 'copying' : `copying, ${formatMebibytes(bytes)} so far`;
  const time = formatRoughly(Math.max(SECOND_MS, rest.ms), { min: 2 * MINUTE_MS });
  const total = bytes + rest.bytes;
  return `copying, ${Math.floor((100 * bytes) / total)}% of ${formatMebibytes(total)}, about ${time} left`;
}
