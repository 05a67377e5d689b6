/**
 * Handles CONSUMER.RESET, after which the consumer delivers again from `seq` on, or, without one, from the message
 * after its ack floor. A mirror or source that reads through a user's consumer begins each session with this call.
 */
import { decodeRequest, uint64 } from '../../base/api/api-decoder.ts';
import { invalidJson } from '../../base/api/api-errors.ts';
import { plainJsonError } from '../../base/text/json.ts';
import type { ConsumerConfig } from '../../consumer/index.ts';
import { asksForIdentity, originHeaders, readCopied } from '../../sourcing/index.ts';
import { auditConsumer } from '../audit.ts';
import { failure, success } from '../call.ts';
import type { Answer, Endpoint, StreamCall } from '../call.ts';
import { describeAfterHandover, describeConsumer } from './consumer-answers.ts';
import { sharedHistory, UNCHECKED, type SharedHistory } from './shared-history.ts';

const REQUEST = { rootType: 'JSApiConsumerResetRequest', fields: { seq: uint64 } } as const;

export const CONSUMER_RESET: Endpoint = {
  subject: 'CONSUMER.RESET.*.*',
  responseType: 'consumer_reset_response',
  answeredBy: 'streamLeader',
  sees: 'deliveries',
  failure: { reset_seq: 0 },
  changedConsumer: ({ args: [, name] }) => name,
  handle: reset,
};

async function reset(call: StreamCall): Promise<Answer> {
  const name = call.args[1]!;
  // In the reference server, the consumer itself subscribes to this call. So there is no answer if it does not exist.
  const existing = call.consumers.info(name);
  if (existing === undefined) return { kind: 'raw', response: { kind: 'none' } };
  const body = decodeRequest(call.request.body, REQUEST, false);
  if (!body.ok) return failure(invalidJson(plainJsonError(body.error)));
  const history = await historyFor(call, existing.config);
  if (!history.ok) return history.refusal;
  const result = await call.consumers.reset(name, body.value.seq ?? 0);
  if (!result.ok) return failure(result.error);
  // A mirror or source begins each session with a reset.
  if (!asksForIdentity(call.request.headers))
    auditConsumer(call, 'reset', existing.config, { ackFloor: existing.ackFloor.streamSeq, continuesAt: result.value });
  const info = await Promise.resolve(call.consumers.countedInfo(name)).then(
    (counted) => counted && describeConsumer(call, counted),
    (error: unknown) => describeAfterHandover(call, name, error),
  );
  if (info === undefined) return { kind: 'raw', response: { kind: 'none' } };
  return success({ ...info, reset_seq: result.value }, history.headers);
}

/**
 * A source is refused only until it has moved its position back, since the consumer decides where it continues. It needs
 * the identity all the same: without it, it would take the messages of a restored or recreated stream for those that it
 * has, and acknowledge them.
 */
async function historyFor(call: StreamCall, consumer: ConsumerConfig): Promise<SharedHistory> {
  const { headers } = call.request;
  if (!asksForIdentity(headers)) return UNCHECKED;
  const copied = readCopied(headers);
  const identity = await call.stream.identity();
  if (copied.end !== undefined || copied.identity === identity) return sharedHistory(call, consumer);
  return { ok: true, lastSharedSeq: Infinity, headers: originHeaders({ identity, storage: undefined }) };
}
