/**
 * Owns STREAM.LIST: asks the leaders of one page of streams at the same time. Streams whose leader does not answer in
 * time are listed in `missing`.
 */
import { int, subjectText } from '../../base/api-decoder.ts';
import { SERVER_LEVEL_KEY, SERVER_VERSION_KEY } from '../../base/asset.ts';
import { clampOffset, decodeOptionalBody, failure, pageOf, success } from '../call.ts';
import type { Endpoint } from '../call.ts';
import { askForStreamInfo } from './stream-info-json.ts';
import { streamsWithSubject } from './stream-names.ts';

const STREAMS_PER_PAGE = 256;
const GATHER_TIMEOUT_MS = 4000;

const REQUEST = { rootType: 'JSApiStreamListRequest', fields: { offset: int, subject: subjectText } } as const;

export const STREAM_LIST: Endpoint = {
  subject: 'STREAM.LIST',
  responseType: 'stream_list_response',
  place: 'metaLeader',
  onlyReads: true,
  failure: { total: 0, offset: 0, limit: 0, streams: [] },

  async handle(call) {
    const body = decodeOptionalBody(call, REQUEST);
    if (!body.ok) return failure(body.error);
    await call.backend.catalogueBarrier();
    const matching = streamsWithSubject(call, body.value.subject);
    const offset = clampOffset(body.value.offset, matching.length);
    const { page, limit } = pageOf(matching.slice(offset, offset + STREAMS_PER_PAGE), STREAMS_PER_PAGE);
    const infos = await Promise.all(page.map((stream) => askForStreamInfo(call.backend, stream, GATHER_TIMEOUT_MS)));
    const missing = page.filter((_, index) => infos[index] === undefined).map(({ name }) => name);
    return success({
      total: matching.length,
      offset,
      limit,
      streams: infos.filter((info) => info !== undefined).map((info) => asListed(info, call.backend.clustered)),
      missing: missing.length > 0 ? missing : undefined,
    });
  },
};

/** Removes what lists do not show: dynamic metadata and alternates, and on a standalone server the cluster. */
function asListed(info: Record<string, unknown>, clustered: boolean): object {
  const config = info['config'] as { readonly metadata: Readonly<Record<string, string>> };
  const cluster = clustered ? info['cluster'] : undefined;
  return { ...info, cluster, alternates: undefined, config: { ...config, metadata: storedPart(config.metadata) } };
}

function storedPart(metadata: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const dynamic = [SERVER_LEVEL_KEY, SERVER_VERSION_KEY];
  return Object.fromEntries(Object.entries(metadata).filter(([key]) => !dynamic.includes(key)));
}
