/** Owns STREAM.INFO. On request it also counts messages by subject, in pages, and lists deleted sequences. */
import type { Seq } from '../../base/brand.ts';
import { requestedFilter, type StreamReader } from '../../stream/index.ts';
import { INSUFFICIENT_RESOURCES, JETSTREAM_UNAVAILABLE } from '../../base/api-errors.ts';
import { runInSlices } from '../../base/slices.ts';
import { decodeOptionalBody, failure, success } from './call.ts';
import type { Answer, Endpoint } from './call.ts';
import { flag, int, text } from './decoder.ts';
import { writeLongJson, type LongJson } from './long-json.ts';
import { alternatesJson, streamInfoJson } from './stream-info-json.ts';

const MAX_SUBJECTS_PER_PAGE = 100_000;
/** Most deleted sequences that are listed: some 50 MB, close to what a connection may have pending by default. */
const MAX_DELETED = 5_000_000;
/** Live sequences skipped in about the time that writing one deleted sequence takes. */
const LIVE_PER_ITEM = 16;
const NO_PAGE = { total: 0, offset: 0, limit: 0 };

const REQUEST = {
  rootType: 'JSApiStreamInfoRequest',
  fields: { offset: int, deleted_details: flag, subjects_filter: text },
} as const;

export const STREAM_INFO: Endpoint = {
  subject: 'STREAM.INFO.*',
  responseType: 'stream_info_response',
  place: 'streamLeader',
  onlyReads: true,
  failure: NO_PAGE,

  async handle(call) {
    const body = decodeOptionalBody(call, REQUEST);
    if (!body.ok) return failure(body.error);
    const { stream, backend } = call;
    const wantsDeleted = body.value.deleted_details === true && stream.state().numDeleted > 0;
    if (wantsDeleted && stream.state().numDeleted > MAX_DELETED) return failure(INSUFFICIENT_RESOURCES);
    const { page, subjects } = await subjectPage(stream, body.value.subjects_filter ?? '', body.value.offset ?? 0);
    const deleted = wantsDeleted
      ? await runInSlices(writeLongJson('deleted', '[]', deletedSequences(stream)), stream.runtime)
      : undefined;
    const info = streamInfoJson(backend, call.assignment, call, { subjects, deleted });
    const alternates = alternatesJson(backend, call.assignment);
    const long = [subjects, deleted].filter((member) => member !== undefined);
    return { kind: 'success', body: { ...page, ...info, alternates }, long };
  },

  /** Without a leader, any member can answer with its own state. */
  leaderless(call, assignment): Answer {
    const local = call.backend.localStream(call.account, assignment.name);
    if (local === undefined) return failure(JETSTREAM_UNAVAILABLE);
    return success({ ...NO_PAGE, ...streamInfoJson(call.backend, assignment, local, {}) });
  },
};

async function subjectPage(
  stream: StreamReader,
  filter: string,
  requestedOffset: number,
): Promise<{ readonly page: object; readonly subjects: LongJson | undefined }> {
  if (filter === '') return { page: NO_PAGE, subjects: undefined };
  const wanted = { offset: Math.max(requestedOffset, 0), limit: MAX_SUBJECTS_PER_PAGE };
  const { total, page } = await stream.subjectCounts(requestedFilter([filter]), wanted);
  if (total === 0) return { page: NO_PAGE, subjects: undefined };
  const subjects = await runInSlices(writeLongJson('subjects', '{}', members(page)), stream.runtime);
  return { page: { total, ...wanted }, subjects };
}

function* members(counts: Iterable<[subject: string, count: number]>): Iterable<string> {
  for (const [subject, count] of counts) yield `${JSON.stringify(subject)}:${count}`;
}

/** The deleted sequences between the first and last message, ascending, and undefined for some of the others. */
function* deletedSequences(stream: StreamReader): Iterable<string | undefined> {
  const { firstSeq, lastSeq } = stream.state();
  for (let seq: number = firstSeq; seq <= lastSeq; seq++) {
    if (!stream.isLive(seq as Seq)) yield String(seq);
    else if (seq % LIVE_PER_ITEM === 0) yield undefined;
  }
}
