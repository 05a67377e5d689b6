/**
 * Parses the header `Nats-Stream-Source`, in which every message from a source names its origin: `<origin> <sequence>
 * <filters> <destinations> <subject> [<identity of the stream upstream>]`.
 */
import { parseWholeNumber } from '../base/text/whole-number.ts';
import { APPLY_LEVEL, LEVEL_OF } from './apply-level.ts';
import type { Provenance } from './source-positions.ts';

/** The longest sequence that entries below `LEVEL_OF.longSourceSeqs` can name. */
const FORMER_MAX_DIGITS = 15;
/** A space that is not inside a function of a destination, such as `{{partition(3, 1)}}`. */
const SPACE_BETWEEN_WORDS = /(?<!\{\{[^{}.]{0,64}) | (?![^{}.]{0,64}\}\})/;

/** Parses the header's value by the rules of an apply level; undefined if its form is unknown. */
export function parseProvenance(value: string, level: number = APPLY_LEVEL): Provenance | undefined {
  const words = value.split(' ');
  const mayHaveSpaces = level >= LEVEL_OF.spacesInDestinations && words.length > 5 && value.includes('{{');
  const [origin, digits = '', filters, destinations, , identity = ''] = mayHaveSpaces
    ? value.split(SPACE_BETWEEN_WORDS)
    : words;
  const seq = parseWholeNumber(digits);
  if (destinations === undefined || seq < 0) return undefined;
  if (level < LEVEL_OF.longSourceSeqs && digits.length > FORMER_MAX_DIGITS) return undefined;
  const index = `${origin!} ${filters!} ${destinations}`;
  // Counters have stored their shares under the fifth word, and would count them again under another one.
  return { index, seq, identity, origin: origin!, subject: words[4] ?? '' };
}
