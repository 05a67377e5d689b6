/** Owns a scrape: collects all values once and writes them as text. Between scrapes nothing is updated. */
import { collectDefaultMetrics, Registry } from 'prom-client';
import type { ServerMetrics } from '../metrics.ts';
import { Slice } from '../slice.ts';
import type { MonitoringSources } from '../sources.ts';
import { CONTENT_TYPE, Exposition } from './exposition.ts';
import { FAMILIES } from './families.ts';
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
  readonly #sources: MonitoringSources;
  readonly #metrics: ServerMetrics;
  readonly #process = new ProcessMetrics();
  readonly #surveyor = new Surveyor();
  #scrape: Promise<string> | undefined;

  constructor(sources: MonitoringSources, metrics: ServerMetrics) {
    this.#sources = sources;
    this.#metrics = metrics;
  }

  /** Returns the metrics. Requests during a scrape get the result of that scrape. */
  text(): Promise<string> {
    this.#scrape ??= this.#write().finally(() => {
      this.#scrape = undefined;
    });
    return this.#scrape;
  }

  async #write(): Promise<string> {
    const [sources, metrics] = [this.#sources, this.#metrics];
    // Before the first scrape, the modules for it were loaded in this turn.
    const slice = new Slice();
    await slice.next();
    const survey = await this.#surveyor.survey(sources.loads, performance.now());
    const scrape = { sources, metrics, traffic: sources.traffic(), survey };
    const exposition = new Exposition();
    for (const family of FAMILIES) {
      if (slice.isOver()) await slice.next();
      exposition.begin(family);
      family.write(scrape, exposition);
    }
    await slice.next();
    return exposition.text() + (await this.#process.text());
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
