/** Lists all bugs that are planted in the real server, to show that the simulation finds them. */
import { CAUSE_BUGS } from './cause-bugs.ts';
import { CLOCK_BUGS } from './clock-bugs.ts';
import { CLUSTER_BUGS } from './cluster-bugs.ts';
import { CONSUMER_BUGS } from './consumer-bugs.ts';
import { LEASE_BUGS } from './lease-bugs.ts';
import { STREAM_BUGS } from './stream-bugs.ts';

export const PLANTED_BUGS = {
  ...CAUSE_BUGS,
  ...CLOCK_BUGS,
  ...CLUSTER_BUGS,
  ...STREAM_BUGS,
  ...LEASE_BUGS,
  ...CONSUMER_BUGS,
};
