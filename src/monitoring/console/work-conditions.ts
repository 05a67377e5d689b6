/** The conditions of a consumer whose messages are dropped, or whose worker has had one message for long. */
import { formatAge } from '../../base/text/quantity-text.ts';
import type { Condition } from '../../console/shapes.ts';
import type { ConsumerLoad } from '../loads.ts';
import { HELD_LONG_S, RECENT_DROP_S, STUCK_AFTER_S } from '../time-limits.ts';

/** Returns `usual`, unless one of these conditions is worse. */
export function withWorkCondition(
  usual: Condition,
  { dropped, heldSeconds = 0, jobs, isAbsentDevice }: ConsumerLoad,
): Condition {
  if (dropped !== undefined && dropped.secondsAgo < RECENT_DROP_S && !isAbsentDevice) {
    const advice = `The stream's ${dropped.cause === 'age' ? 'age limit' : dropped.cause} has removed messages that this consumer had not finished. Start more workers, or raise the limit. With discard: new, a full stream refuses new messages instead, and with the reason expired, old jobs become dead letters.`;
    return { severity: 'bad', label: 'messages dropped', advice };
  }
  const blocksOthers = (jobs?.order?.blockedKeys ?? 0) > 0;
  if (usual.severity !== 'good' || heldSeconds < (blocksOthers ? STUCK_AFTER_S : HELD_LONG_S)) return usual;
  return {
    severity: 'warn',
    label: `job held for ${formatAge(heldSeconds * 1000)}`,
    advice:
      'A worker has had one message for this long, and may hang. Find it among the outstanding acks, and then restart the worker, or retry the message.',
  };
}
