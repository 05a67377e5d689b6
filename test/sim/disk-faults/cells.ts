/**
 * Lists the cells of the sweep of disk faults: each thing that a node stores, with each fault, on a node in each role,
 * at each moment.
 * The method is that of "Redundancy Does Not Imply Fault Tolerance" (FAST 2017).
 *
 * The faults are a read error that passes, one that stays, a read that hangs, wrong bytes from an intact disk, a
 * flipped bit, zeros, a short file and a missing one. Each hits a single server, a follower, a leader, a leader whose
 * only whole peer is away, and all nodes at once. It begins while they run, or at a start.
 */

/** Where the messages lie that the fault hits. `tail`: in the Raft log, after the last checkpoint. */
export const MESSAGE_PLACES = ['record', 'pack', 'tail'] as const;
export const SMALL_FILES = [
  'identity.json',
  'identity.copy.json',
  'cluster-state',
  'cluster-state.copy',
  'scrub',
] as const;
/** Values in the index. Its simulated twin has no files: test/storage/index-faults.ts has the faults of those. */
export const VALUES = [
  'small record',
  'position',
  'page',
  'root',
  'vote',
  'description',
  'journal',
  'catalogue',
] as const;
export const TARGETS = [...MESSAGE_PLACES, ...SMALL_FILES, ...VALUES] as const;

/** These leave the stored bytes as they are. `misread`: for a while, reads return wrong bytes. */
export const READ_FAULTS = ['passing error', 'lasting error', 'hang', 'misread'] as const;
export const FAULTS = [...READ_FAULTS, 'flip', 'zeros', 'short', 'missing'] as const;

/**
 * In a cluster, one peer of the faulty leader has missed the messages, and needs a copy. The other one has them, and in
 * the last role is away for a while.
 */
export const ONE_NODE_ROLES = ['single server', 'follower', 'leader', 'leader with a peer away'] as const;
/** `all nodes`: each has all messages, and the same fault at the same time. */
const ROLES = [...ONE_NODE_ROLES, 'all nodes'] as const;

/**
 * When the fault begins. A start after a crash first replays the latest writes into the index. A second one has nothing
 * to replay, and meets the fault only when it follows the Raft logs.
 */
const MOMENTS = ['while running', 'at a start', 'at a second start'] as const;

/** A running node reads these. All others are read at a start. */
export const READ_WHILE_RUNNING: readonly Target[] = ['record', 'pack', 'small record', 'position'];
/** These must lose nothing, and need no command. */
export const PASSING_FAULTS: readonly Fault[] = ['passing error', 'hang', 'misread'];

export type Target = (typeof TARGETS)[number];
export type Fault = (typeof FAULTS)[number];

export interface Cell {
  readonly target: Target;
  readonly fault: Fault;
  readonly role: (typeof ROLES)[number];
  readonly moment: (typeof MOMENTS)[number];
}

export function isAmong<T extends string>(names: readonly T[], name: string): name is T {
  return (names as readonly string[]).includes(name);
}

function isPossible({ target, fault, role, moment }: Cell): boolean {
  if (moment === 'while running' && !READ_WHILE_RUNNING.includes(target)) return false;
  if (moment === 'at a second start' && target !== 'tail') return false;
  if (moment === 'at a start' && READ_WHILE_RUNNING.includes(target) && !isAmong(READ_FAULTS, fault)) return false;
  // Lasting faults of all copies need a person. ../scenarios/unread-logs.long.test.ts has those of the tail.
  if (role === 'all nodes' && !isAmong(SMALL_FILES, target) && !isAmong(['passing error', 'hang'], fault)) return false;
  if (target.startsWith('cluster-state') && role === 'single server') return false;
  // An only replica takes wrong bytes for proof, as it must for a flipped bit.
  if (fault === 'misread' && role === 'single server' && isAmong(MESSAGE_PLACES, target)) return false;
  return !isAmong(VALUES, target) || !isAmong(READ_FAULTS, fault);
}

export const CELLS: readonly Cell[] = TARGETS.flatMap((target) =>
  FAULTS.flatMap((fault) => ROLES.flatMap((role) => MOMENTS.map((moment) => ({ target, fault, role, moment })))),
).filter(isPossible);

export function titleOf({ target, fault, role, moment }: Cell): string {
  return `disk faults: ${target}, ${fault}, ${role}, ${moment}`;
}
