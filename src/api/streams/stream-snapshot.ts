/** Owns STREAM.SNAPSHOT: answers the request. The backup itself is sent separately. */
import { flag, int, subjectText } from '../../base/api-decoder.ts';
import { BAD_REQUEST, INSUFFICIENT_RESOURCES, SNAPSHOT_SUBJECT_INVALID } from '../../base/api-errors.ts';
import { hasWildcards, isValidSubject } from '../../base/subjects.ts';
import { streamSettingsOf } from '../../stream/index.ts';
import { decodeBody, failure, isEmptyBody, success } from '../call.ts';
import type { Endpoint } from '../call.ts';
import { shownMetadata, streamConfigJson, streamStateJson } from './stream-wire.ts';

const REQUEST = {
  rootType: 'JSApiStreamSnapshotRequest',
  fields: {
    deliver_subject: subjectText,
    no_consumers: flag,
    chunk_size: int,
    window_size: int,
    jsck: flag,
    /** Differs from the reference server: earlier messages are left out, for backups that continue earlier ones. */
    start_seq: int,
  },
} as const;

const KIB = 1024;
const MIB = 1024 * KIB;
const DEFAULT_CHUNK_BYTES = 128 * KIB;
const DEFAULT_WINDOW_BYTES = 8 * MIB;

export const STREAM_SNAPSHOT: Endpoint = {
  subject: 'STREAM.SNAPSHOT.*',
  responseType: 'stream_snapshot_response',
  place: 'streamLeader',
  sees: 'progress',
  precheck: (call) => (isEmptyBody(call.request.body) ? BAD_REQUEST : undefined),
  handle(call) {
    const body = decodeBody(call, REQUEST);
    if (!body.ok) return failure(body.error);
    const { deliver_subject: deliverSubject = '', chunk_size: chunk = 0, window_size: window = 0 } = body.value;
    if (!isValidSubject(deliverSubject) || hasWildcards(deliverSubject)) return failure(SNAPSHOT_SUBJECT_INVALID);
    const chunkBytes = clamp(chunk || DEFAULT_CHUNK_BYTES, KIB, MIB);
    const { stream, backend } = call;
    if (backend.memory.budget.shares.archives.isUsedUp) return failure(INSUFFICIENT_RESOURCES);
    backend.sendArchive(call, {
      deliverSubject,
      withConsumers: body.value.no_consumers !== true,
      startSeq: Math.max(0, body.value.start_seq ?? 0),
      chunkBytes,
      windowBytes: Math.max(chunkBytes, clamp(window || DEFAULT_WINDOW_BYTES, KIB, 32 * MIB)),
    });
    return success({
      config: streamConfigJson(stream.config, shownMetadata(streamSettingsOf(stream.config))),
      state: streamStateJson(stream.state(), {}),
    });
  },
};

function clamp(value: number, least: number, most: number): number {
  return Math.min(Math.max(value, least), most);
}
