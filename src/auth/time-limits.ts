/** Timeouts and intervals for logins and signed claims. */
import { ABANDONED_MS, assertAscending, CLIENT_TIMEOUT_MS } from '../base/time-limits.ts';
import { DAY_MS, MAX_TIMER_MS } from '../base/time/units.ts';

// Passwords

/** An idle thread is kept this long for further logins, then ended to save memory. */
export const IDLE_THREAD_MS = 10_000;

// Claims

/**
 * First time limit for fetching an account's claims from a URL. It ends before the two seconds that a login may take,
 * but grows, so that a slow resolver's answer serves the next login.
 */
export const DOWNLOAD_TIMEOUT_MS = 1900;
/**
 * Delay of the first attempt to get claims from the other servers, which must connect first. Each further delay
 * doubles.
 */
export const FIRST_SYNC_MS = 500;
/** How long a server listens for the claims that it lacks, after it has asked the others. */
export const SYNC_TIMEOUT_MS = CLIENT_TIMEOUT_MS;
/** A write of claims that takes longer is reported as failed, while the client that pushed them still waits. */
export const CLAIMS_WRITE_TIMEOUT_MS = 3000;
/** Pause before claims that the disk has refused are written again. */
export const CLAIMS_RETRY_MS = 1000;
/** Changes of the resolvers within this time cause one round of requests. */
export const RESOLVERS_SETTLE_MS = 500;
/** How long the answers of a hub's resolvers are awaited. */
export const HUB_ANSWERS_MS = ABANDONED_MS;
/** Longest delay for the next check of an account's expiry: timers do not support much more. */
export const MAX_REVIEW_MS = DAY_MS;
/** Shortest time between two requests for an account whose claims have expired. */
export const RENEWAL_GAP_MS = 1000;
/** Time limit for telling another node how many clients each account has here. */
export const CLIENT_COUNTS_TIMEOUT_MS = CLIENT_TIMEOUT_MS;

assertAscending({ CLAIMS_WRITE_TIMEOUT_MS, CLIENT_TIMEOUT_MS });
assertAscending({ MAX_REVIEW_MS, MAX_TIMER_MS });
