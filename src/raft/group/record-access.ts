/** Owns loading stored entries for a core that no longer has them in memory. */
import type { Action } from './actions.ts';
import type { LoadRequest } from '../core/effects.ts';
import type { GroupStorage } from '../storage/group-storage.ts';
import type { Entry } from '../types.ts';

/** Loads entries for a core. `isReplay`: this node itself will apply them. */
export async function* loadEntries(
  storage: GroupStorage,
  { to, from, through, maxBytes }: LoadRequest,
  isReplay: boolean,
): AsyncGenerator<Action> {
  let entries: Entry[] = [];
  try {
    entries =
      isReplay && storage.cachedRecord(from) === undefined
        ? await storage.readRun(from, through, maxBytes)
        : await storage.readEntries(from, through, maxBytes);
  } catch (error) {
    yield { kind: 'reportRead', error };
  }
  if (entries.length === 0) yield { kind: 'fetchRecord', index: from };
  yield { kind: 'step', input: { kind: 'loaded', to, entries } };
}
