/**
 * Handles CONSUMER.PAUSE, after which the consumer delivers nothing until `pause_until`. No time, or one in the past,
 * resumes delivery.
 */
import { sentTime } from '../../base/api/api-decoder.ts';
import { CONSUMER_NOT_FOUND } from '../../base/api/api-errors.ts';
import { formatRfc3339 } from '../../base/time/rfc3339.ts';
import { auditConsumerEdit } from '../audit.ts';
import { decodeOptionalBody, failure, flawOf, success } from '../call.ts';
import type { Answer, Endpoint, StreamCall } from '../call.ts';
import { pauseJson, pauseOf, sentTimesOf } from './consumer-wire.ts';

const REQUEST = { rootType: 'JSApiConsumerPauseRequest', fields: { pause_until: sentTime } } as const;

export const CONSUMER_PAUSE: Endpoint = {
  subject: 'CONSUMER.PAUSE.*.*',
  responseType: 'consumer_pause_response',
  answeredBy: 'streamLeader',
  idempotent: true,
  sees: 'deliveries',
  failure: { paused: false, pause_until: formatRfc3339(0) },
  bodyFlaw: (call) => flawOf(decodeOptionalBody(call, REQUEST)),
  changedConsumer: ({ args: [, name] }) => name,
  handle: pause,
};

async function pause(call: StreamCall): Promise<Answer> {
  const body = decodeOptionalBody(call, REQUEST);
  if (!body.ok) return failure(body.error);
  const name = call.args[1]!;
  const config = call.consumers.info(name)?.config;
  if (config === undefined) return failure(CONSUMER_NOT_FOUND);
  const sent = body.value.pause_until;
  const untilUs = pauseOf(sent?.timeUs);
  const result = await call.consumers.pause(name, untilUs, sentTimesOf({ pause_until: sent }));
  if (!result.ok) return failure(result.error);
  auditConsumerEdit(call, config, { ...config, pauseUntilUs: untilUs });
  const pauseUntil = untilUs === undefined ? formatRfc3339(0) : sent!.text;
  return success({ paused: false, pause_until: pauseUntil, ...pauseJson(untilUs, call.backend.runtime.wallUs()) });
}
