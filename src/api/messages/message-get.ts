/** Handles STREAM.MSG.GET. It reads on the leader, and so sees every message that was acknowledged before. */
import { strings } from '../../base/api/api-decoder.ts';
import { BAD_REQUEST, MESSAGE_NOT_FOUND, messageUnreadable } from '../../base/api/api-errors.ts';
import { withReadableSource } from '../../base/headers/added-headers.ts';
import { headerValue } from '../../base/headers/header-block.ts';
import { FEW_MESSAGES_HEADER } from '../../base/api/mqtt-session-api.ts';
import { isLiteralSubject } from '../../base/matching/subjects.ts';
import { formatRfc3339 } from '../../base/time/rfc3339.ts';
import { lookUpFew, lookUpMessage, type MessageSelector } from '../../kv/index.ts';
import { requestedFilter, type StoredMessage, type StreamReader } from '../../stream/index.ts';
import { decodeBody, failure, flawOf, isEmptyBody, requireDisk, success } from '../call.ts';
import type { Endpoint } from '../call.ts';
import { GET_FIELDS, selectorOf } from './get-request.ts';
import { base64 } from '../wire.ts';

const REQUEST = { rootType: 'JSApiMsgGetRequest', fields: GET_FIELDS } as const;

export const MESSAGE_GET: Endpoint = {
  subject: 'STREAM.MSG.GET.*',
  responseType: 'stream_msg_get_response',
  answeredBy: 'streamLeader',
  sees: 'removals',
  onlyReads: true,
  malformed: (call) => (isEmptyBody(call.request.body) ? BAD_REQUEST : flawOf(decodeBody(call, REQUEST))),

  async handle(call) {
    if (isEmptyBody(call.request.body)) return failure(BAD_REQUEST);
    const body = decodeBody(call, REQUEST);
    if (!body.ok) return failure(body.error);
    const subjects = strings(body.value.multi_last);
    if (subjects.length > 0 && headerValue(call.request.headers, FEW_MESSAGES_HEADER) !== undefined) {
      await call.stream.readBarrier();
      requireDisk(call);
      const messages = await lookUpFew(call.stream, requestedFilter(subjects));
      return success({ messages: messages?.map((message) => messageJson(message, false)) });
    }
    const { batch = 0, max_bytes: maxBytes = 0, no_hdr: noHeaders = false } = body.value;
    const selector = selectorOf(body.value);
    const last = selector.lastBySubject !== '';
    const time = selector.startTimeUs !== undefined;
    const nothing = selector.seq === 0 && !last && !time && selector.nextBySubject === '';
    const contradiction = (selector.seq > 0 && (last || time)) || (last && (time || selector.nextBySubject !== ''));
    if (nothing || contradiction || batch > 0 || maxBytes > 0) return failure(BAD_REQUEST);

    await call.stream.readBarrier();
    if (needsSearch(call.stream, selector)) requireDisk(call);
    const found = await lookUpMessage(call.stream, selector);
    switch (found.kind) {
      case 'found':
        return success({ message: messageJson(found.message, noHeaders) });
      case 'notFound':
        return failure(MESSAGE_NOT_FOUND);
      case 'unavailable':
      case 'lost':
        return failure(messageUnreadable(found.seq, found.kind));
    }
  },
};

function needsSearch(stream: StreamReader, { lastBySubject, nextBySubject, startTimeUs }: MessageSelector): boolean {
  if (lastBySubject === '') return nextBySubject !== '' || startTimeUs !== undefined;
  const subject = Buffer.from(lastBySubject);
  return !isLiteralSubject(lastBySubject) || !stream.isLastKnown(subject, 0, subject.length);
}

function messageJson(message: StoredMessage, noHeaders: boolean): object {
  const { buffer, subjectStart, headersStart, payloadStart, end } = message;
  return {
    subject: buffer.toString('utf8', subjectStart, headersStart),
    seq: message.seq,
    hdrs: noHeaders ? undefined : base64(withReadableSource(buffer.subarray(headersStart, payloadStart))),
    data: base64(buffer.subarray(payloadStart, end)),
    time: formatRfc3339(message.timestampUs),
  };
}
