/**
 * Checks a stored Raft group when the node starts: which part of its log is valid, and whether it may have lost entries
 * or votes that it had promised to keep. A log that only lacks its end looks complete to this node, so only its peers
 * can detect that loss (raft/host/amnesia.ts).
 *
 * An entry that the disk doesn't return is no defect, and leaves no mark. The caller gets the log up to there, and
 * must neither vote with it nor overwrite the rest (raft/group/repair/cut-log.ts).
 */
import type { Logger } from '../base/logger.ts';
import { StorageError } from '../base/errors.ts';
import type { HardState, OtherHolders, RecoveredState, SnapshotPoint, StoredEntry } from './format/stored-state.ts';
import { decodeMembership, type Membership } from './format/membership.ts';
import { chainChecksum, chains, isCompacted, openRecord } from './format/record.ts';
import type { LogIndex, Term } from './format/entry.ts';
import { type GroupInfo, type GroupStorage, readGroupInfo } from './group-storage.ts';
import { INITIAL_HARD_STATE, readHardState } from './hard-state.ts';
import { UNREADABLE } from './key-value-disk.ts';
import { IndexRanges } from './index-ranges.ts';
import { NO_POINT, type PersistentPoint } from './persistent-store.ts';

export interface RecoveredGroup {
  readonly state: RecoveredState;
  readonly repairing: boolean;
  /** Set if more entries are stored than `state.log` has: the next one is wrong, or the disk has not returned it. */
  readonly cut: 'damaged' | 'unreadable' | undefined;
  /** True if this start has found a defect in the group's files. */
  readonly isDamaged: boolean;
  /** True if the replica is known to have lost data, and has no other member to repair it. */
  readonly hasLostEnd: boolean;
  /** If the description is missing, it must be stored again. Otherwise the next start would find the same damage. */
  readonly info: GroupInfo | undefined;
  /** True if the state machine must be restored from the checkpoint. */
  readonly hasCheckpoint: boolean;
}

interface LogFinding {
  readonly log: StoredEntry[];
  readonly memberships: { readonly index: LogIndex; readonly membership: Membership }[];
  readonly top: LogIndex;
  /** Why the log is invalid from some entry on; undefined if it is valid to its end. */
  readonly defect: string | undefined;
  /** True if the defect is an entry that the disk has not returned. */
  readonly isUnreadable: boolean;
}

/**
 * Recovers a group; undefined if nothing is stored of it. If promises may be lost, the group is durably marked as
 * repairing with the next batch, before it sends anything.
 * @throws {StorageError} STORAGE_CORRUPT if the group is damaged and has no other voter to repair it; STORAGE_READ
 * instead if the disk has not returned an entry, which another attempt may read
 */
export async function recoverGroup(
  storage: GroupStorage,
  options: {
    readonly bootstrap: Membership;
    readonly others?: OtherHolders | undefined;
    readonly logger: Logger;
    /** If this resolves before the disk has returned the log, the log counts as unreadable. */
    readonly endOfPatience?: Promise<void> | undefined;
  },
): Promise<RecoveredGroup | undefined> {
  if (!storage.hasAnything) return undefined;
  const defects: string[] = [];
  const info = readGroupInfo(storage.node.disk, storage.group);
  if (info === undefined) defects.push('its description is missing or damaged');
  const stored = await readHardState(storage.node.disk, storage.group);
  if (stored === undefined) defects.push('its term and vote are missing or damaged');
  const first = info?.membership ?? options.bootstrap;
  const hasOthers = (options.others?.nodes.length ?? 0) > 0;
  if (storage.storage === 'memory') {
    if (!(await storage.persistent.load())) options.logger.error({ group: storage.group }, 'group.lastingDamaged');
    // With other members, all of them must agree that none remembers more.
    if (!hasOthers && isAlone(first)) await storage.beginFromPersistent(first);
  }
  const root = await storage.checkpoints.readRoot();
  if (typeof root !== 'object') await storage.checkpoints.skipLeftovers();
  if (root === 'damaged') defects.push('its checkpoint is damaged');
  if (storage.storage === 'memory') defects.push('its log was in memory');

  const snapshot = typeof root === 'object' ? root : emptyState(first).snapshot;
  const reading = followLog(storage, snapshot);
  const found =
    (await Promise.race([reading, options.endOfPatience ?? reading])) ?? (await unreadLog(storage, snapshot));
  const staged = await storage.readStaged();
  const isLogDamaged = found.defect !== undefined && !found.isUnreadable && staged === undefined;
  if (isLogDamaged) defects.push(found.defect);

  const membership = found.memberships.at(-1)?.membership ?? snapshot.membership;
  const seemsAlone = isAlone(membership);
  const alone = seemsAlone && !hasOthers;
  // The log lacks the entries that added the other members.
  const isOutdated = seemsAlone && hasOthers && options.others?.areMembers === true && !found.isUnreadable;
  if (alone && found.isUnreadable) throw new StorageError('STORAGE_READ', `group ${storage.group}: ${found.defect!}`);
  if (alone && defects.length > 0 && storage.storage === 'file') {
    throw new StorageError('STORAGE_CORRUPT', `group ${storage.group} has no other replica, and ${defects.join(', ')}`);
  }
  // A memory group loses its memory at every restart. That is no damage.
  if (storage.storage === 'memory') options.logger.info({ group: storage.group }, 'group.beginsAgain');
  else if (defects.length > 0) options.logger.error({ group: storage.group, defects }, 'group.damaged');
  else if (isOutdated) options.logger.error({ group: storage.group }, 'group.outdated');
  const repairing = !alone && (stored?.repairing === true || defects.length > 0 || isOutdated);
  const hardState = atLeastTermOfLog(stored?.hardState, found.log.at(-1)?.term ?? snapshot.term);
  const isForked = repairing && stored?.isForked === true;
  const { packs } = storage.cold;
  // Packs were trimmed for a state that this replica has given up. The leader sends their records again.
  if (repairing && typeof root !== 'object' && staged?.packs !== 'all') packs.void();
  // The next append deletes the packs of an unfinished transfer, and can't wait for their list.
  if (staged !== undefined) await packs.listed();
  const kept = staged?.packs !== undefined && packs.hasVoidPacks ? { index: 0, entries: new IndexRanges() } : staged;
  storage.restoreState({ hardState, repairing, isForked, top: found.top, staged: kept });
  return {
    state: { hardState, snapshot, log: found.log, memberships: found.memberships, commitIndex: snapshot.index },
    repairing,
    cut: found.isUnreadable ? 'unreadable' : isLogDamaged ? 'damaged' : undefined,
    isDamaged: storage.storage === 'file' && defects.length > 0,
    hasLostEnd: alone && stored?.repairing === true,
    info,
    hasCheckpoint: typeof root === 'object',
  };
}

/**
 * The state with which a group starts again while its node runs. A file group keeps the valid part of its log. A memory
 * group has nothing, or only the persistent pages at `persistent`.
 */
export async function stateToReload(
  storage: GroupStorage,
  { membership, hardState }: { readonly membership: Membership; readonly hardState: HardState },
  { persistent, logger }: { readonly persistent: PersistentPoint | undefined; readonly logger: Logger },
): Promise<RecoveredState> {
  // The group has other members, even if the valid part of its log ends before they were added.
  const others = { nodes: [storage.node.node], areMembers: false };
  if (storage.storage === 'file')
    return (await recoverGroup(storage, { bootstrap: membership, others, logger }))!.state;
  // The persistent pages may come from a member that has seen later terms.
  const atLeast = atLeastTermOfLog(hardState, persistent?.term ?? hardState.term);
  return { ...emptyState(membership, persistent), hardState: atLeast };
}

function isAlone({ voters, outgoing }: Membership): boolean {
  return voters.length === 1 && outgoing.length === 0;
}

/** The stored term may come from an older write that reappeared. The term of the last log entry is a lower limit. */
function atLeastTermOfLog(stored: HardState | undefined, term: Term): HardState {
  const known = stored ?? INITIAL_HARD_STATE;
  return known.term < term ? { ...known, term, votedFor: undefined } : known;
}

/** Reads the log after `snapshot` as long as each record matches the previous one. */
async function followLog(storage: GroupStorage, snapshot: SnapshotPoint): Promise<LogFinding> {
  const log: StoredEntry[] = [];
  const memberships: LogFinding['memberships'] = [];
  let { index, term, checksum } = snapshot;
  let top = index;
  let defect: string | undefined;
  let isUnreadable = false;
  for await (const [at, record] of storage.recordsFrom((index + 1) as LogIndex)) {
    top = at;
    if (defect !== undefined) continue;
    const entry = openRecord(record, { group: storage.group, index: at });
    isUnreadable = record === UNREADABLE && at === index + 1;
    if (at !== index + 1) defect = `entries ${index + 1} to ${at - 1} are missing`;
    else if (isUnreadable) defect = `the disk does not return entry ${at}`;
    else if (typeof entry === 'string') defect = `entry ${at} is damaged (${entry})`;
    else if (!chains(record, checksum)) defect = `entry ${at} does not follow entry ${index}`;
    else if (entry.term < term) defect = `the term falls at entry ${at}`;
    // The state machine had applied this entry. Its compacted form may not lead to the same state again.
    else if (isCompacted(record)) defect = `entry ${at} was compacted`;
    else {
      index = at;
      term = entry.term;
      checksum = chainChecksum(record);
      log.push({ index, term, checksum });
      const membership = entry.kind === 'membership' ? decodeMembership(entry.body) : undefined;
      if (membership !== undefined) memberships.push({ index, membership });
    }
  }
  return { log, memberships, top, defect, isUnreadable };
}

async function unreadLog(storage: GroupStorage, { index }: SnapshotPoint): Promise<LogFinding> {
  const defect = `the disk does not return the entries after ${index}`;
  return { log: [], memberships: [], top: await storage.findTop(index), defect, isUnreadable: true };
}

/** State of a group without stored data. A memory group may have persistent pages, after which its log continues. */
export function emptyState(membership: Membership, { index, term, checksum } = NO_POINT): RecoveredState {
  const snapshot: SnapshotPoint = { index, term, checksum, membership };
  return { hardState: INITIAL_HARD_STATE, snapshot, log: [], memberships: [], commitIndex: snapshot.index };
}
