/**
 * Answers the web console's queries with this server's own figures, which gathering.ts combines with those of the other
 * servers. Only the leader of a stream or consumer reports on it.
 */
import { SliceClock } from '../../base/concurrency/slices.ts';
import { isSubjectSubset } from '../../base/matching/subjects.ts';
import { formatAddress } from '../../base/text/address.ts';
import { sharedWith } from '../conditions/index.ts';
import type { ConnectionFacts } from '../connection-facts.ts';
import type { History } from '../history/index.ts';
import type { StreamLoad } from '../loads.ts';
import { SAMPLE_INTERVAL_MS } from '../time-limits.ts';
import type { MonitoringSources } from '../sources.ts';
import { Watch } from '../watch.ts';
import { ConnectionRates } from './connection-rates.ts';
import { connectionRow, consumerRow, serverRow, streamRow } from './rows.ts';
import type { ConnectionDetails, HistoryRow, OutstandingMessage } from '../../console/shapes.ts';
import { partOf, type Row, type ViewPart, type ViewRequest } from './view-request.ts';

/** Length of the lists of a consumer's messages, pull requests and keys. */
export const INSPECTED = 20;
const MAX_SUBSCRIPTIONS = 200;

/**
 * Servers that report on their own streams, including this one. For streams of other servers, this one reports what it
 * knows.
 */
type Covered = ReadonlySet<string>;

export class Views {
  readonly #sources: MonitoringSources;
  readonly #history: History;
  /** Rates, by which the lists of all streams and consumers are sorted. */
  readonly #watches = { streams: new Watch(), consumers: new Watch() } as const;
  readonly #connectionRates = new ConnectionRates();

  constructor(parts: { readonly sources: MonitoringSources; readonly history: History }) {
    this.#sources = parts.sources;
    this.#history = parts.history;
  }

  /**
   * Returns this server's part of a view. `covered` undefined: another server asks, and needs only the streams that
   * this one leads.
   */
  async collect(request: ViewRequest, covered?: Covered): Promise<ViewPart> {
    return partOf(await this.#rows(request, covered), request);
  }

  async #rows(request: ViewRequest, covered: Covered | undefined): Promise<readonly Row[]> {
    switch (request.view) {
      case 'servers':
        return [await serverRow(this.#sources)];
      case 'streams':
        return this.#streams(request, covered);
      case 'consumers':
        return this.#consumers(request, covered);
      case 'connections':
        return this.#connections(request);
      case 'stream':
        return this.#stream(request);
      case 'consumer':
        return this.#consumer(request);
      case 'connection':
        return this.#connection(request);
      case 'subscribers':
        return this.#subscribers(request);
      case 'blockedKeys':
        return this.#inspect(request)?.blockedKeys ?? [];
      case 'jobKeys':
        return this.#inspect(request)?.outstanding.map(({ seq, key }) => ({ seq, key })) ?? [];
      case 'workers':
        return this.#workers(request);
      case 'history':
        return this.#lines(request);
    }
  }

  async #streams(request: ViewRequest, covered: Covered | undefined): Promise<Row[]> {
    const rows: Row[] = [];
    const slice = new SliceClock(this.#sources.runtime);
    const down = new Set(this.#sources.nodes().flatMap(({ name, isUp }) => (isUp ? [] : [name])));
    const shared = sharedWith(this.#sources);
    const watch = this.#watches.streams;
    watch.begin(performance.now());
    for (const stream of this.#sources.streams()) {
      if (slice.isOver()) await slice.next();
      const { account, name, replica } = stream;
      const isLedHere = replica?.role === 'leader';
      const rate = isLedHere ? watch.stream(stream.id, replica.lastSeq).rate : 0;
      const isOurs = isLedHere || isUnreported(stream, covered);
      const isAsked = request.stream === '' ? name.startsWith(request.prefix) : name === request.stream;
      if (isOurs && isAsked && matches(request, account, [name]))
        rows.push(streamRow(stream, rate, down, shared(stream)));
    }
    watch.end();
    return rows;
  }

  async #consumers(request: ViewRequest, covered: Covered | undefined): Promise<Row[]> {
    const rows: Row[] = [];
    const slice = new SliceClock(this.#sources.runtime);
    const nowUs = this.#sources.nowUs();
    // A watch forgets the consumers that a walk skips, so the page of one stream does without it.
    const watch = request.stream === '' ? this.#watches.consumers : undefined;
    watch?.begin(performance.now());
    for (const stream of this.#sources.streams()) {
      if (slice.isOver()) await slice.next();
      if (request.stream !== '' && request.stream !== stream.name) continue;
      const track = watch?.stream(stream.id, 0);
      const loads = isUnreported(stream, covered) ? stream.replica?.recordedConsumers() : stream.replica?.consumers();
      const stranded = stream.replica?.strandedJobs();
      for (const load of loads ?? []) {
        if (slice.isOver()) await slice.next();
        const rate = (track && watch?.consumer(track, load).rate) ?? 0;
        const isAsked = request.consumer === '' || request.consumer === load.name;
        if (isAsked && matches(request, stream.account, [load.name, stream.name])) {
          rows.push(consumerRow(stream, load, { rate, nowUs, stranded }));
        }
      }
    }
    watch?.end();
    return rows;
  }

  #connections(request: ViewRequest): Promise<Row[]> {
    return this.#eachConnection((connection, node) => {
      const { name, mqttClient = '', user, ip, port, account, lang, version } = connection;
      const rates = this.#connectionRates.of(connection, performance.now());
      const shown = [name, mqttClient, user, formatAddress({ host: ip, port }), account, `${lang} ${version}`, node];
      return matches(request, account, shown) ? connectionRow(node, connection, rates) : undefined;
    });
  }

  #stream({ account, stream }: ViewRequest): Row[] {
    const info = this.#sources.ledReplica(account, stream)?.info();
    return info === undefined ? [] : [{ info }];
  }

  #consumer(request: ViewRequest): Row[] {
    const inspection = this.#inspect(request);
    if (inspection === undefined) return [];
    const nowUs = this.#sources.nowUs();
    const outstanding = inspection.outstanding.map(({ storedUs, key: _withheld, ...message }): OutstandingMessage => ({
      ...message,
      ageSeconds: Math.max(0, (nowUs - storedUs) / 1e6),
    }));
    return [{ info: inspection.info, termination: inspection.termination, outstanding, pulls: inspection.pulls }];
  }

  #inspect({ account, stream, consumer }: ViewRequest) {
    return this.#sources.ledReplica(account, stream)?.inspect(consumer, INSPECTED);
  }

  /** Also finds a connection that was closed a short while ago, to show the reason. */
  async #connection({ node, id }: ViewRequest): Promise<Row[]> {
    if (node !== this.#sources.identity.serverName) return [];
    const rowOf = (connection: ConnectionFacts): Row | undefined =>
      String(connection.cid) === id ? { ...connectionRow(node, connection), ...detailsOf(connection) } : undefined;
    const open = await this.#eachConnection(rowOf);
    if (open.length > 0) return open;
    return this.#sources
      .closedConnections()
      .map(rowOf)
      .filter((row) => row !== undefined)
      .map((row) => ({ ...row, serverId: this.#sources.identity.serverId }));
  }

  #subscribers(request: ViewRequest): Promise<Row[]> {
    const asked = request.subjects.split(' ', INSPECTED);
    return this.#eachConnection((connection, node) => {
      if (connection.account !== request.account) return undefined;
      const own = connection.subscriptions();
      const subjects = asked.filter((each) => own.some(({ subject }) => isSubjectSubset(each, subject)));
      return subjects.length > 0 ? { ...connectionRow(node, connection), subjects } : undefined;
    });
  }

  #workers({ subjects }: ViewRequest): Promise<Row[]> {
    const asked = subjects.split(' ', INSPECTED);
    return this.#eachConnection((connection, node) => {
      const worker = this.#sources.workerName(connection.cid) ?? '';
      return asked.includes(worker) ? { ...connectionRow(node, connection), worker } : undefined;
    });
  }

  async #eachConnection(rowOf: (connection: ConnectionFacts, node: string) => Row | undefined): Promise<Row[]> {
    const rows: Row[] = [];
    const slice = new SliceClock(this.#sources.runtime);
    const { serverName: node, serverId } = this.#sources.identity;
    for (const connection of this.#sources.connections()) {
      if (slice.isOver()) await slice.next();
      const row = rowOf(connection, node);
      if (row !== undefined) rows.push({ ...row, serverId });
    }
    return rows;
  }

  #lines({ account, stream, consumer }: ViewRequest): Row[] {
    const history = this.#history;
    const intervalMs = SAMPLE_INTERVAL_MS;
    if (stream === '' && !history.isWanted) return [{ intervalMs, lines: [] } satisfies HistoryRow];
    const lines = stream === '' ? history.ofNode() : history.of({ account, stream, consumer });
    if (lines.length === 0) return [];
    return [{ intervalMs, lines, ...(stream === '' && { serversUp: history.serversUp() }) } satisfies HistoryRow];
  }
}

/** Whether no leader answers for the stream, so that the server which gathers the view fills in. */
function isUnreported({ leader, replica }: StreamLoad, covered: Covered | undefined): boolean {
  return covered !== undefined && replica?.role !== 'leader' && (leader === undefined || !covered.has(leader));
}

function matches({ search, account }: ViewRequest, own: string, texts: readonly string[]): boolean {
  if (account !== '' && account !== own) return false;
  return search === '' || texts.some((text) => text.toLowerCase().includes(search));
}

function detailsOf({ type = 'nats', lastActivityUs, closed, subscriptions }: ConnectionFacts): ConnectionDetails {
  return {
    type,
    activeMs: lastActivityUs / 1000,
    closed: closed && { atMs: closed.atUs / 1000, reason: closed.reason },
    busiest: subscriptions()
      .toSorted((a, b) => b.msgs - a.msgs)
      .slice(0, MAX_SUBSCRIPTIONS)
      .map(({ sid, subject, queue, msgs }) => ({ sid, subject, queue, messages: msgs })),
  };
}
