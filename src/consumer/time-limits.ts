/** Timeouts, intervals and default durations of consumers. */
import {
  ABANDONED_MS,
  assertAscending,
  CLIENT_TIMEOUT_MS,
  ELECTION_TIMEOUT_MS,
  FAILOVER_MS,
  HEARTBEAT_MS,
  LEADER_WAIT_MS,
  LEADERLESS_MS,
  NODE_ANSWER_MS,
  SHORT_POLL_MS,
  SLOW_NODE_ANSWER_MS,
} from '../base/time-limits.ts';
import { DAY_MS, MINUTE_MS } from '../base/time/units.ts';

// Defaults and bounds of a consumer's configuration

export const DEFAULT_ACK_WAIT_MS = 30_000;
/** An ephemeral consumer without activity is removed after this time. */
export const DEFAULT_INACTIVE_THRESHOLD_MS = 5000;
export const DEFAULT_PRIORITY_TIMEOUT_MS = 2 * MINUTE_MS;
/**
 * Heartbeat interval of a consumer with `ack_policy: flow_control`, whose acks arrive with the answers to its
 * heartbeats.
 */
export const FLOW_CONTROL_ACK_HEARTBEAT_MS = 1000;
export const MIN_IDLE_HEARTBEAT_MS = 100;
export const MIN_REQUEST_EXPIRES_MS = 1;
export const MAX_JOB_DELAY_MS = 365 * DAY_MS;
export const MIN_RATE_PERIOD_MS = 1000;
export const MAX_RATE_PERIOD_MS = DAY_MS;

// Recording progress

/**
 * If an entry of messages is proposed, progress due within this time is proposed with it: one disk write then covers
 * both.
 */
export const RIDE_ALONG_MS = 2;
/** Recording delay for progress that a client may soon depend on. More of it fits into one entry after a short wait. */
export const RECORD_MS = 4;
/** Recording delay for many deliveries without acks, where frequent entries would slow down a replay. */
export const RECORD_UNACKED_MS = 20;
/**
 * Progress that no client waits for, and no heartbeat took along, is recorded at multiples of this, to share a sync.
 */
export const RECORD_MOMENT_MS = HEARTBEAT_MS / 2;
/**
 * Recording delay for deliveries, plain acks and ended pull requests, which no client waits for. If they are lost,
 * messages are redelivered, or the next leader notifies clients that no longer wait. Such a record goes with a
 * heartbeat, or waits up to 50 ms longer (see progress-recorder.ts).
 */
export const RECORD_LAZILY_MS = HEARTBEAT_MS;
/** If a delivery was held longer than this, the later start of its ack wait is recorded. */
export const NOTED_HOLD_MS = 20;
/** Added to every ack deadline: a timer may fire up to a millisecond early, but a redelivery must never be early. */
export const SLACK_MS = 1;
/** An entry whose time is this far from the replicated clock shows that one of the two is wrong. */
export const FAR_AHEAD_MS = 10_000;

// Delivering

/** Pause of deliveries to a client that reads too slowly. */
export const CONGESTION_RETRY_MS = SHORT_POLL_MS;
/** Workers wait this long for a message that can't be read, before they get later ones. Most faults pass sooner. */
export const KEEP_ORDER_MS = 15_000;
/** A pending message that can't be read is tried again after this time, or after its ack wait if that is shorter. */
export const POSTPONED_RETRY_MS = 5_000;
/** How long a recorded message without acks waits for its subscriber, if that has left meanwhile. */
export const SUBSCRIBER_RETURN_MS = ABANDONED_MS;
/** Longest lateness that a consumer with a rate limit makes up for. */
export const MAX_RATE_SLACK_MS = 50;
/**
 * Time after a delivery at which an idle client is asked to confirm it. Confirmed deliveries aren't repeated by a new
 * leader.
 */
export const CONFIRM_AFTER_MS = 5000;
/**
 * How long an ordered consumer waits before it repeats deliveries for a second subscriber. That is either its reader,
 * which has reconnected, or a tool that only looks in for a moment.
 */
export const SECOND_SUBSCRIBER_MS = FAILOVER_MS / 2;
/**
 * A mirror or source that acks by flow control is asked for its ack this long after a delivery at the latest. A restore
 * of the origin, or a crash that loses its last writes, repeats the deliveries without an ack.
 */
export const ACK_BY_FLOW_MS = 1000;
/** A heartbeat that is almost due goes before that request, so that an idle client sees the reference server's order. */
export const EARLY_HEARTBEAT_MS = ACK_BY_FLOW_MS / 4;
/** Distance alone delays the answer to a flow-control request by less than this. Any further time was spent in queues. */
export const LONGEST_ROUND_TRIP_MS = 1000;
/** A large set of pending messages is searched for expired ones only this often. */
export const LARGE_PENDING_CHECK_MS = 20;
/** A request with `no_wait` and without an expiry waits this long for its consumer: enough for an election. */
export const NO_WAIT_TIMEOUT_MS = LEADER_WAIT_MS;
/** A leader may end a request this long after its expiry, because the status follows messages that wait for a commit. */
export const LATE_STATUS_MS = CLIENT_TIMEOUT_MS;
/** Pause before the next attempt to rewind a consumer to the messages that it has skipped. */
export const SKIPPED_PAUSE_MS = 20;
export const MAX_SKIPPED_TIMEOUT_MS = 10_000;
/** Random extra time for pull consumers, so that many of them don't expire at once. */
export const INACTIVITY_JITTER_MIN_MS = 100;
export const INACTIVITY_JITTER_MAX_MS = 1000;
/** Interval after which the deletion of an inactive consumer is proposed again if it still exists. */
export const DELETION_RETRY_MS = 30_000;

// Changes of leader

/** Wait before the next attempt if the group could not confirm this node's leadership. */
export const CONFIRMATION_RETRY_MS = 20;
/** A confirmation that took longer than this may be outdated on arrival. */
export const STALE_CONFIRMATION_MS = HEARTBEAT_MS;
/** Longest wait, before leadership is handed over, for the last acks to be replicated. */
export const HANDOVER_TIMEOUT_MS = SLOW_NODE_ANSWER_MS;
/** A follower keeps the positions of a handover this long. If it is elected later, it starts from the log. */
export const NEXT_TERM_MS = ABANDONED_MS;
/** Interval in which a leader that hands over looks whether its last deliveries have left. */
export const UNSENT_CHECK_MS = 1;
/** Longest wait of an API call for earlier pull requests and acks. Without a quorum or disk space they stay open. */
export const SETTLE_TIMEOUT_MS = FAILOVER_MS;
export const ARRIVAL_RETRY_MS = HEARTBEAT_MS;
/** Longest time for which consumers deliver nothing, so that their missing messages go out before later ones. */
export const ARRIVAL_HOLD_MS = FAILOVER_MS / 2;
/**
 * How long a last attempt that has timed out waits for a delivering node: enough for a restarted node to reach the
 * others.
 */
export const ARRIVAL_WAIT_MS = LEADERLESS_MS;
/** A message that permissions have kept from a reader is offered to that reader again after this time. */
export const DENIAL_MEMORY_MS = 5000;

// Dead letters

/** The pause before a dead letter is sent again doubles from the first to the longest. */
export const FIRST_LETTER_PAUSE_MS = 100;
export const LONGEST_LETTER_PAUSE_MS = 5000;
/** The clock of a dead letter's sender may be so far ahead of the target's. */
export const LETTER_CLOCK_SKEW_US = 30_000_000;
/** Longest wait for a record from the disk, in the search for letters that are stored already. */
export const LETTER_LOAD_TIMEOUT_MS = NODE_ANSWER_MS;
/** A call to redrive begins no further page after this time, so that its client hears of the progress. */
export const REDRIVE_CALL_MS = 500;

assertAscending({ RIDE_ALONG_MS, RECORD_MS, RECORD_UNACKED_MS, RECORD_MOMENT_MS, RECORD_LAZILY_MS });
assertAscending({ STALE_CONFIRMATION_MS, ELECTION_TIMEOUT_MS });
assertAscending({ ARRIVAL_RETRY_MS, ARRIVAL_HOLD_MS, ARRIVAL_WAIT_MS });
assertAscending({ SECOND_SUBSCRIBER_MS, CONFIRM_AFTER_MS });
assertAscending({ REDRIVE_CALL_MS, CLIENT_TIMEOUT_MS });
