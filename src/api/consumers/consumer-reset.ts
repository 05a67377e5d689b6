/**
 * Handles CONSUMER.RESET, after which the consumer delivers again from `seq` on, or, without one, from the message
 * after its ack floor. A mirror that reads through a user's consumer begins each session with this call.
 */
import { decodeRequest, uint64 } from '../../base/api-decoder.ts';
import { invalidJson } from '../../base/api-errors.ts';
import { plainJsonError } from '../../base/json.ts';
import { readCopied } from '../../sourcing/index.ts';
import { failure, success } from '../call.ts';
import type { Answer, Endpoint, StreamCall } from '../call.ts';
import { describeConsumer } from './consumer-answers.ts';
import { sharedHistory, UNCHECKED } from './shared-history.ts';

const REQUEST = { rootType: 'JSApiConsumerResetRequest', fields: { seq: uint64 } } as const;

export const CONSUMER_RESET: Endpoint = {
  subject: 'CONSUMER.RESET.*.*',
  responseType: 'consumer_reset_response',
  answeredBy: 'streamLeader',
  sees: 'deliveries',
  failure: { reset_seq: 0 },
  handle: reset,
};

async function reset(call: StreamCall): Promise<Answer> {
  const name = call.args[1]!;
  // In the reference server, the consumer itself subscribes to this call. So there is no answer if it does not exist.
  if (call.consumers.info(name) === undefined) return { kind: 'raw', response: { kind: 'none' } };
  const body = decodeRequest(call.request.body, REQUEST, false);
  if (!body.ok) return failure(invalidJson(plainJsonError(body.error)));
  const isMirror = readCopied(call.request.headers).end !== undefined;
  const history = isMirror ? await sharedHistory(call) : UNCHECKED;
  if (!history.ok) return history.refusal;
  const result = await call.consumers.reset(name, body.value.seq ?? 0);
  if (!result.ok) return failure(result.error);
  const info = await call.consumers.countedInfo(name);
  if (info === undefined) return { kind: 'raw', response: { kind: 'none' } };
  return success({ ...describeConsumer(call, info), reset_seq: result.value }, history.headers);
}
