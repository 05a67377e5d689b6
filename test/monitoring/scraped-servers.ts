/** Scrapes real servers as Prometheus would, and evaluates which of the project's alerts fire. */
import type { ServerProcess } from '../harness/server-process.ts';
import { alertRule } from './alert-rules.ts';
import { readExposition, type Sample } from './exposition-rules.ts';
import { evaluate, parseQuery, type Snapshot } from './promql.ts';

const SCRAPE_TIMEOUT_MS = 30_000;

export class ScrapedServers {
  readonly #nodes: readonly ServerProcess[];
  readonly #snapshots: Snapshot[] = [];

  constructor(nodes: readonly ServerProcess[]) {
    this.#nodes = nodes;
  }

  async scrape(): Promise<void> {
    const samples = await Promise.all(this.#nodes.map((node) => scrapeOne(node)));
    this.#snapshots.push({ atSeconds: (performance.timeOrigin + performance.now()) / 1000, samples: samples.flat() });
  }

  /** The alerts of `names` whose expressions hold now. */
  async firing(names: readonly string[]): Promise<readonly string[]> {
    await this.scrape();
    return names.filter((name) => this.#holds(alertRule(name).expr));
  }

  /**
   * Whether the alert's expression is true now, without its waiting time. `limit` replaces the number at the end of the
   * expression, because a test can't wait for minutes or store enough to reach the real limit.
   */
  async fires(name: string, limit?: number): Promise<boolean> {
    await this.scrape();
    const { expr } = alertRule(name);
    const query = limit === undefined ? expr : expr.replace(/[\d.]+$/, String(limit));
    return this.#holds(query);
  }

  #holds(query: string): boolean {
    const found = evaluate(parseQuery(query), this.#snapshots);
    return typeof found !== 'number' && found.length > 0;
  }
}

async function scrapeOne({ name, monitorPort }: ServerProcess): Promise<readonly Sample[]> {
  const added = { instance: name, job: 'millrace' };
  const url = `http://127.0.0.1:${monitorPort}/metrics`;
  const text = await fetch(url, { signal: AbortSignal.timeout(SCRAPE_TIMEOUT_MS) }).then(
    (response) => response.text(),
    () => undefined,
  );
  const up = { name: 'up', labels: added, value: text === undefined ? 0 : 1 };
  const { samples } = readExposition(text ?? '\n');
  return [up, ...samples.map((sample) => ({ ...sample, labels: { ...sample.labels, ...added } }))];
}
