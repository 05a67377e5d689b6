/**
 * The error classes for the server's own failures, and the assertion `invariant`. API and protocol errors belong to the
 * front end.
 */

export type StorageErrorCode =
  | 'STORAGE_OPEN'
  | 'STORAGE_WRITE'
  | 'STORAGE_READ'
  /** The index of the batch log is damaged: the next start builds a new one. */
  | 'INDEX_DAMAGED'
  /** The index can be opened, but lacks entries that the log may still contain. */
  | 'INDEX_INCOMPLETE'
  | 'STORAGE_CORRUPT'
  | 'STORAGE_IDENTITY'
  /** The data is encrypted with another key than the given one. */
  | 'STORAGE_KEY'
  | 'STORAGE_FULL'
  | 'STORAGE_CLOSED';

/** A failure of this node's disk. The node must not write any more, and stops. */
export class StorageError extends Error {
  override readonly name = 'StorageError';
  readonly code: StorageErrorCode;

  constructor(code: StorageErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** True if `error` says that stored data is damaged, so that another replica's copy may help. */
export function isCorruption(error: unknown): boolean {
  return error instanceof StorageError && error.code === 'STORAGE_CORRUPT';
}

/** True if `error` says that the disk has not returned stored data. A later read may succeed. */
export function isFailedRead(error: unknown): boolean {
  return error instanceof StorageError && error.code === 'STORAGE_READ';
}

/** Resolves like `work`, but with `fallback` if a read of the disk has failed. */
export async function unlessReadFails<T>(work: Promise<T>, fallback: T): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (!isFailedRead(error)) throw error;
    return fallback;
  }
}

/** Resolves with the description of the damage if `work` fails because of that, and with undefined if it succeeds. */
export async function damageFrom(work: Promise<unknown>, countsFailedRead: boolean): Promise<string | undefined> {
  try {
    await work;
    return undefined;
  } catch (error) {
    if (!isCorruption(error) && !(countsFailedRead && isFailedRead(error))) throw error;
    return (error as StorageError).message;
  }
}

/** True if `error` only says that the node has stopped. */
export function isClosedStorage(error: unknown): boolean {
  return error instanceof StorageError && error.code === 'STORAGE_CLOSED';
}

/** Why a request can't be handled now. The value tells whether it can be sent again without taking effect twice. */
const SAFE_TO_RETRY = {
  /** This node doesn't lead the group, or the group has no leader. */
  notLeader: true,
  /** This node was elected, and has yet to apply the entries of earlier leaders. */
  notReady: true,
  /** This leader looks for another one. It stays if it finds none. */
  handingOver: true,
  /** Another node or a state of the cluster forbids the request at the moment. */
  refused: true,
  /** Another rescue has claimed the node. */
  claimed: true,
  /** Too many requests wait already. */
  overloaded: true,
  /** The other node is not connected, or doesn't offer the service. */
  unreachable: true,
  /** Leadership moved before the outcome was known. */
  leadershipLost: false,
  /** The link broke before the answer arrived. */
  linkLost: false,
  timeout: false,
  /** The other node failed while it handled the request. */
  failed: false,
  /** The group was closed on this node. */
  closed: false,
  /** A later request replaced this one. */
  replaced: false,
} as const;

export type UnavailableReason = keyof typeof SAFE_TO_RETRY;

/** A request has no outcome yet, because a leader or a node can't handle it at the moment. */
export class UnavailableError extends Error {
  override readonly name = 'UnavailableError';
  readonly reason: UnavailableReason;

  constructor(reason: UnavailableReason, message: string) {
    super(message);
    this.reason = reason;
  }

  /** True if the request certainly had no effect: it can be sent again without taking effect twice. */
  get safeToRetry(): boolean {
    return SAFE_TO_RETRY[this.reason];
  }
}

/** The node or the account has reached its storage limit. Nothing was proposed, so the caller may retry. */
export class NoCapacityError extends Error {
  override readonly name = 'NoCapacityError';
}

export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

/** An entry needs rules that only a later version knows. Skipping it would leave the replicas with different states. */
export class NewerVersionError extends InvariantError {}

/**
 * Asserts a condition that must hold for any input. If it fails, the code has a bug: the group or the node stops, and
 * recovers through Raft. The hot path passes a constant message, or throws an `InvariantError` itself. One that is
 * too costly even so gets the label `AUDIT`: the build drops it, and it runs only in the simulator and the unit tests.
 */
export function invariant(condition: boolean, message: string): asserts condition {
  if (!condition) throw new InvariantError(message);
}

/** For `catch`, where the next leader takes over the work. Any other error is thrown again. */
export function ignoreLostLeadership(error: unknown): void {
  if (!(error instanceof UnavailableError)) throw error;
}
