/** Public interface of known/: the rules that explain intended differences from the reference server. */
import { CONSUMER_RULES } from './consumer-rules.ts';
import { RETENTION_RULES } from './retention-rules.ts';
import type { KnownDifference } from './rule.ts';
import { STREAM_RULES } from './stream-rules.ts';

export type { Evidence, KnownDifference, PastStep } from './rule.ts';

/** The first rule that explains a mismatch counts, so those after which a program continues come first. */
export const REFERENCE_DIFFERENCES: readonly KnownDifference[] = [
  ...STREAM_RULES,
  ...CONSUMER_RULES,
  ...RETENTION_RULES,
].sort((a, b) => Number(a.diverges) - Number(b.diverges));
