/**
 * Finds the position of a source under the name that versions before 0.9 gave it (`LEVEL_OF.spacesInDestinations`). They
 * cut a source's name at the first space in its destination.
 */
import type { SourcePositions } from '../source-positions.ts';

/** A source's name consists of its origin, its filters and its destinations. */
const INDEX_WORDS = 3;

export function cutIndex(index: string): string {
  return index.split(' ', INDEX_WORDS).join(' ');
}

/**
 * Moves the position of a source to its whole name, if its destination has several spaces. With a single space, each
 * message's subject was taken for its origin's identity. So that position held back no repeats, and doesn't tell which
 * origin it belongs to.
 */
export function adoptCutPosition(sources: SourcePositions, index: string): void {
  if (index.split(' ').length > INDEX_WORDS + 1) sources.adopt(index, cutIndex(index));
}
