/**
 * Splits a `+NXT` into the ack and the pull request that it stands for. They are treated differently when the leader
 * changes: the ack is sent again, while the request continues with the messages that it still lacks.
 */
import { byteString } from '../../base/text/byte-string.ts';
import { ackKind, nextRequest } from '../../consumer/index.ts';
import { NO_BYTES } from '../../protocol/index.ts';
import { type ConsumerAddress, NEXT_PREFIX } from './consumer-address.ts';
import { type ForwardedParts, joinParts } from './consumer-frames.ts';

/** Returns undefined unless the message is a `+NXT` with a reply subject. */
export function splitAckAndPull(
  address: ConsumerAddress,
  { buffer, subjectStart, subjectEnd, replyStart, replyEnd, payloadStart, payloadEnd }: ForwardedParts,
): { readonly ack: ForwardedParts; readonly pull: ForwardedParts } | undefined {
  if (address.kind !== 'ack' || replyEnd === replyStart) return undefined;
  if (ackKind(buffer, payloadStart, payloadEnd) !== 'next') return undefined;
  const ackSubject = buffer.toString('latin1', subjectStart, subjectEnd);
  const subject = byteString(`${NEXT_PREFIX}${address.stream}.${address.consumer}`);
  const reply = buffer.toString('latin1', replyStart, replyEnd);
  return {
    ack: joinParts({ subject: ackSubject, reply: '', headers: '' }, NO_BYTES),
    pull: joinParts({ subject, reply, headers: '' }, nextRequest(buffer, payloadStart, payloadEnd)),
  };
}
