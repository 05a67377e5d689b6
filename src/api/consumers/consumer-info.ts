/** Handles CONSUMER.INFO, which returns a consumer's configuration and progress as the stream's leader knows them. */
import { CONSUMER_NOT_FOUND, EMPTY_REQUEST_EXPECTED } from '../../base/api/api-errors.ts';
import { MAX_OPEN_JOBS, OPEN_JOBS_HEADER, type OpenJobJson } from '../../base/api/open-jobs.ts';
import { headerValue } from '../../base/headers/header-block.ts';
import { parseWholeNumber } from '../../base/text/whole-number.ts';
import { msToNanos } from '../../base/time/go-duration.ts';
import { NS_PER_US } from '../../base/time/units.ts';
import { failure, isEmptyBody, success } from '../call.ts';
import type { Call, Endpoint, StreamCall } from '../call.ts';
import { describeConsumer } from './consumer-answers.ts';

export const CONSUMER_INFO: Endpoint = {
  subject: 'CONSUMER.INFO.*.*',
  responseType: 'consumer_info_response',
  answeredBy: 'streamLeader',
  sees: 'deliveries',
  onlyReads: true,
  bodyFlaw,
  precheck: bodyFlaw,

  async handle(call) {
    const info = await call.consumers.countedInfo(call.args[1]!);
    if (info === undefined) return failure(CONSUMER_NOT_FOUND);
    const answer: { readonly millrace?: object } = describeConsumer(call, info);
    const wanted = parseWholeNumber(headerValue(call.request.headers, OPEN_JOBS_HEADER) ?? '');
    // Open jobs need the index, and the rest of the answer shouldn't wait for a disk that has paused.
    if (!(wanted > 0) || info.numAckPending === 0 || call.stream.awaitsDisk) return success(answer);
    const jobs = await call.stream.query(() => openJobs(call, Math.min(wanted, MAX_OPEN_JOBS)));
    return success({ ...answer, millrace: { ...answer.millrace, open_jobs: jobs } });
  },
};

function openJobs({ consumers, args, backend, request }: StreamCall, limit: number): OpenJobJson[] {
  const nowUs = backend.runtime.wallUs();
  const nanos = (ms: number | undefined): number | undefined => ms && msToNanos(Math.round(ms));
  const outstanding = consumers.inspect(args[1]!, limit)?.outstanding ?? [];
  return outstanding.map(({ seq, deliveries, storedUs, heldMs, dueInMs, key, worker }) => {
    const age = Math.max(0, nowUs - storedUs) * NS_PER_US;
    const shownKey = request.mayReadMessages === true ? key : undefined;
    return { seq, attempts: deliveries, age, held: nanos(heldMs), due_in: nanos(dueInMs), key: shownKey, worker };
  });
}

function bodyFlaw(call: Call): typeof EMPTY_REQUEST_EXPECTED | undefined {
  return isEmptyBody(call.request.body) ? undefined : EMPTY_REQUEST_EXPECTED;
}
