/** Validates published schedules and the messages that they create, in the reference server's order. */
import {
  INVALID_SCHEDULE,
  INVALID_SCHEDULE_ROLLUP,
  INVALID_SCHEDULE_SOURCE,
  INVALID_SCHEDULE_TARGET,
  INVALID_SCHEDULE_TIME_ZONE,
  INVALID_SCHEDULE_TTL,
  INVALID_SCHEDULER,
  MESSAGE_TTL_DISABLED,
  SCHEDULES_DISABLED,
  type ApiError,
} from '../../base/api/api-errors.ts';
import { isLiteralSubject, subjectsCollide } from '../../base/matching/subjects.ts';
import { messageTtl } from '../expiry/message-ttl.ts';
import {
  ROLLUP,
  SCHEDULE,
  SCHEDULE_NEXT,
  SCHEDULE_ROLLUP,
  SCHEDULE_SOURCE,
  SCHEDULE_TARGET,
  SCHEDULE_TIME_ZONE,
  SCHEDULE_TTL,
  SCHEDULER,
  type PublishHeaders,
} from '../messages/publish-headers.ts';
import type { ReplicatedState } from '../replicated-state.ts';
import { parseSchedule } from './schedule-pattern.ts';
import { isZoneName } from './time-zones.ts';
import type { StreamConfig } from '../types.ts';

/** Value of `Nats-Schedule-Next` on the last message of a schedule, which removes the schedule. */
export const PURGE_SCHEDULE = 'purge';
const ROLLUP_OF_SUBJECT = 'sub';

/** Position of the message's subject. */
export interface SubjectSlice {
  readonly buffer: Buffer;
  readonly start: number;
  readonly end: number;
}

/**
 * Checks a message with schedule headers. Whether its time zone is known is checked by the leader (see
 * publish/rewriters.ts).
 */
export function checkSchedule(
  headers: PublishHeaders,
  subject: SubjectSlice,
  config: StreamConfig,
): ApiError | undefined {
  if (!headers.has(SCHEDULE) && !headers.hasEmptyTimeZone) return undefined;
  if (!config.allowMsgSchedules) return SCHEDULES_DISABLED;
  if (headers.hasEmptyTimeZone) return INVALID_SCHEDULE_TIME_ZONE;
  const hasZone = headers.has(SCHEDULE_TIME_ZONE);
  if (hasZone && !isZoneName(headers.text(SCHEDULE_TIME_ZONE))) return INVALID_SCHEDULE_TIME_ZONE;
  const pattern = parseSchedule(headers.text(SCHEDULE));
  if (pattern === undefined || (hasZone && pattern.kind !== 'cron')) return INVALID_SCHEDULE;
  return checkProduct(headers, config) ?? checkSourceAndTarget(headers, subject, config) ?? checkOwnRollup(headers);
}

function checkProduct(headers: PublishHeaders, config: StreamConfig): ApiError | undefined {
  const hasTtl = headers.has(SCHEDULE_TTL);
  if (hasTtl && messageTtl(headers, SCHEDULE_TTL) === undefined) return INVALID_SCHEDULE_TTL;
  const rollup = headers.text(SCHEDULE_ROLLUP);
  if (rollup !== '' && rollup !== ROLLUP_OF_SUBJECT) return INVALID_SCHEDULE_ROLLUP;
  return hasTtl && !config.allowMsgTtl ? MESSAGE_TTL_DISABLED : undefined;
}

function checkSourceAndTarget(
  headers: PublishHeaders,
  subject: SubjectSlice,
  config: StreamConfig,
): ApiError | undefined {
  const own = subject.buffer.toString('utf8', subject.start, subject.end);
  const target = headers.text(SCHEDULE_TARGET);
  const source = headers.text(SCHEDULE_SOURCE);
  const isOtherOwnSubject = (candidate: string): boolean =>
    candidate !== own &&
    isLiteralSubject(candidate) &&
    config.subjects.some((each) => subjectsCollide(each, candidate));
  if (source !== '' && (source === target || !isOtherOwnSubject(source))) return INVALID_SCHEDULE_SOURCE;
  return isOtherOwnSubject(target) ? undefined : INVALID_SCHEDULE_TARGET;
}

function checkOwnRollup(headers: PublishHeaders): ApiError | undefined {
  const rollup = headers.text(ROLLUP).toLowerCase();
  return rollup === '' || rollup === ROLLUP_OF_SUBJECT ? undefined : INVALID_SCHEDULE_ROLLUP;
}

/** Checks a message with headers that name the schedule it comes from, and end that schedule. */
export function checkScheduler(
  headers: PublishHeaders,
  subject: SubjectSlice,
  state: ReplicatedState,
): ApiError | undefined {
  if (!headers.has(SCHEDULER) && !headers.has(SCHEDULE_NEXT)) return undefined;
  const scheduler = headers.text(SCHEDULER);
  const own = subject.buffer.toString('utf8', subject.start, subject.end);
  if (headers.text(SCHEDULE_NEXT) !== PURGE_SCHEDULE) return INVALID_SCHEDULER;
  if (scheduler === own || !isLiteralSubject(scheduler)) return INVALID_SCHEDULER;
  if (!state.config.allowMsgSchedules) return SCHEDULES_DISABLED;
  const bytes = Buffer.from(scheduler);
  const isUsed = state.store.subjects.find(bytes, 0, bytes.length) >= 0;
  return isUsed && scheduleOn(state, bytes, 0, bytes.length) === 0 ? INVALID_SCHEDULER : undefined;
}

/**
 * Sequence of the schedule on the subject in `buffer[start, end)`; 0 if there is none. A schedule replaces all messages of
 * its subject, so it is the first one there if other schedules have added their messages since.
 */
export function scheduleOn({ store, schedules }: ReplicatedState, buffer: Buffer, start: number, end: number): number {
  const last = store.positions.lastOfSubject(buffer, start, end);
  if (last === 0 || schedules.has(last)) return last;
  const first = store.positions.first(store.subjects.find(buffer, start, end));
  return schedules.has(first) ? first : 0;
}
