/**
 * Handles STREAM.NAMES, and selects streams by subject for it and for STREAM.LIST. Lists are sorted and come in pages.
 */
import { int, subjectText } from '../../base/api/api-decoder.ts';
import { subjectsCollide } from '../../base/matching/subjects.ts';
import type { StreamAssignment } from '../../cluster/index.ts';
import { clampOffset, decodeOptionalBody, failure, success } from '../call.ts';
import type { Call, Endpoint } from '../call.ts';
import { assignedConfig } from './stream-info-json.ts';

const NAMES_PER_PAGE = 1024;

const REQUEST = { rootType: 'JSApiStreamNamesRequest', fields: { offset: int, subject: subjectText } } as const;

export const STREAM_NAMES: Endpoint = {
  subject: 'STREAM.NAMES',
  responseType: 'stream_names_response',
  answeredBy: 'metaLeader',
  onlyReads: true,
  failure: { total: 0, offset: 0, limit: 0, streams: null },

  async handle(call) {
    const body = decodeOptionalBody(call, REQUEST);
    if (!body.ok) return failure(body.error);
    await call.backend.cluster.meta.writer.barrier();
    const matching = streamsWithSubject(call, body.value.subject);
    const offset = clampOffset(body.value.offset, matching.length);
    const names = matching.slice(offset, offset + NAMES_PER_PAGE).map(({ name }) => name);
    const streams = names.length > 0 ? names : null;
    return success({ total: matching.length, offset, limit: NAMES_PER_PAGE, streams });
  },
};

/** Returns the account's streams, sorted by name. With `subject`, only streams that capture a matching subject. */
export function streamsWithSubject(call: Call, subject: string | undefined): readonly StreamAssignment[] {
  const streams = call.backend.catalogue.streams(call.account);
  if (subject === undefined || subject === '') return streams;
  return streams.filter((stream) => assignedConfig(stream).subjects.some((own) => subjectsCollide(own, subject)));
}
