/** Refresh intervals and timeouts of the console's page. */
import { MINUTE_MS } from '../base/time/units.ts';

/** Shortest pause between two refreshes. It grows with the time that a refresh takes. */
export const REFRESH_MS = 2000;
export const MAX_REFRESH_PAUSE_MS = 15_000;
/** To find the workers, each server examines the subscriptions of the account. */
export const WORKERS_REFRESH_MS = 3 * REFRESH_MS;
/** Counting subjects costs the leader more than the other figures do. */
export const SUBJECTS_REFRESH_MS = 15_000;
/** Streams for dead letters are seldom created. */
export const HOLDERS_REFRESH_MS = 3 * REFRESH_MS;
/** The addresses of the other servers' consoles seldom change. */
export const SERVERS_REFRESH_MS = MINUTE_MS;
/** A reload of the server's configuration may change the permissions of a login. */
export const RIGHTS_REFRESH_MS = MINUTE_MS;
/** After so long without an answer, the figures turn grey, while the request goes on. */
export const LATE_ANSWER_MS = 2 * REFRESH_MS;
/** Time limit for the server's answer with a view. */
export const VIEW_TIMEOUT_MS = 30_000;
/** Time limit for the answer to a change, which may take several calls of the API. */
export const CHANGE_TIMEOUT_MS = MINUTE_MS;
/** The browser needs a moment to read the address of a download. */
export const DOWNLOAD_KEPT_MS = MINUTE_MS;
