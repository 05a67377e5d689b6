/**
 * Public interface of prometheus/: `/metrics`. The first scrape loads it, because its library would delay every start.
 */
export { PrometheusExporter } from './exporter.ts';
export { FAMILIES } from './families.ts';
