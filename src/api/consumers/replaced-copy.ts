/**
 * Lets the mirror or source of a server that was replaced by an empty one continue where its predecessor has stopped.
 * Otherwise it would copy handled messages again, and the predecessor's consumer would fill a work queue or an interest
 * stream.
 *
 * The two don't share a consumer, because servers with the same name could then take each other's messages for ever.
 * The new copy gets its own, at the position of the former one, which is deleted. That happens only once for each copy,
 * and never to one that is connected.
 */
import type { ConsumerConfigRequest, ConsumerInfo } from '../../consumer/index.ts';
import { COPY_KEY, readCopied } from '../../sourcing/index.ts';
import type { StreamCall } from '../call.ts';

/** A user who may only create consumers with certain names or filters must not end those of others. */
const COPY_NAME = /^JS_(?:MIRROR|SRC)_/;

/** Returns the consumer that a copy's request for a new one replaces, if there is any. */
export function predecessorOf(
  { consumers, request, stream }: StreamCall,
  { name, metadata, filterSubject, filterSubjects }: ConsumerConfigRequest,
): ConsumerInfo | undefined {
  const copy = metadata[COPY_KEY];
  if (copy === undefined || stream.config.retention === 'limits' || !COPY_NAME.test(name)) return undefined;
  if (consumers.info(name) !== undefined || readCopied(request.headers).identity !== '') return undefined;
  const filters = [filterSubject, ...filterSubjects].filter(Boolean).join(' ');
  return consumers.registry
    .namesWith(COPY_KEY, copy)
    .map((each) => consumers.info(each)!)
    .find(({ pushBound, config }) => !pushBound && config.filterSubjects.join(' ') === filters);
}

/** Returns the request with a start after the messages that `predecessor` has confirmed. */
export function startingAfter(
  predecessor: ConsumerInfo | undefined,
  sent: ConsumerConfigRequest,
): ConsumerConfigRequest {
  const floor = predecessor?.ackFloor.streamSeq ?? 0;
  if (floor === 0 || sent.optStartSeq > floor) return sent;
  return { ...sent, deliverPolicy: 'by_start_sequence', optStartSeq: floor + 1, optStartTimeUs: undefined };
}

export async function retire(
  { consumers, backend, account, stream }: StreamCall,
  consumer: string,
  successor: string,
): Promise<void> {
  backend.logger.warn({ account, stream: stream.config.name, consumer, successor }, 'origin.copyReplaced');
  await consumers.delete(consumer);
}
