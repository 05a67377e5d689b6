/** Writes messages and interest to a leaf link. */
import { copyBytes, writeDecimal } from '../base/bytes/byte-writing.ts';
import { ACK_PREFIX } from '../consumer/index.ts';
import type { Message, ProtocolWriter } from '../protocol/index.ts';

const SPACE = 0x20;
const CR = 0x0d;
const LF = 0x0a;
const AT = 0x40;
const PLUS = 0x2b;
const PIPE = 0x7c;
const UPPER_L = 0x4c;
const UPPER_H = 0x48;
const UPPER_M = 0x4d;
const UPPER_S = 0x53;
const UPPER_G = 0x47;
/** Room for the verb, two sizes of at most ten digits, marks, blanks and line ends. */
const FRAMING_BYTES = 48;

/**
 * Writes LMSG, or HMSG if the message has headers and `withHeaders` is true. Everything is copied. If a stored message
 * is delivered to a subject that is not its own, its own subject is appended to the reply. Returns the number of bytes
 * in headers and payload.
 */
export function writeMessage(
  writer: ProtocolWriter,
  message: Message,
  groups: readonly Buffer[],
  withHeaders: boolean,
): number {
  const { replyStart, replyEnd, headersStart, payloadStart, payloadEnd } = message;
  const headerBytes = withHeaders ? payloadStart - headersStart : 0;
  const bodyBytes = headerBytes + payloadEnd - payloadStart;
  const subjectBytes = message.subjectEnd - message.subjectStart;
  const routeBytes = message.routeEnd - message.routeStart;
  let groupBytes = 0;
  for (const group of groups) groupBytes += group.length + 1;
  const needed = FRAMING_BYTES + subjectBytes + routeBytes + replyEnd - replyStart + groupBytes + bodyBytes;
  const chunk = writer.reserve(needed);
  let at = writer.position;
  chunk[at] = headerBytes > 0 ? UPPER_H : UPPER_L;
  chunk[at + 1] = UPPER_M;
  chunk[at + 2] = UPPER_S;
  chunk[at + 3] = UPPER_G;
  chunk[at + 4] = SPACE;
  at += 5;
  at =
    routeBytes > 0
      ? copyBytes(chunk, at, message.routeBuffer, message.routeStart, message.routeEnd)
      : copyBytes(chunk, at, message.subjectBuffer, message.subjectStart, message.subjectEnd);
  chunk[at++] = SPACE;
  if (groups.length > 0) {
    chunk[at++] = replyEnd > replyStart ? PLUS : PIPE;
    chunk[at++] = SPACE;
  }
  if (replyEnd > replyStart) {
    at = copyBytes(chunk, at, message.replyBuffer, replyStart, replyEnd);
    if (routeBytes > 0 && isAckReply(message)) {
      chunk[at++] = AT;
      at = copyBytes(chunk, at, message.subjectBuffer, message.subjectStart, message.subjectEnd);
    }
    chunk[at++] = SPACE;
  }
  for (const group of groups) {
    at = copyBytes(chunk, at, group, 0, group.length);
    chunk[at++] = SPACE;
  }
  if (headerBytes > 0) {
    at = writeDecimal(chunk, at, headerBytes);
    chunk[at++] = SPACE;
  }
  at = writeDecimal(chunk, at, bodyBytes);
  chunk[at] = CR;
  chunk[at + 1] = LF;
  at = copyBytes(chunk, at + 2, message.buffer, payloadEnd - bodyBytes, payloadEnd);
  chunk[at] = CR;
  chunk[at + 1] = LF;
  writer.wrote(at + 2);
  return bodyBytes;
}

export function isAckReply({ replyBuffer, replyStart, replyEnd }: Message): boolean {
  const end = replyStart + ACK_PREFIX.length;
  return end <= replyEnd && ACK_PREFIX.compare(replyBuffer, replyStart, end) === 0;
}

/**
 * Returns the line that tells the other side of interest. `weight` 0: there is none any more. Subject and queue are
 * byte strings.
 */
export function interestLine(subject: string, queue: string | undefined, weight: number): string {
  if (weight === 0) return queue === undefined ? `LS- ${subject}\r\n` : `LS- ${subject} ${queue}\r\n`;
  return queue === undefined ? `LS+ ${subject}\r\n` : `LS+ ${subject} ${queue} ${weight}\r\n`;
}
