/** Timeouts and intervals of the storage engine. */
import { assertAscending, DISK_PAUSE_MS, HEARTBEAT_MS } from '../base/time-limits.ts';

// Free space

/** A measurement of the free space is used for this long before the next one. */
export const SPACE_FRESH_MS = 20;
/** Interval of attempts while writes wait for space. */
export const SPACE_RETRY_MS = 100;
export const SPACE_POLL_MS = 1000;

// Stalls

/** When only reads have waited for this long, the node tests the disk with a write. */
export const DISK_PROBE_MS = DISK_PAUSE_MS / 2;
/** While a request has waited for this long, not even a small write without a sync is made on the event loop. */
export const QUICK_WRITE_WAIT_MS = 20;
/** A page of a checkpoint that was read within this time is taken to be in the system's cache. */
export const WARM_PAGE_MS = 10_000;

// The batch log

/**
 * Batches are collected for this long, or up to this number or size, before they are added to the index: each update
 * takes three calls of the thread pool, whatever its size.
 */
export const INDEX_GATHERING_MS = 200;
/** A write that need not be synced at once is synced within this time. */
export const LAGGING_SYNC_MS = 1_000;
/** Counters of peers get a batch of their own when there was no other for this long. */
export const PEER_COUNTERS_MS = 2 * HEARTBEAT_MS;
/** Interval in which the log looks for segments to clean. */
export const UPKEEP_REVIEW_MS = 1000;
/** After an erasure the log pauses for a multiple of its duration, up to this time. */
export const MAX_ERASE_PAUSE_MS = 15_000;
/** Interval in which the tables are verified that LevelDB has merged. They take space until then. */
export const MERGE_CHECK_MS = 1000;
/** A reader turns to another replica after this time. The wait in a queue that moves does not count. */
export const READ_TIMEOUT_MS = 10_000;
/** Interval in which the cleaner returns to segments that had unreadable data. */
export const STUCK_SEGMENT_RETRY_MS = 600_000;
/** Shortest interval between two log lines about failed reads. */
export const READ_FAILURE_REPORT_MS = 10_000;
/** Interval of the log lines about the progress of encrypting a store. */
export const ENCRYPTION_PROGRESS_MS = 10_000;

assertAscending({ QUICK_WRITE_WAIT_MS, DISK_PROBE_MS, DISK_PAUSE_MS });
assertAscending({ SPACE_FRESH_MS, SPACE_RETRY_MS, SPACE_POLL_MS });
