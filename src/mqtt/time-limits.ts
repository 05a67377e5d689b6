/** Timeouts and intervals of the MQTT broker. */
import { assertAscending, FAILOVER_MS, NODE_ANSWER_MS } from '../base/time-limits.ts';
import { MINUTE_MS } from '../base/time/units.ts';

// Connections

/** Time for CONNECT where no login is needed. */
export const CONNECT_MS = 10_000;
/** Time for the publishes of a leaving device to be stored. */
export const LEAVE_MS = 2000;
/** An idle connection is checked at least this often, because the time of day, by which logins expire, may jump. */
export const MAX_IDLE_MS = 30_000;
/** Time for the last sessions' records and wills when the server stops. Other nodes do what is left. */
export const STOP_MS = 3000;

// Messages

/** Pause before a release is repeated that a full store has refused. */
export const FULL_STORE_PAUSE_MS = 1000;
/** How long a message of QoS 2 is recognised when its release is repeated after a failure. */
export const DUPLICATE_WINDOW_MS = 2 * MINUTE_MS;
/** The live copy of a message of QoS 2 is sent after it is stored, and may come this much later. */
export const LATE_COPY_MS = 1000;
/** Retained messages keep the others back for at most this time. */
export const MAX_RETAINED_HOLD_MS = 250;
/** A new subscription waits at most this long for the other nodes to learn of it, before it reads retained messages. */
export const SUBSCRIPTIONS_KNOWN_MS = 1000;
/** The pauses before the consumer is asked whether messages of QoS 0 still have anything to wait for. */
export const CATCH_UP_MS = { first: 20, max: 1000 };
/** The tombstone of a deletion is removed at once, or after this time if its node fails first. */
export const TOMBSTONE_TTL_S = 60;
/** A request can be answered for this long, unless later ones need its memory. */
export const RESPONSE_OPEN_MS = 2 * MINUTE_MS;
/** A delivery that is lost between nodes, with none after it, is noticed when the consumer repeats it. */
export const MAX_REPEAT_MS = 5000;
export const SHARE_TICK_MS = 50;
/** If the oldest waiting message stays for this long, members on other nodes get the others. */
export const SHARE_STALL_MS = 1000;

// Sessions

export const SESSION_RETRY_MS = FAILOVER_MS / 2;
/** After this time the session is taken without its last progress, and its client may get some messages again. */
export const RELEASE_WAIT_MS = NODE_ANSWER_MS;
/** Deleted records show only in the stream's count. All are read again for that, with this pause for each entry. */
export const REREAD_PAUSE_MS = 5;
/** Average time between two searches for sessions that have expired or lost their node. */
export const JANITOR_ROUND_MS = 1500;
/** A node that is cut off, and has not read the records for so long, must expect that others have taken its sessions. */
export const CUT_OFF_MS = 5000;
/** A deadline that is this near gets a timer on the node that set it, which the rounds of other nodes leave time for. */
export const NEAR_DEADLINE_MS = MINUTE_MS;
/** Longest time for trimming the queues of sessions. The next sweep continues with the rest. */
export const MAX_TRIM_MS = 10_000;

// Reading the broker's streams

/** Interval in which unanswered requests to the streams are checked. */
export const STREAM_CHECK_MS = 250;
/** The first clients wait at most so long for their node to learn of a stream that exists. */
export const NEW_STREAM_MS = 1000;
export const READ_POLL_MS = 20;
export const PAGE_HEARTBEAT_MS = 1000;
/** Pause before a retained message is asked for again that no replica could read. */
export const UNREADABLE_RETRY_MS = 1000;

assertAscending({ MAX_REPEAT_MS, DUPLICATE_WINDOW_MS });
assertAscending({ SHARE_TICK_MS, SHARE_STALL_MS });
assertAscending({ JANITOR_ROUND_MS, CUT_OFF_MS, NEAR_DEADLINE_MS });

/** A server that has refused a newer kind of request is asked again after this time, when it may have been upgraded. */
export const REFUSAL_KEPT_MS = 60_000;
