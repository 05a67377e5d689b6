/** Owns how much memory this process may use. */
import { totalmem } from 'node:os';

/**
 * The lowest of the machine's memory, the limit of this process's cgroup, and `MILLRACE_MEMORY_LIMIT`. The launcher
 * (`bin/millrace`) lowers that variable to the limits of parent cgroups, which Node.js doesn't look for.
 */
export function memoryLimitBytes(): number {
  // Without a limit, `constrainedMemory` gives 0, undefined or a number near 2^64, depending on the system.
  const limits = [totalmem(), process.constrainedMemory(), Number(process.env['MILLRACE_MEMORY_LIMIT'])];
  return Math.min(...limits.filter((bytes) => bytes > 0));
}
