/** Timeouts and intervals of the server's process, such as those for health checks and for watching memory. */
import { assertAscending, CLIENT_TIMEOUT_MS, LONGEST_STOP_MS } from '../base/time-limits.ts';

/** Time limit for the answer to `--health`. A server that needs longer has stalled. */
export const HEALTH_ANSWER_MS = CLIENT_TIMEOUT_MS;
/** V8 refuses compiled code that was kept under other options, so they stay as they are until the launcher has kept it. */
export const V8_OPTIONS_AFTER_MS = 5000;

// Stopping

/**
 * The time since the start of a stop at which each of its steps ends at the latest (assembly/planned-stop.ts). A step can
 * use the time that the earlier ones have left, and always has its own share. The rest is for closing the store.
 */
export const STOP_STEPS_END_MS = {
  leaderships: 4_000,
  publishes: 8_000,
  pausedInput: 16_000,
  clients: 21_000,
  workOfClients: 25_000,
  leafLinks: 33_000,
  workOfLeafLinks: 36_000,
  lastLeaderships: 38_000,
  nodeLinks: 46_000,
};
assertAscending({ ...STOP_STEPS_END_MS, LONGEST_STOP_MS });

// Memory

/** A node that falls idle after less processor time than this has left too little garbage for a collection. */
export const GARBAGE_WORK_MS = 500;
/**
 * Time between two readings, by the share of a reserve that is in use. Work that the budget doesn't see, such as reading
 * large records, can make 30 MiB of garbage in 100 ms.
 */
export const MEMORY_POLLS = [
  { above: -0.5, ms: 10 },
  { above: -2, ms: 100 },
  { above: -Infinity, ms: 1000 },
];
/** Least pause after a collection, also as a multiple of its duration: if the pressure may have to rise, or to fall. */
export const COLLECTION_PAUSE = { rise: { ms: 200, times: 2 }, fall: { ms: 2000, times: 20 } };

// Skipping time, in a server that a test has started

/** Interval of looking whether the work that a skip made due is done. */
export const DUE_WORK_POLL_MS = 1;
/** While time is held, pull requests and heartbeats are at most this late. */
export const HELD_CORRECTION_MS = 20;
/** Expired messages are removed this long before their stream's next deadline, which real time must not reach meanwhile. */
export const EXPIRY_LEAD_MS = 1000;
