/** Shortens the input that errors and log lines repeat, so that no client decides how large they are. */

/** Limit for one quoted value. The longest name of a stream or consumer fits. */
const VALUE_BYTES = 256;
/** Limit for a whole description or log field. With its envelope, an error stays below 4 KiB. */
export const SENTENCE_BYTES = 3 * 1024;
/** Limit for the streams that one message or log line names. */
export const MAX_NAMED_STREAMS = 20;
const GAP = '...';
/** The most that JSON needs for one UTF-16 unit, as in `\u0000`. */
const MAX_UNIT_BYTES = 6;

/**
 * Returns `text` if it takes at most `maxBytes` in JSON. Otherwise its middle is left out, because a sentence often ends
 * with its reason. The cost does not grow with the text, so call this before escaping it.
 */
export function excerpt(text: string, maxBytes = VALUE_BYTES): string {
  if (text.length * MAX_UNIT_BYTES <= maxBytes || (text.length <= maxBytes && jsonBytes(text) <= maxBytes)) return text;
  for (let kept = (Math.min(text.length, maxBytes) - GAP.length) >> 1; kept > 0; kept >>= 1) {
    // The copy replaces split surrogate pairs, and does not keep the whole text in memory as a slice would.
    const shortened = Buffer.from(text.slice(0, kept) + GAP + text.slice(-kept)).toString();
    if (jsonBytes(shortened) <= maxBytes) return shortened;
  }
  return GAP;
}

/** An excerpt in double quotes, with the escapes of JSON. */
export function quotedExcerpt(text: string): string {
  return JSON.stringify(excerpt(text));
}

function jsonBytes(text: string): number {
  return Buffer.byteLength(JSON.stringify(text)) - '""'.length;
}
