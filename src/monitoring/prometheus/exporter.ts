/** Answers a Prometheus scrape: collects all values once, and hands them to prom-client, which writes the text. */
import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from 'prom-client';
import { type Runtime, SystemRuntime } from '../../base/runtime.ts';
import { SliceClock } from '../../base/concurrency/slices.ts';
import { SAMPLED } from './families.ts';
import type { Family, Scrape } from './family.ts';
import { LATENCIES } from './runtime-families.ts';
import { Surveyor } from './survey.ts';

/** Upper bounds of the buckets in seconds, from a write to the page cache to a failing disk. */
const LATENCY_BOUNDS_S = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10];
/** prom-client writes `Nan` where Prometheus expects `NaN`. */
const NOT_A_NUMBER = / Nan$/gm;
/** Gauges of prom-client whose names end like those of counters. Without a type, they keep Prometheus' conventions. */
const MISNAMED_GAUGE = /^(# TYPE \S+_total) gauge$/gm;

type Monitored = Pick<Scrape, 'sources' | 'metrics'>;

export class PrometheusExporter {
  readonly contentType = Registry.PROMETHEUS_CONTENT_TYPE;
  readonly #own: OwnMetrics;
  /** The metrics of the process and of Node.js, from the first scrape on. */
  #process: Registry | undefined;
  #scrape: Promise<string> | undefined;

  constructor(server: Monitored) {
    this.#own = new OwnMetrics(server, new SystemRuntime());
  }

  /** Returns the metrics. Requests during a scrape get the result of that scrape. */
  text(): Promise<string> {
    this.#scrape ??= this.#write().finally(() => {
      this.#scrape = undefined;
    });
    return this.#scrape;
  }

  async #write(): Promise<string> {
    if (this.#process === undefined) collectDefaultMetrics({ register: (this.#process = new Registry()) });
    const own = await this.#own.text();
    const ofProcess = await this.#process.metrics();
    return own + ofProcess.replace(MISNAMED_GAUGE, '$1 untyped').replace(NOT_A_NUMBER, ' NaN');
  }
}

/** The metrics of the server, without those of its process. Latencies are recorded from its creation on. */
export class OwnMetrics {
  readonly #server: Monitored;
  readonly #runtime: Runtime;
  readonly #surveyor: Surveyor;
  readonly #latencies = new Registry();

  constructor(server: Monitored, runtime: Runtime) {
    this.#server = server;
    this.#runtime = runtime;
    this.#surveyor = new Surveyor(runtime);
    const settings = { buckets: LATENCY_BOUNDS_S, registers: [this.#latencies] };
    server.metrics.latencies = {
      fsync: new Histogram({ ...LATENCIES.fsync, ...settings }),
      commit: new Histogram({ ...LATENCIES.commit, ...settings }),
    };
  }

  /** Yields to other work between the families. Calls must not overlap. */
  async text(): Promise<string> {
    const { sources, metrics } = this.#server;
    const slice = new SliceClock(this.#runtime);
    const survey = await this.#surveyor.survey(sources, this.#runtime.monotonicMs());
    const scrape = { sources, metrics, traffic: sources.traffic(), survey };
    let text = '';
    for (const family of SAMPLED) {
      if (slice.isOver()) await slice.next();
      text += await textOf(family, scrape);
    }
    await slice.next();
    // Users may choose any name, and some readers take NUL for the end of the text.
    return text.replaceAll('\0', '\uFFFD') + (await this.#latencies.metrics());
  }
}

/** Each scrape has a new registry, so that no series outlives its stream. A metric without series is left out. */
function textOf({ name, help, type, labels, samples }: Family, scrape: Scrape): Promise<string> | string {
  const present = samples(scrape).filter(([, value]) => value !== undefined);
  if (present.length === 0) return '';
  const registry = new Registry();
  const settings = { name, help, labelNames: labels, registers: [registry] };
  if (type === 'counter') {
    const counter = new Counter(settings);
    for (const [own, value] of present) counter.inc(own, Number(value));
  } else {
    // The summary of prom-client can't take quantiles that are computed already.
    const gauge = Object.assign(new Gauge(settings), { type });
    for (const [own, value] of present) gauge.set(own, Number(value));
  }
  return registry.metrics();
}
