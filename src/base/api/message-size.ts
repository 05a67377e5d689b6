/** The size of a message as its stream counts it for `max_bytes`, from the lengths of its parts. It is the reference's. */
export function countedBytes(storage: 'file' | 'memory', subject: number, headers: number, payload: number): number {
  if (storage === 'memory') return 16 + subject + headers + payload;
  return (headers === 0 ? 30 : 34) + subject + headers + payload;
}
