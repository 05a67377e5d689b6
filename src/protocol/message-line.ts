/** Writes the control line of MSG or HMSG. */
import { copyBytes, type WordCopier, writeDecimal } from '../base/bytes/byte-writing.ts';
import { CR, LF, SPACE } from './bytes.ts';
import type { Message } from './message.ts';

/** Room for `HMSG` with its blanks, two sizes of at most ten digits, and three line ends. */
export const FRAMING_BYTES = 40;
const UPPER_H = 0x48;
const UPPER_M = 0x4d;
const UPPER_S = 0x53;
const UPPER_G = 0x47;

/** Room for the line, and for the line end after the payload. */
export function maxLineBytes({ subjectStart, subjectEnd, replyStart, replyEnd }: Message, sid: Buffer): number {
  return FRAMING_BYTES + subjectEnd - subjectStart + sid.length + replyEnd - replyStart;
}

/** Where the subscription's id stands in the line. */
export function sidOffset({ subjectStart, subjectEnd }: Message, headerBytes: number): number {
  return (headerBytes > 0 ? 'HMSG ' : 'MSG ').length + subjectEnd - subjectStart + 1;
}

/** `headerBytes` is 0 if no headers are sent. Returns where the line ends. */
export function writeMessageLine(
  target: Buffer,
  start: number,
  message: Message,
  sid: Buffer,
  headerBytes: number,
  replies: WordCopier,
): number {
  const { replyStart, replyEnd } = message;
  let at = start;
  if (headerBytes > 0) target[at++] = UPPER_H;
  target[at] = UPPER_M;
  target[at + 1] = UPPER_S;
  target[at + 2] = UPPER_G;
  target[at + 3] = SPACE;
  at = copyBytes(target, at + 4, message.subjectBuffer, message.subjectStart, message.subjectEnd);
  target[at++] = SPACE;
  for (let i = 0; i < sid.length; i++) target[at++] = sid[i]!;
  target[at++] = SPACE;
  if (replyEnd > replyStart) {
    at = replies.copy(target, at, message.replyBuffer, replyStart, replyEnd);
    target[at++] = SPACE;
  }
  if (headerBytes > 0) {
    at = writeDecimal(target, at, headerBytes);
    target[at++] = SPACE;
  }
  at = writeDecimal(target, at, headerBytes + message.payloadEnd - message.payloadStart);
  target[at] = CR;
  target[at + 1] = LF;
  return at + 2;
}
