/** Owns the width of texts on a terminal, and replacing control characters in texts of other users. */

const ESCAPE = String.raw`\u001b\[\d+m`;
const ESCAPES = new RegExp(ESCAPE, 'g');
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

// oxlint-disable-next-line no-control-regex -- control characters are replaced here
const CONTROLS = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f]/g;
const CONTROLS_OF_A_LINE = new RegExp(String.raw`${ESCAPE}|[\u0000-\u001f\u007f-\u009f]`, 'g');
const PICTURES = 0x2400;

/** Replaces control characters by visible symbols such as ␛. For texts of other users with several lines. */
export function harmless(text: string): string {
  return text.replace(CONTROLS, picture);
}

/** Replaces control characters, including line ends, in a text of one line. Colour codes of this program are kept. */
export function harmlessLine(text: string): string {
  return PRINTABLE_ASCII.test(text)
    ? text
    : text.replace(CONTROLS_OF_A_LINE, (found) => (found.length > 1 ? found : picture(found)));
}

function picture(control: string): string {
  const code = control.charCodeAt(0);
  if (code < 0x20) return String.fromCharCode(PICTURES + code);
  return code === 0x7f ? '␡' : '\ufffd';
}
