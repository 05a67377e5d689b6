/**
 * Reads the fields of a JSON request to a system service or the console. A field that is missing or null counts as empty.
 * Unlike base/text/json-fields.ts, each function throws a `BadRequest` that names a field of the wrong type.
 */
import { isObject, type JsonObject } from '../base/text/json-fields.ts';

/** The request is invalid. Answered with code 400. */
export class BadRequest extends Error {
  override readonly name = 'BadRequest';
}

export function text(body: JsonObject, key: string): string {
  return checked(key, body[key] ?? '', isText, 'a text');
}

export function list(body: JsonObject, key: string): readonly string[] {
  return checked(key, body[key] ?? [], isTexts, 'a list of texts');
}

export function count(body: JsonObject, key: string): number {
  return checked(key, body[key] ?? 0, isCount, 'a whole number');
}

export function sequence(body: JsonObject, key: string): number {
  return checked(key, body[key] ?? 0, isCount, 'a sequence');
}

/** This field is required. */
export function object(body: JsonObject, key: string): JsonObject {
  return checked(key, body[key], isObject, 'a JSON object');
}

/** This field is required. */
export function connectionId(body: JsonObject): number {
  return checked('cid', body['cid'], (value) => typeof value === 'number', 'the number of a connection');
}

function checked<T>(key: string, value: unknown, isValid: (value: unknown) => value is T, expected: string): T {
  if (isValid(value)) return value;
  throw new BadRequest(`"${key}" must be ${expected}`);
}

function isText(value: unknown): value is string {
  return typeof value === 'string';
}

function isTexts(value: unknown): value is string[] {
  return Array.isArray(value) && value.every(isText);
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
