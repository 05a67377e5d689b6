/** Owns reading a range of a stream with one `STREAM.MSG.GET` for each message, several at a time. */

/** The body of a `STREAM.MSG.GET` request. */
export type MessageQuery = { readonly seq: number; readonly next_by_subj?: string } | { readonly start_time: string };

/** Yields the existing messages from `first` to `last` in order. `get` resolves with undefined for a missing one. */
export async function* messageRange<Message extends { readonly seq: number }>(
  get: (query: MessageQuery) => Promise<Message | undefined>,
  { first, last, atOnce }: { readonly first: number; readonly last: number; readonly atOnce: number },
): AsyncGenerator<readonly Message[]> {
  for (let at = first; at <= last; at += atOnce) {
    const count = Math.min(atOnce, last - at + 1);
    const found = await Promise.all(Array.from({ length: count }, (_, i) => get({ seq: at + i })));
    const messages = found.filter((message) => message !== undefined);
    if (messages.length > 0) {
      yield messages;
      continue;
    }
    // Skips a wide gap with a single request.
    const next = await get({ seq: at, next_by_subj: '>' });
    if (next === undefined) return;
    at = Math.max(at, next.seq - atOnce);
  }
}
