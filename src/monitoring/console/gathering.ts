/** Builds the console's views of the whole cluster, by asking each server for its part and combining the parts. */
import { condition } from '../../base/api/conditions.ts';
import { Cache } from '../../base/collections/cache.ts';
import { reportIfBug } from '../../base/caught-bugs.ts';
import { VIEW_FRESH_MS } from '../time-limits.ts';
import { forOlderPeer, fromOlderPeer } from './older-rows.ts';
import { RANKS } from './ranks.ts';
import type { RowState } from '../../console/shapes.ts';
import type { Row, ViewPart, ViewRequest } from './view-request.ts';
import { firstRows, viewRequest } from './view-request.ts';
import type { Views } from './views.ts';

const MAX_KEPT = 20;
const EMPTY: ViewPart = { rows: [], total: 0 };

/** The other servers of the cluster. */
export interface ConsolePeers {
  nodes(): readonly { readonly name: string; readonly version: string; readonly isUp: boolean }[];
  /** Rejects if the server does not answer. */
  ask(node: string, body: Buffer): Promise<Buffer>;
}

export interface GatheredView extends ViewPart {
  /** Servers that did not answer. */
  readonly silent: readonly string[];
}

export class Gathering {
  readonly #self: string;
  readonly #views: Views;
  readonly #peers: ConsolePeers;
  readonly #kept = new Cache<string, { readonly atMs: number; readonly view: Promise<GatheredView> }>(MAX_KEPT);

  constructor(parts: { readonly self: string; readonly views: Views; readonly peers: ConsolePeers }) {
    this.#self = parts.self;
    this.#views = parts.views;
    this.#peers = parts.peers;
  }

  view(request: ViewRequest): Promise<GatheredView> {
    const key = JSON.stringify(request);
    const nowMs = performance.now();
    const kept = this.#kept.get(key);
    if (kept !== undefined && nowMs - kept.atMs < VIEW_FRESH_MS) return kept.view;
    return this.#kept.set(key, { atMs: nowMs, view: this.gather(request) }).view;
  }

  /** Answers another server that collects a view. */
  async answerPeer(body: Buffer): Promise<Buffer> {
    const asked = JSON.parse(body.toString('utf8')) as Readonly<Record<string, unknown>>;
    const text = (name: string): string => {
      const value = asked[name];
      return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
    };
    const request = viewRequest(text('view'), text);
    const part = request === undefined ? EMPTY : await this.#views.collect(request);
    return Buffer.from(JSON.stringify({ ...part, rows: part.rows.map(forOlderPeer) }));
  }

  /** Like `view`, but never reuses an earlier result. */
  async gather(request: ViewRequest): Promise<GatheredView> {
    const others = this.#peers.nodes().filter(({ name }) => name !== this.#self);
    const body = Buffer.from(JSON.stringify(request));
    const asked = others.flatMap(({ name, isUp }) => (isUp ? [name] : []));
    let answers = await this.#askEach(asked, body);
    // During the wait for a frozen server, the others have noticed its silence, and taken over its streams.
    if (answers.size < asked.length) answers = await this.#askEach([...answers.keys()], body);
    // A stream whose leader has changed since a server answered must not look deleted.
    const isMissed =
      request.view === 'streams' && request.stream !== '' && answers.values().every(({ total }) => total === 0);
    const covered = new Set([this.#self, ...(isMissed ? [] : answers.keys())]);
    const parts = [await this.#views.collect(request, covered), ...answers.values()];
    const silent = others.filter(({ name }) => !answers.has(name));
    const absent: Row[] =
      request.view === 'servers'
        ? silent.map(({ name, version, isUp }) => ({
            name,
            version,
            isUp,
            conditions: [condition('node_silent', {})],
            rank: RANKS.bad,
          }))
        : [];
    const countOf = (state: RowState): number => parts.reduce((sum, { counts }) => sum + (counts?.[state] ?? 0), 0);
    return {
      rows: firstRows([...parts.flatMap(({ rows }) => rows), ...absent], request).slice(request.offset),
      total: parts.reduce((sum, { total }) => sum + total, absent.length),
      counts: { stopped: countOf('stopped'), trouble: countOf('trouble'), healthy: countOf('healthy') },
      silent: silent.map(({ name }) => name),
    };
  }

  /** Resolves with the parts of the servers that have answered. */
  async #askEach(nodes: readonly string[], body: Buffer): Promise<Map<string, ViewPart>> {
    const parts = await Promise.all(nodes.map((node) => this.#ask(node, body)));
    return new Map(nodes.flatMap((node, i) => (parts[i] === undefined ? [] : [[node, parts[i]]])));
  }

  async #ask(node: string, body: Buffer): Promise<ViewPart | undefined> {
    try {
      const part = JSON.parse((await this.#peers.ask(node, body)).toString('utf8')) as ViewPart;
      return { ...part, rows: part.rows.map(fromOlderPeer) };
    } catch (error) {
      reportIfBug(error);
      // The server is down or too busy. The page says which servers are missing.
      return undefined;
    }
  }
}
