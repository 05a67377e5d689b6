/** Counts the jobs of a work queue that none of its consumers will deliver. */
import { isSubjectSubset } from '../base/matching/subjects.ts';
import type { ConsumerInfo } from '../consumer/index.ts';
import type { LocalStream } from '../jetstream/index.ts';
import type { StrandedJobs } from './loads.ts';
import { SLOW_AFTER_S } from './time-limits.ts';

/** The count takes one turn of the event loop. */
const MAX_CONSUMERS = 1000;

/** Call this on the leader. Undefined: the stream is no work queue, is empty, or has too many consumers. */
export function strandedJobs({ instance, consumers }: LocalStream): StrandedJobs | undefined {
  if (instance.config.retention !== 'workqueue') return undefined;
  const { messages, consumerCount } = instance.state();
  if (messages === 0 || consumerCount > MAX_CONSUMERS) return undefined;
  const infos = [...consumers.led()];
  // A new leader has not started its consumers yet.
  if (infos.length < consumerCount) return undefined;
  let exhausted = 0;
  // A schedule needs no consumer: the stream publishes its job when that is due.
  let rest = messages - instance.schedules.size;
  for (const { numPending, numAckPending, jobs, workers } of infos) {
    const given = workers?.numExhausted ?? 0;
    exhausted += given;
    rest -= numPending + numAckPending + (jobs?.numDead ?? 0) + given;
  }
  // The rest also has jobs that were just acked, and are about to be removed. So it counts only if nothing was acked for
  // a while, or if some job is known to have no consumer.
  const quietFromUs = instance.runtime.wallUs() - SLOW_AFTER_S * 1e6;
  const isQuiet = infos.every(({ ackFloor, createdUs }) => (ackFloor.lastActiveUs ?? createdUs) < quietFromUs);
  return { exhausted, consumerCount, unmatched: rest > 0 && (isQuiet || hasUnmatchedEnd(instance, infos)) ? rest : 0 };
}

/** Whether the oldest or the newest job matches no consumer's filter. */
function hasUnmatchedEnd(
  { index, awaitsDisk, schedules }: LocalStream['instance'],
  infos: readonly ConsumerInfo[],
): boolean {
  if (index === undefined || awaitsDisk) return false;
  return [index.state().firstSeq, index.lastLive()].some((seq) => {
    if (schedules.has(seq)) return false;
    const subject = index.subjectOf(seq)?.toString();
    return subject !== undefined && !infos.some((info) => takes(info, subject));
  });
}

function takes({ config: { filterSubjects: filters } }: ConsumerInfo, subject: string): boolean {
  return filters.length === 0 || filters.some((filter) => isSubjectSubset(subject, filter));
}
