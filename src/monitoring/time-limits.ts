/** Timeouts, intervals and time thresholds of monitoring. */
import { assertAscending, CLIENT_TIMEOUT_MS, FAILOVER_MS, LEADER_WAIT_MS, LEADERLESS_MS } from '../base/time-limits.ts';
import { SECOND_MS } from '../base/time/units.ts';

// Judging health

/**
 * Time for a majority that is online to elect a leader. A memory stream that restarts empty takes up to ten seconds.
 */
export const ELECTION_GRACE_MS = 20 * FAILOVER_MS;
/** A consumer looks slow after this time without a request or an ack. Busy workers leave shorter gaps. */
export const SLOW_AFTER_S = 10;
/** A consumer that makes no progress for a shorter time may only have no client that fetches messages at the moment. */
export const STUCK_AFTER_S = 60;
/** A worker that has had one message for this long may hang. The alert waits longer. */
export const HELD_LONG_S = 300;
/** For so long after a drop, its consumer counts as in trouble. The alert uses the same time. */
export const RECENT_DROP_S = 900;
/** How long a stream reports the reason after it has refused a publish. */
export const RECENT_REFUSAL_S = 300;
/** The alert uses the same time. */
export const CERTIFICATE_NOTICE_S = 14 * 86_400;

// Measuring

/**
 * Interval for measuring the event loop's delay: short enough to see one turn stall, and long enough to cost little.
 */
export const LOOP_DELAY_RESOLUTION_MS = 20;
/** A consumer that ends with its client gets series at this age, because Prometheus keeps each series for hours. */
export const LASTING_AFTER_MS = 600_000;
/** Shortest interval for which a new rate is computed. */
export const MIN_RATE_INTERVAL_MS = 5_000;
/** Interval of the samples for the console's charts. */
export const SAMPLE_INTERVAL_MS = 5_000;
/** Samples that take long are spread out, up to this pause. */
export const MAX_SAMPLE_PAUSE_MS = 30_000;
/** A series is protected from eviction for so long after its last activity, so that busy ones don't alternate. */
export const SERIES_PROTECTED_US = 60e6;
/**
 * The second measurement of a round trip comes soon, because the first shares the link with all that a new link
 * carries.
 */
export const FIRST_ROUND_TRIP_DELAY_MS = 1_000;
/** Interval of the later measurements of the round trip to another node. */
export const ROUND_TRIP_DELAY_MS = 30_000;
export const ROUND_TRIP_TIMEOUT_MS = 10_000;

// CPU profiles

/** The reference server's limit. */
export const MAX_PROFILE_MS = 15_000;
export const PROFILE_SAMPLE_MS = 2;

// HTTP and the console

/** How long idle connections stay open. Probes and exporters send a request every few seconds. */
export const KEEP_ALIVE_MS = 30_000;
/** How long a view is reused for other users who request the same. */
export const VIEW_FRESH_MS = 900;
/** An older count of a connection's messages says nothing about its present rate. */
export const MAX_RATE_AGE_MS = 30_000;
export const CONSOLE_LOGIN_TIMEOUT_MS = CLIENT_TIMEOUT_MS;
/** Time limit for an API call of a console's user. It is longer than the API's own. */
export const CONSOLE_CALL_TIMEOUT_MS = 2 * LEADER_WAIT_MS;

// Events of the system account

/** The first report comes early, for tools that wait for a starting server. Each further delay is twice as long. */
export const FIRST_STATSZ_MS = 250;
export const STATSZ_MS = 10_000;
export const CONNECTIONS_EVENT_MS = 30_000;

assertAscending({ LEADERLESS_MS, ELECTION_GRACE_MS });
assertAscending({ slowAfterMs: SLOW_AFTER_S * SECOND_MS, stuckAfterMs: STUCK_AFTER_S * SECOND_MS });
assertAscending({ SAMPLE_INTERVAL_MS, MAX_SAMPLE_PAUSE_MS });
assertAscending({ ROUND_TRIP_TIMEOUT_MS, ROUND_TRIP_DELAY_MS });
