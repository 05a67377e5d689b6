/** Prometheus metrics for storage: limits, usage, and whether publishes are refused. */
import type { QuotaLoad } from '../loads.ts';
import { type Family, perRow, perServer, type Scrape } from './family.ts';
import type { Labelled } from './survey.ts';

const MAX_QUOTAS = 50;

export const STORAGE_FAMILIES: readonly Family[] = [
  ...perServer({
    millrace_storage_file_bytes: ['Bytes of file streams.', ({ survey }) => survey.totals.bytes.file],
    millrace_storage_memory_bytes: ['Bytes of memory streams.', ({ survey }) => survey.totals.bytes.memory],
    millrace_storage_used_bytes: [
      'Bytes that the store really takes: its files, the garbage in them, memory for large records, and for indexes.',
      'part',
      usedBytes,
    ],
    millrace_storage_limit_bytes: [
      'Bytes that all streams together may store on this server.',
      'storage',
      ({ sources }) => sources.storage()?.limitBytes,
    ],
    millrace_storage_reserved_bytes: [
      'Sum of the max_bytes of the streams on this server.',
      'storage',
      ({ sources, survey }) => sources.storage() && survey.totals.reservedBytes,
    ],
    millrace_storage_full: [
      '1 while this server is full: publishes go to replicas with free space, or are refused.',
      'storage',
      ({ sources }) => sources.storage()?.isFull,
    ],
    millrace_storage_damaged_records: [
      'Damaged records that no other replica has sent so far.',
      ({ sources }) => sources.storage()?.scrub.damagedRecords,
    ],
    millrace_storage_scrub_passed_timestamp_seconds: [
      'When the last whole pass over the store ended; 0 if none has.',
      ({ sources }) => sources.storage() && Math.floor((sources.storage()!.scrub.passedUs ?? 0) / 1e6),
    ],
    millrace_storage_scrub_overdue_seconds: [
      'Time since the last whole pass beyond twice the scrub_interval.',
      ({ sources }) => sources.storage() && Math.floor(sources.storage()!.scrub.overdueMs / 1000),
    ],
    millrace_disk_free_bytes: [
      'Free bytes on the volume with the store directory.',
      ({ sources }) => sources.storage()?.disk?.freeBytes,
    ],
    millrace_disk_size_bytes: [
      'Size of the volume with the store directory.',
      ({ sources }) => sources.storage()?.disk?.totalBytes,
    ],
  }),
  ...perRow(['account', 'storage'], fullestQuotas, {
    millrace_account_storage_bytes: [
      'Bytes that the account stores in the cluster; only for accounts with a limit.',
      (quota) => quota.usedBytes,
    ],
    millrace_account_storage_limit_bytes: [
      'Bytes that the account may store in the cluster.',
      (quota) => quota.limitBytes,
    ],
  }),
];

function usedBytes({ sources }: Scrape): Readonly<Record<string, number>> | undefined {
  const used = sources.storage()?.usage();
  return (
    used && { files: used.fileBytes, garbage: used.garbageBytes, memory: used.memoryBytes, index: used.indexBytes }
  );
}

function fullestQuotas({ sources }: Scrape): Labelled<QuotaLoad>[] {
  const share = (quota: QuotaLoad): number => quota.usedBytes / Math.max(1, quota.limitBytes);
  const quotas = sources.accountQuotas().toSorted((a, b) => share(b) - share(a));
  return quotas.slice(0, MAX_QUOTAS).map((quota) => [{ account: quota.account, storage: quota.storage }, quota]);
}
