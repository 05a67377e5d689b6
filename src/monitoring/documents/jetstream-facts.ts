/**
 * Builds the JetStream objects that several monitoring documents contain: configuration, usage, limits, and the meta
 * group.
 */
import { API_LEVEL } from '../../base/api/api-level.ts';
import { majorityOf } from '../../base/majority.ts';
import type { ServerOptions } from '../../config/index.ts';
import { sumByStorage } from '../../jetstream/index.ts';
import { unlessEmpty, ZERO_TIME } from '../format.ts';
import type { JetStreamFacts, MetaFacts, MonitoringSources } from '../sources.ts';

/** The value shown if every write is synced. Same as the reference server's default. */
const REFERENCE_SYNC_INTERVAL_NS = 120e9;

export function jetStreamConfig(facts: JetStreamFacts, options: ServerOptions) {
  const jetStream = options.jetStream;
  const sync = jetStream?.sync ?? 'always';
  return {
    max_memory: facts.maxMemoryBytes,
    max_storage: facts.maxFileBytes,
    store_dir: facts.storeDir,
    sync_interval: sync === 'always' ? REFERENCE_SYNC_INTERVAL_NS : Math.round(sync * 1e6),
    ...unlessEmpty('sync_always', sync === 'always'),
    ...unlessEmpty('domain', jetStream?.domain),
    ...unlessEmpty('unique_tag', jetStream?.uniqueTag),
    ...unlessEmpty('strict', jetStream?.strict),
  };
}

/** `ha_assets` includes the meta group, because it is a replicated group like others. */
export function jetStreamUsage(sources: MonitoringSources, facts: JetStreamFacts, replicas = [...sources.replicas()]) {
  const used = sumByStorage(replicas, ({ bytes }) => bytes);
  const reserved = sumByStorage(replicas, ({ maxBytes }) => maxBytes);
  const { total, errors, inflight } = sources.apiCalls();
  return {
    memory: used.memory,
    storage: used.file,
    reserved_memory: reserved.memory,
    reserved_storage: reserved.file,
    accounts: jetStreamAccounts(sources).length,
    ha_assets: replicas.filter(({ isReplicated }) => isReplicated).length + (facts.meta === undefined ? 0 : 1),
    api: { level: API_LEVEL, total, errors, ...unlessEmpty('inflight', inflight) },
  };
}

export function jetStreamLimits(options: ServerOptions) {
  const limits = options.jetStream?.limits;
  return {
    ...unlessEmpty('max_request_batch', limits?.maxRequestBatch),
    ...unlessEmpty('max_ack_pending', limits?.maxAckPending),
    ...unlessEmpty('max_ha_assets', limits?.maxHaAssets),
    ...unlessEmpty('max_duplicate_window', Math.round((limits?.duplicateWindowMs ?? 0) * 1e6)),
    default_max_consumers: limits?.defaultMaxConsumers || -1,
  };
}

export function metaCluster(meta: MetaFacts) {
  return {
    name: meta.clusterName,
    ...unlessEmpty('leader', meta.leader),
    ...unlessEmpty('peer', meta.leaderPeer),
    replicas: meta.replicas.map((replica) => ({
      name: replica.name,
      current: replica.current,
      ...unlessEmpty('offline', replica.offline),
      active: Math.round(replica.activeUs * 1000),
      ...unlessEmpty('lag', replica.lag),
      peer: replica.peer,
    })),
    cluster_size: meta.size,
    quorum_needed: majorityOf(meta.voters ?? meta.size),
    pending: meta.pendingEntries,
    pending_requests: 0,
    pending_infos: 0,
    snapshot: { pending_entries: 0, pending_size: 0, last_time: ZERO_TIME },
  };
}

/** Names of the accounts that may use JetStream. */
export function jetStreamAccounts(sources: MonitoringSources): readonly string[] {
  return sources
    .accounts()
    .filter((account) => account.jetStream)
    .map((account) => account.name)
    .sort();
}
