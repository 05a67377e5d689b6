/** Public interface of prometheus/: `/metrics`. Only a server with a monitoring port loads it. */
export { OwnMetrics, PrometheusExporter } from './exporter.ts';
export { FAMILIES } from './families.ts';
