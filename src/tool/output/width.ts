/** Owns the width of texts on a terminal. */
import { OWN_SEQUENCE } from './terminal.ts';

const ESCAPES = new RegExp(OWN_SEQUENCE, 'g');
const PRINTABLE_ASCII = /^[ -~]*$/;
/** Characters with a width of two columns: East Asian ones and emoji. */
const WIDE =
  /\p{Script=Han}|\p{Script=Hangul}|\p{Script=Hiragana}|\p{Script=Katakana}|\p{Emoji_Presentation}|[\u3000-\u303e\uff01-\uff60\uffe0-\uffe6]/u;
const INVISIBLE = /^[\p{M}\p{Cf}]+$/u;

// Graphemes: several combined code points count as one character.
const LETTERS = new Intl.Segmenter(undefined, { granularity: 'grapheme' });

function letterWidth(letter: string): number {
  if (INVISIBLE.test(letter)) return 0;
  return WIDE.test(letter) ? 2 : 1;
}

/** Width in columns. Colour codes have no width. */
export function visibleWidth(text: string): number {
  const plain = text.replace(ESCAPES, '');
  if (PRINTABLE_ASCII.test(plain)) return plain.length;
  let width = 0;
  for (const { segment } of LETTERS.segment(plain)) width += letterWidth(segment);
  return width;
}

/** Shortens a text to `columns`, with an ellipsis at the end. A shortened text loses its colours. */
export function cut(text: string, columns: number): string {
  if (visibleWidth(text) <= columns) return text;
  let kept = '';
  let width = 0;
  for (const { segment } of LETTERS.segment(text.replace(ESCAPES, ''))) {
    width += letterWidth(segment);
    if (width > columns - 1) break;
    kept += segment;
  }
  return `${kept}…`;
}
