/** Lays out messages of QoS 0 that have nothing but a topic and a payload, for the pages that many devices share. */
import { copyBytes } from '../../base/bytes/byte-writing.ts';
import type { Message, PageFormat } from '../../protocol/index.ts';
import { bareQos, publishFirstByte, type Version, writeOrdinaryTopic, writePublishStart } from '../core/index.ts';

const PLAIN_PUBLISH = publishFirstByte(0, false, false);
/** A topic is written here to see whether it needs escapes. Messages with a longer one are delivered singly. */
const trialTopic = Buffer.allocUnsafeSlow(1024);

/** Writes all of such a packet but its payload. Returns where that begins, or -1 if the topic needs escapes. */
export function writePlainHead(target: Buffer, start: number, message: Message, version: Version): number {
  const { subjectBuffer, subjectStart, subjectEnd, payloadStart, payloadEnd } = message;
  const hasLength = version === 5;
  const restBytes = payloadEnd - payloadStart + (hasLength ? 1 : 0);
  let at = writePublishStart(target, start, PLAIN_PUBLISH, subjectEnd - subjectStart, restBytes);
  at = writeOrdinaryTopic(target, at, subjectBuffer, subjectStart, subjectEnd);
  if (hasLength && at >= 0) target[at++] = 0;
  return at;
}

function plainFormat(version: Version): PageFormat {
  return {
    accepts({ buffer, headersStart, headersEnd, subjectBuffer, subjectStart, subjectEnd, replyStart, replyEnd }) {
      if (headersEnd > headersStart && bareQos(buffer, headersStart, headersEnd) !== 0) return false;
      if ((version === 5 && replyEnd > replyStart) || subjectEnd - subjectStart > trialTopic.length) return false;
      return writeOrdinaryTopic(trialTopic, 0, subjectBuffer, subjectStart, subjectEnd) >= 0;
    },
    countedBytes: ({ payloadStart, payloadEnd }) => payloadEnd - payloadStart,
    sidOffset: () => 0,
    write(target, start, message) {
      const at = writePlainHead(target, start, message, version);
      return copyBytes(target, at, message.buffer, message.payloadStart, message.payloadEnd);
    },
  };
}

export const PLAIN_3 = plainFormat(4);
export const PLAIN_5 = plainFormat(5);
