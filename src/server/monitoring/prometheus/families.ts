/**
 * Owns the list of the server's metrics, in the order of the output. Those of the process are in exporter.ts.
 */
import { CLUSTER_FAMILIES } from './cluster-families.ts';
import { CONSUMER_FAMILIES } from './consumer-families.ts';
import type { Family } from './family.ts';
import { JOB_FAMILIES } from './job-families.ts';
import { MQTT_FAMILIES } from './mqtt-families.ts';
import { RUNTIME_FAMILIES } from './runtime-families.ts';
import { SERVER_FAMILIES } from './server-families.ts';
import { STORAGE_FAMILIES } from './storage-families.ts';
import { STREAM_FAMILIES } from './stream-families.ts';

export const FAMILIES: readonly Family[] = [
  ...SERVER_FAMILIES,
  ...CLUSTER_FAMILIES,
  ...STORAGE_FAMILIES,
  ...STREAM_FAMILIES,
  ...CONSUMER_FAMILIES,
  ...JOB_FAMILIES,
  ...MQTT_FAMILIES,
  ...RUNTIME_FAMILIES,
];
