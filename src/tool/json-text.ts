/** Parses JSON that a user has written, and names the line of a mistake. */
import { ToolError } from './failure.ts';

/**
 * The error quotes nothing, unlike that of `JSON.parse`, because the text may hold secrets.
 * @throws {ToolError} that begins with `source`
 */
export function parseJson(text: string, source: string): unknown {
  if (text.trim() === '') throw new ToolError(`${source} is empty`);
  try {
    return JSON.parse(text);
  } catch {
    throw new ToolError(`${source} is not JSON: there is a mistake in line ${brokenLineOf(text)}, or just before it`);
  }
}

/** `JSON.parse` tells no position for an unexpected token, so this searches for the first line that it refuses. */
export function brokenLineOf(text: string): number {
  const lines = text.trimEnd().split('\n');
  let [low, high] = [1, lines.length];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (isBeginningOfJson(`${lines.slice(0, middle).join('\n')}\n`)) low = middle + 1;
    else high = middle;
  }
  return low;
}

function isBeginningOfJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch (error) {
    const { message } = error as SyntaxError;
    return message.startsWith('Unexpected end') || message.includes(` at position ${text.length} `);
  }
}
