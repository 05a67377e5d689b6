/** Sets up JetStream on a node, from the server's options and its accounts. */
import type { NodeMemory } from '../../base/memory/memory-pressure.ts';
import type { Runtime } from '../../base/runtime.ts';
import { subjectsCollide } from '../../base/matching/subjects.ts';
import { MAX_NAMED_STREAMS } from '../../base/text/excerpt.ts';
import { type AccountRegistry, SharedSubjects } from '../../auth/index.ts';
import type { ClusterNode } from '../../cluster/index.ts';
import { COMPATIBLE_VERSION } from '../cli/index.ts';
import type { RefusalCounts, Routing } from '../../server/index.ts';
import type {
  AccountJetStreamOptions,
  ImportOptions,
  JetStreamOptions,
  ServerOptions,
  StorageBudget,
} from '../../config/index.ts';
import { AckBorders, JetStreamService, type StreamFactories, WHOLE_API } from '../../jetstream/index.ts';
import type { ServerLogger } from '../../logging/index.ts';
import { keepableBytes } from '../../storage/index.ts';
import { apiConditions, type MonitoringSources } from '../../monitoring/index.ts';
import type { OpenNode } from './node.ts';
import type { ServerState } from './server-state.ts';

/** Limits for a node that stores no streams. */
const NO_LIMITS: JetStreamOptions['limits'] = {
  maxAckPending: 0,
  maxHaAssets: 0,
  maxRequestBatch: 0,
  defaultMaxConsumers: 0,
  duplicateWindowMs: 0,
  batch: { maxOpenPerStream: 0, maxOpen: 0, maxMsgs: 0, timeoutMs: 0 },
};
const NO_BUDGET: StorageBudget = { maxMemoryBytes: 0, maxFileBytes: 0 };

export interface JetStreamParts {
  readonly state: ServerState;
  readonly routing: Routing;
  readonly runtime: Runtime;
  readonly logger: ServerLogger;
  readonly accounts: AccountRegistry;
  readonly factories: StreamFactories | undefined;
  /** The current limits for storage, which a reload may raise. Undefined: JetStream is not configured. */
  readonly budget: StorageBudget | undefined;
  /** Counts refused publishes. */
  readonly refusals: RefusalCounts;
  readonly sources: MonitoringSources;
}

/**
 * Creates JetStream without starting it. A server without JetStream needs it as well: its clients can use the streams
 * on other nodes.
 */
export function createJetStream(
  options: ServerOptions,
  { cluster, storage, memory }: OpenNode & { readonly memory: NodeMemory },
  parts: JetStreamParts,
): JetStreamService {
  const { jetStream } = options;
  const { limits = NO_LIMITS, domain = '', strict = true } = jetStream ?? {};
  const now = (): JetStreamOptions['limits'] => parts.state.options.jetStream?.limits ?? NO_LIMITS;
  const { budget = NO_BUDGET } = parts;
  const accounts = new Map<string, AccountJetStreamOptions | undefined>();
  const importsApi = new Set<string>();
  const replyLayout = options.featureFlags.js_ack_fc_v2 ? 'long' : 'short';
  const { routing } = parts;
  const ackBorders = new AckBorders({ ...routing, domain, replyLayout });
  const service = new JetStreamService({
    ...parts.routing,
    runtime: parts.runtime,
    logger: parts.logger,
    cluster,
    domain,
    maxPendingBytes: options.maxPendingBytes,
    replyLayout,
    ackBorders,
    mayBeLinked: () => domain !== '' || parts.state.options.leafNodes !== undefined,
    serverVersion: COMPATIBLE_VERSION,
    systemAccount: options.security.systemAccount,
    accounts,
    importsApi,
    defaultDomains: options.defaultDomains,
    strict,
    balancesLeaders: () => parts.state.options.jetStream?.balanceLeaders ?? false,
    serverLimits: {
      // Getters, because a reload may change these limits.
      get maxDuplicateWindowMs() {
        return now().duplicateWindowMs;
      },
      get maxAckPending() {
        return now().maxAckPending;
      },
      get maxRequestBatch() {
        return now().maxRequestBatch;
      },
      get defaultMaxConsumers() {
        return now().defaultMaxConsumers;
      },
      get maxFileBytes() {
        return budget.maxFileBytes;
      },
      get maxMemoryBytes() {
        return budget.maxMemoryBytes;
      },
    },
    lowOnSpace: () => storage.lowOnSpace,
    keepableBytes: () => storage.space && keepableBytes(storage.space, storage.disk.usage?.().fileBytes ?? 0),
    memory,
    factories: parts.factories,
    hasFileLimit: jetStream === undefined || jetStream.maxFileBytes !== undefined,
    batchLimits: limits.batch,
    refusals: parts.refusals,
    conditions: apiConditions(parts.sources),
  });
  parts.accounts.follow({
    accountChanged: ({ name, jetStream: settings, imports }) => {
      accounts.set(name, settings);
      if (imports.some((each) => replacesApi(each, settings !== undefined))) importsApi.add(name);
      else importsApi.delete(name);
      const hasHub = parts.state.options.leafNodes?.remotes.some(({ account }) => account === name) === true;
      ackBorders.accountChanged(name, { imports, hasHub });
      service.accountChanged(name);
    },
    accountGone: (name) => {
      warnOfLeftStreams(name, cluster, parts.logger);
      accounts.set(name, undefined);
      service.accountChanged(name);
    },
  });
  return service;
}

/** Names the streams that no client can reach, because their account was removed while this server was down. */
export async function reportLeftStreams(
  cluster: ClusterNode,
  { state, accounts, logger }: JetStreamParts,
): Promise<void> {
  await cluster.catalogueIsCurrent();
  // A resolver may have an account that no client has asked for yet.
  if (state.options.security.operator !== undefined) return;
  const served = new Set(accounts.all().flatMap(({ name, jetStream }) => (jetStream === undefined ? [] : name)));
  for (const account of cluster.catalogue.accounts())
    if (!served.has(account)) warnOfLeftStreams(account, cluster, logger);
}

function warnOfLeftStreams(account: string, { catalogue }: ClusterNode, logger: ServerLogger): void {
  const streams = catalogue.streams(account);
  if (streams.length === 0) return;
  const names = streams.slice(0, MAX_NAMED_STREAMS).map(({ name }) => name);
  const advice = `they keep their data and their room until a system user sends $JS.API.ACCOUNT.PURGE.${account}`;
  logger.warn({ account, streams: streams.length, names, advice }, 'account.streamsLeft');
}

/** Whether an import takes the place of the account's own API. Without JetStream, that API would only refuse. */
function replacesApi({ kind, local }: ImportOptions, hasJetStream: boolean): boolean {
  return kind === 'service' && (hasJetStream ? local === WHOLE_API : subjectsCollide(local, WHOLE_API));
}

/**
 * Sets up exports and imports. Call it before anything subscribes; other nodes must be reachable by then to learn of
 * them.
 */
export function shareSubjects(
  options: ServerOptions,
  { routing: { router }, runtime, accounts }: Pick<JetStreamParts, 'routing' | 'runtime' | 'accounts'>,
): void {
  accounts.follow(new SharedSubjects({ router, runtime, cluster: options.clusterName }));
}
