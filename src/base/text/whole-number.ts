/** Parses sequences and counts in headers and subjects. */

/** Returns -1 unless `text` consists of up to 20 digits whose value is a safe integer. */
export function parseWholeNumber(text: string): number {
  const value = /^[0-9]{1,20}$/.test(text) ? Number(text) : -1;
  return Number.isSafeInteger(value) ? value : -1;
}
