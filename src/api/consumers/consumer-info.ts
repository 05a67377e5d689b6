/** Handles CONSUMER.INFO, which returns a consumer's configuration and progress as the stream's leader knows them. */
import { CONSUMER_NOT_FOUND, EMPTY_REQUEST_EXPECTED } from '../../base/api/api-errors.ts';
import { failure, isEmptyBody, success } from '../call.ts';
import type { Call, Endpoint } from '../call.ts';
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
    return info === undefined ? failure(CONSUMER_NOT_FOUND) : success(describeConsumer(call, info));
  },
};

function bodyFlaw(call: Call): typeof EMPTY_REQUEST_EXPECTED | undefined {
  return isEmptyBody(call.request.body) ? undefined : EMPTY_REQUEST_EXPECTED;
}
