/** Decides how much memory and disk JetStream may use if the configuration sets no limit. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { totalmem } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { MemoryBudget } from '../base/memory/memory-budget.ts';
import { freeBytesSync } from '../base/platform/free-space.ts';
import { memoryLimitBytes } from '../base/platform/memory-limit.ts';
import type { JetStreamOptions } from './server-options.ts';

/**
 * Share of the free space that JetStream uses. The rest is for the system, and for this process in addition to its
 * messages.
 */
const SHARE = 0.75;
/** Memory that a busy process needs in addition to its messages. */
const PROCESS_BYTES = 192 * 2 ** 20;
/** Assumed free disk space on systems that do not report it. */
const GUESSED_FREE_BYTES = 2 ** 40;

/** Limits in bytes. 0: no stream with this storage can be created. */
export interface StorageBudget {
  readonly maxMemoryBytes: number;
  readonly maxFileBytes: number;
}

/** Determines the limits once, at the start. Limits that changed by themselves would be hard to understand. */
export function storageBudget(options: JetStreamOptions): StorageBudget {
  return {
    maxMemoryBytes: options.maxMemoryBytes ?? Math.floor(usableMemoryBytes() * SHARE),
    maxFileBytes: options.maxFileBytes ?? Math.floor(usableFileBytes(options.storeDir) * SHARE),
  };
}

/** Returns a warning if memory streams would be refused before they reach the configured limit. */
export function memoryStoreWarning(
  options: JetStreamOptions | undefined,
  limitBytes = memoryLimitBytes(),
): string | undefined {
  const [wanted, room] = [options?.maxMemoryBytes ?? 0, new MemoryBudget(limitBytes).kept.streamLimitBytes];
  if (wanted <= room) return undefined;
  const mib = (bytes: number): string => `${Math.floor(bytes / 2 ** 20)} MiB`;
  return (
    `max_memory_store is ${mib(wanted)}, but the memory limit of ${mib(limitBytes)} leaves memory streams at most ` +
    `${mib(room)}. Beyond that the server refuses messages, even with "discard: old". Lower it, or raise the limit`
  );
}

/**
 * Returns the memory that messages may use: the machine's, or that of the process's container less what the process
 * itself needs, because a container that exceeds its limit is ended.
 */
export function usableMemoryBytes(total = totalmem(), limit = memoryLimitBytes()): number {
  return limit === 0 || limit >= total ? total : Math.max(0, limit - PROCESS_BYTES);
}

/**
 * Returns the free disk space and the space that the store already uses. Without the latter, the limit would shrink
 * with each start.
 */
function usableFileBytes(directory: string): number {
  // The directory itself may not exist yet.
  let existing = resolve(directory);
  while (!existsSync(existing)) existing = dirname(existing);
  const free = freeBytesSync(existing) ?? GUESSED_FREE_BYTES;
  return existing === resolve(directory) ? free + bytesIn(existing) : free;
}

/** Returns the size of the readable files. Opening the store reports errors. */
function bytesIn(directory: string): number {
  let bytes = 0;
  try {
    for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
      bytes += statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0;
    }
  } catch {
    return bytes;
  }
  return bytes;
}
