/**
 * Handles STREAM.LIST by asking the leaders of one page of streams at the same time. Streams whose leader does not
 * answer in time are named in `missing`. They are listed too, with an empty state: clients find the next page by
 * counting.
 */
import { int, subjectText } from '../../base/api/api-decoder.ts';
import { SERVER_LEVEL_KEY, SERVER_VERSION_KEY } from '../../base/api/asset.ts';
import { CONDITIONS_HEADER } from '../../base/api/conditions.ts';
import type { NodeId } from '../../base/brand.ts';
import { withHeader } from '../../base/headers/header-block.ts';
import { isMajority } from '../../base/majority.ts';
import { waitAtMost } from '../../base/runtime.ts';
import { SICK_NODE_ANSWER_MS } from '../../base/time-limits.ts';
import { formatRfc3339 } from '../../base/time/rfc3339.ts';
import { nodesNotToAwait, type StreamAssignment } from '../../cluster/index.ts';
import type { ApiBackend } from '../backend.ts';
import { clampOffset, decodeOptionalBody, failure, pageOf, success } from '../call.ts';
import type { Endpoint } from '../call.ts';
import { GATHER_TIMEOUT_MS } from '../time-limits.ts';
import { peerId } from '../wire.ts';
import { asksForConditions } from '../with-conditions.ts';
import { askForStreamInfo, assignedConfig } from './stream-info-json.ts';
import { streamsWithSubject } from './stream-names.ts';
import { streamConfigJson, UNKNOWN_STATE_JSON } from './stream-wire.ts';

type Info = Record<string, unknown>;

const STREAMS_PER_PAGE = 256;
const WITH_CONDITIONS = withHeader(Buffer.alloc(0), `${CONDITIONS_HEADER}: true`);

const REQUEST = { rootType: 'JSApiStreamListRequest', fields: { offset: int, subject: subjectText } } as const;

export const STREAM_LIST: Endpoint = {
  subject: 'STREAM.LIST',
  responseType: 'stream_list_response',
  answeredBy: 'metaLeader',
  onlyReads: true,
  failure: { total: 0, offset: 0, limit: 0, streams: [] },

  async handle(call) {
    const body = decodeOptionalBody(call, REQUEST);
    if (!body.ok) return failure(body.error);
    await call.backend.cluster.meta.writer.barrier();
    const matching = streamsWithSubject(call, body.value.subject);
    const offset = clampOffset(body.value.offset, matching.length);
    const { page, limit } = pageOf(matching.slice(offset, offset + STREAMS_PER_PAGE), STREAMS_PER_PAGE);
    const { backend } = call;
    const infos = await gatherInfos(backend, page, asksForConditions(call) ? WITH_CONDITIONS : undefined);
    const missing = page.filter((_, index) => infos[index] === undefined).map(({ name }) => name);
    return success({
      total: matching.length,
      offset,
      limit,
      streams: infos.map((info, at) => (info ? asListed(info, backend.clustered) : asMissing(backend, page[at]!))),
      missing: missing.length > 0 ? missing : undefined,
    });
  },
};

/** Waits only briefly for a stream that is deleted meanwhile, or that depends on sick nodes or a cut link. */
async function gatherInfos(
  backend: ApiBackend,
  page: readonly StreamAssignment[],
  headers?: Buffer,
): Promise<(Info | undefined)[]> {
  const infos = new Map<StreamAssignment, Info | undefined>();
  const asked = page.filter((stream) => mayHaveLeader(backend, stream));
  const ask = async (stream: StreamAssignment): Promise<void> => {
    infos.set(stream, await askForStreamInfo(backend, stream, GATHER_TIMEOUT_MS, headers));
  };
  const answered = Promise.all(asked.map(ask)).then(() => undefined);
  for (;;) {
    await waitAtMost(backend.runtime, SICK_NODE_ANSWER_MS, answered);
    const open = asked.filter((stream) => !infos.has(stream) && backend.catalogue.streamOfGroup(stream.group));
    if (open.length === 0) break;
    const sick = nodesNotToAwait(backend.cluster);
    if (!open.some((stream) => hasWorkingMajority(backend, stream, sick))) break;
  }
  return page.map((stream) => infos.get(stream));
}

/** False if the stream has no leader, and too few of its nodes are up to elect one. */
function mayHaveLeader(backend: ApiBackend, stream: StreamAssignment): boolean {
  return (
    backend.cluster.leaders.leaderOf(stream.group) !== undefined || hasMajority(stream, (node) => backend.isUp(node))
  );
}

/** True if one of the stream's nodes reaches a majority, without any node that is `sick`. */
function hasWorkingMajority(backend: ApiBackend, stream: StreamAssignment, sick: ReadonlySet<NodeId>): boolean {
  const { fitness } = backend.cluster.host;
  const well = [...stream.members, ...(stream.reconfiguration?.origin.members ?? [])].filter((node) => !sick.has(node));
  return well.some((leader) => hasMajority(stream, (node) => !sick.has(node) && !fitness.isLinkCut(leader, node)));
}

function hasMajority({ members, reconfiguration }: StreamAssignment, counts: (node: NodeId) => boolean): boolean {
  return [members, reconfiguration?.origin.members ?? []].some((nodes) => isMajority(nodes, counts));
}

/** Describes a stream by what the catalogue knows. */
function asMissing(backend: ApiBackend, stream: StreamAssignment): object {
  const config = assignedConfig(stream);
  const replicas = stream.members.map((name) => {
    return { name, current: false, offline: !backend.isUp(name) || undefined, active: 0, peer: peerId(name) };
  });
  return {
    config: streamConfigJson(config, storedPart(config.metadata)),
    created: formatRfc3339(stream.createdUs),
    state: UNKNOWN_STATE_JSON,
    cluster: backend.clustered ? { name: backend.clusterName, replicas } : undefined,
    ts: formatRfc3339(backend.runtime.wallUs()),
  };
}

/** Removes what lists do not show: dynamic metadata and alternates, and on a standalone server the cluster. */
function asListed(info: Info, clustered: boolean): object {
  const config = info['config'] as { readonly metadata: Readonly<Record<string, string>> };
  const cluster = clustered ? info['cluster'] : undefined;
  return { ...info, cluster, alternates: undefined, config: { ...config, metadata: storedPart(config.metadata) } };
}

function storedPart(metadata: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const dynamic = [SERVER_LEVEL_KEY, SERVER_VERSION_KEY];
  return Object.fromEntries(Object.entries(metadata).filter(([key]) => !dynamic.includes(key)));
}
