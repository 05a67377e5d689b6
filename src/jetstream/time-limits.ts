/** Timeouts and intervals of a node's JetStream service. */
import { NEW_STREAM_TIMEOUT_MS } from '../api/index.ts';
import {
  ABANDONED_MS,
  assertAscending,
  CLIENT_TIMEOUT_MS,
  FAILOVER_MS,
  HEARTBEAT_MS,
  LEADER_WAIT_MS,
  NODE_ANSWER_MS,
} from '../base/time-limits.ts';
import { HOUR_MS, SECOND_MS } from '../base/time/units.ts';

// The way to a leader

/** Delay before a refused task is repeated, unless there is a new leader earlier. */
export const REFUSED_RETRY_MS = 20;
/** Interval of the search for tasks that wait for the answer of a replaced node. */
export const REPLACED_WATCH_MS = 50;
/** A replaced leader that this node still hears may not hear this node. It must answer a task within this time. */
export const REPLACED_TIMEOUT_MS = NODE_ANSWER_MS;
/**
 * The notice that a client waits for a stream is repeated, because a replica's node may not have been connected yet.
 */
export const AWAITED_REPEAT_MS = HEARTBEAT_MS;
/** How long a stopping server keeps its clients for the rest of a republished burst. */
export const LAST_COPIES_MS = 3 * SECOND_MS;
/** Within this time, a publish is answered, or refused because there is no leader. */
export const PUBLISH_ANSWER_MS = LEADER_WAIT_MS + 500;
/** A stream must remember ids for much longer than a publish may wait. */
export const MIN_WINDOW_TO_REPEAT_MS = 4 * LEADER_WAIT_MS;

// Calls and reads

/** How long a call waits for earlier publishes, which stay open while a stream has no quorum or no disk space. */
export const EARLIER_PUBLISHES_MS = FAILOVER_MS;
/**
 * How long the answer to a change of a stream waits until the catalogue on the client's node has that change. The
 * meta leader has waited for that already, unless the node is sick. A longer wait could outlast the client's timeout.
 */
export const OWN_CATALOGUE_MS = 3 * HEARTBEAT_MS;
/** How long a deletion waits for the replicas that could otherwise continue the stream. */
export const CONFIRMATION_MS = 3 * NODE_ANSWER_MS;
/** How long a node waits for a stream to become ready before it reports that it can't answer. */
export const STREAM_READY_MS = FAILOVER_MS;
/** After this time gets are tried again, perhaps at another replica. */
export const REMOTE_GET_TIMEOUT_MS = NODE_ANSWER_MS;
/** How long a read waits for a replica that is not up to date. */
export const CATCH_UP_TIMEOUT_MS = LEADER_WAIT_MS;

// Pulls and acks

/** The usual time within which a leader has recorded a pull request. */
export const PULL_RECORDING_MS = 20;
/** Longest wait for the last messages of a former leader that this node still hears. */
export const LAST_MESSAGES_MS = NODE_ANSWER_MS;
/** Interval of the search for carried pull requests that have expired or lost their leader. */
export const PULL_SWEEP_MS = 200;
/** A frame has arrived if its node was still heard this much later: otherwise another node would lead by now. */
export const FRAME_ARRIVED_MS = LEADER_WAIT_MS;
/** A leader is patient with a slow delivering node: by a second question, later deliveries would hide a missing one. */
export const ARRIVAL_ANSWER_MS = ABANDONED_MS;
/** Longest wait of a redrive for a dead letter from the disk. */
export const LETTER_PAGE_TIMEOUT_MS = NODE_ANSWER_MS;

// Backups and restores

/** Time limit for the receiver of a backup to subscribe. */
export const BACKUP_INTEREST_MS = 2_000;
/** The backup fails if chunks wait and none is acknowledged for this long. */
export const BACKUP_ACK_TIMEOUT_MS = CLIENT_TIMEOUT_MS;
/** If a sender is silent for this long, the restore fails. */
export const RESTORE_IDLE_MS = CLIENT_TIMEOUT_MS;
/** Time for finding the stream's leader and storing one part there. */
export const RESTORE_PART_TIMEOUT_MS = 3 * CLIENT_TIMEOUT_MS;
/** How long to wait before the next attempt to delete a stream whose restore failed. */
export const RESTORE_CLEANING_RETRY_MS = 500;

// Upkeep

/** Interval for fetching the usage from other nodes, as in the reference server. */
export const USAGE_REFRESH_MS = 1_500;
/** Shortest time between two advisories that the same stream has lost its quorum. */
export const QUORUM_LOST_INTERVAL_MS = 10_000;
/** The memory pressure of other nodes is looked up at most this often. */
export const PRESSURE_FRESH_MS = 20;
export const SPACE_POLL_MS = 2_000;
export const REHOMING_POLL_MS = 2_000;
export const ADOPTION_TIMEOUT_MS = CLIENT_TIMEOUT_MS;
/** Pause before a stream's configuration is compared with the catalogue's again, after an offer or a refusal. */
export const CONFIG_RETRY_MS = 500;
/** When disk space runs low, publishes to a limited stream wait this long for its garbage to be removed. */
export const CLEANING_WAIT_MS = 2_000;
/** How long publishes wait while a full leader hands its stream to a member with free capacity. */
export const HANDOVER_TIMEOUT_MS = 2 * FAILOVER_MS;
/** Delay before a full leader tries again to hand the same stream over. The other members may have no more room. */
export const HANDOVER_RETRY_MS = 10_000;
export const BALANCING_PERIOD_MS = 30_000;
/** A node gives a stream away once in this time at most, whatever brings it back. */
export const MOVE_AGAIN_MS = HOUR_MS;

assertAscending({
  REPLACED_WATCH_MS,
  REPLACED_TIMEOUT_MS,
  PUBLISH_ANSWER_MS,
  CLIENT_TIMEOUT_MS,
  MIN_WINDOW_TO_REPEAT_MS,
});
assertAscending({ createStreamMs: NEW_STREAM_TIMEOUT_MS + OWN_CATALOGUE_MS, CLIENT_TIMEOUT_MS });
assertAscending({ deleteStreamMs: NODE_ANSWER_MS + CONFIRMATION_MS + OWN_CATALOGUE_MS, CLIENT_TIMEOUT_MS });
assertAscending({ REMOTE_GET_TIMEOUT_MS, CATCH_UP_TIMEOUT_MS });
assertAscending({ HANDOVER_TIMEOUT_MS, LEADER_WAIT_MS, HANDOVER_RETRY_MS });
assertAscending({ CLEANING_WAIT_MS, LEADER_WAIT_MS });
assertAscending({ BALANCING_PERIOD_MS, MOVE_AGAIN_MS });

/** Interval in which a node tries to read the unreadable entries that it has set aside. */
export const UNREAD_ASIDE_RETRY_MS = 10_000;

/** After this time, the results in an atomic batch without a commit count as failed. The leader gives up sooner. */
export const UNCOMMITTED_RESULTS_MS = 60_000;
