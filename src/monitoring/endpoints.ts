/**
 * Maps the names of monitoring documents to the code that builds them, for HTTP and for the system account's services.
 */
import { memoryUsage } from '../base/platform/memory-usage.ts';
import { withoutSecrets } from './command-line-words.ts';
import type { ServerMetrics } from './metrics.ts';
import { conditionz } from './conditions/index.ts';
import { accountz, accstatz } from './documents/accounts.ts';
import { connz } from './documents/connz.ts';
import { documentText, TOO_LONG } from './document-text.ts';
import { formatTime } from './format.ts';
import { healthz } from './documents/healthz.ts';
import { indexPage } from './index-page.ts';
import { jsz } from './documents/jsz.ts';
import { leafz } from './documents/leafz.ts';
import type { PrometheusExporter } from './prometheus/index.ts';
import { BadParameter, Query } from './query.ts';
import { raftz } from './documents/raftz.ts';
import { routez } from './documents/routez.ts';
import type { MonitoringSources } from './sources.ts';
import { subsz } from './documents/subsz.ts';
import { CpuMeter, varz } from './documents/varz.ts';

export interface EndpointAnswer {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
  /** Undefined: the headers for documents, which pages of any origin may read. */
  readonly headers?: Readonly<Record<string, string>>;
}

/** An answer in JSON that was not converted to text yet. */
interface DocumentAnswer {
  readonly status: number;
  readonly value: object;
  /** Spaces per level. */
  readonly indent: number;
}

type Endpoint = (query: Query) => EndpointAnswer | DocumentAnswer | Promise<EndpointAnswer | DocumentAnswer>;

const JSON_TYPE = 'application/json';
const TEXT_TYPE = 'text/plain; charset=utf-8';
const HTML_TYPE = 'text/html; charset=utf-8';
const INDENT = 2;

/** Names under which requests are counted, if they differ from the path. */
const COUNTED_AS: Readonly<Record<string, string>> = { '/subscriptionsz': '/subsz' };

export const NOT_FOUND: EndpointAnswer = { status: 404, contentType: TEXT_TYPE, body: '404 page not found\n' };

export class MonitoringEndpoints {
  readonly #sources: MonitoringSources;
  readonly #metrics: ServerMetrics;
  readonly #cpu: CpuMeter;
  readonly #requestCounts: Record<string, number> = {};
  readonly #endpoints: ReadonlyMap<string, Endpoint>;
  #exporter: Promise<PrometheusExporter> | undefined;

  constructor(sources: MonitoringSources, metrics: ServerMetrics) {
    this.#sources = sources;
    this.#metrics = metrics;
    this.#cpu = new CpuMeter();
    this.#endpoints = this.#table();
  }

  /** The histograms of `/metrics` are empty until this has resolved. */
  loadExporter(): Promise<PrometheusExporter> {
    const server = { sources: this.#sources, metrics: this.#metrics };
    return (this.#exporter ??= import('./prometheus/index.ts').then((loaded) => new loaded.PrometheusExporter(server)));
  }

  /** Returns a document. `path` has no base path. Undefined: there is no such document. */
  async answer(path: string, parameters: URLSearchParams): Promise<EndpointAnswer | undefined> {
    const endpoint = this.#endpoints.get(path);
    if (endpoint === undefined) return undefined;
    const counted = COUNTED_AS[path] ?? path;
    this.#requestCounts[counted] = (this.#requestCounts[counted] ?? 0) + 1;
    try {
      const answer = await endpoint(new Query(parameters));
      if (!('value' in answer)) return answer;
      const body = await documentText(answer.value, answer.indent, this.#sources);
      if (body === undefined) return { status: 503, contentType: TEXT_TYPE, body: TOO_LONG };
      return { status: answer.status, contentType: JSON_TYPE, body };
    } catch (error) {
      if (!(error instanceof BadParameter)) throw error;
      return { status: 400, contentType: TEXT_TYPE, body: error.message };
    }
  }

  /** Returns a document for a service in the system account, which adds its own envelope. @throws {BadParameter} */
  async document(
    path: string,
    parameters: URLSearchParams,
  ): Promise<{ readonly status: number; readonly value: object }> {
    const answer = await this.#endpoints.get(path)?.(new Query(parameters));
    // An endpoint without a JSON document, which HTTP answers with text.
    return answer !== undefined && 'value' in answer ? answer : { status: 404, value: {} };
  }

  #table(): ReadonlyMap<string, Endpoint> {
    const sources = this.#sources;
    const subscriptions: Endpoint = async (query) => document(await subsz(sources, query));
    return new Map<string, Endpoint>([
      ['/', () => ({ status: 200, contentType: HTML_TYPE, body: this.#index() })],
      ['/varz', () => document(varz(sources, this.#cpu, this.#requestCounts))],
      ['/connz', (query) => document(connz(sources, query))],
      ['/routez', (query) => document(routez(sources, query))],
      ['/leafz', (query) => document(leafz(sources, query))],
      ['/subsz', subscriptions],
      ['/subscriptionsz', subscriptions],
      ['/jsz', (query) => document(jsz(sources, query))],
      ['/healthz', (query) => this.#health(query)],
      [
        '/conditionz',
        async (query) => document({ ...this.#head(), ...(await conditionz(sources, query.text('stream'))) }),
      ],
      ['/accountz', (query) => document(accountz(sources, query))],
      ['/accstatz', (query) => document(accstatz(sources, query))],
      ['/raftz', (query) => this.#raft(query)],
      // This server has no gateways and no such queues, but tools expect the documents.
      ['/gatewayz', () => document({ ...this.#head(), outbound_gateways: {}, inbound_gateways: {} })],
      ['/ipqueuesz', () => document({})],
      ['/debug/vars', () => document({ cmdline: withoutSecrets(process.argv), memstats: memoryUsage() })],
      ['/metrics', () => this.#prometheus()],
    ]);
  }

  #head(): { readonly server_id: string; readonly now: string } {
    return { server_id: this.#sources.identity.serverId, now: formatTime(this.#sources.nowUs()) };
  }

  #index(): string {
    const { monitoring } = this.#sources.options();
    return indexPage(this.#sources.identity.serverName, monitoring?.console.enabled === true);
  }

  #health(query: Query): DocumentAnswer {
    const { status, body } = healthz(this.#sources, query);
    return { status, value: body, indent: 0 };
  }

  #raft(query: Query): EndpointAnswer | DocumentAnswer {
    const groups = raftz(this.#sources, query);
    if (groups === undefined) return { status: 404, contentType: TEXT_TYPE, body: 'No Raft nodes registered' };
    return document(groups);
  }

  async #prometheus(): Promise<EndpointAnswer> {
    const exporter = await this.loadExporter();
    return { status: 200, contentType: exporter.contentType, body: await exporter.text() };
  }
}

function document(value: object): DocumentAnswer {
  return { status: 200, value, indent: INDENT };
}
