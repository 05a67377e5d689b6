/**
 * Finds the publishes that may remove as much as they add, while an account or a server has no room. Only applying a
 * message shows what it removes, because earlier proposals may change that. So the leader proposes these publishes with
 * a shortage flag, and the replicas refuse those that would make the stream larger (net-growth.ts).
 */
import type { MessageView } from '../messages/message-format.ts';
import { BATCH_ID, EXPECTED_JOB, PublishHeaders, ROLLUP, SCHEDULE } from '../messages/publish-headers.ts';
import type { ReplicatedState } from '../replicated-state.ts';
import type { StreamConfig } from '../types.ts';
import { subjectFinder } from './subject-rewriter.ts';

/**
 * Returns whether a publish can remove earlier messages. Counters are left out: the leader adds up their totals before
 * it proposes them, so it must know which increments will be stored.
 */
export function allowsRemovals(config: StreamConfig, takesResults: boolean): boolean {
  const removesJobs = takesResults && config.retention !== 'limits';
  return (config.allowRollupHdrs || config.maxMsgsPerSubject > 0 || removesJobs) && !config.allowMsgCounter;
}

/** Returns a test for the messages of one submission. `isCopied`: they come from another stream, and stay as they are. */
export function mayRemove({ config, store }: ReplicatedState, isCopied: boolean): (message: MessageView) => boolean {
  const headers = new PublishHeaders();
  const findSubject = subjectFinder(store.subjects, isCopied ? undefined : config.subjectTransform);
  return (message) => {
    headers.scan(message.buffer, message.headersStart, message.payloadStart);
    if (config.allowRollupHdrs && (headers.has(ROLLUP) || headers.has(SCHEDULE))) return true;
    if (!isCopied && headers.has(EXPECTED_JOB)) return true;
    // An atomic batch is judged as a whole.
    if (config.allowAtomic && !isCopied && headers.has(BATCH_ID)) return true;
    const id = config.maxMsgsPerSubject > 0 ? findSubject(message) : -1;
    return id >= 0 && store.subjects.countOf(id) >= config.maxMsgsPerSubject;
  };
}
