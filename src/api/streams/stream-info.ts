/** Handles STREAM.INFO. On request it also counts messages by subject, in pages, and lists deleted sequences. */
import { flag, int, subjectText } from '../../base/api/api-decoder.ts';
import { gapsBetween } from '../../base/bytes/sequence-runs.ts';
import { requestedFilter, type StreamState, type SubjectFilter } from '../../stream/index.ts';
import { INSUFFICIENT_RESOURCES, JETSTREAM_UNAVAILABLE } from '../../base/api/api-errors.ts';
import { runInSlices } from '../../base/concurrency/slices.ts';
import { decodeOptionalBody, failure, flawOf, success } from '../call.ts';
import type { Answer, Endpoint, StreamCall } from '../call.ts';
import { measureLongJson, writeLongJson } from '../long-json.ts';
import { asksForConditions, withConditions } from '../with-conditions.ts';
import { alternatesJson, streamInfoJson } from './stream-info-json.ts';
import type { StateDetails } from './stream-wire.ts';

const MAX_SUBJECTS_PER_PAGE = 100_000;
/**
 * Maximum number of deleted sequences that are listed: some 50 MB, close to what a connection may have pending by
 * default.
 */
const MAX_DELETED = 5_000_000;
/** A listing keeps the id, the count and the rank of each subject. */
const BYTES_PER_SUBJECT = 3 * Uint32Array.BYTES_PER_ELEMENT;
const BYTES_PER_DELETED = 10;
/** The text of an answer is copied twice on its way to the client. */
const TEXT_COPIES = 3;
const NO_SUBJECTS = { total: 0, page: [] };
const NO_SEQUENCES = { now: () => [] };
const NO_PAGE = { total: 0, offset: 0, limit: 0 };

const REQUEST = {
  rootType: 'JSApiStreamInfoRequest',
  fields: { offset: int, deleted_details: flag, subjects_filter: subjectText },
} as const;

interface WantedDetails {
  readonly filter: SubjectFilter | undefined;
  readonly offset: number;
  readonly wantsDeleted: boolean;
}

export const STREAM_INFO: Endpoint = {
  subject: 'STREAM.INFO.*',
  responseType: 'stream_info_response',
  answeredBy: 'streamLeader',
  sees: 'removals',
  onlyReads: true,
  failure: NO_PAGE,
  malformed: (call) => flawOf(decodeOptionalBody(call, REQUEST)),
  handle: describe,

  /** Without a leader, any member can answer with its own state. */
  leaderless(call, assignment) {
    const local = call.backend.replicas.localStream(call.account, assignment.name);
    return local === undefined ? failure(JETSTREAM_UNAVAILABLE) : describe({ ...call, ...local, assignment });
  },
};

async function describe(call: StreamCall): Promise<Answer> {
  const body = decodeOptionalBody(call, REQUEST);
  if (!body.ok) return failure(body.error);
  const { subjects_filter: subject = '', offset = 0, deleted_details: wantsDeleted = false } = body.value;
  const { stream, backend } = call;
  const filter = subject === '' ? undefined : requestedFilter([subject]);
  const deleted = wantsDeleted ? stream.state().numDeleted : 0;
  if (filter === undefined && deleted === 0) return success({ ...NO_PAGE, ...infoJson(call, {}) });
  if (deleted > MAX_DELETED) return failure(INSUFFICIENT_RESOURCES);
  await stream.prepareFilter(filter);
  const idBytes = filter === undefined ? 0 : stream.maxMatchingSubjects(filter) * BYTES_PER_SUBJECT;
  const answer = backend.memory.lend(idBytes, () => withDetails(call, { filter, offset, wantsDeleted }));
  return answer ?? failure(INSUFFICIENT_RESOURCES);
}

function infoJson(call: StreamCall, details: StateDetails, state?: StreamState): object {
  const { backend, assignment } = call;
  const info = {
    ...streamInfoJson(backend, assignment, call, details, state),
    alternates: alternatesJson(backend, assignment),
  };
  return withConditions(info, asksForConditions(call) && backend.conditions.ofStream(assignment.group));
}

/** Subjects can have any length, so the text of their page is measured before memory is asked for it. */
async function withDetails(call: StreamCall, { filter, offset, wantsDeleted }: WantedDetails): Promise<Answer> {
  const { stream, backend } = call;
  if (wantsDeleted && stream.awaitsDisk) return failure(JETSTREAM_UNAVAILABLE);
  const wanted = { offset: Math.max(offset, 0), limit: MAX_SUBJECTS_PER_PAGE };
  // The totals and both lists are of the same moment.
  const { state, live, counting } = await stream.queryInSlices(function* (index) {
    const sequences = wantsDeleted ? stream.liveSequences() : NO_SEQUENCES;
    let runs = sequences.now();
    for (; runs === undefined; runs = sequences.now()) yield;
    return { state: index.state(), live: runs, counting: filter && stream.subjectCounts(filter, wanted) };
  });
  const { total, page } = (await counting) ?? NO_SUBJECTS;
  const deleted = wantsDeleted ? state.numDeleted : 0;
  const textBytes = (await runInSlices(measureLongJson(members(page)), stream.runtime)) + deleted * BYTES_PER_DELETED;
  const paging = total === 0 ? NO_PAGE : { total, ...wanted };
  const lists = { subjects: members(page), deleted: deleted > 0 ? deletedSequences(live, state) : [] };
  const answer = backend.memory.lend(textBytes * TEXT_COPIES, () => writeAnswer(call, state, paging, lists));
  return answer ?? failure(INSUFFICIENT_RESOURCES);
}

async function writeAnswer(
  call: StreamCall,
  state: StreamState,
  paging: typeof NO_PAGE,
  lists: Record<keyof StateDetails, Iterable<string>>,
): Promise<Answer> {
  const { runtime } = call.stream;
  const subjects = await runInSlices(writeLongJson('subjects', '{}', lists.subjects), runtime);
  const deleted = await runInSlices(writeLongJson('deleted', '[]', lists.deleted), runtime);
  const long = [subjects, deleted].filter((member) => member !== undefined);
  return { kind: 'success', body: { ...paging, ...infoJson(call, { subjects, deleted }, state) }, long };
}

function* members(counts: Iterable<[subject: string, count: number]>): Iterable<string> {
  for (const [subject, count] of counts) yield `${JSON.stringify(subject)}:${count}`;
}

/** The deleted sequences between the first and last message, ascending. */
function* deletedSequences(live: readonly Buffer[], state: StreamState): Iterable<string> {
  for (const [first, last] of gapsBetween(Buffer.concat(live), state)) {
    for (let seq = first; seq <= last; seq++) yield String(seq);
  }
}
