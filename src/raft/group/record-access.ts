/** Loads entries from disk for a Raft core that no longer has them in memory. */
import type { Action } from './actions.ts';
import type { LoadRequest } from '../core/effects.ts';
import type { GroupStorage } from '../../storage/index.ts';
import type { Entry } from '../types.ts';

export async function* loadEntries(
  storage: GroupStorage,
  { to, from, through, maxBytes }: LoadRequest,
): AsyncGenerator<Action> {
  let entries: Entry[] = [];
  try {
    entries = await storage.readEntries(from, through, maxBytes);
  } catch (error) {
    yield { kind: 'reportRead', error };
  }
  if (entries.length === 0) yield { kind: 'fetchRecord', index: from };
  yield { kind: 'step', input: { kind: 'loaded', to, entries } };
}
