/** Reads names and subjects from the input of a console action. Each function throws a `BadRequest` for a bad one. */
import type { JsonObject } from '../../../base/text/json-fields.ts';
import { isValidSubject } from '../../../base/matching/subjects.ts';
import { BadRequest, text } from '../../request-fields.ts';

export type ActionInput = JsonObject;

/** Fields that are parts of a message. */
const CONTENT: ReadonlySet<string> = new Set(['data', 'headers']);

/** Returns the input as the log may show it. */
export function withoutContent(input: ActionInput): ActionInput {
  return Object.fromEntries(Object.entries(input).filter(([key]) => !CONTENT.has(key)));
}

/** Reads a name, which must be a single token of a subject. */
export function name(input: ActionInput, key: string): string {
  const value = text(input, key);
  if (/^[^\s.*>]+$/.test(value)) return value;
  throw new BadRequest(`"${key}" is not a valid name: it must not be empty, or contain spaces, ".", "*" or ">"`);
}

/** Reads a subject that may have wildcards. A missing one matches all subjects. */
export function filter(input: ActionInput, key: string): string {
  const value = text(input, key) || '>';
  if (!isValidSubject(value)) throw new BadRequest(`"${value}" is not a valid ${key}`);
  return value;
}
