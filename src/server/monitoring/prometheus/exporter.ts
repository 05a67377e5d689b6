/** Owns a scrape: collects all values once and writes them as text. Between scrapes nothing is updated. */
import { collectDefaultMetrics, Registry } from 'prom-client';
import { SystemRuntime, type Runtime } from '../../../base/runtime.ts';
import type { ServerMetrics } from '../metrics.ts';
import { Slice } from '../slice.ts';
import type { MonitoringSources } from '../sources.ts';
import { CONTENT_TYPE, Exposition } from './exposition.ts';
import { FAMILIES } from './families.ts';
import type { Scrape } from './family.ts';
import { Surveyor } from './survey.ts';

/** prom-client writes `Nan` where Prometheus expects `NaN`. */
const NOT_A_NUMBER = / Nan$/gm;
/**
 * Gauges whose names end like those of counters. They are written without a type, so that they do not break Prometheus'
 * conventions.
 */
const MISNAMED_GAUGE = /^(# TYPE \S+_total) gauge$/gm;

export class PrometheusExporter {
  readonly contentType = CONTENT_TYPE;
  readonly #own: OwnMetrics;
  readonly #process = new ProcessMetrics();
  #scrape: Promise<string> | undefined;

  constructor(sources: MonitoringSources, metrics: ServerMetrics) {
    this.#own = new OwnMetrics({ sources, metrics }, new SystemRuntime());
  }

  /** Returns the metrics. Requests during a scrape get the result of that scrape. */
  text(): Promise<string> {
    this.#scrape ??= this.#write().finally(() => {
      this.#scrape = undefined;
    });
    return this.#scrape;
  }

  async #write(): Promise<string> {
    return (await this.#own.text()) + (await this.#process.text());
  }
}

/** The metrics of the server, without those of its process. */
export class OwnMetrics {
  readonly #server: Pick<Scrape, 'sources' | 'metrics'>;
  readonly #runtime: Runtime;
  readonly #surveyor: Surveyor;

  constructor(server: Pick<Scrape, 'sources' | 'metrics'>, runtime: Runtime) {
    this.#server = server;
    this.#runtime = runtime;
    this.#surveyor = new Surveyor(runtime);
  }

  /** Calls must not overlap. */
  async text(): Promise<string> {
    const { sources, metrics } = this.#server;
    // Before the first scrape, the modules for it were loaded in this turn.
    const slice = new Slice(this.#runtime);
    await slice.next();
    const survey = await this.#surveyor.survey(sources.loads, this.#runtime.monotonicMs());
    const scrape = { sources, metrics, traffic: sources.traffic(), survey };
    const exposition = new Exposition();
    for (const family of FAMILIES) {
      if (slice.isOver()) await slice.next();
      exposition.begin(family);
      family.write(scrape, exposition);
    }
    await slice.next();
    return exposition.text();
  }
}

/** The metrics of the process and of Node.js, which prom-client collects. */
class ProcessMetrics {
  readonly #registry = new Registry();

  constructor() {
    collectDefaultMetrics({ register: this.#registry });
  }

  async text(): Promise<string> {
    const text = await this.#registry.metrics();
    return text.replace(MISNAMED_GAUGE, '$1 untyped').replace(NOT_A_NUMBER, ' NaN').trimStart();
  }
}
