/** Decides which conditions hold for a stream. */
import type { Condition } from '../../base/api/condition.ts';
import { condition, worstFirst } from '../../base/api/conditions.ts';
import { formatAge, formatCountOf } from '../../base/text/quantity-text.ts';
import { type FollowerLoad, fullness, type OriginLoad, type StrandedJobs, type StreamLoad } from '../loads.ts';
import { RECENT_DROP_S, RECENT_REFUSAL_S } from '../time-limits.ts';
import { ALMOST_FULL, percentOf, sentence } from './node-conditions.ts';

/** A replica that lacks fewer entries catches up within moments. */
const MAX_REPLICA_LAG = 1_000;
const MAX_ORIGIN_LAG = 10_000;

/** Only the stream's leader knows more than whether it has one. */
export function streamConditions({ leader, replica }: StreamLoad, stranded: StrandedJobs | undefined): Condition[] {
  if (leader === undefined) return [condition('no_leader', {})];
  if (replica?.role !== 'leader') return [];
  const { dropped } = replica;
  const share = fullness(replica) ?? 0;
  const { exhausted = 0, unmatched = 0 } = stranded ?? {};
  const refusals = replica.refusals().filter(({ secondsAgo }) => secondsAgo < RECENT_REFUSAL_S);
  return worstFirst([
    ...replica.followers.map(followerCondition),
    ...replica.origins.map(originCondition),
    share > ALMOST_FULL && condition('stream_almost_full', { percent: percentOf(share) }),
    ...refusals.map(({ reason, secondsAgo }) =>
      condition('publishes_refused', { reason, age: formatAge(Math.max(1, secondsAgo) * 1000) }),
    ),
    dropped !== undefined &&
      dropped.secondsAgo < RECENT_DROP_S &&
      condition('stream_dropped', {
        what: formatCountOf(dropped.count, dropped.schedules === dropped.count ? 'schedule' : 'message'),
        cause: dropped.cause,
      }),
    exhausted > 0 && condition('out_of_attempts', { jobs: formatCountOf(exhausted, 'job') }),
    unmatched > 0 && condition('no_consumer', { jobs: formatCountOf(unmatched, 'job') }),
  ]);
}

function followerCondition({ name: node, isOffline, isSilent, keepsUp, lag, isLagUnknown, copy }: FollowerLoad) {
  if (isOffline) return condition('replica_offline', { node });
  if (isSilent === true) return condition('replica_silent', { node });
  if (copy !== undefined) return condition('replica_behind', { node, state: copy });
  if (keepsUp) return undefined;
  if (isLagUnknown === true) return condition('replica_behind', { node, state: 'lag unknown' }, 'note');
  return condition('replica_behind', { node, state: `behind by ${lag}` }, lag > MAX_REPLICA_LAG ? 'warn' : 'note');
}

function originCondition({ kind, name, api, lag, error, isStopped }: OriginLoad) {
  const origin = `${kind} ${name}${api && ` at ${api}`}`;
  if (error !== undefined)
    return condition(isStopped === true ? 'mirror_stopped' : 'origin_failing', { origin, error: sentence(error) });
  return lag > MAX_ORIGIN_LAG && condition('origin_behind', { origin, messages: formatCountOf(lag, 'message') });
}
