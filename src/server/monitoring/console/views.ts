/** Owns this server's part of the console's views. Only its leader reports on a stream or consumer. */
import { healthOfNode } from '../healthz.ts';
import type { ConsumerLoad, ReplicaLoad, StreamLoad } from '../loads.ts';
import { Slice } from '../slice.ts';
import type { ConnectionFacts } from '../connection-facts.ts';
import type { MonitoringSources } from '../sources.ts';
import { Watch } from '../watch.ts';
import { firstRows, type Row, type ViewName, type ViewPart, type ViewRequest } from './view-request.ts';

const MAX_REASONS = 20;
/** Added to the rank of rows with problems, so that they come before the busiest ones. */
const TROUBLE = 1e12;
const STUCK_AFTER_S = 60;

/**
 * Servers that report on their own streams, including this one. For streams of other servers, this one reports what it
 * knows.
 */
type Covered = ReadonlySet<string>;

export class Views {
  readonly #sources: MonitoringSources;
  readonly #watches: Readonly<Record<'streams' | 'consumers', Watch>> = {
    streams: new Watch(),
    consumers: new Watch(),
  };

  constructor(sources: MonitoringSources) {
    this.#sources = sources;
  }

  /**
   * Returns this server's part of a view. `covered` undefined: another server asks, and needs only the streams that
   * this one leads.
   */
  async collect(request: ViewRequest, covered?: Covered): Promise<ViewPart> {
    const rows: Row[] = [];
    const collectors: Readonly<Record<ViewName, () => Promise<void>>> = {
      servers: () => this.#servers(rows),
      streams: () => this.#streams(rows, request, covered),
      consumers: () => this.#consumers(rows, request),
      connections: () => this.#connections(rows, request),
    };
    await collectors[request.view]();
    return { rows: firstRows(rows, request), total: rows.length };
  }

  async #servers(rows: Row[]): Promise<void> {
    const { loads, identity } = this.#sources;
    const slice = new Slice();
    const own = healthOfNode(this.#sources.readiness());
    const reasons = own === undefined ? [] : [own];
    const counts = { streams: 0, led: 0, leaderless: 0, consumers: 0, fileBytes: 0, memoryBytes: 0 };
    for (const { account, name, storage, isHere, leader, replica } of loads.streams()) {
      if (slice.isOver()) await slice.next();
      if (leader === undefined) counts.leaderless++;
      if (!isHere) continue;
      const problem = replica === undefined ? 'still recovering' : replica.problem;
      if (problem !== undefined && reasons.length < MAX_REASONS) reasons.push(`${account} > ${name}: ${problem}`);
      if (replica === undefined) continue;
      counts.streams++;
      if (replica.role === 'leader') {
        counts.led++;
        counts.consumers += replica.consumerCount;
      }
      counts[storage === 'file' ? 'fileBytes' : 'memoryBytes'] += replica.bytes;
    }
    const { inClientMsgs, outClientMsgs, inClientBytes, outClientBytes } = this.#sources.traffic();
    const storage = loads.storage();
    rows.push({
      name: identity.serverName,
      version: loads.version,
      isUp: true,
      isMetaLeader: loads.metaLeader()?.name === identity.serverName,
      reasons,
      ...counts,
      fileLimitBytes: storage?.limitBytes.file,
      memoryLimitBytes: storage?.limitBytes.memory,
      isFull: storage?.isFull.file === true || storage?.isFull.memory === true,
      diskFreeBytes: storage?.disk?.freeBytes,
      diskTotalBytes: storage?.disk?.totalBytes,
      connections: loads.connectionCount(),
      inMessages: inClientMsgs,
      outMessages: outClientMsgs,
      inBytes: inClientBytes,
      outBytes: outClientBytes,
      residentBytes: process.memoryUsage.rss(),
      uptimeSeconds: Math.floor((this.#sources.nowUs() - identity.startedUs) / 1e6),
      atMs: Date.now(),
      rank: 0,
    });
  }

  async #streams(rows: Row[], request: ViewRequest, covered: Covered | undefined): Promise<void> {
    const slice = new Slice();
    const watch = this.#watches.streams;
    watch.begin(performance.now());
    for (const stream of this.#sources.loads.streams()) {
      if (slice.isOver()) await slice.next();
      const { account, name, replica, leader } = stream;
      const isLedHere = replica?.role === 'leader';
      const rate = isLedHere ? watch.stream(stream.id, replica.lastSeq).rate : 0;
      const isOurs = isLedHere || (covered !== undefined && (leader === undefined || !covered.has(leader)));
      const isAsked = request.stream === '' ? name.startsWith(request.prefix) : name === request.stream;
      if (isOurs && isAsked && matches(request, account, [name])) rows.push(streamRow(stream, rate));
    }
    watch.end();
  }

  async #consumers(rows: Row[], request: ViewRequest): Promise<void> {
    const slice = new Slice();
    const watch = this.#watches.consumers;
    watch.begin(performance.now());
    for (const { id, account, name: stream, replica } of this.#sources.loads.streams()) {
      const ofStream = watch.stream(id, 0);
      for (const load of replica?.consumers() ?? []) {
        if (slice.isOver()) await slice.next();
        const track = watch.consumer(ofStream, load);
        const { rate } = track;
        const stuckSeconds = watch.stuckSeconds(track, load);
        if (request.stream !== '' && request.stream !== stream) continue;
        if (matches(request, account, [load.name, stream]))
          rows.push(consumerRow({ account, stream }, load, { rate, stuckSeconds }));
      }
    }
    watch.end();
  }

  async #connections(rows: Row[], request: ViewRequest): Promise<void> {
    const slice = new Slice();
    const node = this.#sources.identity.serverName;
    for (const connection of this.#sources.loads.connections()) {
      if (slice.isOver()) await slice.next();
      const { name, user, ip, account, lang } = connection;
      if (matches(request, account, [name, user, ip, account, lang, node])) rows.push(connectionRow(node, connection));
    }
  }
}

function matches({ search, account }: ViewRequest, own: string, texts: readonly string[]): boolean {
  if (account !== '' && account !== own) return false;
  return search === '' || texts.some((text) => text.toLowerCase().includes(search));
}

function streamRow({ account, name, storage, members, leader, replica }: StreamLoad, rate: number): Row {
  const troubled = replica?.followers.some(({ isOffline, keepsUp }) => isOffline || !keepsUp) === true;
  const origins = replica?.origins ?? [];
  const isInTrouble = leader === undefined || troubled || origins.some(({ error }) => error !== undefined);
  return {
    account,
    name,
    storage,
    leader,
    replicas: members.map((member) => replicaState(member, leader, replica)),
    origins,
    ...(replica && {
      messages: replica.messages,
      bytes: replica.bytes,
      firstSeq: replica.firstSeq,
      lastSeq: replica.lastSeq,
      consumers: replica.consumerCount,
      maxBytes: replica.maxBytes,
      maxMessages: replica.maxMessages,
      refusesWhenFull: replica.refusesWhenFull,
    }),
    atMs: Date.now(),
    rank: (isInTrouble ? TROUBLE : 0) + rate,
  };
}

function replicaState(name: string, leader: string | undefined, replica: ReplicaLoad | undefined): Row {
  const follower = replica?.followers.find((candidate) => candidate.name === name);
  if (name === leader) return { name, state: 'leader', lag: 0 };
  if (follower === undefined) return { name, state: 'unknown', lag: 0 };
  const state = follower.keepsUp ? 'current' : 'behind';
  return { name, state: follower.isOffline ? 'offline' : state, lag: follower.lag };
}

function consumerRow(
  of: { readonly account: string; readonly stream: string },
  load: ConsumerLoad,
  { rate, stuckSeconds }: { readonly rate: number; readonly stuckSeconds: number },
): Row {
  const isInTrouble = stuckSeconds >= STUCK_AFTER_S;
  return { ...of, ...load, stuckSeconds, atMs: Date.now(), rank: (isInTrouble ? TROUBLE : 0) + rate };
}

function connectionRow(node: string, connection: ConnectionFacts): Row {
  const { cid, account, user, name, lang, version, ip, port, startUs, pendingBytes, subscriptionCount } = connection;
  const { inMsgs, outMsgs, inBytes, outBytes, security, rttUs } = connection;
  return {
    node,
    id: cid,
    account,
    user,
    name,
    program: `${lang} ${version}`.trim(),
    address: ip.includes(':') ? `[${ip}]:${port}` : `${ip}:${port}`,
    isEncrypted: security !== undefined,
    sinceMs: startUs / 1000,
    roundTripMs: rttUs === undefined ? undefined : rttUs / 1000,
    subscriptions: subscriptionCount,
    pendingBytes,
    inMessages: inMsgs,
    outMessages: outMsgs,
    inBytes,
    outBytes,
    atMs: Date.now(),
    rank: inMsgs + outMsgs,
  };
}
