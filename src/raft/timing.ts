/** The configurable times by which a Raft host detects failed nodes, and their defaults. */
import { ELECTION_TIMEOUT_MS, HEARTBEAT_MS } from '../base/time-limits.ts';

export interface Timing {
  /**
   * Shortest silence after which a follower campaigns; each random draw lies in [min, 2 * min). Allows for an fsync, a
   * GC pause and a late timer. A leader that was killed is replaced within about twice this time.
   */
  readonly electionTimeoutMinMs: number;
  /** Interval of a leader's heartbeats, and of the beats between nodes: at most a third of the above. */
  readonly heartbeatMs: number;
  /** Number of heartbeats without activity after which a group hibernates. */
  readonly hibernateAfterBeats: number;
}

export const DEFAULT_TIMING: Timing = {
  electionTimeoutMinMs: ELECTION_TIMEOUT_MS,
  heartbeatMs: HEARTBEAT_MS,
  hibernateAfterBeats: 5,
};

export const TICKS_PER_HEARTBEAT = 2;
