/**
 * Owns a node for tests of the API. The nodes of a test share a catalogue in memory, and their streams have no
 * messages.
 */
import { MemoryBudget } from '../../src/base/memory-budget.ts';
import type { NodeId, Seq, TimestampUs } from '../../src/base/brand.ts';
import { UnavailableError } from '../../src/base/errors.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import type {
  Catalogue,
  CatalogueChange,
  CatalogueResult,
  PlacementResult,
  PlacementWish,
  StreamAssignment,
} from '../../src/cluster/index.ts';
import type { ConsumerSet } from '../../src/consumer/index.ts';
import type { GroupId, GroupStatus, LogIndex, Term } from '../../src/raft/index.ts';
import { Api, assignedConfig, routed, type RoutedRequest } from '../../src/api/index.ts';
import type {
  AccountLimits,
  ApiBackend,
  ApiReplicas,
  ApiRequest,
  JsonResponse,
  ApiStream,
  ServerLimits,
} from '../../src/api/index.ts';
import { overlapWith, type StreamInstance, type StreamState } from '../../src/stream/index.ts';

export const UNLIMITED: AccountLimits = {
  maxMemoryBytes: -1,
  maxStorageBytes: -1,
  maxStreams: -1,
  maxConsumers: -1,
  maxAckPending: -1,
  memoryMaxStreamBytes: -1,
  storageMaxStreamBytes: -1,
  maxBytesRequired: false,
};

const NO_LIMITS: ServerLimits = {
  maxDuplicateWindowMs: 0,
  maxAckPending: 0,
  maxRequestBatch: 0,
  maxFileBytes: Infinity,
  maxMemoryBytes: Infinity,
};

const EMPTY_STATE: StreamState = {
  messages: 0,
  bytes: 0,
  firstSeq: 0 as Seq,
  firstTimestampUs: 0 as TimestampUs,
  lastSeq: 0 as Seq,
  lastTimestampUs: 0 as TimestampUs,
  numSubjects: 0,
  numDeleted: 0,
  consumerCount: 0,
};

/** The progress of every stream that all nodes have been told. */
export const SEEN_INDEX = 5 as LogIndex;

/** A call of account A without a body. `subject` follows `$JS.API.`. */
export function callTo(subject: string): RoutedRequest {
  return routed({ account: 'A', subject: `$JS.API.${subject}`, headers: Buffer.alloc(0), body: Buffer.alloc(0) })!;
}

/** The state that the nodes of a test share. */
export class FakeCluster {
  readonly nodes = new Map<NodeId, FakeNode>();
  readonly assignments = new Map<string, StreamAssignment>();
  metaLeader: NodeId | undefined;
  /** Announced changes of streams: account, name and action. */
  readonly announced: string[] = [];
  /** Leader of each stream. Streams that are missing here have none. */
  readonly leaders = new Map<string, NodeId>();
  limits: AccountLimits | undefined = UNLIMITED;
  /** The consumers of every stream. */
  consumers = NO_CONSUMERS;
  #nextGroup = 2;

  constructor(names: readonly string[]) {
    for (const name of names) this.nodes.set(name as NodeId, new FakeNode(this, name as NodeId));
    this.metaLeader = names[0] as NodeId;
  }

  node(name: string): FakeNode {
    return this.nodes.get(name as NodeId)!;
  }

  create(change: Extract<CatalogueChange, { kind: 'createStream' }>): CatalogueResult {
    const overlaps = overlapWith(assignedConfig(change));
    const conflict = [...this.assignments.values()].find(
      ({ account, name, config }) =>
        account === change.account && (name === change.name || overlaps(assignedConfig({ config }))),
    );
    if (conflict !== undefined) return { kind: 'conflict', existing: conflict };
    const members = [...this.nodes.keys()].slice(0, change.replicas);
    const assignment: StreamAssignment = {
      account: change.account,
      name: change.name,
      group: this.#nextGroup++ as GroupId,
      groupName: `S-R${change.replicas}F-aaaaaaaa`,
      storage: change.storage,
      members,
      generation: 0,
      firstLeader: members[0]!,
      config: change.config,
      revision: 1,
      createdUs: 1_700_000_000_000_000 as TimestampUs,
    };
    this.assignments.set(`${change.account} ${change.name}`, assignment);
    this.leaders.set(change.name, members[0]!);
    return { kind: 'applied', assignment };
  }
}

export class FakeNode implements ApiBackend, ApiReplicas {
  readonly replicas: ApiReplicas = this;
  readonly runtime = new SystemRuntime();
  readonly clusterName = 'C';
  readonly serverVersion = '1.2.3';
  readonly domain = '';
  readonly systemAccount = 'SYS';
  strict = true;
  serverLimits: ServerLimits = NO_LIMITS;
  memory: ApiBackend['memory'] = { budget: new MemoryBudget(), pressureOf: () => 'normal', lend: (_, task) => task() };
  readonly node: NodeId;
  readonly api: Api;
  readonly #cluster: FakeCluster;
  /** Requests that other nodes forwarded to this one. */
  readonly forwarded: string[] = [];
  /** Entries for which calls have waited: stream and index. */
  readonly awaited: string[] = [];
  /** Whether the replicas on this node are still catching up. */
  isCatchingUp = false;
  #changes = Promise.resolve();

  constructor(cluster: FakeCluster, node: NodeId) {
    this.#cluster = cluster;
    this.node = node;
    this.api = new Api(this);
  }

  get clustered(): boolean {
    return this.#cluster.nodes.size > 1;
  }

  get catalogue(): Catalogue {
    const { assignments } = this.#cluster;
    return {
      stream: (account, name) => assignments.get(`${account} ${name}`),
      streamOfGroup: (group) => [...assignments.values()].find((assignment) => assignment.group === group),
      streams: (account) =>
        [...assignments.values()]
          .filter((assignment) => assignment.account === account)
          .sort((a, b) => (a.name < b.name ? -1 : 1)),
      reservedBytes: (node, storage) =>
        [...assignments.values()]
          .filter((assignment) => assignment.storage === storage && assignment.members.includes(node))
          .reduce((sum, { config }) => sum + Math.max(0, assignedConfig({ config }).maxBytes), 0),
      accounts: () => [...new Set([...assignments.values()].map(({ account }) => account))],
      nodes: () => [...this.#cluster.nodes.keys()],
      wasRemoved: () => false,
    };
  }

  accountLimits(): AccountLimits | undefined {
    return this.#cluster.limits;
  }

  accountUsage(): Promise<{ memoryBytes: number; storageBytes: number; consumers: number }> {
    return Promise.resolve({ memoryBytes: 1, storageBytes: 2, consumers: 3 });
  }

  isResponsive(): boolean {
    return this.isUp();
  }

  isUp(): boolean {
    return true;
  }

  redriveStreams(): never {
    throw new Error('redrives are tested with real streams');
  }

  knowsSettings(): boolean {
    return true;
  }

  nodes(): readonly { node: NodeId; up: boolean; tags: readonly string[]; lastContactMs: number; jetstream: true }[] {
    return [...this.#cluster.nodes.keys()].map((node) => ({
      node,
      up: true,
      tags: [],
      lastContactMs: 0,
      jetstream: true,
    }));
  }

  /** Chooses the present members first, then any other nodes. */
  place({ replicas, keep = [], without = [] }: PlacementWish): PlacementResult {
    const free = [...this.#cluster.nodes.keys()].filter((node) => !keep.includes(node) && !without.includes(node));
    const members = [...keep, ...free].slice(0, replicas);
    return members.length < replicas
      ? { kind: 'noPeers', reason: 'no suitable peers for placement' }
      : { kind: 'placed', members };
  }

  removeNode(node: NodeId): Promise<boolean> {
    return Promise.resolve(this.#cluster.nodes.delete(node));
  }

  sendArchive(): void {
    throw new Error('no archives here');
  }

  receiveArchive(): string {
    throw new Error('no archives here');
  }

  /** Yields to the event loop once, like a real commit. */
  async change(change: CatalogueChange): Promise<CatalogueResult> {
    this.#requireMetaLeader();
    this.#changes = this.#changes.then(() => new Promise((resolve) => setImmediate(resolve)));
    await this.#changes;
    const key = `${change.account} ${change.name}`;
    const existing = this.#cluster.assignments.get(key);
    if (change.kind === 'createStream') return this.#cluster.create(change);
    if (existing === undefined) return { kind: 'notFound' };
    if (change.kind === 'deleteStream') {
      this.#cluster.assignments.delete(key);
      return { kind: 'applied', assignment: existing };
    }
    if (change.kind === 'settleStream') return { kind: 'applied', assignment: existing };
    if (change.expectedRevision !== existing.revision) return { kind: 'conflict', existing };
    const { config, members = existing.members } = change;
    const assignment = { ...existing, config, members, revision: existing.revision + 1 };
    this.#cluster.assignments.set(key, assignment);
    return { kind: 'applied', assignment };
  }

  catalogueBarrier(): Promise<void> {
    this.#requireMetaLeader();
    return Promise.resolve();
  }

  metaLeader(): NodeId | undefined {
    return this.#cluster.metaLeader;
  }

  transferMetaLeadership(to?: NodeId): Promise<boolean> {
    this.#cluster.metaLeader = to ?? [...this.#cluster.nodes.keys()].find((node) => node !== this.node);
    return Promise.resolve(true);
  }

  operatorChoosesLeader(): void {
    // No leader moves by itself here.
  }

  announce(account: string, stream: string, action: string): void {
    this.#cluster.announced.push(`${account} ${stream} ${action}`);
  }

  localStream(account: string, name: string): ApiStream | undefined {
    if (this.isCatchingUp) return undefined;
    const assignment = this.#cluster.assignments.get(`${account} ${name}`);
    if (assignment?.members.includes(this.node) !== true) return undefined;
    const { consumers } = this.#cluster;
    return { stream: this.#streamOf(assignment), consumers, origins: () => [], leaderSinceUs: undefined };
  }

  directGetReplica(account: string, name: string): StreamInstance | undefined {
    const own = this.localStream(account, name)?.stream;
    return own?.config.allowDirect === true ? own : undefined;
  }

  caughtUp(_account: string, name: string, index: LogIndex): Promise<boolean> {
    this.awaited.push(`${name} ${index}`);
    return Promise.resolve(false);
  }

  confirmRead(): undefined {
    return undefined;
  }

  seenIndex(): LogIndex {
    return SEEN_INDEX;
  }

  directMirrorsOf(): readonly StreamAssignment[] {
    return [];
  }

  leaderOf(assignment: StreamAssignment): NodeId | undefined {
    return this.#cluster.leaders.get(assignment.name);
  }

  async askStreamLeader(assignment: StreamAssignment, request: ApiRequest): Promise<JsonResponse | undefined> {
    const leader = this.#cluster.leaders.get(assignment.name);
    if (leader === undefined) return undefined;
    const node = this.#cluster.nodes.get(leader)!;
    node.forwarded.push(request.subject);
    const response = await node.api.handle(routed({ ...request, forwarded: true })!);
    return response.kind === 'json' ? response : undefined;
  }

  /** Handles a call that arrives at this node, and forwards it like a cluster does. */
  async call(subject: string, body: object | string = '', account = 'A'): Promise<Record<string, unknown> | undefined> {
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    const request = { ...callTo(subject), account, body: Buffer.from(text) };
    const target = this.api.nodeFor(request);
    const { api } = target === undefined ? this : this.#cluster.nodes.get(target)!;
    const response = await api.handle(request);
    if (response.kind === 'none') return undefined;
    if (response.kind !== 'json') return { kind: response.kind };
    return JSON.parse(response.body.toString()) as Record<string, unknown>;
  }

  #requireMetaLeader(): void {
    if (this.#cluster.metaLeader !== this.node) throw new UnavailableError('notLeader', 'not the meta leader');
  }

  #streamOf(assignment: StreamAssignment): StreamInstance {
    const leader = this.#cluster.leaders.get(assignment.name);
    const status: GroupStatus = {
      role: leader === this.node ? 'leader' : 'follower',
      term: 1 as Term,
      leader,
      ready: leader === this.node,
      commitIndex: 1 as LogIndex,
      lastApplied: 1 as LogIndex,
      voters: assignment.members,
      learners: [],
      caughtUp: true,
      current: true,
      repairing: false,
      peers: assignment.members
        .filter((member) => member !== this.node)
        .map((node) => ({
          node,
          matchIndex: 1 as LogIndex,
          lag: 0,
          keepsUp: true,
          lastContactMs: 5,
          catchingUp: false,
        })),
    };
    const config = assignedConfig(assignment);
    return {
      config,
      status,
      state: () => EMPTY_STATE,
      transferLeadership: () => Promise.resolve(true),
    } as Partial<StreamInstance> as StreamInstance;
  }
}

const NO_CONSUMERS = {
  names: () => [],
  info: () => undefined,
  settled: () => undefined,
} as Partial<ConsumerSet> as ConsumerSet;
