/** Timeouts and intervals of the router. */
import {
  ABANDONED_MS,
  assertAscending,
  CLIENT_TIMEOUT_MS,
  NODE_ANSWER_MS,
  RECONNECT_WAIT_MS,
  SLOW_NODE_ANSWER_MS,
  STOP_BACKLOG_MS,
} from '../base/time-limits.ts';
import { MINUTE_MS, SECOND_MS } from '../base/time/units.ts';

/** Shortest time between two removals of expired replies, so that each handles many. */
export const MIN_REPLY_SWEEP_MS = 50;
/** How long the PubAck for a message from a stream import finds its way back. */
export const PUB_ACK_RETURN_MS = 2 * MINUTE_MS;
/** Interval of the notices that a client on this node reads slowly. */
export const SLOW_NOTICE_REPEAT_MS = 20;
/** How long such a notice slows the publishers on another node. */
export const SLOW_NOTICE_VALID_MS = 100;
/** A node that takes longer than this for each window of output is slow. An idle one needs about a fifth of it. */
export const WINDOW_DUE_MS = 500;
/** A node's window is lifted when it is this much overdue: the first if the node is silent, and else the second. */
export const SILENT_NODE_MS = NODE_ANSWER_MS;
export const SLOW_NODE_MS = SLOW_NODE_ANSWER_MS;
/** Time limit for a window's echo, and the pause before one that has failed is repeated. */
export const ECHO_MS = ABANDONED_MS;
export const ECHO_RETRY_MS = 250;
/** How long a stopping node waits for another one that is still working off its messages. */
export const LINK_END_MS = STOP_BACKLOG_MS;
/** How long a stopping node keeps answers for a client that has left. Clients reconnect sooner, or no longer wait. */
export const LATE_REPLY_MS = RECONNECT_WAIT_MS + SECOND_MS;
export const LATE_REPLY_POLL_MS = 10;

assertAscending({ SLOW_NOTICE_REPEAT_MS, SLOW_NOTICE_VALID_MS });
assertAscending({ WINDOW_DUE_MS, SILENT_NODE_MS, SLOW_NODE_MS, ECHO_MS, LINK_END_MS });
assertAscending({ LATE_REPLY_MS, CLIENT_TIMEOUT_MS, PUB_ACK_RETURN_MS });
