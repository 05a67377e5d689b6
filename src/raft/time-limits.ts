/** The fixed timeouts and intervals of Raft. `timing.ts` has the times that a configuration may change. */
import {
  assertAscending,
  DISK_PAUSE_MS,
  ELECTION_TIMEOUT_MS,
  FAILOVER_MS,
  HEARTBEAT_MS,
  LEADERLESS_MS,
  NODE_ANSWER_MS,
} from '../base/time-limits.ts';
import { MINUTE_MS } from '../base/time/units.ts';

/** Longest time that an election allows for slow disks. One write that hung must not put off the next campaign for long. */
export const MAX_ELECTION_DISK_MS = 5 * FAILOVER_MS;

// Read leases

/**
 * How long a read lease binds its leader. A holder that fails delays commits for this long, and until the next tick.
 */
export const LEASE_GRANT_MS = 180;
/** A holder may delay each commit by this much, however fast the majority is. */
export const FREE_COMMIT_DELAY_MS = 1;
/** A holder whose further delays exceed its share of the time by this much gets no lease for a while. */
export const MAX_DELAY_DEBT_MS = 40;
/** That time doubles with each relapse. */
export const FIRST_LEASE_BAR_MS = 2_000;
export const LONGEST_LEASE_BAR_MS = 30_000;

// Catching up

/**
 * A piece of a catch-up may take this much longer than twice the fastest one. An earlier sync alone can double the
 * time.
 */
export const PIECE_QUEUE_MS = 200;
/** After this time without a piece, the link may be a different one, and the window starts small again. */
export const CATCH_UP_IDLE_MS = 2_000;
/** However often pieces time out, the next one is expected within this time. */
export const MAX_ASSUMED_DELAY_MS = 15_000;
/** Entries for a member that has been silent for this long no longer count: its replica may have failed on its node. */
export const SILENT_MEMBER_MS = 10 * FAILOVER_MS;
/** A leader notes how far it has committed at most this often. */
export const COMMIT_MOMENT_MS = 500;
/** A follower notes how far its leader has committed at most this often. */
export const COMMIT_MARK_MS = HEARTBEAT_MS;
/** A replica has caught up when it has applied all that its leader had committed this long ago. */
export const CLOSE_BEHIND_MS = FAILOVER_MS;
/** A replica that has caught up counts as current until it is this far behind. */
export const FAR_BEHIND_MS = 4 * FAILOVER_MS;
/** Proposals wait at most this long for a piece that is being read for a follower. */
export const MAX_PROPOSAL_HOLD_MS = 2 * HEARTBEAT_MS;
/** After a longer silence of the leader, this replica may have missed many commits. Elections take much less. */
export const CONTACT_BREAK_MS = 5 * FAILOVER_MS;

// Lost data

/** How long a member's report that it has no data counts. The member repeats it with every beat. */
export const LOSS_REPORT_MS = 2 * FAILOVER_MS;
/** How long a group must be unable to elect a leader before it counts as lost, also on a busy machine. */
export const MAJORITY_LOST_AFTER_MS = 4 * FAILOVER_MS;
/**
 * With relaxed syncs, any disk may have the latest entries after a power cut. So a node that starts waits this long for
 * all voters, before it helps a mere majority to elect.
 */
export const AWAIT_ALL_MS = 5 * FAILOVER_MS;
/** A log that the disk has not returned is read again after a pause, which doubles each time. */
export const FIRST_REREAD_MS = 500;
export const MAX_REREAD_MS = 5_000;
/** A log whose read hangs at a start counts as not returned after this time, if the group has a leader without it. */
export const HANGING_LOG_MS = 15_000;
/** Such a replica declines a leader for this long. By then, a leader that has no majority without it has stepped down. */
export const OWN_DISK_FIRST_MS = 4 * FAILOVER_MS;
/** Reads that have ended with errors for this long will hardly succeed. Only the advice to the operator depends on it. */
export const HOPELESS_READS_MS = 90_000;
/** Shortest interval between two requests for the same entry. */
export const REPAIR_AGAIN_MS = NODE_ANSWER_MS;
/** A node waits this long for silent peers to mend its damage, before it calls itself ready all the same. */
export const MENDING_PATIENCE_MS = 30 * NODE_ANSWER_MS;
/** Damage that is found within this time of a log line waits for the next one. */
export const DAMAGE_LINE_MS = 1_000;

// Fitness to lead

/** A disk is slow if, at most beats, a request has been waiting this long. Writes then take over twice as long. */
export const SLOW_DISK_WAIT_MS = 50;
/** When a write has waited this long, the node asks its peers to try their disks. */
export const DISK_PROBE_AFTER_MS = 100;
/** A tick counts as late from this delay on. */
export const LATE_TICK_MS = 30;
/** A node judges its present lateness over the short time, and compares itself with its peers over the long one. */
export const SHORT_LATENESS_MS = 1_000;
export const LONG_LATENESS_MS = 10_000;
/** A starved node's ticks were at least this late together. Nodes that share a quota have all felt it by then. */
export const STARVED_MS = 800;
/** A beat counts as late if the network has held it up this long. A packet that TCP sends again often takes longer. */
export const LATE_BEAT_MS = 60;
/** Period over which a node measures its use of the processor and the disk. */
export const USAGE_PERIOD_MS = 400;
/** A link counts as cut when other nodes have reached its far end for this long. */
export const CUT_LINK_MS = FAILOVER_MS;
/** A node stays unfit for this long after its last symptom. */
export const SYMPTOM_FREE_MS = 2_000;
/** It is given leaderships again when it has been well for this long. Each relapse doubles the time. */
export const FIRST_RECOVERY_MS = 30_000;
export const LONGEST_RECOVERY_MS = 10 * MINUTE_MS;
/** An unfit leader waits at most this long for its state machine's last work, which may need the sick disk. */
export const HURRIED_HANDOVER_MS = 2 * HEARTBEAT_MS;
/** A leader that loses packets resigns after this time, because TCP may hold up its link to the successor for seconds. */
export const LOSSY_HANDOVER_MS = 6 * HEARTBEAT_MS;
/** First pause before an unfit node tries again to give the same group away. It doubles each time. */
export const EVACUATE_AGAIN_MS = FAILOVER_MS;

// Upkeep

/** Applying entries stops after this time per turn, so that sockets get their share. */
export const APPLY_BUDGET_MS = 4;
/** Pause between two steps of the survey of stored records. */
export const SURVEY_GAP_MS = 50;
/** Interval in which damaged entries that no replica has sent are asked for again. */
export const REPAIR_REVIEW_MS = 5_000;
/** Entries that are found lost within this time share a log line. */
export const LOSS_GATHERING_MS = 100;
/** An only replica whose disk has not returned an entry for this long reports it as probably lost. */
export const LASTING_FAILURE_MS = 10_000;
/** A leader hands over if it needs records from its followers twice within this time. */
export const FAILING_DISK_MS = MINUTE_MS;
/** The scrubber sleeps this long at a time while it is ahead of its pace. */
export const SCRUB_NAP_MS = 50;
/** Interval in which the scrubber stores its position. */
export const SCRUB_NOTE_MS = 10_000;
/** For this long after a start, a pass waits for stored groups to open. */
export const SCRUB_OPENING_MS = MINUTE_MS;
/** A round waits this long for further erasures. */
export const ERASE_GATHERING_MS = 100;
/** A round that met a damaged record is repeated after a pause, which doubles each time. */
export const FIRST_ERASE_PAUSE_MS = NODE_ANSWER_MS;
export const MAX_ERASE_PAUSE_MS = 10 * MINUTE_MS;

assertAscending({ FREE_COMMIT_DELAY_MS, MAX_DELAY_DEBT_MS, LEASE_GRANT_MS, FIRST_LEASE_BAR_MS, LONGEST_LEASE_BAR_MS });
// A member that restarts has forgotten its grants, and refuses votes for an election timeout.
assertAscending({ HEARTBEAT_MS, LEASE_GRANT_MS, ELECTION_TIMEOUT_MS });
assertAscending({ PIECE_QUEUE_MS, CATCH_UP_IDLE_MS, MAX_ASSUMED_DELAY_MS });
assertAscending({ COMMIT_MARK_MS, CLOSE_BEHIND_MS, LEADERLESS_MS, FAR_BEHIND_MS, CONTACT_BREAK_MS });
assertAscending({ HEARTBEAT_MS, LOSS_REPORT_MS, LEADERLESS_MS, MAJORITY_LOST_AFTER_MS });
assertAscending({ SLOW_DISK_WAIT_MS, DISK_PROBE_AFTER_MS, DISK_PAUSE_MS });
assertAscending({ HURRIED_HANDOVER_MS, EVACUATE_AGAIN_MS, SYMPTOM_FREE_MS, FIRST_RECOVERY_MS, LONGEST_RECOVERY_MS });
assertAscending({ HURRIED_HANDOVER_MS, LOSSY_HANDOVER_MS, EVACUATE_AGAIN_MS });
assertAscending({ APPLY_BUDGET_MS, HEARTBEAT_MS });
