/** Converts between the MQTT broker's messages and the router's, which have all their parts in one buffer. */
import { fromByteString } from '../base/text/byte-string.ts';
import { decodeHeaders, type TopicMessage } from './core/index.ts';
import { Message } from '../protocol/index.ts';

/** A message in `$MQTT_msgs` has this before its own subject. */
export const MESSAGE_PREFIX = '$MQTT.msgs.';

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

export function subjectOf({ subjectBuffer, subjectStart, subjectEnd }: Message): string {
  return fromByteString(subjectBuffer.toString('latin1', subjectStart, subjectEnd));
}

/** Reads a delivery from `$MQTT_msgs`. The payload is not copied. */
export function storedMessageOf(given: Message): TopicMessage {
  const { buffer, headersStart, headersEnd, payloadStart, payloadEnd } = given;
  return {
    subject: subjectOf(given).slice(MESSAGE_PREFIX.length),
    envelope: decodeHeaders(buffer.subarray(headersStart, headersEnd), 'stored', 1),
    payload: buffer.subarray(payloadStart, payloadEnd),
  };
}
