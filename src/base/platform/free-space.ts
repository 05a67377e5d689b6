/** Reads the size and free space of a directory's file system, in bytes. */
import { execFileSync } from 'node:child_process';
import { statfsSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import type { VolumeSpace } from '../files/file-system.ts';
import { FREE_SPACE_TIMEOUT_MS } from '../time-limits.ts';

/** Result of Node's `statfs`. `blocks` and `bavail` count fragments, but Node does not report the fragment size. */
export interface FileSystemFacts {
  readonly blocks: number;
  readonly bavail: number;
  /** Preferred transfer size. On most file systems it is also the fragment size. */
  readonly bsize: number;
}

/** On file systems with a transfer size up to this one, fragments have the same size. */
const LARGEST_COMMON_BLOCK = 4096;
/**
 * A larger volume counts as 1 PiB. Elastic network file systems report 8 EiB, which is not an exact number in JavaScript,
 * and overflows the 64 bits of a client that adds up a cluster.
 */
const MAX_VOLUME_BYTES = 2 ** 50;
/** Fragment size by directory. It doesn't change while the file system is mounted. */
const fragments = new Map<string, number>();

/** Undefined if the system doesn't report it. */
export async function spaceOf(directory: string): Promise<VolumeSpace | undefined> {
  const found = await statfs(directory).catch(() => undefined);
  return found && volumeSpace(found, fragmentBytes(directory, found));
}

/** Free bytes like `spaceOf`, but synchronous, for the start of the server. */
export function freeBytesSync(directory: string): number | undefined {
  try {
    const found = statfsSync(directory);
    return volumeSpace(found, fragmentBytes(directory, found))?.freeBytes;
  } catch {
    return undefined;
  }
}

/** Returns sizes within their range. Undefined for a file system without a size, as some FUSE drivers are. */
export function volumeSpace({ blocks, bavail }: FileSystemFacts, fragment: number): VolumeSpace | undefined {
  const reportedBytes = blocks * fragment;
  if (!(reportedBytes > 0)) return undefined;
  const totalBytes = Math.min(reportedBytes, MAX_VOLUME_BYTES);
  return { freeBytes: Math.min(Math.max(0, bavail * fragment), totalBytes), totalBytes };
}

function fragmentBytes(directory: string, facts: FileSystemFacts): number {
  return fragments.getOrInsertComputed(directory, () => fragmentSize(facts, () => totalKibibytes(directory)));
}

/**
 * Fragment size, the unit in which `facts` counts. Shared folders (virtiofs, FUSE) use small fragments and large
 * transfers. There it is computed from `total`, the total size in KiB according to `df`.
 */
export function fragmentSize({ blocks, bsize }: FileSystemFacts, total: () => number | undefined): number {
  if (bsize <= LARGEST_COMMON_BLOCK || blocks === 0) return bsize;
  const kibibytes = total();
  if (kibibytes === undefined) return bsize;
  // `df` rounds, and the size may have changed in between. The fragment size is a power of two.
  const size = 2 ** Math.round(Math.log2((kibibytes * 1024) / blocks));
  return size >= 1 ? Math.min(size, bsize) : bsize;
}

/** Second column of `df -kP`, which is the same on all systems. Takes a few milliseconds, once per directory. */
function totalKibibytes(directory: string): number | undefined {
  try {
    const text = execFileSync('df', ['-kP', directory], {
      encoding: 'utf8',
      timeout: FREE_SPACE_TIMEOUT_MS,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const [, total] = /\s(\d+)\s+\d+\s+\d+\s+\d+%/.exec(text) ?? [];
    return total === undefined ? undefined : Number(total);
  } catch {
    return undefined;
  }
}
