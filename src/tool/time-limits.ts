/** Timeouts and intervals of the command-line tool. */
import { assertAscending, CLIENT_TIMEOUT_MS, NODE_ANSWER_MS } from '../base/time-limits.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../base/time/units.ts';

// All commands

export const DEFAULT_TIMEOUT_MS = CLIENT_TIMEOUT_MS;
export const SHORTEST_TIMEOUT_MS = 1;
/** Time for a command to clean up after it was interrupted. */
export const CLEANING_UP_MS = 300;
/** A command ends after this time even if the server has not confirmed the deletion of its consumers. */
export const CONSUMER_DELETION_MS = NODE_ANSWER_MS;
export const REDRAW_MS = 100;

// Messages and services

/** Shortest expiry that the client library accepts. */
export const SHORTEST_PULL_MS = 1000;
/** Expiry of the pull requests for a limited number of messages, which are repeated. */
export const PULL_MS = 30_000;
export const REPLAY_HEARTBEAT_MS = 1000;
export const REPORT_INTERVAL_MS = 1000;
/** The number of instances is unknown, so no further answer within this time means that all have answered. */
export const SERVICES_SILENCE_MS = 300;
/** Messages are sent in groups with this interval, as timers are not more precise. */
export const SEND_STEP_MS = 5;
/** Time limit for the message that checks the way from sender to receiver. */
export const PROBE_MS = 1000;
/** The search for the workers of open jobs ends when no further server has answered for this long. */
export const WORKER_SEARCH_MS = 500;
/** `server check` fails for so long after a consumer's messages were dropped, as the alert does. */
export const RECENT_DROP_MS = 900_000;
export const BENCH_CONSUMER_LIFE_NS = 60e9;
export const BENCH_HEARTBEAT_NS = 5e9;

// Backups and restores

/** Longest wait for a chunk. The server itself stops after five seconds without an acknowledgement. */
export const BACKUP_SILENCE_MS = 30_000;
export const RESTORE_CHUNK_TIMEOUT_MS = 30_000;
/** A new cluster may wait half a minute until name servers forget that its nodes had no addresses. */
export const CLUSTER_FORMING_MS = 2 * MINUTE_MS;
/** Time in which a new meta leader is elected, and deletes what an interrupted restore has left. */
export const RESTORE_AGAIN_MS = 1_000;
/** A server gives up a restore whose sender was killed after five seconds, and then frees its name. */
export const ABANDONED_RESTORE_MS = 15_000;
/** Time for clients to acknowledge the messages of a stream that makes way for a restore. */
export const RECREATED_DRAIN_MS = 2_000;
/** Longest wait for the last answer, as the server first builds the stream. */
export const RESTORE_END_TIMEOUT_MS = 10 * MINUTE_MS;
/** Regular runs read each file of the current chain again within this time. */
export const REREAD_WITHIN_MS = 7 * DAY_MS;
export const LOCK_TOUCH_MS = 1000;
/** How long the lock of a run on another machine lasts without being touched. */
export const LOCK_LEASE_MS = 20_000;
/**
 * How long the lock of a process on this machine lasts. It may be suspended, or be another program with a reused id.
 */
export const LOCAL_LOCK_LEASE_MS = HOUR_MS;

// Closing and importing streams

export const CLOSED_POLL_MS = 100;
/** A closed stream may still store messages that the server has received. It is quiet after this time without any. */
export const CLOSED_QUIET_MS = 200;
/** Mirrors and sources are asked to confirm about once a second when nothing new arrives. */
export const CONFIRMED_MS = 15_000;
export const DEFAULT_DRAIN_MS = 30_000;
export const COPY_POLL_MS = 100;
/** Time limit for a linked mirror without progress. */
export const LINK_TIMEOUT_MS = MINUTE_MS;
/** Delay between two copying steps while clients acknowledge their messages. */
export const FINISHING_PAUSE_MS = 200;
/** Pause between two rounds of an import that follows its source. */
export const FOLLOW_MS = 1000;
/** Busy streams always lack more. Their copies count as up to date if catching up takes less time than this. */
export const CATCH_UP_MS = 3000;
/** Interval in which a restore gets some bytes while its source is silent. */
export const KEEP_ALIVE_MS = 1000;

// Operations on servers

export const LEAVE_POLL_MS = 250;
export const REMOVAL_POLL_MS = 500;
/** Progress is printed as lines, because `kubectl exec` and scripts have no terminal for a bar. */
export const REMOVAL_REPORT_MS = 5_000;
/** How long no stream may be able to move before the command gives up. Longer than the restart of another server. */
export const REMOVAL_TIMEOUT_MS = MINUTE_MS;
export const VERIFY_PAUSE_MS = 250;

assertAscending({ CLIENT_TIMEOUT_MS, BACKUP_SILENCE_MS });
assertAscending({ LOCK_TOUCH_MS, LOCK_LEASE_MS, LOCAL_LOCK_LEASE_MS });
assertAscending({ CLOSED_POLL_MS, CLOSED_QUIET_MS, CONFIRMED_MS, DEFAULT_DRAIN_MS });
assertAscending({ REMOVAL_POLL_MS, REMOVAL_REPORT_MS, REMOVAL_TIMEOUT_MS });

/** A server deletes a large archive in many synced batches. */
export const DELETE_SET_ASIDE_MS = 60_000;
