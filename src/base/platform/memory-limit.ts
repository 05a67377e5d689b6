/** Finds out how much memory this process may use, and sizes caches accordingly. */
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';

const MIB = 1024 * 1024;
/** No server runs with less. `bin/millrace` has the same number. */
const MIN_LIMIT_BYTES = 64 * MIB;
/** With less memory than this, caches are smaller in proportion. */
const FULL_CACHES_BYTES = 1536 * MIB;

/**
 * The lower of the machine's memory and `MILLRACE_MEMORY_LIMIT`, which the shell part of `bin/millrace` lowers to the
 * limits of the cgroups. Only a process that was started without it asks Node.js, which overlooks parent cgroups, and
 * on cgroup v1 takes a reservation for a limit.
 */
export function memoryLimitBytes(written = process.env['MILLRACE_MEMORY_LIMIT']): number {
  // Without a limit, `constrainedMemory` gives 0, undefined or a number near 2^64, depending on the system.
  const isGiven = written !== '' && Number(written) >= 0;
  const limits = [totalmem(), isGiven ? Number(written) : process.constrainedMemory()];
  return Math.max(MIN_LIMIT_BYTES, Math.floor(Math.min(...limits.filter((bytes) => bytes > 0))));
}

/** Returns a warning if the variable is set, but can't be used as it is. */
export function memoryLimitWarning(written = process.env['MILLRACE_MEMORY_LIMIT'] ?? ''): string | undefined {
  const bytes = Number(written);
  if (bytes === 0 || bytes >= MIN_LIMIT_BYTES) return undefined;
  return bytes > 0
    ? `MILLRACE_MEMORY_LIMIT: ${written} bytes are too few, so the lowest limit of ${MIN_LIMIT_BYTES} applies`
    : `MILLRACE_MEMORY_LIMIT: "${written}" is not a number of bytes, and is ignored`;
}

/** Size of a cache that has `mebibytes` where memory is plentiful. The heap's limit stands for half of the memory. */
export function cacheBytes(mebibytes: number): number {
  const memoryBytes = Math.min(memoryLimitBytes(), 2 * getHeapStatistics().heap_size_limit);
  return Math.floor(mebibytes * MIB * Math.min(1, memoryBytes / FULL_CACHES_BYTES));
}
