/** How long a replica waits for a read's entries, or for its leader to confirm the read, before it asks again. */
import { assertAscending, FAILOVER_MS, LEADER_WAIT_MS } from '../base/time-limits.ts';
import { LEASE_GRANT_MS } from '../raft/index.ts';

/** A read asks again after this time for its confirmation, perhaps of a new leader. A late answer still counts. */
export const CONFIRM_AGAIN_MS = FAILOVER_MS / 2;
/** A read under a lease waits this long for an entry, which a new leader may have dropped. Then it asks the leader. */
export const LEASED_WAIT_MS = CONFIRM_AGAIN_MS / 2;

assertAscending({ LEASE_GRANT_MS, LEASED_WAIT_MS, CONFIRM_AGAIN_MS, LEADER_WAIT_MS });
