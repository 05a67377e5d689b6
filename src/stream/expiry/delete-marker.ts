/**
 * Owns subject delete markers. A marker replaces the last message of a subject when that expires, so that readers learn
 * of it. An expiring marker and the purge of a key leave none.
 */
import { goDurationText } from '../../base/time/go-duration.ts';
import { encodeMessage, MessageHeaders } from '../messages/message-headers.ts';
import type { MessageCopy } from '../records/message-reader.ts';

const NO_PAYLOAD = Buffer.alloc(0);

/** Creates the marker for the subject of `expired`, in stored form. */
export function deleteMarker(expired: MessageCopy, ttlMs: number): Buffer {
  const headers = new MessageHeaders();
  headers.add('Nats-Marker-Reason', 'MaxAge');
  headers.add('Nats-TTL', goDurationText(Math.floor(ttlMs / 1000) * 1000));
  headers.add('Nats-Rollup', 'sub');
  return encodeMessage({ subject: expired.subject, headers: headers.encode(), payload: NO_PAYLOAD });
}

/** True for a delete marker or the purge marker of a key-value key: their subject already counts as deleted. */
export function isDeleteMarker({ headers }: MessageCopy): boolean {
  const parsed = MessageHeaders.parse(headers);
  return (parsed.get('Nats-Marker-Reason') ?? '') !== '' || parsed.get('KV-Operation') === 'PURGE';
}
