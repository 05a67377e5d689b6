/** Handles the request of STREAM.SNAPSHOT, which starts a backup of a stream. The backup itself is sent separately. */
import { flag, int, struct, subjectText, text, time, uint64, type Decoded } from '../../base/api/api-decoder.ts';
import {
  BAD_REQUEST,
  INSUFFICIENT_RESOURCES,
  SNAPSHOT_SUBJECT_INVALID,
  streamIdentityMismatch,
} from '../../base/api/api-errors.ts';
import { hasWildcards, isValidSubject } from '../../base/matching/subjects.ts';
import { continuesCopy, streamSettingsOf, type StreamConfig, type StreamInstance } from '../../stream/index.ts';
import { decodeBody, failure, isEmptyBody, requireDisk, success } from '../call.ts';
import type { Endpoint } from '../call.ts';
import { shownMetadata, streamConfigJson, streamStateJson } from './stream-wire.ts';

const EARLIER_CUT = { identity: text, last_seq: uint64, last_ts: time } as const;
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
    /** Differs, too: asks for the backup's cut (archive/cut.ts). */
    with_cut: flag,
    /** Differs, too: asks for an increment after an earlier cut. Refused if the stream has another history now. */
    after: struct('BackupCut', EARLIER_CUT),
  },
} as const;

const KIB = 1024;
const MIB = 1024 * KIB;
const DEFAULT_CHUNK_BYTES = 128 * KIB;
const DEFAULT_WINDOW_BYTES = 8 * MIB;

export const STREAM_SNAPSHOT: Endpoint = {
  subject: 'STREAM.SNAPSHOT.*',
  responseType: 'stream_snapshot_response',
  answeredBy: 'streamLeader',
  sees: 'progress',
  precheck: (call) => (isEmptyBody(call.request.body) ? BAD_REQUEST : undefined),
  async handle(call) {
    requireDisk(call);
    const body = decodeBody(call, REQUEST);
    if (!body.ok) return failure(body.error);
    const { deliver_subject: deliverSubject = '', chunk_size: chunk = 0, window_size: window = 0 } = body.value;
    if (!isValidSubject(deliverSubject) || hasWildcards(deliverSubject)) return failure(SNAPSHOT_SUBJECT_INVALID);
    const chunkBytes = clamp(chunk || DEFAULT_CHUNK_BYTES, KIB, MIB);
    const { stream, backend } = call;
    const { after, with_cut: withCut = false, start_seq: startSeq = 0 } = body.value;
    if (after !== undefined && !(await continues(stream, after)))
      return failure(streamIdentityMismatch(await stream.identity()));
    if (backend.memory.budget.shares.archives.isUsedUp) return failure(INSUFFICIENT_RESOURCES);
    backend.archives.send(call, {
      deliverSubject,
      withConsumers: body.value.no_consumers !== true,
      startSeq: after === undefined ? Math.max(0, startSeq) : (after.last_seq ?? 0) + 1,
      cut: after !== undefined ? 'end' : withCut ? 'start' : undefined,
      chunkBytes,
      windowBytes: Math.max(chunkBytes, clamp(window || DEFAULT_WINDOW_BYTES, KIB, 32 * MIB)),
    });
    return success({
      config: archivedConfigJson(stream.config),
      state: streamStateJson(stream.state(), {}),
    });
  },
};

async function continues(stream: StreamInstance, cut: Decoded<typeof EARLIER_CUT>): Promise<boolean> {
  const { identity, last_seq: lastSeq = 0, last_ts: lastUs = 0 } = cut;
  const end = { lastSeq, newestSeq: lastSeq, newestUs: lastUs };
  return identity === (await stream.identity()) && stream.query((index) => continuesCopy(index, end));
}

/** Returns the configuration as a backup keeps it. */
export function archivedConfigJson(config: StreamConfig): object {
  return streamConfigJson(config, shownMetadata(streamSettingsOf(config)));
}

function clamp(value: number, min: number, max: number): number {
  return Math.min(Math.max(value, min), max);
}
