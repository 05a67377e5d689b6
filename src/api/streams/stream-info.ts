/** Owns STREAM.INFO. On request it also counts messages by subject, in pages, and lists deleted sequences. */
import { flag, int, subjectText } from '../../base/api-decoder.ts';
import type { Seq } from '../../base/brand.ts';
import { requestedFilter, type StreamReader, type SubjectFilter } from '../../stream/index.ts';
import { INSUFFICIENT_RESOURCES, JETSTREAM_UNAVAILABLE } from '../../base/api-errors.ts';
import { runInSlices } from '../../base/slices.ts';
import { decodeOptionalBody, failure, flawOf, success } from '../call.ts';
import type { Answer, Endpoint, StreamCall } from '../call.ts';
import { writeLongJson, type LongJson } from '../long-json.ts';
import { alternatesJson, streamInfoJson } from './stream-info-json.ts';
import type { StateDetails } from './stream-wire.ts';

const MAX_SUBJECTS_PER_PAGE = 100_000;
/** Most deleted sequences that are listed: some 50 MB, close to what a connection may have pending by default. */
const MAX_DELETED = 5_000_000;
/** Live sequences skipped in about the time that writing one deleted sequence takes. */
const LIVE_PER_ITEM = 16;
/** Estimates of the memory for an item of an answer, whose text is copied twice on its way to the client. */
const BYTES_PER_SUBJECT = 120;
const BYTES_PER_DELETED = 30;
const NO_PAGE = { total: 0, offset: 0, limit: 0 };

const REQUEST = {
  rootType: 'JSApiStreamInfoRequest',
  fields: { offset: int, deleted_details: flag, subjects_filter: subjectText },
} as const;

export const STREAM_INFO: Endpoint = {
  subject: 'STREAM.INFO.*',
  responseType: 'stream_info_response',
  place: 'streamLeader',
  sees: 'removals',
  onlyReads: true,
  failure: NO_PAGE,
  malformed: (call) => flawOf(decodeOptionalBody(call, REQUEST)),

  async handle(call) {
    const body = decodeOptionalBody(call, REQUEST);
    if (!body.ok) return failure(body.error);
    const { subjects_filter: subject = '', offset = 0, deleted_details: wantsDeleted = false } = body.value;
    const { stream, backend } = call;
    const filter = subject === '' ? undefined : requestedFilter([subject]);
    const deleted = wantsDeleted ? stream.state().numDeleted : 0;
    if (filter === undefined && deleted === 0) return success({ ...NO_PAGE, ...infoJson(call, {}) });
    if (deleted > MAX_DELETED) return failure(INSUFFICIENT_RESOURCES);
    await stream.prepareFilter(filter);
    const bytes = listingBytes(filter === undefined ? 0 : stream.mostSubjects(filter)) + deleted * BYTES_PER_DELETED;
    const answer = backend.memory.lend(bytes, () => withDetails(call, { filter, offset, wantsDeleted: deleted > 0 }));
    return answer ?? failure(INSUFFICIENT_RESOURCES);
  },

  /** Without a leader, any member can answer with its own state. */
  leaderless(call, assignment): Answer {
    const local = call.backend.replicas.localStream(call.account, assignment.name);
    if (local === undefined) return failure(JETSTREAM_UNAVAILABLE);
    return success({ ...NO_PAGE, ...streamInfoJson(call.backend, assignment, local, {}) });
  },
};

function infoJson(call: StreamCall, details: StateDetails): object {
  const { backend, assignment } = call;
  return { ...streamInfoJson(backend, assignment, call, details), alternates: alternatesJson(backend, assignment) };
}

/** Memory for the ids of all matching subjects, and for the text of one page. */
function listingBytes(subjects: number): number {
  return subjects * Uint32Array.BYTES_PER_ELEMENT + Math.min(subjects, MAX_SUBJECTS_PER_PAGE) * BYTES_PER_SUBJECT;
}

async function withDetails(
  call: StreamCall,
  wanted: { readonly filter: SubjectFilter | undefined; readonly offset: number; readonly wantsDeleted: boolean },
): Promise<Answer> {
  const { stream } = call;
  const { page, subjects } = await subjectPage(stream, wanted.filter, wanted.offset);
  const deleted = wanted.wantsDeleted
    ? await runInSlices(writeLongJson('deleted', '[]', deletedSequences(stream)), stream.runtime)
    : undefined;
  const long = [subjects, deleted].filter((member) => member !== undefined);
  return { kind: 'success', body: { ...page, ...infoJson(call, { subjects, deleted }) }, long };
}

async function subjectPage(
  stream: StreamReader,
  filter: SubjectFilter | undefined,
  requestedOffset: number,
): Promise<{ readonly page: object; readonly subjects: LongJson | undefined }> {
  if (filter === undefined) return { page: NO_PAGE, subjects: undefined };
  const wanted = { offset: Math.max(requestedOffset, 0), limit: MAX_SUBJECTS_PER_PAGE };
  const { total, page } = await stream.subjectCounts(filter, wanted);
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
