/** A fake server for tests of monitoring: given facts, served by the real monitoring code over HTTP. */
import type { NodeId } from '../../src/base/brand.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { emptyOverrides, loadOptions } from '../../src/config/index.ts';
import { ServerMetrics } from '../../src/monitoring/metrics.ts';
import { noTraffic } from '../../src/server/connection-report.ts';
import { RefusalCounts } from '../../src/server/refusal-counts.ts';
import { MonitoringServer } from '../../src/monitoring/http.ts';
import type { ConsumerLoad, LoadSources, ReplicaLoad, StreamLoad } from '../../src/monitoring/loads.ts';
import {
  MonitoringEndpoints,
  type ConnectionFacts,
  type JetStreamFacts,
  type MonitoringSources,
  type Readiness,
} from '../../src/monitoring/index.ts';

export const START_US = Date.UTC(2026, 0, 2, 3, 4, 5) * 1000 + 120_000;
/** One day, three minutes and seven seconds after the start. */
export const NOW_US = START_US + (24 * 3600 + 187) * 1e6;

export function connection(cid: number, more: Partial<ConnectionFacts> = {}): ConnectionFacts {
  return {
    cid,
    type: 'nats',
    ip: '127.0.0.1',
    port: 50_000 + cid,
    startUs: START_US,
    lastActivityUs: NOW_US - 4e6,
    rttUs: 148,
    pendingBytes: 0,
    inMsgs: cid,
    inBytes: 10 * cid,
    outMsgs: 0,
    outBytes: 0,
    stalls: 0,
    subscriptionCount: 1,
    subscriptions: () => [{ account: '$G', subject: `a.${cid}`, queue: 'q', sid: '1', msgs: 0, max: 0, cid }],
    name: '',
    lang: 'node',
    version: '3.0.0',
    account: '$G',
    user: '',
    closed: undefined,
    security: undefined,
    ...more,
  };
}

export function jetStream(more: Partial<JetStreamFacts> = {}): JetStreamFacts {
  return {
    storeDir: '/data/jetstream',
    maxMemoryBytes: 100,
    maxFileBytes: 1000,
    meta: {
      clusterName: 'c1',
      leader: 'n1',
      leaderPeer: 'peer0001',
      size: 3,
      pendingEntries: 0,
      replicas: [
        { name: 'n2', peer: 'peer0002', current: true, offline: false, activeUs: 100, lag: 0 },
        { name: 'n3', peer: 'peer0003', current: false, offline: true, activeUs: 5e6, lag: 9 },
      ],
    },
    ...more,
  };
}

export function readiness(more: Partial<Readiness> = {}): Readiness {
  return {
    missingListeners: [],
    jetStream: 'running',
    meta: 'current',
    rescue: { needsOperator: false, lastRescueUs: 1 },
    setAside: { list: () => [] },
    assets: () => [
      { account: '$G', stream: 'ORDERS', problem: undefined, consumers: [{ name: 'C', problem: undefined }] },
    ],
    ...more,
  };
}

export function sources(more: Partial<MonitoringSources> = {}): MonitoringSources {
  const { options } = loadOptions({ file: undefined, flags: emptyOverrides(), env: {} });
  return {
    logger: silentLogger,
    identity: { serverId: 'N'.repeat(56), serverName: 'n1', version: '2.15.1', startedUs: START_US },
    options: () => options,
    configLoadedUs: () => START_US,
    runtime: new SystemRuntime(),
    nowUs: () => NOW_US,
    listeners: () => ({
      port: (listener) => (listener === 'client' ? 4222 : listener === 'monitoring' ? 8222 : undefined),
      connectUrls: [],
    }),
    traffic: () => ({
      inMsgs: 1,
      inBytes: 2,
      outMsgs: 3,
      outBytes: 4,
      inClientMsgs: 5,
      inClientBytes: 6,
      outClientMsgs: 7,
      outClientBytes: 8,
      totalConnections: 9,
      slowConsumers: 10,
      staleConnections: 11,
      slowLeafLinks: 0,
      staleLeafLinks: 0,
      stalledClients: 12,
      unpinnedLogins: 0,
    }),
    closedConnections: () => [],
    leafConnections: () => [],
    routes: () => [],
    leafs: () => [],
    subscriptions: () => ({
      count: 3,
      inserts: 4,
      removes: 1,
      matches: 8,
      cacheEntries: 2,
      cacheHits: 6,
      maxFanOut: 2,
      fanOut: 3,
    }),
    listSubscriptions: () => [
      { account: '$G', subject: 'a.*', queue: undefined, sid: '1', msgs: 5, max: 0, cid: 1 },
      { account: '$G', subject: 'a.>', queue: 'q', sid: '2', msgs: 0, max: 10, cid: 2 },
      { account: 'B', subject: 'a.b.c', queue: undefined, sid: '3', msgs: 0, max: 0, cid: 3 },
    ],
    accountOptions: () => options.security.accounts,
    accounts: () => [
      {
        name: '$G',
        isSystem: false,
        jetStream: true,
        connections: 3,
        leafNodes: 0,
        subscriptions: 3,
        traffic: {
          clients: { outMessages: 1, outBytes: 2, inMessages: 3, inBytes: 4 },
          routes: noTraffic(),
          leafs: noTraffic(),
        },
        slowConsumers: 0,
        updatedUs: START_US,
      },
    ],
    jetStream: () => jetStream(),
    raftGroups: () => [
      {
        account: '$SYS',
        name: '_meta_',
        ownPeer: 'peer0001',
        role: 'LEADER',
        learner: false,
        term: 2,
        leaderPeer: 'peer0001',
        committed: 10,
        applied: 10,
        lastIndex: 10,
        catchingUp: false,
        members: [
          { peer: 'peer0001', name: 'n1', lastReplicatedIndex: 10, silentUs: undefined },
          { peer: 'peer0002', name: 'n2', lastReplicatedIndex: 9, silentUs: 50_000 },
        ],
      },
    ],
    readiness: () => readiness(),
    ...loads(),
    ...more,
  };
}

export function replicaLoad(more: Partial<ReplicaLoad> = {}): ReplicaLoad {
  const { name = 'S', role = 'leader' } = more;
  const consumer = { stream_name: name, name: 'C', config: { durable_name: 'C' }, num_pending: 2 };
  return {
    account: '$G',
    name,
    groupName: `S-R3F-${name}`,
    storage: 'file',
    activeUs: 0,
    isReplicated: true,
    leads: role === 'leader',
    role,
    hasLeader: true,
    problem: undefined,
    messages: 5,
    bytes: 500,
    firstSeq: 1,
    lastSeq: 5,
    consumerCount: 1,
    maxMessages: 0,
    maxBytes: 0,
    refusesWhenFull: false,
    followers: [],
    strandedJobs: () => undefined,
    refusals: () => [],
    loadOf: ({ name }) => consumerLoad(name),
    origins: [],
    consumers: () => [],
    recordedConsumers: () => [],
    progress: () => [],
    inspect: () => undefined,
    info: () => ({
      created: '2026-01-01T00:00:00Z',
      config: { name, max_bytes: -1 },
      state: { messages: 5, bytes: 500 },
      cluster: { leader: 'n1' },
    }),
    consumerDocuments: () => [{ name: 'C', groupName: `C-R3F-${name}`, info: () => consumer }],
    ...more,
  };
}

let lastStream = 0;

export function streamLoad(name: string, more: Partial<StreamLoad> = {}): StreamLoad {
  return {
    id: ++lastStream,
    createdUs: 0,
    account: '$G',
    name,
    storage: 'file',
    members: ['n1'],
    leader: 'n1',
    isHere: true,
    replica: replicaLoad(),
    ...more,
  };
}

export function consumerLoad(name: string, more: Partial<ConsumerLoad> = {}): ConsumerLoad {
  return {
    name,
    createdUs: 0,
    isLasting: true,
    isTransient: false,
    isOfBroker: false,
    keepsFinished: false,
    isPaused: false,
    isPush: false,
    isBound: false,
    isAbsentDevice: false,
    isPaced: false,
    isAtAckLimit: false,
    deliveries: 0,
    deliveredUs: NOW_US,
    ackedUs: NOW_US,
    putOffUs: 0,
    retryingSinceUs: 0,
    servingSinceUs: 0,
    exhausted: 0,
    pending: 0,
    ackPending: 0,
    overdue: 0,
    redelivered: 0,
    waiting: 0,
    maxAckPending: 1000,
    deliveredSeq: 0,
    ackFloorSeq: 0,
    ...more,
  };
}

const API_CALLS: Readonly<Record<string, object>> = { all: { total: 7, errors: 1 }, A: { total: 4, errors: 1 } };

export function loads({ streams: given, ...more }: Partial<LoadSources> = {}): LoadSources {
  const { logins, publishes } = new RefusalCounts();
  const shown = new Map<number, StreamLoad>();
  return {
    version: '0.1.0',
    connectionCount: () => 3,
    connections: () => [connection(3), connection(1), connection(2)],
    subscriptionCount: () => 3,
    refusedLogins: () => logins,
    refusedPublishes: () => publishes,
    storage: () => ({
      disk: { freeBytes: 4000, totalBytes: 10_000 },
      scrub: { passedUs: 1_700_000_000_000_000, overdueMs: 0, damagedRecords: 0 },
      usage: () => ({ fileBytes: 900, garbageBytes: 300, indexBytes: 70, memoryBytes: 60 }),
      limitBytes: { file: 1000, memory: 100 },
      fullness: { file: 0.5, memory: 0 },
      isFull: { file: false, memory: false },
    }),
    mqtt: () => undefined,
    heldMemory: () => ({ output: 4096, kept: 65_536 }),
    memory: () => ({ used: { process: 90e6, heap: 20e6 }, limits: { process: 2 ** 28, heap: 2 ** 27 } }),
    certificateSecondsLeft: () => ({ client: 86_400 * 90 }),
    accountQuotas: () => [],
    nodes: () => [
      { name: 'n1', version: '0.1.0', isUp: true, jetStream: true, dropped: { messages: 0, frames: 0 } },
      { name: 'n2', version: '0.1.0', isUp: true, jetStream: true, dropped: { messages: 0, frames: 0 } },
      { name: 'n3', version: '0.1.0', isUp: false, jetStream: true, dropped: { messages: 0, frames: 0 } },
    ],
    metaLeader: () => ({ name: 'n1' }),
    metaRole: () => 'leader',
    applyLevel: () => ({ level: 9, newest: 10, holders: [{ node: 'n3' as NodeId, reason: 'down' }] }),
    workerName: (connectionId) => `abcdefgh${connectionId}`,
    apiCalls: (account = 'all') => ({ total: 0, errors: 0, inflight: 0, ...API_CALLS[account] }),
    linearizableGets: () => ({ confirmed: 5, refused: 1, questions: 2 }),
    *streams() {
      for (const stream of given?.() ?? twoStreams()) {
        shown.set(stream.id, stream);
        yield stream;
      }
    },
    stream: (id) => shown.get(id),
    replicas: () => [
      replicaLoad({ name: 'ORDERS' }),
      replicaLoad({ name: 'EVENTS', role: 'follower', isReplicated: false }),
    ],
    ledReplica: () => undefined,
    ...more,
  };
}

function twoStreams(): readonly StreamLoad[] {
  const elsewhere = { leader: 'n2', replica: replicaLoad({ role: 'follower' }) };
  return [streamLoad('ORDERS'), streamLoad('EVENTS', elsewhere)];
}

export interface Reply {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  readonly json: () => Record<string, unknown>;
}

/** Serves the facts in `from` while `body` runs. `body` gets a function that requests a path. */
export async function withMonitoring(
  from: MonitoringSources,
  body: (get: (path: string, method?: string, headers?: Record<string, string>) => Promise<Reply>) => Promise<void>,
  basePath = '',
): Promise<void> {
  const metrics = new ServerMetrics();
  const endpoints = new MonitoringEndpoints(from, metrics);
  await endpoints.loadExporter();
  metrics.wrote(0.003, 4096);
  metrics.committed(20);
  metrics.leaderChanged();
  const server = new MonitoringServer(endpoints, { basePath }, { runtime: new SystemRuntime(), logger: silentLogger });
  await server.listen({ host: '127.0.0.1', port: -1 });
  try {
    await body(async (path, method = 'GET', headers = {}) => {
      const url = `http://127.0.0.1:${server.port}${path}`;
      const response = await fetch(url, { method, headers, redirect: 'manual' });
      const text = await response.text();
      return {
        status: response.status,
        headers: response.headers,
        text,
        json: () => JSON.parse(text) as Record<string, unknown>,
      };
    });
  } finally {
    await server.close();
    metrics.close();
  }
}
