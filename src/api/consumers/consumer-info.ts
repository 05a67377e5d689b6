/** Handles CONSUMER.INFO, which returns a consumer's configuration and progress as the stream's leader knows them. */
import { CONSUMER_NOT_FOUND, EMPTY_REQUEST_EXPECTED } from '../../base/api/api-errors.ts';
import { MAX_OPEN_JOBS, OPEN_JOBS_HEADER, type OpenJobJson } from '../../base/api/open-jobs.ts';
import type { Seq } from '../../base/brand.ts';
import { headerValue } from '../../base/headers/header-block.ts';
import { parseWholeNumber } from '../../base/text/whole-number.ts';
import { msToNanos } from '../../base/time/go-duration.ts';
import { NS_PER_US } from '../../base/time/units.ts';
import type { StreamIndex } from '../../stream/index.ts';
import { failure, isEmptyBody, success } from '../call.ts';
import type { Call, Endpoint, StreamCall } from '../call.ts';
import { asksForConditions, withConditions } from '../with-conditions.ts';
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
    const conditions = asksForConditions(call) && call.backend.conditions.ofConsumers(call.assignment.group)(info);
    const answer: { readonly millrace?: object } = withConditions(describeConsumer(call, info), conditions);
    const wanted = parseWholeNumber(headerValue(call.request.headers, OPEN_JOBS_HEADER) ?? '');
    const stranded = (info.workers?.numExhausted ?? 0) + (info.jobs?.numDead ?? 0);
    if (!(wanted > 0) || info.numAckPending + stranded === 0) return success(answer);
    // The lists need the index, and the rest of the answer shouldn't wait for a disk that has paused.
    const lists = call.stream.awaitsDisk
      ? {}
      : await call.stream.query((index) => jobLists(call, index, Math.min(wanted, MAX_OPEN_JOBS)));
    return success({ ...answer, millrace: { ...answer.millrace, num_stranded: stranded, ...lists } });
  },
};

function jobLists(
  { consumers, args, backend, request }: StreamCall,
  index: StreamIndex,
  limit: number,
): Record<'open_jobs' | 'stranded_jobs', OpenJobJson[]> {
  const nowUs = backend.runtime.wallUs();
  const nanos = (ms: number | undefined): number | undefined => ms && msToNanos(Math.round(ms));
  const ageOf = (storedUs: number): number => (storedUs === 0 ? 0 : Math.max(0, nowUs - storedUs) * NS_PER_US);
  const { outstanding = [], stranded = [] } = consumers.inspect(args[1]!, limit) ?? {};
  return {
    open_jobs: outstanding.map(({ seq, deliveries, storedUs, heldMs, dueInMs, key, worker }) => {
      const [age, shownKey] = [ageOf(storedUs), request.mayReadMessages === true ? key : undefined];
      return { seq, attempts: deliveries, age, held: nanos(heldMs), due_in: nanos(dueInMs), key: shownKey, worker };
    }),
    stranded_jobs: stranded.map(({ seq, deliveries, isDead }) => {
      const age = ageOf(index.timeOf(seq as Seq));
      return { seq, attempts: deliveries, age, stranded: isDead ? 'awaits_dead_letter' : 'out_of_attempts' };
    }),
  };
}

function bodyFlaw(call: Call): typeof EMPTY_REQUEST_EXPECTED | undefined {
  return isEmptyBody(call.request.body) ? undefined : EMPTY_REQUEST_EXPECTED;
}
