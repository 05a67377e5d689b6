/** Handles CONSUMER.NAMES, which returns the names of a stream's consumers, sorted, in pages. */
import { int } from '../../base/api/api-decoder.ts';
import { clampOffset, decodeOptionalBody, failure, flawOf, success } from '../call.ts';
import type { Endpoint } from '../call.ts';

const NAMES_PER_PAGE = 1024;

export const CONSUMERS_REQUEST = { rootType: 'JSApiConsumersRequest', fields: { offset: int } } as const;
export const EMPTY_PAGE = { total: 0, offset: 0, limit: 0, consumers: [] };

export const CONSUMER_NAMES: Endpoint = {
  subject: 'CONSUMER.NAMES.*',
  responseType: 'consumer_names_response',
  answeredBy: 'streamLeader',
  onlyReads: true,
  failure: EMPTY_PAGE,
  malformed: (call) => flawOf(decodeOptionalBody(call, CONSUMERS_REQUEST)),

  handle(call) {
    const body = decodeOptionalBody(call, CONSUMERS_REQUEST);
    if (!body.ok) return failure(body.error);
    const names = call.consumers.registry.names();
    const offset = clampOffset(body.value.offset, names.length);
    const consumers = names.slice(offset, offset + NAMES_PER_PAGE);
    return success({ total: names.length, offset, limit: NAMES_PER_PAGE, consumers });
  },
};
