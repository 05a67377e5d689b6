/**
 * Owns the version of the rules by which stream entries are applied. During a rolling upgrade some members only know
 * older rules, and all must reach the same state. So an entry says which rules it needs, and a leader uses new ones
 * only when every member knows them.
 *
 * 1: purges forget the message ids of what they remove, and a mirror may start again.
 * 2: a mirror with a duplicate window remembers message ids, which count once it is a normal stream.
 * 3: each message has a time of its own; a filter with `>` before its end matches nothing; a rollup or an expected
 *    sequence on a subject with wildcards applies to all matches; the message of a schedule cancels no schedule on its
 *    target; copied messages keep their time to live; deleting a consumer releases the messages below its start;
 *    consumers follow the stream's number of replicas; a full stream accepts a message that no consumer needs;
 *    streams and consumers may have settings in their metadata (base/setting-keys.ts).
 * 4: consumers without acks may reserve messages. Only leaders of version 0.1 do that.
 * 5: consumers record the worker of a message, the end of a delay, and why a message died; a wider filter rewinds the
 *    consumer of a work queue; redrives are recorded; further job settings (consumer/config/job-settings.ts); an
 *    interest stream keeps a schedule that no consumer needs; a restored stream inherits a lineage (lineage.ts).
 *
 * The rules of level 3 change what existing kinds of entries do. So the header of every entry says whether they apply
 * (entry-format.ts), and code that applies it asks `ReplicatedState.entryLevel`. The same goes for level 5 on
 * streams with schedules. An entry names any other rule by its kind or by a member.
 */
import type { StreamConfig } from './types.ts';

export const LEVEL_2 = 2;
export const LEVEL_3 = 3;
export const LEVEL_4 = 4;
export const LEVEL_5 = 5;
/** The newest level that this version knows. */
export const APPLY_LEVEL = LEVEL_5;
/** The level in the header of entries that all versions can apply. */
export const FIRST_LEVEL = 1;

/** Returns the level for the header of a stream's next entry: the lowest that has all usable rules for the stream. */
export function headerLevel(config: StreamConfig, rulesAreKnown: (level: number) => boolean): number {
  if (config.allowMsgSchedules && rulesAreKnown(LEVEL_5)) return LEVEL_5;
  return rulesAreKnown(LEVEL_3) ? LEVEL_3 : FIRST_LEVEL;
}
