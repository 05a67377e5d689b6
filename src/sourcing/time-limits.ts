/** Timeouts and intervals of mirrors and sources. */
import { assertAscending, SLOW_NODE_ANSWER_MS } from '../base/time-limits.ts';
import { HOUR_MS, MINUTE_MS } from '../base/time/units.ts';

// The consumer at the origin

/** Interval of the heartbeats that the origin is asked for. */
export const ORIGIN_HEARTBEAT_MS = 1000;
export const ACK_WAIT_MS = 22 * HOUR_MS;
/** Time after which the origin deletes a consumer without subscribers. */
export const INACTIVE_MS = 10_000;
/** A session with this much silence has missed heartbeats. */
export const SUSPECT_MS = 2.5 * ORIGIN_HEARTBEAT_MS;
/** An answer to flow control that has had no effect for this long is not merely on its way. */
export const FLOW_STALL_MS = 3 * ORIGIN_HEARTBEAT_MS;
/** After this much silence the consumer, or the request for it, counts as lost. */
export const SILENCE_TIMEOUT_MS = 10 * ORIGIN_HEARTBEAT_MS;
/** On a slow link one large message may take longer, so the timeout doubles with each attempt that brings nothing. */
export const MAX_SILENCE_TIMEOUT_MS = 8 * SILENCE_TIMEOUT_MS;
/** Time limit for requests to the origin whose answer is not needed for copying. */
export const SHORT_TIMEOUT_MS = SLOW_NODE_ANSWER_MS;
/** How often a stopped mirror looks whether it was purged or has opted in. */
export const STOPPED_CHECK_MS = 1_000;
/** Shortest time between two checkpoints of a source in the stream's log. */
export const CHECKPOINT_INTERVAL_MS = 1_000;

// Attempts to reach the origin

/** Shortest time between two attempts after the route to the origin has changed. */
export const MIN_PAUSE_AFTER_CHANGE_MS = 1_000;
/** Shortest time between two attempts. */
export const MIN_PAUSE_MS = 2_000;
/** Interval at which a full stream looks for free capacity, and may end the pause of one of its sources. */
export const CAPACITY_CHECK_MS = 100;
/** Additional pause for each consecutive failure. */
export const FAILURE_PAUSE_MS = 10_000;
export const MAX_FAILURE_PAUSE_MS = 2 * MINUTE_MS;
/** Random delay, so that a restarted node doesn't contact all origins at the same moment. */
export const MIN_JITTER_MS = 100;
export const JITTER_SPREAD_MS = 100;

assertAscending({ ORIGIN_HEARTBEAT_MS, SUSPECT_MS, FLOW_STALL_MS, SILENCE_TIMEOUT_MS });
assertAscending({ CAPACITY_CHECK_MS, MIN_PAUSE_AFTER_CHANGE_MS, MIN_PAUSE_MS, FAILURE_PAUSE_MS, MAX_FAILURE_PAUSE_MS });
