/**
 * Parses the header `Nats-Stream-Source`, in which every message from a source names its origin: `<origin> <sequence>
 * <filters> <destinations> <subject> [<identity of the stream upstream>]`.
 */
import { parseWholeNumber } from '../base/text/whole-number.ts';
import { APPLY_LEVEL, LEVEL_OF } from './apply-level.ts';
import type { Provenance } from './source-positions.ts';

/** The longest sequence that entries below `LEVEL_OF.longSourceSeqs` can name. */
const FORMER_MAX_DIGITS = 15;

/** Parses the header's value by the rules of an apply level; undefined if its form is unknown. */
export function parseProvenance(value: string, level: number = APPLY_LEVEL): Provenance | undefined {
  const [origin, digits = '', filters, destinations, subject = '', identity = ''] = value.split(' ');
  const seq = parseWholeNumber(digits);
  if (destinations === undefined || seq < 0) return undefined;
  if (level < LEVEL_OF.longSourceSeqs && digits.length > FORMER_MAX_DIGITS) return undefined;
  const index = `${origin!} ${filters!} ${destinations}`;
  return { index, seq, identity, origin: origin!, subject };
}
