/**
 * Public interface of prometheus/: `/metrics`. The first scrape loads it, because its library would delay every start.
 */
export { OwnMetrics, PrometheusExporter } from './exporter.ts';
export { FAMILIES } from './families.ts';
