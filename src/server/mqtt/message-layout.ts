/** Owns laying out a message of the broker for the router, which needs all its parts in one buffer. */
import { Message } from '../../protocol/index.ts';

export interface MessageParts {
  readonly subject: string;
  readonly headers: Buffer;
  readonly payload: Buffer;
}

/** Copies the parts. */
export function messageOf({ subject, headers, payload }: MessageParts, reply = ''): Message {
  const address = subject + reply;
  const headersStart = Buffer.byteLength(address);
  const replyStart = headersStart === address.length ? subject.length : Buffer.byteLength(subject);
  const payloadStart = headersStart + headers.length;
  const buffer = Buffer.allocUnsafe(payloadStart + payload.length);
  buffer.write(address);
  buffer.set(headers, headersStart);
  buffer.set(payload, payloadStart);
  const message = new Message();
  message.setSubject(buffer, 0, replyStart);
  message.setReply(buffer, replyStart, headersStart);
  message.setBody(buffer, headersStart, payloadStart, buffer.length);
  return message;
}
