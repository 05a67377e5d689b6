/** Reads fields of untrusted, parsed JSON safely: a field of an unexpected type counts as missing. */

export type JsonObject = Readonly<Record<string, unknown>>;

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns undefined if `json` is not a JSON object. Bytes are read as UTF-8. */
export function parseObject(json: Buffer | string): JsonObject | undefined {
  try {
    const value: unknown = JSON.parse(json.toString());
    return isObject(value) ? value : undefined;
  } catch {
    return undefined; // Text that is not JSON is no object either.
  }
}

export function objectIn(from: JsonObject, name: string): JsonObject {
  const value = from[name];
  return isObject(value) ? value : {};
}

export function objectsIn(from: JsonObject, name: string): readonly JsonObject[] {
  return listIn(from, name).filter(isObject);
}

export function listIn(from: JsonObject, name: string): readonly unknown[] {
  const value = from[name];
  return Array.isArray(value) ? value : [];
}

export function textsIn(from: JsonObject, name: string): readonly string[] {
  return listIn(from, name).filter((item) => typeof item === 'string');
}

export function textIn(from: JsonObject, name: string): string {
  const value = from[name];
  return typeof value === 'string' ? value : '';
}

export function numberIn(from: JsonObject, name: string, absent = 0): number {
  const value = from[name];
  return typeof value === 'number' ? value : absent;
}

export function flagIn(from: JsonObject, name: string): boolean {
  return from[name] === true;
}
