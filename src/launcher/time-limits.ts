/** Timeouts for starting and stopping servers. */
import { assertAscending, LONGEST_STOP_MS, SLOW_NODE_ANSWER_MS } from '../base/time-limits.ts';
import { MINUTE_MS, SECOND_MS } from '../base/time/units.ts';

/** Shortest and longest pause between two looks at a server. */
export const MIN_PAUSE_MS = 5;
export const MAX_PAUSE_MS = SECOND_MS;
/** While time is skipped, clients get this long to react to a message that needs no ack. */
export const CLIENT_PAUSE_MS = 5;
/** Default of the option `workerTimeoutMs`. */
export const WORKER_TIMEOUT_MS = SECOND_MS;
/** The official clients try to reconnect every two seconds. */
export const RECONNECT_MS = 4 * SECOND_MS;
/** A node that is silent for this long may be frozen. */
export const ANSWER_TIMEOUT_MS = SLOW_NODE_ANSWER_MS;
/** A node that needs longer for a regular stop is killed. */
export const STOP_TIMEOUT_MS = LONGEST_STOP_MS;
/** Default of the option `timeoutMs`. */
export const DEFAULT_TIMEOUT_MS = MINUTE_MS;

assertAscending({ MIN_PAUSE_MS, MAX_PAUSE_MS, ANSWER_TIMEOUT_MS, DEFAULT_TIMEOUT_MS });
