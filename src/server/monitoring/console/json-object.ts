/** Owns recognising JSON objects in requests and answers. */

/** Returns undefined if `text` is not a JSON object. */
export function parseObject(text: Buffer): Readonly<Record<string, unknown>> | undefined {
  try {
    const value = JSON.parse(text.toString('utf8')) as unknown;
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
