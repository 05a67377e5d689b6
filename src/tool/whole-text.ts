/** Decodes input in which every character counts, such as JSON or a password. */
import { isUtf8 } from 'node:buffer';
import { decodeText, UNREADABLE, UNREADABLE_PROBLEM } from '../base/text/text-encoding.ts';
import { ToolError } from './failure.ts';

/** `source` names the input in the error. @throws {ToolError} with the line of the first unreadable character */
export function wholeText(bytes: Uint8Array, source: string): string {
  const text = decodeText(bytes);
  // In valid UTF-8, U+FFFD is what was written. A backup has it if its stream's description does.
  const at = isUtf8(bytes) ? text.indexOf('\0') : text.search(UNREADABLE);
  if (at < 0) return text;
  throw new ToolError(`${source}: line ${text.slice(0, at).split('\n').length}: ${UNREADABLE_PROBLEM}`);
}
