/**
 * Encodes several replies to one subject in one buffer, so that they are passed on together: `u32 headersBytes | u32
 * bodyBytes | headers | payload` for each reply, big-endian. `bodyBytes` includes headers and payload.
 */
import { readUint32, writeUint32 } from '../bytes/big-endian.ts';

export const REPLY_PREFIX_BYTES = 8;

/** Writes the prefix of a reply at `at`. The reply itself starts REPLY_PREFIX_BYTES later. */
export function writeReplyPrefix(target: Buffer, at: number, headersBytes: number, bodyBytes: number): void {
  writeUint32(target, headersBytes, at);
  writeUint32(target, bodyBytes, at + 4);
}

/** Encodes a single reply. */
export function replyRun(headers: Buffer, payload: Buffer): Buffer {
  const run = Buffer.allocUnsafe(REPLY_PREFIX_BYTES + headers.length + payload.length);
  writeReplyPrefix(run, 0, headers.length, headers.length + payload.length);
  headers.copy(run, REPLY_PREFIX_BYTES);
  payload.copy(run, REPLY_PREFIX_BYTES + headers.length);
  return run;
}

/** True if `run` consists of complete replies only. It may come from another node. */
export function holdsReplies(run: Buffer): boolean {
  let at = 0;
  while (at < run.length) {
    if (at + REPLY_PREFIX_BYTES > run.length) return false;
    const headersBytes = readUint32(run, at);
    const bodyBytes = readUint32(run, at + 4);
    if (headersBytes > bodyBytes) return false;
    at += REPLY_PREFIX_BYTES + bodyBytes;
  }
  return at === run.length;
}
