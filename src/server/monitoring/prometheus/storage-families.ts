/** Owns the metrics of storage: limits, usage, and whether publishes are refused. */
import { byWord, single, type Family } from './family.ts';

const MAX_QUOTAS = 50;

function quota(name: string, help: string, value: 'usedBytes' | 'limitBytes'): Family {
  return {
    name,
    help,
    type: 'gauge',
    labels: ['account', 'storage'],
    write: ({ sources }, samples) => {
      const fullness = (one: { readonly usedBytes: number; readonly limitBytes: number }): number =>
        one.usedBytes / Math.max(1, one.limitBytes);
      const quotas = [...sources.loads.accountQuotas()].sort((a, b) => fullness(b) - fullness(a));
      for (const each of quotas.slice(0, MAX_QUOTAS)) {
        const labels = samples.labels([
          ['account', each.account],
          ['storage', each.storage],
        ]);
        samples.add(labels, each[value]);
      }
    },
  };
}

export const STORAGE_FAMILIES: readonly Family[] = [
  single('gauge', 'millrace_storage_file_bytes', 'Bytes of file streams.', ({ survey }) => survey.totals.bytes.file),
  single(
    'gauge',
    'millrace_storage_memory_bytes',
    'Bytes of memory streams.',
    ({ survey }) => survey.totals.bytes.memory,
  ),
  byWord('gauge', 'millrace_storage_used_bytes', {
    help: 'Bytes that the store really takes: its files, the garbage in them, memory for large records, and for indexes.',
    label: 'part',
    values: ({ sources }) => {
      const usage = sources.loads.storage()?.usage();
      if (usage === undefined) return {};
      return {
        files: usage.fileBytes,
        garbage: usage.garbageBytes,
        memory: usage.memoryBytes,
        index: usage.indexBytes,
      };
    },
  }),
  byWord('gauge', 'millrace_storage_limit_bytes', {
    help: 'Bytes that all streams together may store on this server.',
    label: 'storage',
    values: ({ sources }) => sources.loads.storage()?.limitBytes ?? {},
  }),
  byWord('gauge', 'millrace_storage_reserved_bytes', {
    help: 'Sum of the max_bytes of the streams on this server.',
    label: 'storage',
    values: ({ sources, survey }) => (sources.loads.storage() === undefined ? {} : survey.totals.reservedBytes),
  }),
  byWord('gauge', 'millrace_storage_full', {
    help: '1 while this server is full: publishes go to replicas with free space, or are refused.',
    label: 'storage',
    values: ({ sources }) => {
      const isFull = sources.loads.storage()?.isFull;
      return isFull === undefined ? {} : { file: Number(isFull.file), memory: Number(isFull.memory) };
    },
  }),
  single(
    'gauge',
    'millrace_disk_free_bytes',
    'Free bytes on the volume with the store directory.',
    ({ sources }) => sources.loads.storage()?.disk?.freeBytes,
  ),
  single(
    'gauge',
    'millrace_disk_size_bytes',
    'Size of the volume with the store directory.',
    ({ sources }) => sources.loads.storage()?.disk?.totalBytes,
  ),
  quota(
    'millrace_account_storage_bytes',
    'Bytes that the account stores in the cluster; only for accounts with a limit.',
    'usedBytes',
  ),
  quota('millrace_account_storage_limit_bytes', 'Bytes that the account may store in the cluster.', 'limitBytes'),
];
