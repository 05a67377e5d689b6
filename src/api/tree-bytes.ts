/** Estimates how much memory the subjects in a JSON request would take once they are indexed, without parsing it. */
import { MAX_TOKENS } from '../base/api/api-decoder.ts';
import { TREE_BYTES } from '../base/matching/subjects.ts';

const DOT = 0x2e;
const COMMA = 0x2c;

/** Takes every value in the JSON for a subject. Tokens beyond the limit don't count, because the decoder refuses them. */
export function treeBytesOf(body: Buffer): number {
  let dots = 0;
  let commas = 0;
  for (const byte of body) {
    if (byte === DOT) dots++;
    else if (byte === COMMA) commas++;
  }
  return Math.min(dots + commas, MAX_TOKENS) * TREE_BYTES.token + Math.min(commas, MAX_TOKENS) * TREE_BYTES.subject;
}
